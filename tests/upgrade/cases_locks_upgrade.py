"""Locks in clusters whose voters run released versions."""
import itertools
import os
import sys

from cases_upgrade import TODAY, asked, leader_of, use
from harness.agents import ROOT
from harness.cases import case
from harness.lock_api import LockApi
from harness.waiting import check, check_equal, wait_until
from releases import FIRST, SECOND, case_for_each_release, since

sys.path.insert(0, os.path.join(ROOT, "agent/client"))
import muster  # noqa: E402


@case(budget=120)
def lock_commands_ask_for_an_upgrade_until_the_voters_have_it(run):
    cluster = run.cluster()
    voter = use(cluster.add("muster", data=True, extra=["--voter", "--expect=1"]), FIRST).start()
    worker = use(cluster.add("muster"), TODAY).start(voter)
    cluster.converge()
    leader_of([voter])
    commands = ("lock a -- true", "unlock a", "once a --every 1h -- true")
    for command in commands:
        for agent, remedy in ((worker, "upgrade musterd on all voters"), (voter, "this agent does not support")):
            done = agent.cli(*command.split(), by=TODAY, timeout=60)
            check(done.returncode == 1 and remedy in done.stderr, done)
    voter.kill()
    use(voter, TODAY).start(worker)
    leader_of([voter])
    for command in commands:
        done = worker.cli(*command.split(), timeout=60)
        check(done.returncode == 0, done)


@case(budget=60)
def the_python_client_asks_for_an_upgrade_of_an_agent_that_lacks_a_request(run):
    agent = use(run.cluster().add("muster"), FIRST).start()
    for request in (muster.locks, muster.services):
        try:
            outcome = request(path=agent.socket)
        except muster.RefusedError as error:
            outcome = error
        check("upgrade it" in str(outcome), outcome)


@case_for_each_release(since(SECOND), budget=400)
def locks_stay_held_through_a_rolling_upgrade_and_downgrade_of_three_voters(run, previous):
    cluster = run.cluster()
    workers = [use(cluster.add("muster", profile="lan"), programs) for programs in (previous, TODAY)]
    voters = [use(cluster.add("muster", data=True, profile="lan", extra=["--voter", "--expect=3"]), previous)
              for _ in range(3)]
    workers[0].start()
    for agent in workers[1:] + voters:
        agent.start(workers[0])
    cluster.converge()
    leader_of(voters)
    identities = itertools.count(1)
    with LockApi(workers[0]) as old, LockApi(workers[1]) as new:
        holds = [(client, client.acquire(name, next(identities))) for client, name in ((old, "old"), (new, "new"))]

        def restart(voter, programs):
            voter.kill()
            use(voter, programs).start(*workers)
            leader_of(voters)
            for client, hold in holds:
                # A rival asks first, while the leader may not know the holder yet.
                rival = next(identities)
                client.until("waiting", "lock-hold", Name=hold["Name"], ID=rival)
                client.release(hold["Name"], rival)
                check_equal(client.until("held", "lock-hold", **hold)["Token"], hold["Token"], "the renewed token")
            for worker in workers:
                wait_until(lambda: len((asked(worker, "locks")[1] or {}).get("locks", ())) == 2, 30, "both locks")

        def leader_stat(key):
            with LockApi(leader_of(voters)) as api:
                return api.call("stats")["locks"][key]

        versions = {voter.name: previous for voter in voters}
        for programs in (TODAY, previous):
            for voter in voters:
                versions[voter.name] = programs
                restart(voter, programs)
                leader = leader_of(voters)
                restart(leader, versions[leader.name])
            if programs is TODAY:
                wait_until(lambda: leader_stat("leader_mirrors") == "2", 30, "two mirrors")
                restart(leader_of(voters), TODAY)

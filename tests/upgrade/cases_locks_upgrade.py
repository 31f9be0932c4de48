"""Locks in clusters whose voters run released versions."""
import itertools

from cases_upgrade import TODAY, asked, leader_of, use
from harness.lock_api import LockApi
from harness.waiting import check_equal, wait_until
from releases import case_for_each_release


@case_for_each_release(budget=400)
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

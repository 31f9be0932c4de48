"""Locks in a cluster whose voter runs the first release."""
import os
import sys

from cases_upgrade import TODAY, leader_of, use
from harness.agents import ROOT
from harness.cases import case
from harness.waiting import check
from releases import FIRST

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
        for agent, remedy in ((worker, "upgrade musterd on all voters"), (voter, "does not support locks")):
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

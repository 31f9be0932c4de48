"""Locks in a cluster whose voter runs the previous release."""
from cases_upgrade import PREVIOUS, TODAY, leader_of, use
from harness.cases import case
from harness.waiting import check


@case(budget=120)
def lock_commands_ask_for_an_upgrade_until_the_voters_have_it(run):
    cluster = run.cluster()
    voter = use(cluster.add("muster", data=True, extra=["--voter", "--expect=1"]), PREVIOUS).start()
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

"""A new voter changes its own tag just after it starts. Handlers must still see it join."""
from cases_handlers import with_handlers

from harness.cases import case
from harness.waiting import wait_until


def joined(agent) -> set:
    calls = [call for call in agent.recorder.calls() if call["SERF_EVENT"] == b"member-join"]
    return {line.split(b"\t")[0].decode() for call in calls for line in call.input.splitlines()}


@case(budget=90, needs="muster")
def handlers_of_both_kinds_see_new_voters_join(run):
    cluster = run.cluster()
    serf, muster = both = [with_handlers(cluster, kind, "RECORD") for kind in ("serf", "muster")]
    serf.start()
    muster.start(serf)
    voters = [cluster.add("muster", data=True, extra=["--voter", "--expect=3"]).start(serf) for _ in range(3)]
    names = {voter.name for voter in voters}
    wait_until(lambda: all(names <= joined(agent) for agent in both), 30,
               lambda: f"a member-join for each voter, got {[joined(agent) for agent in both]}")
    wait_until(lambda: voters[0].cli("leader").returncode == 0, 30, "a leader")

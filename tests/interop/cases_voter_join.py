"""New voters in a cluster with Serf agents."""
from cases_handlers import with_handlers

from harness.cases import case
from harness.waiting import check_equal, holds_for, wait_until


def joined(agent) -> set:
    calls = [call for call in agent.recorder.calls() if call["SERF_EVENT"] == b"member-join"]
    return {line.split(b"\t")[0].decode() for call in calls for line in call.input.splitlines()}


@case(budget=90, needs="muster")
def handlers_of_both_kinds_see_new_voters_join(run):
    """A new voter changes its own tag just after it starts."""
    cluster = run.cluster()
    serf, muster = both = [with_handlers(cluster, kind, "RECORD") for kind in ("serf", "muster")]
    serf.start()
    muster.start(serf)
    voters = [cluster.add("muster", data=True, extra=["--voter", "--expect=3"]).start(serf) for _ in range(3)]
    names = {voter.name for voter in voters}
    wait_until(lambda: all(names <= joined(agent) for agent in both), 30,
               lambda: f"a member-join for each voter, got {[joined(agent) for agent in both]}")
    wait_until(lambda: voters[0].cli("leader").returncode == 0, 30, "a leader")


@case(budget=120, needs="muster")
def a_new_voter_that_joins_through_serf_waits_until_the_old_one_is_pruned(run):
    cluster = run.cluster()
    serf, member = cluster.form("serf", "muster")
    old, new = (cluster.add("muster", data=True, extra=["--voter", "--expect=1"]) for _ in range(2))
    old.start(serf)
    wait_until(lambda: member.cli("wait", "--leader", "--voters=1", "--timeout=1s").returncode == 0, 60,
               "the first voter")
    old.kill()
    cluster.converge()
    new.start(serf)
    wait_until(lambda: f"lists: {old.name}" in new.cli("leader").stdout, 30, "the name of the old voter")
    holds_for(lambda: new.cli("leader").returncode != 0, 6, "the new voter has created a second set")
    check_equal(member.cli("force-leave", "--prune", old.name).returncode, 0, "the exit code of the prune")
    wait_until(lambda: new.cli("leader", "--am-i").returncode == 0, 30, "the new voter leading")

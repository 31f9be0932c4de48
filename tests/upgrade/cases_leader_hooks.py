"""A hook with only = "leader" in a cluster that mixes the fifth release, or a later one, with the current build.

A mixed cluster may repeat an event after a fault, but it must lose none.
"""
from pathlib import Path

from cases_upgrade import TODAY, use
from harness.cases import Run
from harness.enrolment import form_enrolled, succeeds
from harness.recorder import hook
from harness.waiting import check_equal, wait_until
from releases import Programs, case_for_each_release

TIMEOUT = 60
# Writes a line for each payload or member. While the file NAME.stuck exists, the hook on that host never gets that far.
COMMAND = """
if [ -e $SERF_SELF_NAME.stuck ]; then
    touch entered
    while [ -e $SERF_SELF_NAME.stuck ]; do sleep 0.1; done
    exit 1
fi
cut -f1 | sed "s/^/$SERF_SELF_NAME $MUSTER_EVENT /" >>calls
"""


def check_takeover(run: Run, leading: Programs, following: Programs) -> None:
    """Without voters, the lowest name leads. The next leader has the other version, and its standby has the first."""
    cluster = run.cluster()
    calls, stuck, entered = (Path(cluster.directory, name) for name in ("calls", "a.stuck", "entered"))
    calls.touch()
    config = hook("page", "user:page, member-failed", shell=COMMAND, only="leader", timeout="5m")
    agents = [use(cluster.add("muster", name, data=True, profile="lan", config=config), programs)
              for name, programs in zip("abc", (leading, following, leading))]
    leader, *standbys = agents
    form_enrolled(agents)

    def wait_for_calls(*wanted: str) -> None:
        wait_until(lambda: set(wanted) <= {line.partition(" ")[2] for line in calls.read_text().splitlines()}, TIMEOUT,
                   lambda: f"the calls {wanted} in {calls.read_text()!r}")
        for agent in standbys:
            wait_until(lambda: not any(map(agent.json("hooks", "status").get, ("waiting", "running"))), TIMEOUT,
                       f"an empty queue on {agent}", every=0.25)

    for agent in agents:
        succeeds(agent, "event", "page", f"from-{agent.name}")
    wait_for_calls(*(f"user from-{name}" for name in "abc"))
    check_equal(sorted(calls.read_text().splitlines()), [f"a user from-{name}" for name in "abc"],
                "the calls in a calm cluster")

    stuck.touch()
    try:
        succeeds(standbys[0], "event", "page", "interrupted")
        wait_until(entered.exists, TIMEOUT, "the hook on the leader")
        leader.kill()
    finally:
        stuck.unlink()
    succeeds(standbys[1], "event", "page", "without-leader")
    wait_for_calls("user interrupted", "user without-leader", "member-failed a")
    succeeds(standbys[1], "event", "page", "afterwards")
    wait_for_calls("user afterwards")


@case_for_each_release(budget=240)
def a_leader_hook_loses_no_event_when_a_leader_of_a_release_dies(run: Run, previous: Programs) -> None:
    check_takeover(run, previous, TODAY)


@case_for_each_release(budget=240)
def a_leader_hook_loses_no_event_when_a_standby_of_a_release_takes_over(run: Run, previous: Programs) -> None:
    check_takeover(run, TODAY, previous)


@case_for_each_release(budget=240)
def standbys_of_a_release_run_a_hook_once_that_a_new_leader_lacks(run: Run, previous: Programs) -> None:
    cluster = run.cluster()
    calls = Path(cluster.directory, "calls")
    calls.touch()
    config = hook("old", "user:page", shell='echo "$MUSTER_HOOK $(cat)" >>calls', only="leader")
    agents = [use(cluster.add("muster", "a", data=True, profile="lan", config=""), TODAY),
              *(use(cluster.add("muster", name, data=True, profile="lan", config=config), previous) for name in "bc")]
    form_enrolled(agents)

    def page(payload: str) -> None:
        def finished() -> list[int]:
            return [sum(map(agent.json("hooks", "status").get, ("done", "skipped"))) for agent in agents[1:]]
        wanted = [count + 1 for count in finished()]
        succeeds(agents[0], "event", "page", payload)
        wait_until(lambda: finished() == wanted, TIMEOUT, "the standbys' decisions", every=0.25)

    page("1")
    for payload, agent in zip("23", agents[1:]):
        Path(agent.config).write_text(Path(agent.config).read_text().replace('"old"', '"new"'))
        succeeds(agent, "reload")
        page(payload)
    # A release does not say whether it has had a hook, so each name holds back the other.
    check_equal(calls.read_text().splitlines(), ["old 1", "new 3"], "the calls")

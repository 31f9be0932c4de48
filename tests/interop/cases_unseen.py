"""What musterds ask each other passes through agents of Serf, which take no notice of it."""
import json

from cases_handlers import with_handlers
from harness.cases import case
from harness.waiting import check, check_equal, wait_until
from harness.world import World


def told(agent) -> list:
    """The events and queries that its handlers were run for."""
    return [(call["SERF_EVENT"].decode(), call.environment.get("SERF_QUERY_NAME", b"").decode()) for call in agent.recorder.calls()]


@case(budget=90, needs=("root", "muster"), provoking=[r"\[(ERR|WARN)\] memberlist: "])
def a_trace_passes_through_a_serf_that_runs_no_handler_and_logs_nothing(run):
    world = run.closing(World(3))
    cluster = run.cluster()
    config = '[cluster]\nbeacon_interval = "500ms"\n'
    serf = with_handlers(cluster, "serf", "user,query=RECORD", host=world.hosts[0], profile="lan").start()
    first, second = (cluster.add("muster", host=host, profile="lan", config=config) for host in world.hosts[1:])
    for agent in (first, second):
        agent.extra.append(f"--http-addr={agent.ip}:7374")      # so that beacons are sent
        agent.start(serf)
    cluster.converge()
    # Between the musterds nothing passes: what one knows of the other, and its answer, comes by way of the serf.
    world.cut(world.hosts[1:2], world.hosts[2:])

    def traced():
        done = first.cli("--format=json", "trace", timeout=60)
        lines = [json.loads(line) for line in done.stdout.splitlines()]
        return done.returncode == 0 and {line["member"]: line for line in lines}
    tree = wait_until(traced, 40, lambda: f"both in the tree:\n{first.cli('trace', timeout=60).stdout}")
    check_equal(sorted(tree), sorted((first.name, second.name)), "who is in the tree")
    check_equal((tree[second.name]["from"], tree[second.name]["by_serf"]), (serf.name, True), "who gave it to the other")
    check(f"via Serf agent {serf.name}" in first.cli("trace", timeout=60).stdout, "what a person is told")
    first.cli("ring", "status", timeout=60)
    wait_until(lambda: "muster:beacon" in serf.log(), 30, "a beacon that passes through the serf")

    # What everybody may hear reaches its handler, and its log: after all of the above.
    first.cli("query", "control", "--timeout=1s", timeout=60)
    wait_until(lambda: told(serf), 20, "a query that the handler is run for")
    check_equal(told(serf), [("query", "control")], "what the serf's handler was run for")
    said = [line for line in serf.log().splitlines() if "muster:" in line]
    check_equal([line for line in said if "[DEBUG] serf: messageQueryType: muster:" not in line], [],
                "lines of the serf's log about it, beside the one that debug has for each message")
    check(any("muster:trace" in line for line in said) and any("muster:ring" in line for line in said), "both came to it")

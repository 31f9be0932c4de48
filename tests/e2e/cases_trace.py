"""Which way a message takes through a cluster, and how far behind its news an agent is."""
import http.client
import json
import signal

from harness.cases import case
from harness.waiting import check, check_equal, wait_until
from harness.world import World

HTTP_PORT = 7374


def trace(agent, *options):
    """What `muster trace` says, by member, each after the one that gave it the message; and its exit status."""
    done = agent.cli("--format=json", "trace", *options, timeout=60)
    lines = [json.loads(line) for line in done.stdout.splitlines()]
    check_equal(done.stderr, "", f"errors of trace at {agent}")
    names = [line["member"] for line in lines]
    check_equal(len(set(names)), len(names), f"members that are named once: {names}")
    for i, line in enumerate(lines):
        if line["from"] in names:
            giver = lines[names.index(line["from"])]
            check(giver in lines[:i] and line["depth"] == giver["depth"] + 1, f"{line} after its giver {giver}")
            if None not in (line["after_ms"], giver["after_ms"]) and line["sending"] == giver["sending"]:
                check(0 <= giver["after_ms"] <= line["after_ms"], f"{line} has it later than {giver}")
    return {line["member"]: line for line in lines}, done.returncode


@case(budget=120)
def a_trace_on_twenty_agents_names_each_of_them_once(run):
    cluster = run.cluster()
    agents = cluster.form(*["muster"] * 20, profile="lan")
    asker, stopped = agents[7], agents[3]
    tree, status = trace(asker)
    check_equal((sorted(tree), status), (sorted(agent.name for agent in agents), 0), "whom the tree names")
    check_equal([name for name, line in tree.items() if line["from"] is None], [asker.name], "who had it from nobody")
    text = asker.cli("trace", timeout=60).stdout
    check(text.startswith(f"{asker.name}  origin\n  ") and "20 of 20 musterd agents responded" in text, f"the tree:\n{text}")
    stopped.send_signal(signal.SIGSTOP)     # alive still, and silent
    try:
        tree, status = trace(asker, "--timeout=500ms")
    finally:
        stopped.send_signal(signal.SIGCONT)
    check_equal((len(tree), status), (20, 4), "how many are named with one silent, and the status")
    check_equal((tree[stopped.name]["from"], tree[stopped.name]["after_ms"]), (None, None), "the silent one")


def behind(agent):
    """The seconds by which it says it is behind; None: it has never heard a beacon."""
    connection = http.client.HTTPConnection(agent.ip)
    connection.sock = agent.connect(HTTP_PORT)
    try:
        connection.request("GET", "/metrics")
        lines = connection.getresponse().read().decode().splitlines()
    finally:
        connection.close()
    return next((float(line.split()[1]) for line in lines if line.startswith("muster_convergence_lag_seconds ")), None)


@case(budget=120, needs="root")
def who_is_cut_off_says_how_far_behind_it_is(run):
    world = run.closing(World(3))
    cluster = run.cluster()
    agents = [cluster.add("muster", host=host, profile="lan", config='[cluster]\nbeacon_interval = "1s"\n') for host in world.hosts]
    for agent in agents:
        agent.extra.append(f"--http-addr={agent.ip}:{HTTP_PORT}")
        agent.start(*[] if agent is agents[0] else agents[:1])
    cluster.converge()
    for agent in agents:
        wait_until(lambda a=agent: behind(a) is not None, 30, f"the first beacon at {agent}")
    cut, *others = agents
    world.cut(world.hosts[:1], world.hosts[1:])
    wait_until(lambda: behind(cut) > 5, 30, lambda: f"a lag that grows at {cut}: {behind(cut)}")
    wait_until(lambda: all(behind(agent) < 2 for agent in others), 30, "none at the others")
    world.heal()
    wait_until(lambda: behind(cut) < 2, 60, lambda: f"the end of it: {behind(cut)}")

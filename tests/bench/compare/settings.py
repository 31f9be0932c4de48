"""The shared settings on musterd agents, beside three Consul servers and their clients."""
import contextlib
import itertools
import subprocess
import time

from harness.agents import BINARIES, command_in
from harness.services import call
from harness.waiting import check, wait_until

from . import consul, traffic
from .consul_api import SERVERS, late_probes, receive, responses_per_second, send, start_consul, start_muster
from .experiments import Row, experiment

CONFIG = 'consul_kv = "write"\n'
PATTERNS = {"one": "one write", "second": "a second write", "twenty": "20 writes in a row"}
BOUNDS = {6: 0.5, 20: 1, 50: None}  # of the ratio, by the number of agents
REST = 1.25  # seconds
VALUES = itertools.count(1)


def spread_ms(agents, earlier_writes=0) -> float:
    """Returns the time from the start of the last agent's writes until all agents have returned the last value."""
    queries = [send(agent, f"kv/key?raw&index={receive(send(agent, 'kv/key?raw'))[0]}") for agent in agents]
    time.sleep(0.05)  # until the queries block
    value, start = next(VALUES), time.monotonic()
    for number in range(earlier_writes):
        receive(send(agents[-1], f"kv/other{number}", value))
    write = send(agents[-1], "kv/key", value)
    for agent, query in zip(agents, queries):
        index, returned = receive(query)
        while returned != value:
            index, returned = receive(send(agent, f"kv/key?raw&index={index}"))
    elapsed = time.monotonic() - start
    receive(write)
    return elapsed * 1000


def spreads(agents, samples) -> dict:
    """Times each pattern of writes after a rest."""
    wait_until(lambda: has_written(agents[-1]), 60, "the first write")
    time.sleep(3)
    figures = {pattern: [] for pattern in PATTERNS}
    for _ in range(samples):
        figures["one"].append(spread_ms(agents))
        figures["second"].append(spread_ms(agents))
        time.sleep(REST)
        figures["twenty"].append(spread_ms(agents, 19))
        time.sleep(REST)
    return figures


def has_written(agent) -> bool:
    try:
        return receive(send(agent, "kv/key", "first"))[1]
    except OSError:  # Consul has no leader yet
        return False


def flood(agents, seconds) -> dict:
    """Writes as fast as one client can, while another host holds a lock."""
    first, holding, writer = agents[0], agents[-2], agents[-1]
    check(first.cli("wait", "--leader", "--timeout=60s", timeout=70).returncode == 0, "no leader")
    holder = subprocess.Popen(command_in(None, BINARIES["muster"], f"--api={holding.socket}", "lock", "work", "--",
                                         "sleep", "600"))
    wait_until(lambda: first.json("locks")["locks"], 30, "the lock")
    term, late_before, count, end = first.json("leader")["term"], late_probes(agents), 0, time.monotonic() + seconds
    while time.monotonic() < end:
        count += 1
        receive(send(writer, f"kv/flood/{count % 100}", count))
    lost = (first.json("leader")["term"] != term) + (holder.poll() is not None)
    holder.terminate()
    holder.wait()
    return {"writes": count / seconds, "late": late_probes(agents) - late_before, "lost": lost}


def repair_seconds(agents, seconds) -> float:
    """Writes one key on both sides of a partition. Returns the time from the repair until all have the later value."""
    half = len(agents) // 2
    traffic.cut(range(half), range(half, len(agents)), lambda number: agents[number].ip)
    time.sleep(seconds)
    later = f"right-{time.monotonic_ns()}"
    for agent, value in ((agents[0], "left"), (agents[-1], later)):
        call(agent, "kv-put", Key="split", Value=value)
        time.sleep(2)
    traffic.heal()
    start = time.monotonic()
    for agent in agents:
        wait_until(lambda agent=agent: call(agent, "kv-get", Key="split")["Value"] == later, 120, "the later value",
                   every=0.02)
    return time.monotonic() - start


@experiment(Row("writes", "settings: writes of one client", "writes/s", more=True),
            Row("late", "settings: late probes during those writes", "probes", most=0),
            Row("lost", "settings: lost leases during those writes", "leases", most=0),
            Row("repair", "settings: both sides of a partition write, until all agree", "s", most=5),
            rounds=1, kinds=("muster",))
def settings_faults(kind, scale):
    with contextlib.ExitStack() as stack:
        agents = start_muster(stack, scale(50, 6), CONFIG, SERVERS)
        flooded = flood(agents, scale(20, 2))
        return flooded | {"repair": [repair_seconds(agents, seconds) for seconds in scale((5, 40), (5,))]}


if consul.PROGRAM:
    @experiment(*(Row(f"{pattern}-{count}", f"beside Consul: {title}, until all {count} agents return it", "ms", bound)
                  for count, bound in BOUNDS.items() for pattern, title in PATTERNS.items()),
                Row("reads", "beside Consul: reads of one key", "responses/s", 10, more=True),
                rounds=1, kinds=("muster", "consul"))
    def settings(kind, scale):
        figures = {}
        for count in BOUNDS:
            with contextlib.ExitStack() as stack:
                size = scale(count, 6)
                agents = (start_muster(stack, size, CONFIG, SERVERS, in_memory=True) if kind == "muster" else
                          start_consul(stack, size, in_memory=True))
                figures |= {f"{pattern}-{count}": times for pattern, times in spreads(agents, scale(11, 2)).items()}
                if count == max(BOUNDS):
                    figures["reads"] = [responses_per_second(agents[-2], "kv/key", scale(2, 1))
                                        for _ in range(scale(3, 1))]
        return figures

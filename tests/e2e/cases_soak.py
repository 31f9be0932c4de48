"""Memory under work that never ends: it fills what is bounded, and then stays."""
import statistics
import time

from harness.cases import case
from harness.firing import fire
from harness.rpc import Rpc
from harness.waiting import check

SECONDS, LONG_SECONDS = 45, 1800
GROWTH, LONG_GROWTH = 1.25, 1.1     # in a short time chance has its share


def resident(agent) -> int:
    """Bytes of its own: pages of its program and libraries come and go as it forgets them, and are no growth."""
    with open(f"/proc/{agent.process.pid}/status") as file:
        return next(int(line.split()[1]) * 1024 for line in file if line.startswith("RssAnon:"))


@case(budget=150, long_budget=2100, needs="lean")
def an_agent_that_works_without_end_does_not_grow(run):
    """Events, queries, tags, clients that come and go, members that die and return; half an hour under --long.

    Everything bounded is full within the first half: ring buffers of 512 events and queries, tables, the journal's cache.
    An exchange of state takes half a megabyte for a moment, which must be given back, and by itself there is one in 15 s:
    there are many here, so that each stretch of time has its share of them.
    The mean of the last quarter may not be above that of the middle by more than 25 %, of half an hour by more than 10 %.
    Not the peak: that tells whether one of the samples happened to fall into an exchange.
    """
    cluster = run.cluster()
    agents = cluster.form(*["muster"] * 4, data=True, profile="local", log_level="warn")
    churned, seconds = agents[3], LONG_SECONDS if run.long else SECONDS
    watching = [agent.events() for agent in agents[:2]]
    began, turn, samples = time.monotonic(), 0, []
    while time.monotonic() - began < seconds:
        turn += 1
        for agent in agents[:3]:
            for i in range(4):
                fire(agent, f"e{turn}-{i}", b"x" * 200, coalesce=i % 2 == 0)
        if turn % 4 == 0:
            asking = Rpc(agents[turn % 3].connect)      # it goes away before its answers come
            asking.ask("query", {"FilterNodes": None, "FilterTags": None, "Name": f"q{turn}", "Payload": b"", "RelayFactor": 0,
                                 "RequestAck": True, "Timeout": 10**9})
            asking.close()
        if turn % 5 == 0:
            agents[turn % 3].rpc.tags({"turn": str(turn)}, None)
        if turn % 10 == 0:
            others = [agent.ip for agent in agents[:3] if agent is not agents[turn // 10 % 3]]
            agents[turn // 10 % 3].rpc.join(*others)
        if turn % 40 == 0:
            churned.kill()
        if turn % 40 == 20 and not churned.running:
            churned.start(agents[0])
        samples.append((time.monotonic() - began, [resident(agent) for agent in agents[:3]]))
        time.sleep(0.05)
    for agent in watching:
        agent.records.clear()
    for i, agent in enumerate(agents[:3]):
        def mean(begin, end):
            return statistics.fmean(rss[i] for at, rss in samples if begin * seconds <= at < end * seconds)
        before, last = mean(0.25, 0.625), mean(0.75, 1)
        change = f"{before / 1e6:.2f} MB to {last / 1e6:.2f} MB in {turn} turns"
        check(last <= before * (LONG_GROWTH if run.long else GROWTH), f"{agent} grew from {change}")
        print(f"    {agent}: from {change}")

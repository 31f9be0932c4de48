"""The slowest of many user events: a member that gossip misses has to get the event in some other way."""
import time

from harness.rpc import EventStream

from .experiments import Row, experiment
from .fleet import Fleet

RATE = 25       # events per second
LIMIT = 5       # seconds; an event that takes longer is a straggler
TIMEOUT = 30    # seconds to wait after the last event


def arrivals(stream) -> dict:
    return {record["Name"]: moment for moment, record in list(stream.records)}


@experiment(Row("late", "2,000 user events among 20: those that take over 5 s to reach all", "events", most=0),
            Row("longest", "2,000 user events among 20: the slowest, until the last member has it", "s"),
            rounds=1, waits=True)
def stragglers(kind, scale):
    """An event that is still missing at the end counts with the time until then, so `longest` is a lower bound."""
    with Fleet(kind, scale(20, 10)) as fleet:
        fleet.gather()
        fleet.settle()
        streams = [EventStream(agent.connect, "user") for agent in fleet.agents]
        sent, began = {}, time.monotonic()
        for number in range(scale(2000, 100)):
            time.sleep(max(0, began + number / RATE - time.monotonic()))
            name = f"event-{number}"
            sent[name] = time.monotonic()
            fleet.agents[number % len(fleet.agents)].rpc.ask("event", {"Name": name, "Payload": b"", "Coalesce": False})
        deadline = time.monotonic() + scale(TIMEOUT, 2 * LIMIT)
        while time.monotonic() < deadline and any(len(stream.records) < len(sent) for stream in streams):
            time.sleep(0.1)
        received, end = [arrivals(stream) for stream in streams], time.monotonic()
        delays = [max(each.get(name, end) for each in received) - moment for name, moment in sent.items()]
        return {"late": sum(delay > LIMIT for delay in delays), "longest": max(delays)}

"""Idle traffic and detection time in clusters of up to 1,000 real agents, for the sizing table."""
import math
import time

from harness.waiting import wait_until

from . import traffic
from .experiments import Row, experiment
from .fleet import Fleet

SIZES = (10, 100, 1000)
TAGS = {"role": "web", "zone": "eu-west-1", "version": "1.24.0"}
VICTIMS = 3


def push_pull_interval(members) -> int:
    """Seconds between an agent's periodic push/pulls with the `lan` profile."""
    return 30 * (1 + max(0, math.ceil(math.log2(members / 32))))


def is_idle(fleet) -> bool:
    """Returns true if agents send little more than a ping and an ack each second."""
    seconds = 5
    datagrams, _ = traffic.datagrams(seconds)
    return datagrams / seconds / len(fleet.agents) < 2.1


def measure(kind, members) -> dict:
    with Fleet(kind, members, tags=TAGS) as fleet:
        fleet.grow(50, seconds=1800)
        wait_until(lambda: is_idle(fleet), 900, "the end of the joins' gossip")
        time.sleep(10)  # probes still offer the joins for repair
        sent, seconds = traffic.sent(), push_pull_interval(members)
        time.sleep(seconds)
        rate = (traffic.sent() - sent) / seconds / members
        fleet.look()
        detection = []
        for victim in fleet.agents[1:1 + VICTIMS]:
            began = time.monotonic()
            victim.kill()
            detection.append(fleet.until_all_say("failed", victim.name, began)[1] - began)
        return {"traffic": rate, "detection": detection, "wrong": fleet.false_failures()}


@experiment(*(row for size in SIZES for row in (
    Row(f"traffic {size}", f"{size:,} agents: an idle one sends, with headers and push/pull", "bytes/s"),
    Row(f"detection {size}", f"{size:,} agents: one is killed, until all know", "s"),
    Row(f"wrong {size}", f"{size:,} agents: false failures", "", most=0))), rounds=1, kinds=("muster",), on_demand=True)
def sizing(kind, _scale):
    return {f"{figure} {size}": value for size in SIZES for figure, value in measure(kind, size).items()}

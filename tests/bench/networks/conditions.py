"""The networks and their targets.

n1 runs the proxy, n1 to n3 are the voters, n2 to n4 run the backends, and n4 and n5 each hold a lock.
"""
import dataclasses
import random
import signal
import time
from typing import Callable

from availability.hosts import Host
from harness.router import CUT, Link, Router

VOTERS = slice(0, 3)
HOLDERS = slice(3, 5)
ROUND_TRIPS = {(0, 1): 0.08, (0, 2): 0.2, (1, 2): 0.28}  # seconds between two regions


def three_regions(router: Router, hosts: list[Host]) -> None:
    for (one, other), round_trip in ROUND_TRIPS.items():
        router.set_both_ways(hosts[one::3], hosts[other::3], Link(delay=round_trip / 2))


def busy_uplink(router: Router, hosts: list[Host]) -> None:
    router.set_one_way([hosts[3]], hosts, Link(delay=1.2, jitter=0.3))


def packet_loss(router: Router, hosts: list[Host]) -> None:
    router.set_both_ways(hosts, hosts, Link(loss=0.1))


def cut_pair(router: Router, hosts: list[Host]) -> None:
    """Both holders still reach every voter, so it does not matter which one is the leader."""
    proxy, backend = hosts[:2]
    router.set_both_ways([proxy], [backend], CUT)
    proxy.cut_off_from, backend.cut_off_from = [backend], [proxy]


def silent_crash(router: Router, hosts: list[Host]) -> None:
    time.sleep(random.random())  # otherwise every trial has the same phase of the probe interval
    router.set_both_ways([hosts[3]], hosts, CUT)
    hosts[3].signal_all(signal.SIGKILL)


@dataclasses.dataclass(frozen=True)
class Network:
    title: str
    size: int
    apply: Callable[[Router, list[Host]], None]
    targets: dict[str, float] = dataclasses.field(default_factory=dict)  # the most that musterd may have, by figure
    compared: bool = True   # locks are held, and Serf and etcd run too
    trials: int = 1
    seconds: int = 180


NETWORKS = {
    "clean": Network("No delay and no loss", 5, lambda router, hosts: None,
                     {"withdrawn": 0, "tests": 0, "failed": 0, "delayed": 0}),
    "regions": Network("Three regions with round trips of 80, 200 and 280 ms", 5, three_regions),
    "uplink": Network("One host's uplink queues for 1.2 to 1.5 s", 5, busy_uplink),
    "loss": Network("Every link loses 10% in each direction", 5, packet_loss),
    "cut": Network("The proxy and one backend cannot reach each other", 10, cut_pair,
                   {"unused": 20, "delayed": 70}, seconds=90),
    "crash": Network("A backend's host loses power", 10, silent_crash, {"unused": 3.8},
                     compared=False, trials=7, seconds=20),
}

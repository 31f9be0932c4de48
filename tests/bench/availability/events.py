"""The events, with their trials and targets. Each function runs one trial and returns its figures."""
import dataclasses
import itertools
import signal
import statistics
import subprocess
import time
from typing import Any, Callable, Optional, Sequence

from harness.waiting import wait_until

from .agents import Muster
from .cluster import HTTP_CHECK, Cluster, seconds_until_stable
from .hosts import Host, partition, run, set_links
from .routes import CONSUMERS
from .web import backend_command, responds

Figures = dict[str, float]
CHECKS = {"http": HTTP_CHECK, "command": 'check = "command"\nrun = ["sleep", "0.3"]\n'}


def repair(cluster: Cluster, size: int, fault: str, seconds: float) -> Figures:
    cluster.form(size)
    hosts = cluster.hosts
    cut = {"cable": hosts[1:2], "switch": hosts, "firewall": hosts[1:2], "partition": hosts[size // 2:]}[fault]
    if fault in ("cable", "switch"):
        set_links(cut, "down")
        time.sleep(seconds)
        set_links(cut, "up")
    else:
        partition(cut, [host for host in hosts if host not in cut])
        time.sleep(seconds)
        for host in hosts:
            host.stop_dropping()
    return {"seconds": cluster.recovery(cluster.is_whole)}


def host_returns(cluster: Cluster, size: int) -> Figures:
    cluster.form(size)
    *bystanders, returning = cluster.agents
    set_links([returning.host], "down")
    # The worst moment to return is just after the host's first verdict, while that still waits for ARP.
    deadline = time.monotonic() + 50
    while len(returning.alive()) == size and time.monotonic() < deadline:
        time.sleep(0.1)
    set_links([returning.host], "up")
    return {"seconds": seconds_until_stable(cluster.is_whole),
            "bystanders": len({name for agent in bystanders for name in agent.failures()} - {returning.name})}


def restart(cluster: Cluster, size: int, check: str) -> Figures:
    cluster.form(size, CHECKS[check])
    kinds = ("member-join", "member-leave", "member-failed", "member-update", "service-", "ring-changed")
    before = len(cluster.musters[0].history(*kinds))
    for agent in itertools.islice(itertools.cycle(cluster.agents[1:]), 3):
        agent.stop(signal.SIGUSR1)
        cluster.start(agent)
        time.sleep(8)
    return {"events": len(cluster.musters[0].history(*kinds)) - before}


def deploy(cluster: Cluster, size: int) -> Figures:
    def start(agent: Muster, port: int) -> subprocess.Popen[bytes]:
        process = agent.host.spawn("backend", *agent.cli, "service", "run", f"web.{port}", f"--port={port}", "--",
                                   *backend_command(agent.host, port))
        wait_until(lambda: responds(agent.host, port), 30, f"the backend on {agent.name}")
        return process

    cluster.form(size, check=None)
    # A rolling deploy needs two instances, so a single backend host runs both.
    instances = list(itertools.product(cluster.musters[1:], (8080, 8081) if size == 2 else (8080,)))
    for agent, port in instances:
        cluster.instances[agent.host, port] = start(agent, port)
    cluster.serve()
    first = time.monotonic()
    for number in range(5):
        time.sleep(max(0, first + 42 * number - time.monotonic()))
        for agent, port in instances:
            process = cluster.instances[agent.host, port]
            process.terminate()
            process.wait(30)
            cluster.instances[agent.host, port] = start(agent, port)
            time.sleep(2)
    time.sleep(30)
    return {}


def ring(cluster: Cluster, pause: float) -> Figures:
    cluster.form(5)
    observer, *workers = cluster.musters
    with observer.ring_sizes() as sizes:
        for agent in workers:
            agent.stop(signal.SIGTERM)
            cluster.start(agent)
            wait_until(lambda: agent.name in observer.alive(), 60, f"the return of {agent.name}")
            time.sleep(pause)
        time.sleep(10)
    return {"lacking": len(workers) - min(sizes)}


def gossip_lost(cluster: Cluster, size: int) -> Figures:
    cluster.form(size)
    cluster.hosts[0].drop("udp dport 7946", "tcp dport 7946", "tcp sport 7946")
    for host in cluster.hosts[1:]:
        host.drop(f"ip saddr {cluster.hosts[0].ip} udp dport 7946")
    time.sleep(75)
    for host in cluster.hosts:
        host.stop_dropping()
    return {"seconds": seconds_until_stable(cluster.is_whole)}


def new_addresses(cluster: Cluster, size: int) -> Figures:
    cluster.form(size)
    for agent in cluster.agents:
        agent.stop(signal.SIGKILL)
    for number, host in enumerate(cluster.hosts, 101):
        host.move(f"10.0.0.{number}")
    for agent in cluster.agents:
        cluster.start(agent)
    return {"seconds": cluster.recovery(cluster.is_whole)}


def missed_verdict(cluster: Cluster, size: int) -> Figures:
    cluster.form(size)
    observer, witness, _, victim = cluster.agents[:4]
    observer.host.drop("udp dport 7946")
    set_links([victim.host], "down")
    victim.stop(signal.SIGKILL)
    wait_until(lambda: victim.name not in witness.alive(), 90, "the verdict", every=0.25)
    time.sleep(3)  # until the verdict is no longer gossiped
    observer.host.stop_dropping()
    return {"seconds": cluster.recovery(lambda: victim.name not in observer.alive())}


def crash(host: Host, fault: str) -> None:
    """After a loss of "power" the host is silent. If only its "processes" die, it refuses connections."""
    if fault == "power":
        set_links([host], "down")
    host.signal_all(signal.SIGKILL)


def crashes(cluster: Cluster, size: int, fault: str) -> Figures:
    """Every host has an instance. All but the proxy's host crash, one after another."""
    cluster.form(size, backends=slice(size))
    for host in reversed(cluster.hosts[1:]):
        crash(host, fault)
        time.sleep(45)
    return {}


def primary_pauses(cluster: Cluster, size: int) -> Figures:
    cluster.form(size, backends=slice(1, 3), tag="primary")
    observer, primary = cluster.agents[:2]
    for _ in range(2):
        primary.host.signal_all(signal.SIGSTOP)
        time.sleep(7)
        # Only a pause that is reported as a failure leads to a hold.
        wait_until(lambda: primary.name not in observer.alive(), 30, "the verdict", every=0.1)
        primary.host.signal_all(signal.SIGCONT)
        time.sleep(10)
    held = primary.name not in observer.alive()
    time.sleep(40)
    return {"held": int(held)}


def port_changes(cluster: Cluster, size: int) -> Figures:
    cluster.form(size)
    agent = cluster.musters[1]
    for old, new in itertools.pairwise(range(8080, 8084)):
        process = agent.host.spawn("backend", *backend_command(agent.host, new))
        wait_until(lambda: responds(agent.host, new), 30, f"the backend on port {new}")
        cluster.instances[agent.host, new] = process
        agent.config.write_text(agent.config.read_text().replace(f"port = {old}", f"port = {new}"))
        run(*agent.cli, "reload")
        time.sleep(5)
        cluster.instances[agent.host, old].terminate()
        time.sleep(3)
    return {}


def tunnel_restarts(cluster: Cluster, size: int, lost: str) -> Figures:
    cluster.form(size, public=True)
    host = cluster.backends[0]
    remove, add = {"address": (host.remove_address, host.add_address),
                   "interface": (host.remove_interface, host.add_interface)}[lost]
    remove()
    time.sleep(3)
    add()
    seconds = cluster.recovery(cluster.is_whole)
    time.sleep(20)
    assert cluster.monitor
    return {"seconds": seconds,
            "public": len({ip for ip, _ in cluster.monitor.ever_offered} - {each.ip for each in cluster.hosts})}


@dataclasses.dataclass(frozen=True)
class Row:
    label: str
    figure: str
    combine: Callable[[list[float]], float]  # over the trials
    target: Optional[float] = None           # the most that musterd may have


@dataclasses.dataclass(frozen=True)
class Event:
    title: str
    run: Callable[..., Figures]
    trials: Sequence[tuple[Any, ...]]  # the arguments of `run`, after the cluster
    rows: Sequence[Row]
    with_serf: bool = False


def recovery_rows(median: Optional[float] = None, worst: Optional[float] = None) -> list[Row]:
    return [Row("seconds to recover, median", "seconds", statistics.median, median),
            Row("seconds to recover, worst", "seconds", max, worst)]


def request_rows(when: str = "", target: Optional[float] = None) -> list[Row]:
    return [Row(f"{figure} requests{when}", figure, sum, target) for figure in ("failed", "delayed")]


NO_BAD_REQUEST = request_rows(target=0)
BAD_REQUESTS = request_rows()
BAD_AFTERWARDS = request_rows(" after the outage")
CRASHES = ("power", "processes")

# These rows apply to every event.
EXCLUDED = [Row(name, f"excluded_{key}", max, 5) for key, name in CONSUMERS.items()]
DEAD = [Row(name, f"dead_{key}", max, 20) for key, name in CONSUMERS.items()]

# 24 evenly spaced durations from 15 to 50 s. The stride of 7 gives each size and fault both short and long ones.
REPAIRS = [(size, fault, round(15 + 35 * (7 * number % 24) / 23, 1)) for number, (size, fault) in
           enumerate(itertools.product((2, 3, 4, 5, 6, 8), ("cable", "switch", "firewall", "partition")))]

# Trials start in this order, so the longest events come first.
EVENTS = {
    "deploy": Event("Five rolling deploys, 42 s apart", deploy, [(2,), (4,)], NO_BAD_REQUEST),
    "gossip": Event("The proxy's host loses only gossip", gossip_lost, [(2,), (4,), (8,)],
                    [Row("servers disabled, worst", "disabled", max, 0), *NO_BAD_REQUEST]),
    "survivor": Event("Of three hosts, one crashes and later another", crashes, [(3, fault) for fault in CRASHES] * 2,
                      BAD_REQUESTS),
    "pause": Event("The only primary pauses twice for 7 s", primary_pauses, [(3,), (5,)] * 2,
                   [Row("trials in which it was held out", "held", sum), *BAD_REQUESTS]),
    "repair": Event("A cable, switch or partition is repaired", repair, REPAIRS,
                    [*recovery_rows(1.5, 5), *BAD_AFTERWARDS], with_serf=True),
    "return": Event("A host returns after being cut off", host_returns, [(3,), (5,), (8,)] * 2,
                    [Row("bystanders declared failed", "bystanders", sum, 0), *recovery_rows(), *BAD_REQUESTS],
                    with_serf=True),
    "verdict": Event("A member misses the verdict on a crashed host", missed_verdict, [(5,), (8,)] * 2,
                     [*recovery_rows(worst=5), *BAD_AFTERWARDS], with_serf=True),
    "addresses": Event("All hosts crash and return at new addresses", new_addresses, [(4,), (2,), (4,), (8,)],
                       [*recovery_rows(worst=5), *BAD_AFTERWARDS], with_serf=True),
    "crash": Event("One of two hosts crashes", crashes, [(2, fault) for fault in CRASHES] * 2, BAD_REQUESTS),
    "tunnel": Event("A backend's tunnel is gone for 3 s", tunnel_restarts,
                    list(itertools.product((2, 3), ("address", "interface"))),
                    [Row("public addresses offered", "public", sum, 0), *recovery_rows(), *BAD_AFTERWARDS]),
    "port": Event("The only instance changes its port", port_changes, [(2,), (3,)],
                  [Row("servers disabled, worst", "disabled", max, 0), *NO_BAD_REQUEST]),
    "restart": Event("A backend's agent is restarted", restart, list(itertools.product((2, 4), CHECKS)),
                     [Row("events on the proxy's host", "events", sum, 0), *NO_BAD_REQUEST]),
    "ring": Event("Four agents are stopped and started in turn", ring, [(1,), (2,)],
                  [Row("members that the ring lacks, worst", "lacking", max, 2), *BAD_REQUESTS]),
}

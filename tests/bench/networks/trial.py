"""Runs one program on one network. run_isolated() starts this module."""
import os
import pathlib
import sys
import time
from typing import Callable

from availability.cluster import WARM_UP, Cluster
from availability.events import Figures
from availability.hosts import Host
from availability.isolation import TRIAL_TIMEOUT, print_figures
from availability.web import Load, Proxy
from harness.router import Router
from harness.waiting import wait_until
from incidents import count_incidents

from .conditions import HOLDERS, NETWORKS, VOTERS, Network
from .meters import ConnectionTestCounter, Holder, Upstreams

POLL_INTERVAL = 0.1


class RoutedHost(Host):
    def __init__(self, number: int, logs: pathlib.Path, router: Router) -> None:
        self._router = router
        super().__init__(number, logs)

    def add_interface(self) -> None:
        self._router.attach(self.name, self.ip)
        self.linked = True


class RoutedCluster(Cluster):
    def __init__(self, program: str, logs: pathlib.Path) -> None:
        super().__init__(program, logs)
        self.router = Router()

    def create_hosts(self, count: int) -> list[Host]:
        return [RoutedHost(number, self._logs, self.router) for number in range(1, count + 1)]

    def serve(self, tag: str = "") -> None:
        """Starts only the proxy. The trial starts the requests together with the fault."""
        self.proxy = Proxy(self.musters[0], len(self.instances), tag)

    def false_failures(self) -> int:
        """Returns the number of distinct failures that were reported of running members."""
        running = {agent.name: agent for agent in self.agents if agent.host.running}
        return count_incidents((agent.name, name) for agent in running.values() for name in agent.failures()
                               if name in running)


def warm_up(holders: list[Holder]) -> None:
    wait_until(lambda: all(holder.poll() for holder in holders), 60, "all locks held", every=0.25)
    time.sleep(WARM_UP)


def observe(seconds: int, holders: list[Holder], poll: Callable[[], None] = lambda: None) -> Figures:
    """Calls `poll` and polls the holders for this long. Returns the figures of the locks."""
    start = now = time.monotonic()
    unlocked = 0.0
    while now < start + seconds:
        time.sleep(POLL_INTERVAL)
        previous, now = now, time.monotonic()
        poll()
        unlocked += sum(now - previous for holder in holders if not holder.poll())
    return {"locks_lost": sum(holder.losses for holder in holders), "unlocked": unlocked} if holders else {}


def measure_muster(cluster: RoutedCluster, network: Network, seconds: int) -> Figures:
    cluster.form(network.size)
    holders = [Holder(agent.host, "job started", *agent.cli, "lock", agent.name, "--",
                      "sh", "-c", f"echo job started; exec sleep {TRIAL_TIMEOUT}")
               for agent in cluster.musters[HOLDERS] if network.compared]
    warm_up(holders)
    counters = [ConnectionTestCounter(host, next(each for each in cluster.backends if each is not host))
                for host in cluster.hosts]
    network.apply(cluster.router, cluster.hosts)
    upstreams, load = Upstreams(cluster.proxy, cluster.serving()), Load(cluster.proxy)
    figures = observe(seconds, holders, upstreams.poll)
    figures |= {"false_failures": cluster.false_failures(), "tests": max(each.count() for each in counters)}
    return figures | upstreams.figures | load.finish(skip=0)


def measure_serf(cluster: RoutedCluster, network: Network, seconds: int) -> Figures:
    cluster.form(network.size, check=None)
    time.sleep(WARM_UP)
    network.apply(cluster.router, cluster.hosts)
    time.sleep(seconds)
    return {"false_failures": cluster.false_failures()}


def measure_etcd(cluster: RoutedCluster, network: Network, seconds: int) -> Figures:
    hosts = cluster.create_hosts(network.size)
    peers = ",".join(f"{host.name}=http://{host.ip}:2380" for host in hosts[VOTERS])
    for host in hosts[VOTERS]:
        peer_url, client_url = f"http://{host.ip}:2380", f"http://{host.ip}:2379"
        host.spawn("etcd", os.environ["ETCD"], f"--name={host.name}", f"--initial-cluster={peers}",
                   f"--listen-peer-urls={peer_url}", f"--initial-advertise-peer-urls={peer_url}",
                   f"--listen-client-urls={client_url}", f"--advertise-client-urls={client_url}")
    endpoints = ",".join(f"{host.ip}:2379" for host in hosts[VOTERS])
    # Without a command, etcdctl prints the lock's key and exits when its lease expires.
    holders = [Holder(host, f"{host.name}/", os.environ["ETCDCTL"], f"--endpoints={endpoints}", "lock", host.name)
               for host in hosts[HOLDERS]]
    warm_up(holders)
    network.apply(cluster.router, hosts)
    return observe(seconds, holders)


def measure(name: str, program: str, seconds: str, logs: str) -> Figures:
    cluster = RoutedCluster(program, pathlib.Path(logs))
    measure_program = {"musterd": measure_muster, "serf": measure_serf, "etcd": measure_etcd}[program]
    figures = measure_program(cluster, NETWORKS[name], int(seconds))
    if not cluster.router.is_running():
        raise RuntimeError("the router stopped early")
    return figures


if __name__ == "__main__":
    print_figures(lambda: measure(*sys.argv[1:]))

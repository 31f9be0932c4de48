"""Links with delay and loss between network namespaces, for kernels without netem. Requires root."""
import dataclasses
import fcntl
import heapq
import itertools
import os
import random
import select
import socket
import struct
import subprocess
import threading
import time
from typing import Iterable, Protocol

from .cases import Skipped
from .namespaces import inside
from .world import World

TUN_DEVICE = "/dev/net/tun"
TUNSETIFF, IFF_TUN, IFF_NO_PI = 0x400454CA, 0x0001, 0x1000
MTU = 1500
MAX_WAIT = 0.1  # seconds until the thread notices attach() or close()


class Addressed(Protocol):
    ip: str


@dataclasses.dataclass(frozen=True)
class Link:
    """One direction between two hosts. Like a queue, it never reorders packets."""

    delay: float = 0    # seconds
    jitter: float = 0   # each packet is delayed by up to this many more seconds
    loss: float = 0     # the probability that a packet is dropped


CLEAN = Link()
CUT = Link(loss=1)


class Router:
    """Forwards IPv4 packets between TUN devices in its own thread. It drops packets for any other address."""

    def __init__(self) -> None:
        self._devices: dict[str, int] = {}
        self._links: dict[tuple[str, str], Link] = {}
        self._busy_until: dict[tuple[str, str], float] = {}
        self._in_flight: list[tuple[float, int, str, bytes]] = []  # a heap of (arrival, sequence, target, packet)
        self._sequence = itertools.count()
        self._stop = threading.Event()
        self._thread = threading.Thread(target=self._run, daemon=True)
        self._thread.start()

    def attach(self, namespace: str, ip: str) -> None:
        """Gives the namespace an `eth0` with this address in a /24, and clean links to all other hosts."""
        with inside(namespace):
            device = os.open(TUN_DEVICE, os.O_RDWR)
            fcntl.ioctl(device, TUNSETIFF, struct.pack("16sH", b"eth0", IFF_TUN | IFF_NO_PI).ljust(40, b"\0"))
            subprocess.run(["ip", "-batch", "-"], text=True, check=True, timeout=30,
                           input=f"address add {ip}/24 dev eth0\nlink set eth0 mtu {MTU} up\n")
        self._devices = self._devices | {ip: device}  # a copy, because the thread iterates over it

    def set_one_way(self, sources: Iterable[Addressed], targets: Iterable[Addressed], link: Link) -> None:
        """Replaces the links from `sources` to `targets`. Packets that are in flight still arrive."""
        for source, target in itertools.product(sources, targets):
            self._links[source.ip, target.ip] = link

    def set_both_ways(self, some: Iterable[Addressed], others: Iterable[Addressed], link: Link) -> None:
        for one, other in itertools.product(some, others):
            self._links[one.ip, other.ip] = self._links[other.ip, one.ip] = link

    def is_running(self) -> bool:
        return self._thread.is_alive()

    def close(self) -> None:
        self._stop.set()
        self._thread.join()
        while self._devices:
            os.close(self._devices.popitem()[1])

    def _run(self) -> None:
        while not self._stop.is_set():
            wait = self._in_flight[0][0] - time.monotonic() if self._in_flight else MAX_WAIT
            readable, _, _ = select.select(self._devices.values(), [], [], max(0, min(wait, MAX_WAIT)))
            for device in readable:
                self._enqueue(os.read(device, MTU))
            while self._in_flight and self._in_flight[0][0] <= time.monotonic():
                _, _, target, packet = heapq.heappop(self._in_flight)
                os.write(self._devices[target], packet)

    def _enqueue(self, packet: bytes) -> None:
        version, source, target = packet[0] >> 4, socket.inet_ntoa(packet[12:16]), socket.inet_ntoa(packet[16:20])
        link = self._links.get((source, target), CLEAN)
        if version != 4 or target not in self._devices or random.random() < link.loss:
            return
        arrival = max(time.monotonic() + link.delay + random.uniform(0, link.jitter),
                      self._busy_until.get((source, target), 0))
        self._busy_until[source, target] = arrival
        heapq.heappush(self._in_flight, (arrival, next(self._sequence), target, packet))


class RoutedWorld(World):
    """A World whose hosts are linked by `router` instead of a switch. Their addresses are IPv4 and cannot change."""

    def _build(self) -> None:
        self.router = Router()
        if not os.access(TUN_DEVICE, os.R_OK | os.W_OK):
            raise Skipped(f"delayed links need {TUN_DEVICE}")
        for host in self.hosts:
            subprocess.run(["ip", "netns", "add", host.namespace], check=True, timeout=30)
            host.run("ip", "link", "set", "lo", "up")
            host.run("nft", "-f", "-", stdin=self.TABLE)
            self.router.attach(host.namespace, host.ip)

    def close(self) -> None:
        self.router.close()
        super().close()

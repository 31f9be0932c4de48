"""Compares the instances that nginx, DNS and Consul's API offer with those that can really serve."""
import contextlib
import http.client
import json
import socket
import struct
import threading
import time
from typing import Callable, Iterator

from harness.namespaces import inside
from harness.waiting import wait_until

from .hosts import Endpoint, Host
from .web import Proxy

CONFIG = 'dns_addr = "127.0.0.1:8600"\nconsul_addr = "127.0.0.1"\n'
CONSUMERS = {"nginx": "nginx", "dns": "DNS", "consul": "Consul's API"}
INTERVAL = 0.2      # seconds between a consumer's lookups, and between comparisons
FINAL_WAIT = 60     # seconds for which a trial is extended while a consumer is still wrong
SRV = 33


def skip_name(message: bytes, at: int) -> int:
    while 0 < message[at] < 0xc0:
        at += 1 + message[at]
    return at + (2 if message[at] else 1)


def srv_endpoints(response: bytes) -> Iterator[Endpoint]:
    """Yields the answers of a DNS response. The first label of a target is its address in hex."""
    at = skip_name(response, 12) + 4
    for _ in range(int.from_bytes(response[6:8], "big")):
        at = skip_name(response, at)
        length, port, label = struct.unpack_from(">8xH4xHx8s", response, at)
        yield socket.inet_ntoa(bytes.fromhex(label.decode())), port
        at += 10 + length


class DnsClient:
    """Has no instance after an error, because the records may not be cached."""

    def __init__(self, host: Host, tag: str) -> None:
        self._host = host
        labels = filter(None, (tag, "web", "service", "muster", "internal"))
        name = b"".join(bytes([len(label)]) + label.encode() for label in labels)
        self._query = struct.pack(">6H", 1, 0, 1, 0, 0, 0) + name + struct.pack(">BHH", 0, SRV, 1)

    def lookup(self) -> set[Endpoint]:
        with inside(self._host.name):
            udp = socket.socket(type=socket.SOCK_DGRAM)
        with udp:
            try:
                udp.settimeout(1)
                udp.connect(("127.0.0.1", 8600))
                udp.send(self._query)
                return set(srv_endpoints(udp.recv(4096)))
            except OSError:
                return set()


class ConsulClient:
    """Keeps its last list after an error, as Traefik and Prometheus do."""

    def __init__(self, host: Host, tag: str) -> None:
        self._host = host
        self._path = "/v1/health/service/web?passing" + (f"&tag={tag}" if tag else "")
        self._last: set[Endpoint] = set()

    def lookup(self) -> set[Endpoint]:
        with (contextlib.closing(http.client.HTTPConnection("127.0.0.1", 8500, timeout=10)) as connection,
              contextlib.suppress(OSError, http.client.HTTPException)):
            with inside(self._host.name):
                connection.connect()
            connection.request("GET", self._path)
            response = connection.getresponse()
            if response.status == 200:
                self._last = {(each["Service"]["Address"], each["Service"]["Port"]) for each in json.load(response)}
        return self._last


class Spans:
    """Measures the longest time for which any one condition held without a break."""

    def __init__(self) -> None:
        self.longest = 0.0
        self.open: dict[object, float] = {}  # when each current condition was first seen

    def update(self, conditions: set[object], now: float) -> None:
        self.longest = max(self.longest, now - min(self.open.values(), default=now))
        self.open = {condition: self.open.get(condition, now) for condition in conditions}


class Consumer:
    """Repeats one lookup in its own thread, so that a slow response delays no other consumer."""

    def __init__(self, lookup: Callable[[], set[Endpoint]]) -> None:
        self._lookup = lookup
        self.offered = lookup()
        self.excluded, self.dead = Spans(), Spans()
        self.thread = threading.Thread(target=self._run, daemon=True)
        self.thread.start()

    def _run(self) -> None:
        while True:
            time.sleep(INTERVAL)
            self.offered = self._lookup()

    def compare(self, serving: set[Endpoint], now: float) -> None:
        offered = self.offered
        self.excluded.update({"all"} if serving and not serving & offered else set(), now)
        self.dead.update({*(offered - serving)}, now)


class RouteMonitor:
    """Measures two times for each consumer on the proxy's host.

    `excluded` is the longest time for which it offered no instance that could serve, although there was one.
    `dead` is the longest time for which it offered one instance that could not serve.
    """

    def __init__(self, proxy: Proxy, tag: str, serving: Callable[[], set[Endpoint]]) -> None:
        self._serving = serving
        self._consumers = {"nginx": Consumer(proxy.servers), "dns": Consumer(DnsClient(proxy.host, tag).lookup),
                           "consul": Consumer(ConsulClient(proxy.host, tag).lookup)}
        for name, consumer in self._consumers.items():
            wait_until(lambda: consumer.offered == serving(), 10, f"all instances in {CONSUMERS[name]}")
        self.ever_offered: set[Endpoint] = set()
        self._thread = threading.Thread(target=self._run, daemon=True)
        self._thread.start()

    def _run(self) -> None:
        while True:
            serving, now = self._serving(), time.monotonic()
            for consumer in self._consumers.values():
                consumer.compare(serving, now)
                self.ever_offered = self.ever_offered | consumer.offered
            time.sleep(INTERVAL)

    def finish(self) -> dict[str, float]:
        """Returns the figures. Waits first while a consumer is wrong, so that the trial's end cuts no time short."""
        consumers = self._consumers.values()
        deadline = time.monotonic() + FINAL_WAIT
        while any(each.excluded.open or each.dead.open for each in consumers) and time.monotonic() < deadline:
            time.sleep(INTERVAL)
        if not (self._thread.is_alive() and all(each.thread.is_alive() for each in consumers)):
            raise RuntimeError("the lookups stopped early")
        return ({f"excluded_{name}": each.excluded.longest for name, each in self._consumers.items()} |
                {f"dead_{name}": each.dead.longest for name, each in self._consumers.items()})

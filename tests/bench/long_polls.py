#!/usr/bin/env python3
"""Measures long polls on the Unix socket, beside Consul's blocking queries: their latency, and the cost of idle ones.

    tests/bench/long_polls.py [--short]

Consul takes part if `consul` is on PATH or $CONSUL names it. Exits with 1 if a median latency of muster exceeds 50 ms,
if its idle polls use 1% of a core, or if one returns early.
"""
import contextlib
import http.client
import json
import resource
import select
import socket
import statistics
import sys
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "interop"))

from compare import consul  # noqa: E402
from compare.consul_api import length_of  # noqa: E402
from compare.fleet import Fleet  # noqa: E402
from harness import cases  # noqa: E402
from harness.enrolment import Admin  # noqa: E402
from harness.waiting import check, wait_until  # noqa: E402
from idle import cpu_seconds  # noqa: E402

POLLS = 1000
CHANGES, IDLE_SECONDS = (3, 2) if "--short" in sys.argv[1:] else (21, 30)

# Returns the path of the nth poll, which ends in "?" or "&", and makes the nth change of the first poll's answer.
Topic = tuple[Callable[[int], str], Callable[[int], Any] | None]


class Client:
    """Talks to an agent's Unix socket, or to Consul's port."""

    def __init__(self, agent: Any) -> None:
        self.agent, self.is_consul = agent, isinstance(agent, consul.ConsulAgent)

    def send(self, path: str, body: Any = None) -> http.client.HTTPConnection:
        connection = http.client.HTTPConnection(self.agent.ip, 8500, timeout=60)
        if not self.is_consul:
            connection.sock = socket.socket(socket.AF_UNIX)
            connection.sock.connect(self.agent.socket)
            connection.sock.settimeout(60)
        method = "GET" if body is None else "PUT" if self.is_consul else "POST"
        connection.request(method, f"/v1/{path}", None if body is None else json.dumps(body))
        return connection

    def receive(self, connection: http.client.HTTPConnection) -> tuple[int, Any]:
        """Returns the index and the JSON of a response. Consul returns 404 with an index for an absent key."""
        with contextlib.closing(connection):
            response = connection.getresponse()
            body = response.read()
        check(response.status == 200 or (self.is_consul and response.status == 404), f"{response.status}: {body!r}")
        reply = json.loads(body or "{}")
        return int(response.headers.get("X-Consul-Index", 0)) if self.is_consul else reply.get("index", 0), reply

    def poll(self, path: str) -> http.client.HTTPConnection:
        return self.send(f"{path}index={self.receive(self.send(path))[0]}&wait=5m")


def latency_ms(client: Client, path: str, change: Callable[[int], Any], number: int) -> float:
    """Returns the time from the start of a write until the poll has returned."""
    time.sleep(1.5)  # The previous change must have settled, such as a ring or an election.
    poll = client.poll(path)
    time.sleep(0.1)
    check(not select.select([poll.sock], [], [], 0)[0], f"{path} returned before its change")
    start = time.monotonic()
    write = change(number)
    client.receive(poll)
    elapsed = time.monotonic() - start
    client.receive(write)
    return elapsed * 1000


def idle_cost(client: Client, path: Callable[[int], str] | None) -> tuple[float, int]:
    """Returns the agent's share of a core in percent, and the number of polls that returned early."""
    with contextlib.ExitStack() as stack:
        ready = select.poll()
        for each in map(path, range(POLLS)) if path else ():
            ready.register(stack.enter_context(contextlib.closing(client.poll(each))).sock, select.POLLIN)
        time.sleep(1)
        before, start = cpu_seconds(client.agent.process.pid), time.monotonic()
        time.sleep(IDLE_SECONDS)
        return 100 * (cpu_seconds(client.agent.process.pid) - before) / (time.monotonic() - start), len(ready.poll(0))


def measure(name: str, client: Client, topics: dict[str, Topic]) -> bool:
    """Prints the figures. Returns true if they meet the goals."""
    is_met = True
    print(f"{name}, without polls: {idle_cost(client, None)[0]:.2f}% of a core", flush=True)
    for topic, (path, _) in topics.items():
        share, early = idle_cost(client, path)
        print(f"{name}, {topic}: {POLLS:,} idle polls use {share:.2f}% of a core, {early} returned early", flush=True)
        is_met &= share < 1 and early == 0
    for topic, (path, change) in topics.items():
        if change:
            times = [latency_ms(client, path(0), change, number) for number in range(CHANGES)]
            print(f"{name}, {topic}: a write until the poll returns, median {statistics.median(times):.1f} ms, "
                  f"at most {max(times):.1f} ms", flush=True)
            is_met &= statistics.median(times) <= 50
    return is_met


def measure_muster() -> bool:
    # A ring otherwise takes over a change only after a pause.
    with Fleet("muster", 1, data=True, config='[[ring]]\nname = "default"\nsettle = "0s"\n') as fleet:
        [agent] = fleet.agents
        agent.extra += ["--voter", "--expect=1"]
        Admin(agent)
        client = Client(agent.start())
        check(agent.cli("wait", "--leader", "--timeout=60s", timeout=70).returncode == 0, "no leader")
        check(agent.cli("lock", "ready", "--", "true", timeout=70).returncode == 0, "no lock")
        client.receive(client.send("commands/kv-put", {"Key": "ready", "Value": ""}))

        def command(name: str, **fields: Any) -> http.client.HTTPConnection:
            return client.send(f"commands/{name}", fields)

        def draining(path: str) -> Topic:
            """Each round first undoes the last drain."""
            def prepare(number: int) -> str:
                if number == 0:
                    client.receive(command("drain", On=False))
                    wait_until(lambda: client.receive(client.send("ring"))[1]["members"], 60, "the ring")
                return path.format(number)

            return prepare, lambda _: command("drain", On=True)

        def elected(number: int) -> str:
            if number == 0:
                wait_until(lambda: client.receive(client.send("leader"))[1]["self"], 60, "the leader")
            return "leader?"

        return measure("muster", client, {
            "settings": (lambda n: f"kv?prefix=key-{n}/&", lambda n: command("kv-put", Key="key-0/a", Value=str(n))),
            "locks": (lambda n: f"locks?name=lock-{n}&",
                      lambda n: command("lock-hold", Name="lock-0", ID=n + 1, Limit=CHANGES, Ttl="60s")),
            "jobs": (lambda _: "jobs?",
                     lambda n: command("job-claim", Name=f"job-{n}", ID=1, Every="1h",
                                       Start=int(time.time()) // 3600 * 3600)),
            "hosts": (lambda _: "hosts?", None),
            "leader": (elected, lambda _: command("leader-resign")),
            "ring": draining("ring?"),
            "owners": draining("ring/owners?key=key-{}&")})


def measure_consul() -> None:
    with contextlib.ExitStack() as stack:
        directory, remove = cases.working_directory()
        stack.callback(remove)
        agent = consul.ConsulAgent(1, directory, lambda _: {"server": True, "bootstrap_expect": 1,
                                                            "limits": {"http_max_conns_per_client": 5 * POLLS}})
        stack.callback(agent.kill)
        wait_until(lambda: length_of(agent, "catalog/nodes") == 1, 120, "Consul's node", every=0.25)
        client = Client(agent)
        session = client.receive(client.send("session/create", {"Checks": []}))[1]["ID"]
        measure("consul", client, {
            "settings": (lambda n: f"kv/key-{n}/?recurse&", lambda n: client.send("kv/key-0/a", n)),
            "locks": (lambda n: f"kv/lock-{n}/?recurse&", lambda n: client.send(f"kv/lock-0/{n}?acquire={session}", n)),
            "hosts": (lambda _: "catalog/nodes?", None)})


def main() -> int:
    _, most_files = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (most_files, most_files))
    is_met = measure_muster()
    if consul.PROGRAM:
        measure_consul()
    return 0 if is_met else 1


if __name__ == "__main__":
    sys.exit(main())

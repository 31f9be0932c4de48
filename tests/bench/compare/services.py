"""The benchmarks of services: how soon traffic leaves a dead instance, and what picks and DNS cost.

Every agent offers one instance of the same service. The times include one round of polling all agents, so they err on
the high side by a few milliseconds.
"""
import contextlib
import json
import os
import random
import signal
import socket
import struct
import subprocess
import time

from harness import packing
from harness.agents import BINARIES, command_in
from harness.rpc import Rpc, unix
from harness.waiting import check, check_equal, wait_until
from idle import memory

from . import consul, round_trips
from .experiments import Row, experiment
from .fleet import Fleet

SERVICE = "web"
PORT = 8080
DNS_PORT = 8600
CHECK_INTERVAL = "1s"
# Consul acts on a check's first result, so muster does too.
TCP_CHECK = f'check = "tcp"\ninterval = "{CHECK_INTERVAL}"\ntimeout = "500ms"\nrise = 1\nfall = 1'
CLIENTS = 8


class Listeners(contextlib.ExitStack):
    """Listening sockets that stand in for instances. The kernel's backlog completes the checks' connections."""

    def __init__(self):
        super().__init__()
        self.sockets = {}

    def open(self, ip):
        self.sockets[ip] = self.enter_context(socket.create_server((ip, PORT), backlog=4096))


class ServiceFleet(Fleet):
    """A fleet in which every musterd provides the service. `health_check` is the end of its [[provide]] table."""

    def __init__(self, kind, scale, health_check, dns=False):
        self.serves_dns, self.clients, self.listeners = dns, {}, Listeners()
        config = f'[[provide]]\nname = "{SERVICE}"\nport = {PORT}\n{health_check}\n'
        super().__init__(kind, scale(50, 10), config=config)

    def __exit__(self, *error):
        for client in self.clients.values():
            client.close()
        self.listeners.close()
        super().__exit__(*error)

    def add(self):
        # Names and addresses of equal length give picks of equal length, which round_trips needs.
        number = 101 + len(self.cluster.agents)
        self.options |= {"name": f"n{number}", "ip": f"{self.cluster.block}.{number}"}
        agent = super().add()
        if self.serves_dns and agent.kind == "muster":
            agent.extra.append(f"--dns-addr={agent.ip}:{DNS_PORT}")
        self.listeners.open(agent.ip)
        return agent

    def picks(self, agent) -> set:
        """Returns every member that `pick` may return on this agent."""
        if agent not in self.clients:
            with unix(agent.socket)() as connection:
                self.clients[agent] = connection.makefile("rwb")
        client = self.clients[agent]
        client.write(json.dumps({"Command": "pick", "Name": SERVICE, "N": len(self.agents)}).encode() + b"\n")
        client.flush()
        return {instance["Member"] for instance in json.loads(client.readline()).get("Instances") or ()}

    def wait_until_all_are_picked(self):
        names = {agent.name for agent in self.agents if agent.kind == "muster"}
        for agent in self.cluster.of("muster"):
            wait_until(lambda: self.picks(agent) == names, 120, f"all instances at {agent}")

    def wait_until_none_picks(self, victim):
        for agent in self.agents:
            if agent.running and agent is not victim:
                wait_until(lambda: victim.name not in self.picks(agent), 120, f"{agent} avoid {victim}", every=0.002)


def seconds_until(fault, noticed) -> float:
    """Causes a fault at a random phase of the probes and checks, once earlier gossip has ended."""
    time.sleep(1 + random.random())
    start = time.monotonic()
    fault()
    noticed()
    return time.monotonic() - start


def silence(agent):
    """Unlike a killed process, a stopped one does not make the kernel refuse packets."""
    agent.process.send_signal(signal.SIGSTOP)


def silence_hosts(fleet, victims) -> list:
    """Returns the seconds until no musterd picks each victim, or until every Serf agent reports it as failed."""
    samples = []
    for victim in victims:
        start = time.monotonic()

        def all_report_failure():
            fleet.until_all_say("failed", victim.name, start)

        noticed = (lambda: fleet.wait_until_none_picks(victim)) if fleet.kind == "muster" else all_report_failure
        samples.append(seconds_until(lambda: silence(victim), noticed))
        all_report_failure()
        victim.kill()
    return samples


def attach(agent, stack) -> int:
    """Starts a process under `muster service run` and returns its ID."""
    command = command_in(None, BINARIES["muster"], f"--api={agent.socket}", "service", "run", SERVICE, "--",
                         "sh", "-c", "echo $$; exec cat")
    # The process exits when its standard input is closed.
    runner = stack.enter_context(subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE))
    return int(runner.stdout.readline())


@experiment(Row("gone", "an attached process dies, until none of 50 agents picks it", "s", most=0.25),
            rounds=1, kinds=("muster",))
def service_death(kind, scale):
    with ServiceFleet(kind, scale, 'check = "attached"') as fleet, contextlib.ExitStack() as stack:
        fleet.gather()
        pids = {agent: attach(agent, stack) for agent in fleet.agents}
        fleet.wait_until_all_are_picked()
        time.sleep(3)
        return {"gone": [seconds_until(lambda: os.kill(pids[victim], signal.SIGKILL),
                                       lambda: fleet.wait_until_none_picks(victim))
                         for victim in fleet.agents[1:scale(12, 3)]]}


@experiment(Row("gone", "one of 50 hosts goes silent, until none picks it (Serf: all report it failed)", "s", 0.25),
            rounds=1, waits=True)
def service_silence(kind, scale):
    with ServiceFleet(kind, scale, 'check = "none"') as fleet:
        fleet.gather()
        fleet.wait_until_all_are_picked()
        time.sleep(3)
        return {"gone": silence_hosts(fleet, fleet.agents[1:scale(7, 3)])}


def dns_client(agent) -> socket.socket:
    client = socket.socket(type=socket.SOCK_DGRAM)
    client.settimeout(20)
    client.connect((agent.ip, DNS_PORT))
    return client


def dns_query(service=SERVICE) -> bytes:
    """Returns a query for the service's A records, with EDNS so that all of them fit."""
    name = b"".join(bytes([len(label)]) + label.encode() for label in f"{service}.service.muster.internal.".split("."))
    edns = struct.pack(">BHHIH", 0, 41, 1232, 0, 0)
    return struct.pack(">6H", 1, 0, 1, 0, 0, 1) + name + struct.pack(">HH", 1, 1) + edns


def resolve(agent, expected) -> int:
    """Checks that the agent's DNS response has `expected` answers, and returns its size."""
    with dns_client(agent) as client:
        client.send(dns_query())
        response = client.recv(65536)
    check_equal(int.from_bytes(response[6:8], "big"), expected, f"the number of DNS answers from {agent}")
    return len(response)


def cpu_per_answer(agent, connect, request, size) -> float:
    with contextlib.ExitStack() as stack:
        sockets = [stack.enter_context(connect()) for _ in range(CLIENTS)]
        return round_trips.ask(sockets, size, 1, agent.process.pid, request)[1]


@experiment(Row("pick", "CPU for a pick among 50 instances, beside the member list", "us", 2, own="members"),
            Row("dns", "CPU for a DNS answer of 50 addresses, beside the member list", "us", 2, own="members"),
            rounds=1, kinds=("muster",))
def service_answers(kind, scale):
    with ServiceFleet(kind, scale, 'check = "none"', dns=True) as fleet:
        fleet.gather()
        fleet.wait_until_all_are_picked()
        time.sleep(3)
        agent = fleet.agents[0]
        pick = packing.encode({"Command": "pick", "Seq": 1}) + packing.encode({"Name": SERVICE})
        loads = {"members": (lambda: Rpc(agent.connect).socket, round_trips.QUESTION, round_trips.answer_size(agent)),
                 "pick": (lambda: Rpc(agent.connect).socket, pick, round_trips.answer_size(agent, pick)),
                 "dns": (lambda: dns_client(agent), dns_query(), resolve(agent, len(fleet.agents)))}
        runs = [{name: cpu_per_answer(agent, *load) for name, load in loads.items()} for _ in range(scale(5, 1))]
        return {name: [run[name] for run in runs] for name in loads}


def resident_mib(agents, part="rss") -> list:
    return [memory(agent.process.pid)[part] / 2**20 for agent in agents]


@experiment(Row("anonymous", "idle agent with one TCP check and DNS on, anonymous memory", "MiB", 0.25),
            Row("rss", "idle agent with one TCP check and DNS on, RSS", "MiB"), rounds=1, waits=True)
def service_idle(kind, scale):
    with ServiceFleet(kind, scale, TCP_CHECK, dns=True) as fleet:
        fleet.gather()
        fleet.wait_until_all_are_picked()
        for agent in fleet.cluster.of("muster"):
            resolve(agent, len(fleet.cluster.of("muster")))
        time.sleep(scale(20, 5))
        return {part: resident_mib(fleet.agents, part) for part in ("anonymous", "rss")}


def muster_with_tcp_checks(scale, closed, silent) -> dict:
    with ServiceFleet("muster", scale, TCP_CHECK, dns=True) as fleet:
        fleet.gather()
        fleet.wait_until_all_are_picked()
        time.sleep(3)
        return {"rss": resident_mib(fleet.agents[1:]),
                "closed": [seconds_until(fleet.listeners.sockets[victim.ip].close,
                                         lambda: fleet.wait_until_none_picks(victim))
                           for victim in fleet.agents[closed]],
                "silent": silence_hosts(fleet, fleet.agents[silent])}


def consul_with_tcp_checks(scale, closed, silent) -> dict:
    with consul.Consul(scale(50, 10), SERVICE, PORT, CHECK_INTERVAL) as cluster, Listeners() as listeners:
        cluster.start(listeners.open)
        time.sleep(3)

        # All clients forward this request to the server, so one of them stands for all.
        def is_gone(victim):
            healthy = cluster.agents[-1].healthy(SERVICE)
            check(healthy, "Consul lists no instance")
            return victim.name not in healthy

        def measure(victim, fault):
            return seconds_until(fault, lambda: wait_until(lambda: is_gone(victim), 120, "its removal", every=0.01))

        return {"rss": resident_mib(cluster.agents[1:]),
                "closed": [measure(victim, listeners.sockets[victim.ip].close) for victim in cluster.agents[closed]],
                "silent": [measure(victim, lambda: silence(victim)) for victim in cluster.agents[silent]]}


if consul.PROGRAM:
    @experiment(Row("closed", f"beside Consul: a port closes, until none picks it ({CHECK_INTERVAL} checks)", "s"),
                Row("silent", "beside Consul: a host goes silent, until none picks it", "s"),
                Row("rss", "beside Consul's clients: agent with one TCP check and DNS on, RSS", "MiB"),
                rounds=1, kinds=("muster", "consul"))
    def service_consul(kind, scale):
        run = muster_with_tcp_checks if kind == "muster" else consul_with_tcp_checks
        return run(scale, closed=slice(1, scale(6, 3)), silent=slice(8, scale(11, 9)))

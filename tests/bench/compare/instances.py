"""The benchmarks of extra instances: how soon traffic leaves a dead one, and what 50,000 of them cost an agent."""
import base64
import contextlib
import os
import socketserver
import sys
import threading
import time
from typing import Any

from harness import packing, wire
from harness.agents import ROOT
from harness.peer import ask
from harness.rpc import Rpc
from harness.services import Connection
from harness.waiting import check_equal, wait_until

from . import round_trips
from .experiments import Row, Scale, experiment
from .fleet import Fleet
from .member_cost import PORT, SETTLED, SimulatedMembers, resident
from .services import cpu_per_answer, seconds_until

sys.path.insert(0, os.path.join(ROOT, "agent/client"))
from muster import xxh3  # noqa: E402

SERVICES = [f"service-{number:02}" for number in range(50)]
TAGGED = 8
ALL_UP = "AAAAA" + "_" * 7  # layout 0 and 42 slots


def picks(client: Connection, service: str, count: int = 1) -> int:
    return len(client.call("pick", Name=service, N=count).get("Instances") or ())


@experiment(Row("gone", "one of a host's 200 instances dies, until none of 50 agents picks it", "s", most=0.25),
            rounds=1, kinds=("muster",))
def instance_death(kind: str, scale: Scale) -> dict[str, Any]:
    with Fleet(kind, scale(50, 5), config="extra_instances = true\n") as fleet, contextlib.ExitStack() as stack:
        fleet.gather()
        clients = [stack.enter_context(contextlib.closing(Connection(agent))) for agent in fleet.agents]
        # Each victim has its own connection, which closes as it does when a process dies.
        victims = {f"app-{number}": stack.enter_context(contextlib.closing(Connection(fleet.agents[0])))
                   for number in range(200 - scale(11, 2), 200)}
        for number in range(200):
            name = f"app-{number}"
            reply = victims.get(name, clients[0]).call("service-attach", Name=name, Port=9000 + number)
            check_equal(reply["Error"], "", f"attaching {name}")

        def wait_for_all(service: str, expected: int) -> None:
            for client in clients:
                wait_until(lambda: picks(client, service) == expected, 60, f"{expected} of {service}", every=0.002)

        wait_for_all("app-199", 1)
        time.sleep(3)
        return {"gone": [seconds_until(victim.close, lambda: wait_for_all(name, 0))
                         for name, victim in victims.items()]}


def member_name(number: int) -> str:
    return f"web-{number:05}.example.net"


def section_of(number: int) -> bytes:
    """Returns a section (agent/features/services/section.h) with two tags and one meta key for each instance."""
    description = packing.encode([["http", "production"], {"version": f"1.24.{number:04}"}, "", "", ""], old=True)
    entries = [[name, "", description] + ([index - TAGGED, 9000 + index, 1, ""] if index >= TAGGED else [])
               for index, name in enumerate(SERVICES)]
    return packing.encode([0, entries], old=True)


def state_of(number: int, section: bytes | None, incarnation: int = 1, down: str = "") -> dict[str, Any]:
    """Returns a member's state for a push/pull. `down` names one of the first eight services, whose check fails."""
    name = member_name(number)
    tags = {"role": "web", "muster": "1", "muster.svc": f"{incarnation:02x}"}
    tags |= {f"svc.{service}": f"{9000 + index}/{'down' if service == down else 'up'}"
             for index, service in enumerate(SERVICES[:TAGGED])}
    if section:
        hashes = xxh3(section).to_bytes(8, "big") + bytes(8)
        checksum = xxh3(hashes + name.encode()).to_bytes(8, "big")[3:]
        tags["muster.data"] = "1" + base64.b64encode(hashes + checksum).decode() + ALL_UP
    # Addresses of equal length give picks of equal length, which round_trips needs.
    address = bytes((127, 91, 100 + number // 100, 100 + number % 100))
    return wire.node_state(name, address, incarnation, meta=b"\xff" + packing.encode(tags, old=True), port=PORT)


class SectionServer(socketserver.TCPServer):
    """Serves the sections of all simulated members, and closes any other stream."""

    allow_reuse_address = True

    def __init__(self, sections: dict[str, bytes]) -> None:
        super().__init__(("0.0.0.0", PORT), socketserver.BaseRequestHandler)
        self.sections = sections

    def finish_request(self, request: Any, client_address: Any) -> None:
        request.settimeout(10)
        data = b""
        while (more := request.recv(65536)) and (data := data + more)[0] == wire.USER:
            with contextlib.suppress(packing.Incomplete):
                wanted, _ = packing.decode(data, packing.decode(data, 1)[1] + 2)
                payload = b"\x50\x02" + packing.encode([self.sections[name] for name, _ in wanted[:64]], old=True)
                request.sendall(wire.message(wire.USER, UserMsgLen=len(payload)) + payload)
                return


def pick_cpu(agent: Any, service: str) -> float:
    request = packing.encode({"Command": "pick", "Seq": 1}) + packing.encode({"Name": service})
    return cpu_per_answer(agent, lambda: Rpc(agent.connect).socket, request, round_trips.answer_size(agent, request))


def first_pick_ms(agent: Any, client: Connection, changed_state: dict[str, Any]) -> float:
    ask(agent, wire.push_pull([changed_state]), timeout=60)
    time.sleep(0.2)
    start = time.monotonic()
    check_equal(picks(client, SERVICES[-1]), 1, "the pick after a change")
    return (time.monotonic() - start) * 1000


@experiment(Row("memory", "1,000 members with 50 instances: added memory, beside the documents", "MiB", 3, own="size"),
            Row("total", "1,000 members with 50 instances: all anonymous memory", "MiB"),
            Row("pick", "1,000 members with 50 instances: CPU for a pick, beside tags alone", "us", 2, own="plain"),
            Row("change", "1,000 members with 50 instances: the first pick after a change", "ms"),
            rounds=1, kinds=("muster",))
def instance_cost(kind: str, scale: Scale) -> dict[str, Any]:
    count = 1000
    sections = {member_name(number): section_of(number) for number in range(count)}
    with (SimulatedMembers(), SectionServer(sections) as server, Fleet(kind, 2, data=True) as fleet,
          contextlib.ExitStack() as stack):
        threading.Thread(target=server.serve_forever).start()
        stack.callback(server.shutdown)
        plain, full = fleet.agents
        for agent, published, services in ((plain, {}, SERVICES[:TAGGED]), (full, sections, SERVICES)):
            states = [state_of(number, published.get(member_name(number))) for number in range(count)]
            agent.start()
            ask(agent, wire.push_pull(states, join=True), timeout=60)
            client = stack.enter_context(contextlib.closing(Connection(agent)))
            wait_until(lambda: picks(client, services[-1], count) == count, 60, f"all instances at {agent}", every=0.5)
            check_equal(sum(picks(client, service) for service in services), len(services), "the services")
        cpu = [(pick_cpu(plain, SERVICES[0]), pick_cpu(full, SERVICES[-1])) for _ in range(scale(5, 1))]
        time.sleep(SETTLED)
        total = resident(full, "RssAnon")
        return {"memory": (total - resident(plain, "RssAnon")) / 2**20, "total": total / 2**20,
                "size": sum(map(len, sections.values())) / 2**20,
                "plain": [each[0] for each in cpu], "pick": [each[1] for each in cpu],
                "change": [first_pick_ms(full, client, state_of(0, section_of(0), incarnation))
                           for incarnation in range(2, 7)]}

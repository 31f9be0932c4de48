"""One agent that serves 50,000 instances through DNS and Consul's API. Its peers are simulated."""
import contextlib
import json
import socket
import threading
import time
from typing import Any, Callable

from harness import wire
from harness.peer import PORT as GOSSIP_PORT, ask
from harness.services import Connection
from harness.waiting import check, check_equal, wait_until

from .consul_api import send
from .experiments import Row, Scale, experiment
from .fleet import Fleet
from .instances import SERVICES, TAGGED, SectionServer, member_name, picks, section_of, state_of
from .member_cost import SETTLED, SimulatedMembers, resident
from .services import DNS_PORT, dns_query

MEMBERS = 1000
Answer = tuple[float, int]  # when its last byte arrived, and its number of instances


def dns_answer(agent: Any, service: str) -> Answer:
    """Queries over TCP, because a datagram cannot hold all addresses."""
    query = dns_query(service)
    with socket.create_connection((agent.ip, DNS_PORT), timeout=20) as connection, connection.makefile("rb") as stream:
        connection.sendall(len(query).to_bytes(2, "big") + query)
        response = stream.read(int.from_bytes(stream.read(2), "big"))
        return time.monotonic(), int.from_bytes(response[6:8], "big")


def consul_get(agent: Any, path: str) -> Answer:
    with contextlib.closing(send(agent, path)) as connection:
        response = connection.getresponse()
        body, arrived = response.read(), time.monotonic()
    check_equal(response.status, 200, f"the status of {path}")
    return arrived, len(json.loads(body))


def consul_answer(agent: Any, service: str) -> Answer:
    return consul_get(agent, f"health/service/{service}?passing")


def gossip(agent: Any, state: dict[str, Any]) -> None:
    """Sends an alive message, and returns when the agent has answered the ping that follows it."""
    alive = wire.message(wire.ALIVE, Node=state["Name"],
                         **{key: state[key] for key in ("Incarnation", "Addr", "Port", "Meta", "Vsn")})
    with socket.socket(type=socket.SOCK_DGRAM) as udp:
        udp.settimeout(20)
        udp.connect((agent.ip, GOSSIP_PORT))
        udp.send(wire.compound(alive, wire.message(wire.PING, SeqNo=1, Node=agent.name)))
        udp.recv(65536)


def change_ms(agent: Any, number: int, answer: Callable[[Any, str], Answer]) -> float:
    """Fails one instance of member `number`, and returns the time until an answer without it has arrived."""
    service = SERVICES[number % TAGGED]
    state = state_of(number, section_of(number), incarnation=2, down=service)
    expected = answer(agent, service)[1] - 1
    time.sleep(1)
    start = time.monotonic()
    gossip(agent, state)
    while True:
        arrived, count = answer(agent, service)
        if count == expected:
            return (arrived - start) * 1000
        check(arrived - start < 20, f"{service} has {count} instances, expected {expected}")


def repeat_ms(agent: Any, answer: Callable[[Any, str], Answer]) -> float:
    """Returns the time for an answer that has not changed since it was last requested."""
    answer(agent, SERVICES[-1])
    start = time.monotonic()
    return (answer(agent, SERVICES[-1])[0] - start) * 1000


@experiment(Row("peak", "50,000 instances with DNS and Consul's API: peak RSS", "MiB", most=60),
            Row("loaded", "50,000 instances: peak RSS before the first query", "MiB"),
            Row("dns", "50,000 instances: one changes, until a DNS answer shows it", "ms", most=20),
            Row("consul", "50,000 instances: one changes, until Consul's API shows it", "ms", most=20),
            Row("dns again", "50,000 instances: a DNS answer without a change", "ms"),
            Row("consul again", "50,000 instances: an answer of Consul's API without a change", "ms"),
            rounds=3, kinds=("muster",))
def large_catalog(kind: str, scale: Scale) -> dict[str, Any]:
    sections = {member_name(number): section_of(number) for number in range(MEMBERS)}
    with (SimulatedMembers(), SectionServer(sections) as server, Fleet(kind, 1, data=True) as fleet,
          contextlib.ExitStack() as stack):
        threading.Thread(target=server.serve_forever).start()
        stack.callback(server.shutdown)
        agent = fleet.agents[0]
        agent.extra += [f"--dns-addr={agent.ip}:{DNS_PORT}", f"--consul-addr={agent.ip}"]
        agent.start()
        states = [state_of(number, sections[member_name(number)]) for number in range(MEMBERS)]
        ask(agent, wire.push_pull(states, join=True), timeout=60)
        client = stack.enter_context(contextlib.closing(Connection(agent)))
        wait_until(lambda: picks(client, SERVICES[-1], MEMBERS) == MEMBERS, 60, "all instances", every=0.5)
        time.sleep(SETTLED)
        loaded = resident(agent, "VmHWM")

        # A proxy such as Traefik reads every service, which fills any cache that the agent has.
        check(consul_get(agent, "catalog/services")[1] >= len(SERVICES), "the catalog lacks services")
        for service in SERVICES:
            for answer in (dns_answer, consul_answer):
                check_equal(answer(agent, service)[1], MEMBERS, f"the instances of {service} in {answer.__name__}")

        changes = range(0, scale(22, 6), 2)
        return {"dns": [change_ms(agent, number, dns_answer) for number in changes],
                "consul": [change_ms(agent, number + 1, consul_answer) for number in changes],
                "dns again": [repeat_ms(agent, dns_answer) for _ in changes],
                "consul again": [repeat_ms(agent, consul_answer) for _ in changes],
                "loaded": loaded / 2**20, "peak": resident(agent, "VmHWM") / 2**20}

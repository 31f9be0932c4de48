"""Many HTTP clients at once, on the API's socket and on `http_socket`."""
import collections
import contextlib
import http.client
import json
import resource
import signal
import socket
from collections.abc import Iterator
from pathlib import Path

from cases_http_socket import descriptors, path_of, with_socket
from harness.agents import MusterAgent
from harness.cases import Run, Skipped, case, have_root
from harness.enrolment import succeeds
from harness.services import call
from harness.waiting import check, check_equal, wait_until

LIMIT, TIMEOUT = 1200, 60
READ = "GET /v1/members HTTP/1.1\r\n\r\n"


def command(name: str, **fields: object) -> str:
    body = json.dumps(fields)
    return f"POST /v1/commands/{name} HTTP/1.1\r\nContent-Length: {len(body)}\r\n\r\n{body}"


def start_agent(run: Run) -> MusterAgent:
    """Starts the agent with the usual soft limit on descriptors, which it must raise by itself."""
    hard = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    if hard < 16384:
        raise Skipped("needs the unit's limit of 16384 open files")
    resource.setrlimit(resource.RLIMIT_NOFILE, (16384, hard))
    agent: MusterAgent = with_socket(run.cluster().add("muster", under=("prlimit", "--nofile=1024:16384"))).start()
    return agent


@contextlib.contextmanager
def connections(path: str, count: int) -> Iterator[list[socket.socket]]:
    """Connects as Node does: all before the first request, and failing if the socket's queue is full."""
    with contextlib.ExitStack() as stack:
        clients = [stack.enter_context(socket.socket(socket.AF_UNIX)) for _ in range(count)]
        for client in clients:
            client.settimeout(TIMEOUT)
            client.connect(path)
        yield clients


def send(clients: list[socket.socket], request: str) -> list[socket.socket]:
    for client in clients:
        client.sendall(request.encode())
    return clients


def statuses(clients: list[socket.socket]) -> dict[int, int]:
    counts: collections.Counter[int] = collections.Counter()
    for client in clients:
        with http.client.HTTPResponse(client) as response:
            response.begin()
            body = json.load(response)
            check(response.status == 200 or "too many HTTP clients" in body.get("Error", ""), f"the reason: {body}")
            counts[response.status] += 1
    return dict(counts)


def wait_until_idle(agent: MusterAgent, path: str) -> None:
    """Waits until the agent has closed its ends of the connections, which the kernel lists under the socket's path."""
    wait_until(lambda: Path("/proc/net/unix").read_bytes().count(f" {path}\n".encode()) < 100, TIMEOUT,
               "the connections closed")
    if have_root():  # The agent is not dumpable, so other users cannot list its descriptors.
        wait_until(lambda: descriptors(agent) < 100, TIMEOUT, "the descriptors closed")


@case(needs="muster", budget=120)
def parallel_http_clients_are_served_up_to_the_limit_and_then_refused_with_a_reason(run: Run) -> None:
    agent = start_agent(run)
    for tag, path in enumerate((agent.socket, path_of(agent))):
        with connections(path, LIMIT) as clients:
            check_equal(statuses(send(clients, READ)), {200: LIMIT}, f"the reads on {path}")
            send(clients, command("members", MinIndex=call(agent, "members")["Index"] + 1))
            with connections(path, 300) as surplus:
                check_equal(statuses(send(surplus, READ)), {503: 300}, f"the clients above the limit on {path}")
            succeeds(agent, "tags", "set", f"round={tag}")  # The waiting commands leave room for other clients.
            check_equal(statuses(clients), {200: LIMIT}, f"the commands on {path}")
        wait_until_idle(agent, path)
        with connections(path, 300) as clients:
            check_equal(statuses(send(clients, command("members"))), {200: 300}, f"the next clients on {path}")


@case(needs="muster", budget=120)
def parallel_http_clients_that_pile_up_during_a_stall_all_get_a_status(run: Run) -> None:
    agent = start_agent(run)
    for path in (agent.socket, path_of(agent)):
        agent.send_signal(signal.SIGSTOP)
        with connections(path, 3 * LIMIT) as clients:
            send(clients, READ)
            agent.send_signal(signal.SIGCONT)
            check_equal(statuses(clients), {200: LIMIT, 503: 2 * LIMIT}, f"the responses on {path}")

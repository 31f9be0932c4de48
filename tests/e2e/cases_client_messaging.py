"""The Python and C++ clients: tags, events and queries."""
import base64
import contextlib
import json
import os
import select
import signal
import socket
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from typing import Callable, Iterator

from cases_client_locks import raised
from cases_clients import built, muster
from client_probe import CppProbe, PythonProbe
from harness import services
from harness.agents import ROOT, MusterAgent, unmarked
from harness.cases import Run, case
from harness.waiting import check, check_equal, wait_until

BINARY = b"\x00\xff\n"
Connect = Callable[..., PythonProbe | CppProbe]


def libraries(run: Run) -> Iterator[tuple[str, Connect]]:
    """Yields each library's name, and a function that creates a client for a socket."""
    program = built(run.directory, f"{ROOT}/tests/e2e/client_probe.cpp")
    for name, probe in (("python", PythonProbe), ("cpp", partial(CppProbe, program))):
        yield name, lambda path, patience=20.0, probe=probe: run.closing(probe(path, patience))


def user_events(agent: MusterAgent, name: str) -> list[dict]:
    changes = services.call(agent, "history")["Changes"]
    return [each for each in changes if each["Event"] == "user" and each["Subject"] == name]


@contextlib.contextmanager
def dropping_proxy(agent: MusterAgent, command: bytes) -> Iterator[str]:
    """Yields a socket that leads to `agent`, and closes a connection in place of the reply to `command`."""
    path, stopped = f"{agent.socket}.proxy", threading.Event()

    def relay(client: socket.socket, server: socket.socket) -> None:
        requests = b""
        while not stopped.is_set():
            for source in select.select([client, server], [], [], 0.1)[0]:
                data = source.recv(1 << 16)
                if not data or (source is server and command in requests):
                    return
                requests += data if source is client else b""
                (server if source is client else client).sendall(data)

    def serve() -> None:
        while not stopped.is_set():
            if select.select([listener], [], [], 0.1)[0]:
                with listener.accept()[0] as client, socket.socket(socket.AF_UNIX) as server:
                    server.connect(agent.socket)
                    relay(client, server)

    with socket.create_server(path, family=socket.AF_UNIX) as listener, ThreadPoolExecutor() as pool:
        pool.submit(serve)
        try:
            yield path
        finally:
            stopped.set()
            os.remove(path)


@case(budget=120)
def the_libraries_set_and_remove_tags(run: Run) -> None:
    agent, other = run.cluster().form("muster", "muster")

    def expect_tags(**tags: str) -> None:
        def seen() -> dict:
            return unmarked(muster.members(other.socket, name=agent.name)[0]["Tags"])

        wait_until(lambda: seen() == tags, 30, lambda: f"{library}: the tags {tags}, not {seen()}")

    for library, connect in libraries(run):
        client = connect(agent.socket)
        client.set_tags({"role": "db", "zone": "a", "old": "1"})
        expect_tags(role="db", zone="a", old="1")
        client.set_tags({"role": "web"}, remove=["old"])
        expect_tags(role="web", zone="a")
        check("512" in str(raised(muster.Error, client.set_tags, {"large": "x" * 600})), f"{library}: the limit")
        client.remove_tags(["role", "zone", "absent"])
        expect_tags()
    muster.set_tags({"role": "db", "r": "1"}, agent.socket)
    muster.remove_tags("role", agent.socket)    # one key, not four
    expect_tags(r="1")


@case(budget=120)
def the_libraries_send_an_event_after_a_restart_of_the_agent(run: Run) -> None:
    agent, other = run.cluster().form("muster", "muster", data=True)
    for library, connect in libraries(run):
        client = connect(agent.socket)
        client.remove_tags(["absent"])      # opens the C++ library's lasting connection
        agent.kill()
        agent.start(other)
        stream = run.closing(services.Connection(other))
        stream.call("stream", Type=f"user:{library}")
        client.send_event(library, BINARY, coalesce=True)
        event = json.loads(stream.lines.readline())
        check_equal((base64.b64decode(event["PayloadBase64"]), event["Coalesce"]), (BINARY, True),
                    f"{library}: the event")
        error = raised(muster.Error, client.send_event, library, b"x" * 20_000)
        check("limit" in str(error) and "may have been sent" not in str(error), f"{library}: {error}")


@case(budget=120)
def the_libraries_never_repeat_an_event_or_a_query(run: Run) -> None:
    agent = run.cluster().add("muster", data=True).start()
    for library, connect in libraries(run):
        responder = connect(agent.socket)
        responder.subscribe(library)
        for command, call in ((b"event", "send_event"), (b"query", "query")):
            with dropping_proxy(agent, command) as path:
                error = raised(muster.Error, getattr(connect(path), call), library)
            check(str(error).endswith(f"the {command.decode()} may have been sent"), f"{library}: {error}")
        check_equal(len(wait_until(lambda: user_events(agent, library), 30, "the event")), 1, f"{library}: the events")
        check(responder.next() and not responder.next(0.2), f"{library}: one query")
        error = raised(muster.Error, connect(f"{run.directory}/absent.sock", 0.2).send_event, library)
        check("may have been sent" not in str(error), f"{library}: {error}")


@case(budget=150)
def the_libraries_send_and_answer_queries(run: Run) -> None:
    cluster = run.cluster()
    web = cluster.add("muster", "web", tags={"role": "web"}).start()
    db = cluster.add("muster", "db", tags={"role": "webdb"}).start(web)
    cluster.converge()
    for library, connect in libraries(run):
        sender, responder = connect(web.socket), connect(db.socket)
        responder.subscribe(f"other, {library},")
        with ThreadPoolExecutor() as pool:
            for payload in (BINARY, b""):
                answers = pool.submit(sender.query, library, payload)
                query = responder.next()
                check_equal((query["Name"], query["Payload"], query["Source"]), (library, payload, "web"),
                            f"{library}: the query")
                check(query["Deadline"] > time.time_ns(), f"{library}: the deadline has passed")
                raised(muster.Error, responder.respond, query, b"x" * 20_000)
                check(responder.respond(query, payload[::-1]), f"{library}: the response")
                raised(muster.Error, responder.respond, query, b"again")
                check_equal(answers.result(), {"db": payload[::-1], "web": "no-hook"}, f"{library}: the answers")

        check_equal(sender.query("unknown", members=["db"]), {"db": "no-hook"}, f"{library}: a member filter")
        check_equal(sender.query(library, tags={"role": "web|db"}), {"web": "no-hook"}, f"{library}: a tag filter")
        check_equal(responder.next(0), None, f"{library}: a query with another name or for another member")
        raised(muster.Error, sender.query, library, tags={"role": "("})
        raised(muster.Error, sender.query, "_serf_conflict")

        # The query outlasts the sender's patience, which only limits the agent's own silence.
        check_equal(list(connect(web.socket, 2).query(library, timeout=5, members=["db"])), ["db"],
                    f"{library}: the members of an unanswered query")
        late = responder.next()
        wait_until(lambda: time.time_ns() > late["Deadline"] + 10**8, 30, "the deadline")
        check_equal(responder.respond(late, b"late"), False, f"{library}: a late response")
        responder.stop()
        check_equal(responder.next(), None, f"{library}: a query after stop()")


@case(budget=150)
def a_responder_subscribes_again_and_does_not_answer_a_new_query_with_an_old_response(run: Run) -> None:
    agent = run.cluster().add("muster").start()
    for library, connect in libraries(run):
        responder = connect(agent.socket)
        responder.subscribe("")
        with ThreadPoolExecutor() as pool:
            interrupted = pool.submit(connect(agent.socket).query, "old")
            old = responder.next()
            agent.kill()
            raised(muster.Error, interrupted.result)
            wait_until(lambda: responder.next(0.1) is None and responder.trouble(), 30, f"{library}: an error")
            agent.start()
            wait_until(lambda: responder.next(0.1) is None and not responder.trouble(), 30, f"{library}: no error")

            answers = pool.submit(connect(agent.socket).query, "new")
            new = responder.next()
            check_equal((responder.respond(old, b"old"), responder.respond(new, b"new")), (False, True),
                        f"{library}: the responses")
            check_equal(answers.result(), {agent.name: b"new"}, f"{library}: the answers")


@case(budget=120)
def a_query_fails_if_the_agent_hangs(run: Run) -> None:
    agent = run.cluster().add("muster").start()
    for library, connect in libraries(run):
        responder = connect(agent.socket)
        responder.subscribe(library)
        with ThreadPoolExecutor() as pool:
            answers = pool.submit(connect(agent.socket, 2).query, library, timeout=3600)
            check(responder.next(), f"{library}: the query")
            agent.process.send_signal(signal.SIGSTOP)
            try:
                error = raised(muster.Error, answers.result, 30)
            finally:
                agent.process.send_signal(signal.SIGCONT)
        check("does not answer" in str(error), f"{library}: {error}")


@case(budget=60)
def another_thread_can_stop_the_loop_of_a_python_responder(run: Run) -> None:
    agent = run.cluster().add("muster").start()
    with ThreadPoolExecutor() as pool, muster.Responder("echo", agent.socket) as responder:
        loop = pool.submit(lambda: [responder.respond(query, query["Payload"]) for query in responder])
        try:
            result = muster.query("echo", "text", agent.socket)
        finally:
            responder.stop()
        check_equal(len(loop.result(30)), 1, "the number of queries")
    check_equal(result, {"Responses": {agent.name: b"text"}, "Unanswered": [], "Lost": 0}, "the result")

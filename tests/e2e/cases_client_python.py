"""The Python client's socket argument, and how its objects are closed."""
import contextlib
import json
import os
import queue
import socket
import sys
import threading
import time
from pathlib import Path
from unittest import mock

from harness.agents import ROOT
from harness.cases import case
from harness.services import Connection
from harness.waiting import check, check_equal, holds_for

sys.path.insert(0, os.path.join(ROOT, "agent/client"))
import muster  # noqa: E402


@case(budget=30, needs="muster")
def the_python_client_accepts_a_path_object(run) -> None:
    agent = run.cluster().add("muster").start()
    path = Path(agent.socket)
    check_equal([each["Name"] for each in muster.members(path)], [agent.name], "the members")
    check_equal(muster.services(path=path), [], "the services")


@case(budget=60, needs="muster")
def the_python_client_releases_the_connection_of_a_closed_watch(run) -> None:
    agent = run.cluster().add("muster").start()
    descriptors = len(os.listdir("/proc/self/fd"))
    with muster.Watch("user", path=agent.socket) as watch:
        muster.send_event("first", path=agent.socket)
        check_equal(watch.next(20)["Subject"], "first", "the event")
    check_equal(len(os.listdir("/proc/self/fd")), descriptors, "the open descriptors")
    muster.send_event("second", path=agent.socket)
    check_equal(list(watch), [], "the events after close()")
    watch.close()
    with muster.Watch("user", watch.cursor, agent.socket) as resumed:
        check_equal(resumed.next(20)["Subject"], "second", "the event after the closed watch's cursor")


@case(budget=90, needs="muster")
def the_python_client_wakes_a_wait_for_a_ring_that_is_closed(run) -> None:
    agent = run.cluster().add("muster").start()
    agent.json("wait", "--ring-agreed", "--timeout=20s")
    for is_agent_dead in (False, True):
        results: queue.Queue = queue.Queue()
        with muster.LiveRing(path=agent.socket) as live:
            ring = live.now()
            threading.Thread(target=lambda: results.put(live.changed(ring)), daemon=True).start()
            if is_agent_dead:
                agent.kill()
            holds_for(results.empty, 0.5, "changed() returned before close()")
        check_equal(results.get(timeout=20), None, "the interrupted call's result")
        check_equal(live.changed(ring), None, "a later call's result")
        check(live.now() is ring, "now() has lost the last ring")


@case(budget=90, needs="muster")
def the_python_client_waits_out_a_timeout_on_a_closed_ring(run) -> None:
    agent = run.cluster().add("muster").start()
    agent.json("wait", "--ring-agreed", "--timeout=20s")
    results: queue.Queue = queue.Queue()

    def begin_call(timeout: float) -> None:
        threading.Thread(target=lambda: results.put(live.changed(ring, timeout)), daemon=True).start()
        holds_for(results.empty, 0.5, "changed() returned at once")

    with muster.LiveRing(path=agent.socket) as live:
        ring = live.now()
        begin_call(3600)
    check_equal(results.get(timeout=20), None, "the result of the call that close() interrupted")
    begin_call(5)
    check_equal(results.get(timeout=20), None, "the result of a call after close()")


@case(needs="muster")
def a_watch_asks_for_more_changes_at_a_time_only_while_its_caller_is_quick(run):
    agent = run.cluster().add("muster", data=True).start()
    with contextlib.closing(Connection(agent)) as connection:
        for number in range(300):
            connection.call("tags", Tags={"number": str(number)})
    limits, clock, send = [], [time.monotonic()], socket.socket.sendall

    def note_limit(connection, request):
        limits.append(json.loads(request)["Limit"])
        send(connection, request)

    def seqs_taken(seconds_each):
        limits.clear()
        with muster.Watch(after="0", path=agent.socket, patience=3600) as watch:
            for _ in range(300):
                clock[0] += seconds_each
                yield watch.next(3600)["Seq"]

    with mock.patch.object(socket.socket, "sendall", note_limit), \
            mock.patch.object(muster, "time", mock.Mock(monotonic=lambda: clock[0])):
        for seconds_each, expected in ((0, [32, 64, 128, 256]), (0.1, [32] * 10)):
            check_equal(list(seqs_taken(seconds_each)), list(range(1, 301)), "the changes")
            check_equal(limits, expected, "the limits of the requests")

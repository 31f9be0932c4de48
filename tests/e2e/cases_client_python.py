"""The Python client's socket argument, and how its objects are closed."""
import os
import queue
import sys
import threading
from pathlib import Path

from harness.agents import ROOT
from harness.cases import case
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

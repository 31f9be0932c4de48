#!/usr/bin/env python3
"""Measures what `user` adds to a run of a hook. Needs root.

    tests/bench/user_hooks.py [--rounds N]

One agent has an ordinary hook and one with `user`, and both start a shell that exits at once. They take turns.
The figures are the medians of a test run through the socket, and of the time for each event in a queue of 200. The exit
code is 1 if `user` adds more than 5 ms to either.
"""
import argparse
import os
import statistics
import sys
import time

sys.dont_write_bytecode = True
sys.path[:0] = [os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", each) for each in ("interop", "e2e")]

from harness import cases  # noqa: E402
from harness.agents import MusterAgent  # noqa: E402
from harness.cluster import Cluster  # noqa: E402
from harness.recorder import hook  # noqa: E402
from harness.services import call  # noqa: E402
from harness.waiting import check_equal, wait_until  # noqa: E402
from hook_runner import Runners  # noqa: E402

HOOKS = {"ordinary": {}, "user": {"user": "root"}}
EVENTS = 200
MAX_EXTRA_MS = 5


def time_test_run(agent: MusterAgent, name: str) -> float:
    began = time.perf_counter()
    check_equal(call(agent, "hooks-test", Hook=name)["Status"], 0, "the exit code")
    return 1000 * (time.perf_counter() - began)


def time_queue(agent: MusterAgent, name: str) -> float:
    def done() -> int:
        return next(each["Done"] for each in call(agent, "hooks")["Hooks"] if each["Name"] == name)

    # The first run waits for this file, so that all events are queued before the time starts.
    gate = os.path.join(agent.directory, "gate")
    os.mkfifo(gate)
    goal = done() + EVENTS
    agent.json("event", f"gate-{name}")
    for _ in range(EVENTS):
        agent.json("event", name)
    began = time.perf_counter()
    open(gate, "w").close()
    wait_until(lambda: done() > goal, 120, "the queue's end", every=0.01)
    os.unlink(gate)
    return 1000 * (time.perf_counter() - began) / EVENTS


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--rounds", type=int, default=5)
    rounds = parser.parse_args().rounds
    directory, remove = cases.working_directory()
    cluster = Cluster("127.78.0", directory)
    command = f'case $MUSTER_USER_EVENT in gate-*) [ "$MUSTER_CAUSE" = test ] || cat {directory}/gate ;; esac'
    agent = cluster.add("muster", "n1", data=True, log_level="warn", config="event_rate = 1000\n" + "".join(
        hook(name, f"user:{name},user:gate-{name}", shell=command, **keys) for name, keys in HOOKS.items()))
    runners = Runners(agent)
    worst = 0.0
    try:
        agent.start()
        print(f"{'ms':<16}{'ordinary':>10}{'user':>10}{'extra':>10}")
        for what, measure, count in ("a test run", time_test_run, 100 * rounds), ("a queued event", time_queue, rounds):
            samples = [[measure(agent, name) for name in HOOKS] for _ in range(count)]
            ordinary, user = map(statistics.median, zip(*samples))
            print(f"{what:<16}{ordinary:10.2f}{user:10.2f}{user - ordinary:10.2f}", flush=True)
            worst = max(worst, user - ordinary)
    finally:
        cluster.close()
        runners.close()
        remove()
    return 1 if worst > MAX_EXTRA_MS else 0


if __name__ == "__main__":
    sys.exit(main())

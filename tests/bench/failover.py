#!/usr/bin/env python3
"""How long a cluster of three voters is without a leader: after SIGKILL of the leader, and when it hands over.

    tests/bench/failover.py [--rounds 50] [--timing standard] [--json FILE] [--check]

Three musterds on loopback addresses, data directories on this machine's disk. A round: the leader is killed; the time
is from the signal to `leader-acquired` on a survivor, by the records of its stream; then it is started again, and a
transfer to the third one is timed likewise, from the request (one that has just started sits out what it may have
promised before). The local question (`leader` on the socket, one connection) is timed over
1000 of them. --check: exit status 1 if a bar of the timing is missed: at standard a median failover below 1.0 s and the
slowest below 3 s, at fast a median below 0.4 s; a transfer below 0.1 s, a question below 1 ms, as medians.
"""
import argparse
import json
import os
import socket
import statistics
import sys
import threading
import time

HERE = os.path.dirname(os.path.abspath(__file__))
sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(HERE, "..", "interop"))

from harness import cases  # noqa: E402  (the harness lives beside the tests that use it most)
from harness.cluster import Cluster  # noqa: E402
from harness.waiting import wait_until  # noqa: E402

BARS = {"standard": {"failover_median_ms": 1000, "failover_max_ms": 3000},
        "fast": {"failover_median_ms": 400}, "steady": {}}
COMMON = {"transfer_median_ms": 100, "question_median_ms": 1}


class Lines:
    """The local API in lines of JSON."""

    def __init__(self, agent):
        self.socket = socket.socket(socket.AF_UNIX)
        self.socket.connect(agent.socket)
        self.file = self.socket.makefile("r")

    def ask(self, **request):
        self.socket.sendall(json.dumps(request).encode() + b"\n")
        return json.loads(self.file.readline())

    def close(self):
        self.socket.close()


class Acquired:
    """When each agent became leader: (nanoseconds since 1970, name), as its stream told."""

    def __init__(self):
        self.told = []

    def listen(self, agent):
        lines = Lines(agent)
        lines.ask(Command="stream", Type="leader-acquired", Seq=1)

        def take():
            for line in lines.file:
                self.told.append((json.loads(line)["Time"], agent.name))

        threading.Thread(target=take, daemon=True).start()

    def after(self, moment, seconds=30):
        return wait_until(lambda: [each for each in self.told if each[0] > moment], seconds, "a new leader", every=0.005)[0]


def leader_of(agents):
    def found():
        for agent in agents:
            lines = Lines(agent)
            view = lines.ask(Command="leader")
            lines.close()
            if view["Self"]:
                return agent
        return None
    return wait_until(found, 30, "a leader")


def all_follow(agents, leader):
    def agreed():
        for agent in agents:
            lines = Lines(agent)
            view = lines.ask(Command="leader")
            lines.close()
            if view["Leader"] != leader:
                return False
        return True
    wait_until(agreed, 30, f"all following {leader}")


def measure(rounds, timing, directory) -> dict:
    cluster = Cluster("127.91.7", directory)
    try:
        config = f'[election]\ntiming = "{timing}"\n'
        agents = [cluster.add("muster", data=True, config=config, log_level="info", profile="lan",
                              extra=["--voter", "--expect=3"]) for _ in range(3)]
        acquired = Acquired()
        for agent in agents:
            agent.start(*(() if agent is agents[0] else (agents[0],)))
            acquired.listen(agent)
        cluster.converge()
        failovers, transfers = [], []
        for _ in range(rounds):
            leader = leader_of(agents)
            all_follow(agents, leader.name)
            moment = time.time_ns()
            leader.kill()
            failovers.append((acquired.after(moment)[0] - moment) / 1e6)
            leader.start(*[a for a in agents if a is not leader][:1])
            acquired.listen(leader)
            cluster.converge()
            now = leader_of(agents)
            target = next(a for a in agents if a is not now and a is not leader)
            lines = Lines(now)
            wait_until(lambda: lines.ask(Command="leader")["Reachable"] == 3, 30, "all voters answering")
            moment = time.time_ns()
            lines.ask(Command="leader-transfer", Node=target.name)
            at, name = acquired.after(moment)
            if name == target.name:
                transfers.append((at - moment) / 1e6)
            lines.close()
        questions = []
        lines = Lines(leader_of(agents))
        for _ in range(1000):
            begin = time.perf_counter_ns()
            lines.ask(Command="leader")
            questions.append((time.perf_counter_ns() - begin) / 1e6)
        failovers.sort()
        return {"experiment": "failover", "timing": timing, "rounds": rounds,
                "failover_median_ms": round(statistics.median(failovers), 1),
                "failover_max_ms": round(failovers[-1], 1),
                "transfer_median_ms": round(statistics.median(transfers), 2),
                "transfer_max_ms": round(max(transfers), 2),
                "question_median_ms": round(statistics.median(questions), 4)}
    finally:
        cluster.close()


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--rounds", type=int, default=50)
    parser.add_argument("--timing", choices=sorted(BARS), default="standard")
    parser.add_argument("--json")
    parser.add_argument("--check", action="store_true")
    options = parser.parse_args()
    directory, remove = cases.working_directory()
    try:
        found = measure(options.rounds, options.timing, directory)
    finally:
        remove()
    for name, value in found.items():
        print(f"{name:20} {value}")
    if options.json:
        with open(options.json, "a") as file:
            file.write(json.dumps(found) + "\n")
    missed = [name for name, bar in (BARS[options.timing] | COMMON).items() if found[name] >= bar]
    if options.check and missed:
        print(f"missed: {', '.join(missed)}", file=sys.stderr)
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())

#!/usr/bin/env python3
"""Measures GET /v1/members from 16 clients, among 5 and 200 members, with and without changes.

    tests/bench/http_reads.py [MUSTERD...]

Each MUSTERD, such as that of a release, takes turns with the current one. The agent is real and its peers are
simulated. With changes, a client sets a tag 20 times a second. Needs wrk.
"""
import re
import statistics
import subprocess
import sys
import time
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "interop"))

from compare.fleet import Fleet  # noqa: E402
from compare.member_cost import SimulatedMembers, count_alive  # noqa: E402
from harness import wire  # noqa: E402
from harness.agents import BINARIES  # noqa: E402
from harness.peer import ask  # noqa: E402
from harness.services import call  # noqa: E402
from harness.waiting import check, check_equal, wait_until  # noqa: E402

CLIENTS, SECONDS, ROUNDS = 16, 3, 3
CHANGE_INTERVAL = 0.05


def responses_per_second(agent, has_changes):
    command = ["wrk", "-t1", f"-c{CLIENTS}", f"-d{SECONDS}s", f"http://{agent.ip}:7374/v1/members"]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as load:
        while has_changes and load.poll() is None:
            check_equal(call(agent, "tags", Tags={"time": str(time.monotonic())})["Error"], "", "the change")
            time.sleep(CHANGE_INTERVAL)
        report = load.stdout.read()
    check("Non-2xx" not in report and "Socket errors" not in report, report)
    return float(re.search(r"Requests/sec: *(\S+)", report)[1])


def measure(program, size):
    """Returns the responses per second without and with changes, and the stalls and late probes."""
    BINARIES["musterd"] = program
    with SimulatedMembers() as members, Fleet("muster", 1, data=True) as fleet:
        [agent] = fleet.agents
        agent.extra.append(f"--http-addr={agent.ip}:7374")
        ask(agent.start(), wire.push_pull(members.states(size - 1), join=True), timeout=60)
        wait_until(lambda: count_alive(agent) == size, 60, f"{size} members")
        rates = [responses_per_second(agent, has_changes) for has_changes in (False, True)]
        probing = agent.json("info")["probing"]
    return *rates, sum(int(probing[key]) for key in ("stalls", "probes_relayed", "probes_tcp", "probes_failed"))


def main():
    programs = [BINARIES["musterd"], *sys.argv[1:]]
    for size in 5, 200:
        rounds = [[measure(program, size) for program in programs] for _ in range(ROUNDS)]
        for program, results in zip(programs, zip(*rounds)):
            quiet, changing, late = zip(*results)
            print(f"{size} members, {program}: {statistics.median(quiet):,.0f} responses/s, "
                  f"{statistics.median(changing):,.0f} with changes, {sum(late)} late probes", flush=True)


if __name__ == "__main__":
    main()

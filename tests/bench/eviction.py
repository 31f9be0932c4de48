#!/usr/bin/env python3
"""Measures an eviction, and the return of a host that missed three key changes.

    tests/bench/eviction.py [SIZE...]

Each cluster has SIZE enrolled agents on loopback (default: 5 and 50), with the lan profile and three voters. Every
agent offers one instance, one holds a lock, and a client lists the healthy instances ten times a second.
"""
import os
import subprocess
import sys
import threading
import time

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "interop"))

from harness import cases  # noqa: E402
from harness.agents import BINARIES, command_in  # noqa: E402
from harness.cluster import Cluster  # noqa: E402
from harness.enrolment import form_enrolled, succeeds  # noqa: E402
from harness.services import call  # noqa: E402
from incidents import count_incidents  # noqa: E402
from harness.waiting import wait_until  # noqa: E402

SERVICE = '[[provide]]\nname = "web"\nport = 80\ncheck = "none"\n'


def healthy_members(agent):
    return {each["Member"] for each in call(agent, "services", Name="web").get("Instances", []) if each["Healthy"]}


def measure(cluster, size):
    agents = [cluster.add("muster", data=True, profile="lan", log_level="info", rpc=False, config=SERVICE,
                          extra=["--voter", "--expect=3"] if number < 3 else []) for number in range(size)]
    admin = form_enrolled(agents)
    *rest, evicted = agents
    first, expected = rest[0], {agent.name for agent in rest}
    succeeds(first, "wait", "--leader", "--timeout=60s")
    wait_until(lambda: healthy_members(rest[1]) > expected, 60, "all instances")
    term = first.json("leader")["term"]
    holder = subprocess.Popen(command_in(None, BINARIES["muster"], f"--api={rest[-1].socket}", "lock", "work", "--",
                                         "sleep", "600"))
    wait_until(lambda: first.json("locks")["locks"], 30, "the lock")
    complete, stop = [], threading.Event()

    def read_instances():
        while not stop.wait(0.1):
            complete.append(healthy_members(rest[1]) >= expected)

    client = threading.Thread(target=read_instances)
    client.start()
    start = time.monotonic()
    admin.run(first, "evict", evicted.name)
    seconds = time.monotonic() - start
    time.sleep(15)  # longer than a false failure takes
    stop.set()
    client.join()
    failures = count_incidents((agent.name, name) for agent in rest
                               for line in agent.cli("history", "--format=json").stdout.splitlines()
                               for name in expected if f'"member":"{name}"' in line and "member-failed" in line)
    lost_leases = (first.json("leader")["term"] != term) + (holder.poll() is not None)
    holder.terminate()
    holder.wait()
    evicted.stop()

    absent = rest[-1]
    absent.kill()
    succeeds(first, "wait", f"--member={absent.name}=failed", "--timeout=90s")
    for _ in range(3):
        admin.run(first, "keys", "rotate", code=3)
    start = time.monotonic()
    absent.start()
    succeeds(absent, "wait", f"--members={len(rest)}", "--timeout=60s")
    succeeds(first, "wait", f"--member={absent.name}=alive", "--timeout=60s")
    print(f"{size} hosts: evicted in {seconds:.1f} s; {failures} false failures, {lost_leases} lost leases, "
          f"{complete.count(False)} of {len(complete)} incomplete lists; "
          f"returned in {time.monotonic() - start:.2f} s", flush=True)


def main():
    for number, size in enumerate(map(int, sys.argv[1:] or (5, 50))):
        directory, remove = cases.working_directory()
        cluster = Cluster(f"127.78.{number}", directory)
        try:
            measure(cluster, size)
        finally:
            cluster.close()
            remove()


if __name__ == "__main__":
    main()

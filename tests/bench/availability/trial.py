"""Runs one trial as the first process of new network, mount and PID namespaces, and prints its figures as JSON."""
import contextlib
import json
import os
import pathlib
import sys
import threading
import time

from .cluster import Cluster
from .events import EVENTS
from .hosts import run


class StallMeter:
    """Measures the longest time for which the machine kept a thread of this trial from running."""

    INTERVAL = 0.25

    def __init__(self) -> None:
        self.longest = 0.0
        threading.Thread(target=self._run, daemon=True).start()

    def _run(self) -> None:
        while True:
            start = time.monotonic()
            time.sleep(self.INTERVAL)
            self.longest = max(self.longest, time.monotonic() - start - self.INTERVAL)


def cpu_seconds() -> float:
    """Returns the CPU time that the processes of this PID namespace have used."""
    ticks = 0
    for path in pathlib.Path("/proc").glob("[0-9]*/stat"):
        with contextlib.suppress(OSError):  # the process has exited
            ticks += sum(map(int, path.read_text().rpartition(")")[2].split()[11:15]))
    return ticks / os.sysconf("SC_CLK_TCK")


def main(name: str, number: str, program: str, logs: str) -> None:
    if os.getpid() != 1:
        sys.exit("a trial needs its own namespaces: use tests/bench/availability/run.sh")
    run("mount", "-t", "tmpfs", "-o", "mode=755", "trial", "/run")
    stalls = StallMeter()
    event = EVENTS[name]
    cluster = Cluster(program, pathlib.Path(logs))
    figures = event.run(cluster, *event.trials[int(number)])
    print(json.dumps(figures | cluster.traffic_figures() | {"stall": stalls.longest, "cpu": cpu_seconds()}))


if __name__ == "__main__":
    main(*sys.argv[1:])

"""Runs a trial as the first process of new network, mount and PID namespaces. Its other processes exit with it."""
import contextlib
import json
import os
import pathlib
import subprocess
import sys
import threading
import time
from typing import Callable, Optional

from .hosts import run

START_INTERVAL = 1.5    # seconds between trials, because only forming a cluster needs much CPU
TRIAL_TIMEOUT = 480
MAX_STALL = 0.5         # seconds; a longer stall can fail a probe or a request by itself
INHERITED = ("PATH", "PYTHONPATH", "PYTHONDONTWRITEBYTECODE", "MUSTERD", "MUSTER", "SERF", "NGINX", "ETCD", "ETCDCTL")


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


def run_isolated(label: str, module: str, *arguments: str) -> Optional[dict[str, float]]:
    """Runs a module that calls print_figures(), and logs the outcome. Returns None if the trial was not completed."""
    command = ["setpriv", "--pdeathsig=KILL", "unshare", "--net", "--pid", "--kill-child", "--mount-proc",
               sys.executable, "-m", module, *arguments]
    figures: Optional[dict[str, float]] = None
    try:
        done = subprocess.run(command, capture_output=True, text=True, check=True, timeout=TRIAL_TIMEOUT,
                              env={name: os.environ[name] for name in INHERITED if name in os.environ})
        figures = json.loads(done.stdout)
        outcome = ", ".join(f"{name} {round(value, 2)}" for name, value in (figures or {}).items())
    except subprocess.CalledProcessError as error:
        outcome = f"FAILED\n{error.stderr}"
    except subprocess.TimeoutExpired:
        outcome = f"FAILED: timed out after {TRIAL_TIMEOUT} s"
    sys.stderr.write(f"{label}: {outcome}\n")
    return figures


def print_figures(trial: Callable[[], dict[str, float]]) -> None:
    """Runs the trial with a private /run, and prints its figures as JSON."""
    if os.getpid() != 1:
        sys.exit("a trial needs its own namespaces: use the benchmark's run.sh")
    run("mount", "-t", "tmpfs", "-o", "mode=755", "trial", "/run")
    stalls = StallMeter()
    print(json.dumps(trial() | {"stall": stalls.longest, "cpu": cpu_seconds()}))

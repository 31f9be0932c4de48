"""Makes one browser short of CPU.

Chromium's own CPU throttling waits in a busy loop, which would take a core from the other tests for each window.
This stops the browser's processes for most of the time instead, as a cgroup's CPU quota does.
"""
import contextlib
import os
import signal
import threading
from pathlib import Path

from browser import Browser

STOPPED_S = 0.9
RUNNING_S = 0.1


def descendants(root: int) -> list[int]:
    children: dict[int, list[int]] = {}
    for stat in Path("/proc").glob("[0-9]*/stat"):
        with contextlib.suppress(OSError):
            children.setdefault(int(stat.read_bytes().rpartition(b")")[2].split()[1]), []).append(int(stat.parent.name))
    found = children.get(root, [])
    for pid in found:
        found.extend(children.get(pid, []))
    return found


def send(pids: list[int], number: signal.Signals) -> None:
    for pid in pids:
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, number)


class Starvation:
    """Lasts until `close()`. `pauses` counts how often the browser has been stopped."""

    def __init__(self, browser: Browser) -> None:
        self.pauses = 0
        self._driver_pid = browser.driver.service.process.pid
        self._closing = threading.Event()
        self._thread = threading.Thread(target=self._run, daemon=True)
        self._thread.start()

    def close(self) -> None:
        self._closing.set()
        self._thread.join()

    def _run(self) -> None:
        while not self._closing.wait(RUNNING_S):
            pids = descendants(self._driver_pid)
            send(pids, signal.SIGSTOP)
            self._closing.wait(STOPPED_S)
            send(pids, signal.SIGCONT)
            self.pauses += bool(pids)

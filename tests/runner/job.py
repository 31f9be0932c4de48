"""Runs one step as a child process and turns its exit code and log into a result."""
import contextlib
import os
import re
import signal
import subprocess
import time
from dataclasses import dataclass
from pathlib import Path

from . import host
from .step import ROOT, Load, Result, Status, Step

COUNT_LINE = re.compile(r"(\d+) passed, (\d+) failed(?:, (\d+) skipped)?")
# A command that cannot run on this machine exits with this code and gives the reason as its last line.
SKIP_EXIT_CODE = 77
SECONDS_TO_CLEAN_UP = 20
NICENESS = {Load.BATCH: 19, Load.BUSY: 5}
IN_NETWORK_NAMESPACE = ("unshare", "--net", "sh", "-c", 'ip link set lo up && exec "$@"', "sh")


@dataclass(frozen=True)
class JobOptions:
    logs: Path
    use_namespaces: bool = False
    # Multiplies every time limit.
    patience: float = 1


class Job:
    """A running step. Its output goes to a log file."""

    def __init__(self, step: Step, options: JobOptions) -> None:
        self.step = step
        self.log = options.logs / f"{step.name}.log"
        self._started = time.monotonic()
        self._limit_minutes = step.limit_minutes * options.patience
        self._deadline = self._started + self._limit_minutes * 60
        self._timed_out = False
        isolation = IN_NETWORK_NAMESPACE if options.use_namespaces and not step.online else ()
        command = ["nice", "-n", str(NICENESS.get(step.load, 0)), *isolation, *step.command]
        with self.log.open("wb") as log:
            # A new process group, not a new session: Linux applies niceness only within a session.
            self._process = subprocess.Popen(command, cwd=ROOT, env=host.environment(step, os.environ), umask=0o022,
                                             stdin=subprocess.DEVNULL, stdout=log, stderr=log, process_group=0)

    @property
    def seconds(self) -> float:
        return time.monotonic() - self._started

    def lines(self) -> list[str]:
        return self.log.read_text(errors="replace").splitlines()

    def extend_limit(self, seconds: float) -> None:
        self._deadline += seconds

    def poll(self) -> Result | None:
        """Returns the result once the step has exited. Stops the step if it has exceeded its limit."""
        if self._process.poll() is None:
            if time.monotonic() < self._deadline:
                return None
            self._timed_out = True
        self.stop()
        return self._result()

    def stop(self) -> None:
        """Stops the step and everything in its process group."""
        self._signal(signal.SIGTERM)
        deadline = time.monotonic() + SECONDS_TO_CLEAN_UP
        while time.monotonic() < deadline and (self._process.poll() is None or self._signal(0)):
            time.sleep(0.05)
        self._signal(signal.SIGKILL)
        self._process.wait()

    def _signal(self, number: int) -> bool:
        """Signals the process group. Returns whether it still has any process."""
        with contextlib.suppress(ProcessLookupError, PermissionError):
            os.killpg(self._process.pid, number)
            return True
        return False

    def _result(self) -> Result:
        step, code, lines = self.step, self._process.returncode, self.lines()
        last = lines[-1] if lines else ""
        if code == SKIP_EXIT_CODE:
            return Result.skip(step, last)

        counts = COUNT_LINE.fullmatch(last) if step.counts_cases else None
        passed, failed, skipped = (int(n or 0) for n in counts.groups()) if counts else (0, 0, 0)
        # A step that failed in any way counts at least one failure, whatever its last line claims.
        problem = ""
        if self._timed_out:
            problem = f"stopped at its limit of {self._limit_minutes:g} min"
        elif code != 0 and not failed:
            problem = f"exit code {code}"
        elif step.counts_cases and not passed + failed + skipped:
            problem = "it reported no test results"
        if problem:
            failed = max(failed, 1)
        elif not step.counts_cases and not step.is_setup:
            passed = 1
        return Result(step, Status.FAILED if failed else Status.PASSED, problem or (last if counts else ""),
                      self.seconds, passed, failed, skipped,
                      [line for line in lines if line.startswith("skipped")], self.log)

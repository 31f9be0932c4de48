"""Prints progress while steps run, and the summary at the end."""
import os
import re
import sys
import time
from collections.abc import Sequence
from pathlib import Path

from .job import Job
from .step import Result, Status, Step

PROGRESS_INTERVAL_SECONDS = 20
FAILURE_LINE = re.compile(r"^(failed |not so|not caught)|FAILED|\*\*\*(Failed|Timeout|Exception)|error: ")
LINES_AFTER_FAILURE = 20
MAX_EXCERPT_LINES = 80


def clock(seconds: float) -> str:
    return f"{int(seconds) // 60}:{int(seconds) % 60:02}"


def failure_excerpt(log: Path) -> list[str]:
    """Returns the first failures in a log with the lines that follow them, or else the end of the log."""
    lines = log.read_text(errors="replace").splitlines()
    shown = sorted({index + offset for index, line in enumerate(lines) if FAILURE_LINE.search(line)
                    for offset in range(LINES_AFTER_FAILURE) if index + offset < len(lines)})
    excerpt = [lines[index] for index in shown[:MAX_EXCERPT_LINES]] or lines[-LINES_AFTER_FAILURE:]
    return [line[:300] for line in excerpt]


class Reporter:
    def __init__(self, followed: str | None = None) -> None:
        """`followed` names a step whose whole output is shown as it arrives."""
        self._followed = followed
        self._followed_bytes = 0
        self._started = self._last_printed = time.monotonic()

    def started(self, step: Step) -> None:
        self._print(f"{step.name}: started ({step.summary})")

    def finished(self, result: Result) -> None:
        self._print(f"{result.step.name}: {result.status.value}" + (f" ({result.detail})" if result.detail else ""))

    def follow(self, job: Job) -> None:
        if job.step.name != self._followed:
            return
        with job.log.open("rb") as log:
            log.seek(self._followed_bytes)
            self._followed_bytes += sys.stdout.buffer.write(log.read())
        sys.stdout.flush()

    def show_progress(self, jobs: Sequence[Job]) -> None:
        """Prints the latest output of each running step, unless something was printed recently."""
        if time.monotonic() - self._last_printed < PROGRESS_INTERVAL_SECONDS:
            return
        for job in jobs:
            if job.step.name != self._followed:
                latest = next((line for line in reversed(job.lines()) if line.strip()), "running")
                self._print(f"  {job.step.name}: {' '.join(latest.split())[:90]}")

    def summarize(self, results: Sequence[Result]) -> None:
        """Prints what failed, a table of the steps, what was skipped, and the totals as the last line."""
        for result in results:
            if result.status is Status.FAILED and result.log and result.step.name != self._followed:
                print(f"\n--- {result.step.name} failed. The whole log is {os.path.relpath(result.log)}.")
                print("\n".join(failure_excerpt(result.log)))
        print()
        for result in results:
            print(f"{result.step.name:16}{result.status.value:8}{clock(result.seconds):>7}  {result.detail}".rstrip())
            for line in result.skipped_cases:
                print(f"    {line}")
        print(f"{'total':24}{clock(time.monotonic() - self._started):>7}\n")
        skipped = sum(result.skipped for result in results)
        print(f"{sum(result.passed for result in results)} passed, {sum(result.failed for result in results)} failed"
              + (f", {skipped} skipped" if skipped else ""), flush=True)

    def _print(self, text: str) -> None:
        self._last_printed = time.monotonic()
        print(f"[{clock(self._last_printed - self._started):>5}] {text}", flush=True)

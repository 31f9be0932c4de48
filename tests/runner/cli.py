"""The command line of tests/run.sh."""
import argparse
import difflib
import fcntl
import math
import os
import signal
import sys
from collections.abc import Iterable, Sequence
from typing import NoReturn

from . import host, scheduler, selection, suites
from .job import JobOptions
from .report import Reporter
from .step import ROOT, Status, Step

LOGS = ROOT / "build/logs"


def fail(message: str, exit_code: int = 2) -> NoReturn:
    print(f"tests/run.sh: {message}", file=sys.stderr)
    sys.exit(exit_code)


def parse(arguments: Sequence[str]) -> argparse.Namespace:
    parser = argparse.ArgumentParser(
        prog="tests/run.sh", description="Builds muster and runs its tests. Without arguments, runs the quick suites.",
        epilog="On a slow machine, MUSTER_PATIENCE=3 triples each suite's time limit. See docs/contributing.md.")
    mode = parser.add_mutually_exclusive_group()
    mode.add_argument("--style", action="store_true", help="run the formatter and the linters that need no build")
    mode.add_argument("--full", action="store_true", help="run every suite once, with sanitizers")
    mode.add_argument("--deep", action="store_true", help="also run fuzzers, planted faults, soak and many seeds")
    mode.add_argument("--changed", action="store_true",
                      help="run clang-tidy, the remaining seeds, and the other suites that recent changes affect")
    mode.add_argument("--list", action="store_true", help="list the suites")
    mode.add_argument("suite", nargs="?", metavar="SUITE", help="run only this suite")
    parser.add_argument("pattern", nargs="?", metavar="PATTERN", help="run only the cases that match")
    return parser.parse_args(arguments)


def print_suites() -> None:
    modes = {"quick": suites.QUICK, "full": suites.FULL, "deep": suites.DEEP}
    print(f"{'SUITE':16}{'RUNS IN':20}WHAT IT TESTS")
    for step in suites.STEPS:
        if not step.is_setup:
            in_ci = bool(step.paths) or step.name in (*suites.STYLE, *suites.EVERY_CHANGE)
            runs_in = [mode for mode, names in modes.items() if step.name in names] + ["CI"] * in_ci
            print(f"{step.name:16}{' '.join(runs_in):20}{step.summary}"
                  + (f" (PATTERN: {step.pattern})" if step.pattern else ""))


def one_suite(name: str, pattern: str | None) -> list[Step]:
    known = {step.name: step for step in suites.STEPS}
    if name not in known:
        similar = difflib.get_close_matches(name, known, n=1)
        fail(f"there is no suite '{name}'. " + (f"Did you mean '{similar[0]}'? " if similar else "")
             + "--list shows all suites.")
    if pattern and not known[name].pattern:
        fail(f"the suite '{name}' takes no pattern. Run it without one.")
    return selection.with_needs([name], suites.narrowed(name, pattern) if pattern else suites.STEPS)


def affected_suites() -> list[str]:
    files = selection.changed_files()
    if files is None:
        sys.exit(1)
    reasons = selection.affected(files, suites.STEPS)
    for name, file in reasons.items():
        print(f"{name} is affected by {file}")
    return [*suites.EVERY_CHANGE, *reasons]


def choose_steps(options: argparse.Namespace) -> list[Step]:
    if options.suite:
        return one_suite(options.suite, options.pattern)
    if options.style:
        return selection.with_needs(suites.STYLE, suites.STEPS)
    if options.changed:
        return selection.with_needs(affected_suites(), suites.STEPS)
    if options.full or options.deep:
        return selection.with_needs(suites.DEEP if options.deep else suites.FULL, suites.extended())
    return selection.with_needs(suites.QUICK, suites.STEPS)


def patience() -> float:
    text = os.environ.get("MUSTER_PATIENCE") or "1"
    try:
        factor = float(text)
    except ValueError:
        factor = math.nan
    if not 1 <= factor <= 100:
        fail(f"MUSTER_PATIENCE must be a number from 1 to 100, got '{text}'")
    return factor


def install_packages(sets: Iterable[str]) -> None:
    if host.can_install_packages() and not host.install_packages(sorted(sets)):
        sys.exit(1)


def prepare_host(steps: Sequence[Step], has_namespaces: bool) -> dict[str, str]:
    """Installs packages if it can. Returns the steps that cannot run here, each with the reason."""
    unavailable = {step.name: "needs root, with permission to create namespaces"
                   for step in steps if step.needs_root and not has_namespaces}
    runnable = [step for step in steps if step.name not in unavailable]
    sets = {name for step in runnable for name in step.packages}
    install_packages(sets)
    if all_missing := host.missing_packages(sets):
        advice = "apt does not offer its packages" if host.can_install_packages() else host.how_to_install(all_missing)
        unavailable |= {step.name: advice for step in runnable if host.missing_packages(step.packages)}
    return unavailable


def main(arguments: Sequence[str]) -> int:
    options = parse(arguments)
    if options.list:
        print_suites()
        return 0
    steps = choose_steps(options)
    factor = patience()
    sys.stdout.flush()

    LOGS.mkdir(parents=True, exist_ok=True)
    with (LOGS / "lock").open("w") as lock:
        try:
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            fail("another run is using this checkout's build folder. Wait for it to finish.", 1)
        # Exit by exception, so that the scheduler stops the running steps.
        for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
            signal.signal(number, lambda received, _: sys.exit(128 + received))
        install_packages(["speed"])  # first, because namespaces need its `ip`
        job_options = JobOptions(LOGS, host.can_make_namespaces(), factor)
        reporter = Reporter(followed=options.suite)
        results = scheduler.run(steps, prepare_host(steps, job_options.use_namespaces), job_options, reporter)
    reporter.summarize(results)
    statuses = {result.status for result in results}
    ran_a_suite = any(result.status is Status.PASSED and not result.step.is_setup for result in results)
    return 0 if Status.FAILED not in statuses and (ran_a_suite or Status.SKIPPED not in statuses) else 1

"""Runs the cases of a folder, each in a process of its own, some at a time.

    run.sh [PATTERN...] [--except PATTERN] [--long (or --deep)] [--times N] [--sanitized] [--serf-only] [--list] [--jobs N]
           [--keep] [--foreground]

PATTERN: only cases whose name contains it; --except: all but those. --long: the long forms.
--times: each of them so often.
--sanitized: with the musterd of the dev build, that ends with an error for what is wrong with its memory. --serf-only: every musterd
is replaced by a serf; what fails or is complained about then is not muster's doing. --keep: the logs stay, and where they
are is printed. --foreground: runs one case in this process, with the terminal and no budget, so that breakpoint() works.
A line a case; the last line is `N passed, N failed`, and `, N skipped` if there were any.
"""
import argparse
import atexit
import importlib
import os
import signal
import socket
import subprocess
import sys
import tempfile
import time
import traceback
from types import FrameType

from . import cases
from .agents import BINARIES, ROOT
from .cases import CASES, Run, Skipped


def options_from(arguments):
    parser = argparse.ArgumentParser(prog="run.sh", description=__doc__.split("\n")[0])
    parser.add_argument("patterns", nargs="*", metavar="PATTERN")
    parser.add_argument("--folder", required=True, help=argparse.SUPPRESS)
    parser.add_argument("--one", nargs=3, help=argparse.SUPPRESS, metavar=("NAME", "BLOCK", "NUMBER"))
    parser.add_argument("--except", dest="left_out", metavar="PATTERN", help="leave out the cases whose name contains it")
    parser.add_argument("--long", "--deep", action="store_true", help="the long forms of the cases")
    parser.add_argument("--times", type=int, default=1, metavar="N", help="run each case so often (default 1)")
    parser.add_argument("--sanitized", action="store_true", help="the musterd of the dev build")
    parser.add_argument("--serf-only", action="store_true", help="every musterd is replaced by a serf")
    parser.add_argument("--list", action="store_true", help="print the names of the cases")
    parser.add_argument("--keep", action="store_true", help="keep the logs")
    parser.add_argument("--foreground", action="store_true", help="run one case on the terminal, without a budget")
    parser.add_argument("--jobs", type=int, default=int(os.environ.get("JOBS", 6)), help="cases at a time (default 6)")
    options = parser.parse_args(arguments)
    if options.jobs >= cases.CASE_NUMBERS:
        parser.error(f"--jobs must be less than {cases.CASE_NUMBERS}")
    return options


def load(folder):
    sys.path.insert(0, folder)
    for file in sorted(os.listdir(folder)):
        if file.startswith("cases_") and file.endswith(".py"):
            importlib.import_module(file[:-3])


def reserve_block():
    """A part of 127/8 that is ours for as long as the socket lives: several runs share a machine."""
    for second in range(20, 250):
        lock = socket.socket()
        try:
            lock.bind((f"127.{second}.255.254", 7945))
            lock.listen(1)
            return f"127.{second}", lock
        except OSError:
            lock.close()
    raise SystemExit("no free block of loopback addresses: 230 runs at once?")


# ---- one case, in its own process ----

def end_case(_signal: int, frame: FrameType | None) -> None:
    """Prints the case's stack before it unwinds, because the unwinding may hang too."""
    print(f"    ended after its budget; it was here:\n{''.join(traceback.format_stack(frame))}", flush=True)
    sys.exit(3)


def run_one(options) -> int:
    name, block, number = options.one
    found = next(c for c in CASES if c.name == name)
    directory, remove = cases.working_directory()
    run = Run(block, int(number), directory, long=options.long, serf_only=options.serf_only)
    atexit.register(run.close)
    signal.signal(signal.SIGTERM, end_case)
    try:
        found.function(run)
        run.check_complaints(found.provoking)
        return 0
    except Skipped as reason:
        print(reason)
        return 2
    except SystemExit:
        print(run.report())
        raise
    except BaseException:
        print(f"    replay: SEED={run.seed} run.sh {name}")
        traceback.print_exc(file=sys.stdout, limit=-4)
        print(run.report())
        return 1
    finally:
        run.close()
        if options.keep:
            print(f"    logs: {directory}")
        else:
            remove()


# ---- all of them ----

class Running:
    """One case that runs as a child, its output going to a file."""

    def __init__(self, found, options, block, number):
        self.case, self.started, self.number = found, time.monotonic(), number
        self.budget = found.long_budget if options.long else found.budget
        self.asked_to_end = False
        self.output = tempfile.TemporaryFile()
        flags = [flag for flag, on in (("--long", options.long), ("--serf-only", options.serf_only),
                                       ("--keep", options.keep)) if on]
        self.process = subprocess.Popen(
            ["setpriv", "--pdeathsig", "TERM", sys.executable, "-m", "harness", "--folder", options.folder, *flags,
             "--one", found.name, block, str(number)],
            cwd=os.path.dirname(os.path.dirname(os.path.abspath(__file__))), stdin=subprocess.DEVNULL,
            stdout=self.output, stderr=subprocess.STDOUT)

    def ended(self) -> bool:
        spent = time.monotonic() - self.started
        if self.process.poll() is None and spent > self.budget + 15:
            self.process.kill()
            self.process.wait()
        elif self.process.poll() is None and spent > self.budget and not self.asked_to_end:
            self.asked_to_end = True    # once: a second time would break into its clearing up
            self.process.terminate()
        return self.process.poll() is not None

    def report(self) -> str:
        """Prints its line; gives "passed", "failed" or "skipped"."""
        self.output.seek(0)
        text = self.output.read().decode("utf-8", "backslashreplace").rstrip()
        outcome = {0: "passed", 2: "skipped"}.get(self.process.returncode, "failed")
        if outcome == "failed" and self.case.known:
            outcome, text = "skipped", f"known to fail: {self.case.known}"
        line = f"{outcome:8}{time.monotonic() - self.started:6.1f} s  {self.case.sentence}"
        if text and outcome == "skipped":
            line += f": {text}"
        elif text:
            line += "\n" + text
        print(line, flush=True)
        return outcome


def unmet(found, options):
    if "muster" in found.needs and options.serf_only:
        return "means nothing with serf only"
    if "lean" in found.needs and options.sanitized:
        return "looks at its memory, of which sanitizers take most"
    if "root" in found.needs and not cases.have_root():
        return "needs root"
    return None


def run_in_foreground(chosen: list[cases.Case], options: argparse.Namespace, block: str) -> int:
    chosen = [c for c in chosen if [c.name] == options.patterns] or chosen
    if len(chosen) != 1:
        raise SystemExit(f"--foreground needs exactly one case, but {len(chosen)} match (see --list)")
    if reason := unmet(chosen[0], options):
        raise SystemExit(f"{chosen[0].name}: {reason}")
    options.one = (chosen[0].name, block, 0)
    outcome = {0: "passed", 2: "skipped"}.get(run_one(options), "failed")
    print(f"{outcome:8}{chosen[0].sentence}")
    return 0 if outcome == "passed" else 1


def run_all(options) -> int:
    chosen = [c for c in CASES if (not options.patterns or any(p in c.name for p in options.patterns))
              and not (options.left_out and options.left_out in c.name)]
    if options.list:
        print("\n".join(c.name for c in chosen))
        return 0
    if options.sanitized:
        BINARIES["musterd"] = os.path.join(ROOT, "build/dev/daemon/musterd")
    for program in ("serf",) if options.serf_only else ("serf", "musterd", "muster"):
        if not os.access(BINARIES[program], os.X_OK):
            raise SystemExit(f"no {program} at {BINARIES[program]}: build it, or name it with {program.upper()}=PATH")
    os.environ["MUSTERD"] = BINARIES["musterd"]     # the cases' processes have it from there
    block, _lock = reserve_block()
    if options.foreground:
        return run_in_foreground(chosen, options, block)
    counts = {"passed": 0, "failed": 0, "skipped": 0}
    waiting = []
    for found in sorted(chosen * options.times, key=lambda c: (c.alone, -(c.long_budget if options.long else c.budget))):
        reason = unmet(found, options)
        if reason:
            print(f"skipped {0:6.1f} s  {found.sentence}: {reason}", flush=True)
            counts["skipped"] += 1
        else:
            waiting.append(found)
    running, number = [], 0
    while waiting or running:
        while waiting and len(running) < options.jobs and not (running and (waiting[0].alone or running[0].case.alone)):
            running.append(Running(waiting.pop(0), options, block, number))
            while number in [one.number for one in running]:    # a long case may outlast many others
                number = (number + 1) % cases.CASE_NUMBERS
        time.sleep(0.05)
        for one in [r for r in running if r.ended()]:
            running.remove(one)
            counts[one.report()] += 1
    print(f"{counts['passed']} passed, {counts['failed']} failed" +
          (f", {counts['skipped']} skipped" if counts["skipped"] else ""))
    return 1 if counts["failed"] or not counts["passed"] else 0


def main() -> int:
    signal.signal(signal.SIGINT, signal.default_int_handler)    # ignored behind `&`, and so by every agent
    options = options_from(sys.argv[1:])
    options.folder = os.path.abspath(options.folder)
    load(options.folder)
    return run_one(options) if options.one else run_all(options)

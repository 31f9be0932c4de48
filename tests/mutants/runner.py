"""Checks that each planted fault fails the test that it names. See tests/mutants/README.md."""
import argparse
import random
import re
import resource
import shutil
import subprocess
import sys
import threading
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from .build import WORK, Build, call
from .fault import Broken, Fault, all_patches, load, name_of

TIMEOUT_SECONDS = 300


def run_case(program: Path, case: str) -> str | None:
    """Returns the report of the case's first failure, or None if it passes."""
    pattern = re.sub(r'([\\,\[\]~*"])', r"\\\1", case)
    try:
        result = subprocess.run([program, "--abort", pattern], text=True, errors="replace", timeout=TIMEOUT_SECONDS,
                                stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    except subprocess.TimeoutExpired:
        raise Broken(f'"{case}" did not finish in {TIMEOUT_SECONDS} s') from None
    if result.returncode == 0 and " in 1 test case)" in result.stdout:
        return None
    failure = re.search(r"^.+: FAILED:", result.stdout, re.MULTILINE)
    if result.returncode == 0 or not failure:
        raise Broken(f'{program.name} gave no result for "{case}" (status {result.returncode}):\n{result.stdout}')
    assertion = re.search(r"internal error: assertion .* failed \((\S+)\);", result.stdout)
    return (f"assertion at {assertion[1]}, in " if assertion else "") + result.stdout[failure.start():]


class Checker:
    """Tests faults against one build. Thread-safe."""

    def __init__(self, build: Build) -> None:
        self._build = build
        self._lock = threading.Lock()
        self._passing: set[tuple[Path, str]] = set()

    def check(self, fault: Fault) -> tuple[str, str]:
        """Returns "caught", "missed" or "broken", and the details."""
        try:
            self._require_pass(fault)
            program = self._build.plant(fault)
            failure = run_case(program, fault.case)
        except Broken as problem:
            return "broken", str(problem)
        if failure is None:
            return "missed", f'{fault.description}\n    "{fault.case}" passes in {program}'
        shutil.rmtree(program.parent)
        return "caught", failure.partition(": FAILED:")[0]

    def _require_pass(self, fault: Fault) -> None:
        with self._lock:
            if (fault.program, fault.case) in self._passing:
                return
        if failure := run_case(self._build.directory / fault.program, fault.case):
            raise Broken(f'"{fault.case}" fails without the fault:\n{failure}')
        with self._lock:
            self._passing.add((fault.program, fault.case))


def positive(text: str) -> int:
    if not text.isdecimal() or int(text) < 1:
        raise argparse.ArgumentTypeError(f"'{text}' is not a positive number")
    return int(text)


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="tests/mutants/run.sh", description=__doc__)
    parser.add_argument("--jobs", type=positive, default=1, metavar="N", help="test N faults at a time")
    parser.add_argument("--only", action="append", metavar="NAME", help="a folder, or FOLDER/FAULT; repeatable")
    parser.add_argument("--sample", type=positive, metavar="N", help="test N random faults")
    parser.add_argument("--seed", type=int, default=random.randrange(100000), help="the seed of the sample")
    parser.add_argument("--build", type=Path, metavar="DIR", help="a configured build to use instead of build/release")
    return parser.parse_args()


def select(arguments: argparse.Namespace) -> list[Path]:
    patches = all_patches()
    if arguments.only:
        chosen = set()
        for name in arguments.only:
            matches = [patch for patch in patches if Path(name_of(patch)).is_relative_to(name)]
            if not matches:
                raise Broken(f"there is no fault or folder named '{name}'")
            chosen.update(matches)
        patches = sorted(chosen)
    if arguments.sample:
        print(f"to repeat this sample: --sample {arguments.sample} --seed {arguments.seed}")
        patches = sorted(random.Random(arguments.seed).sample(patches, min(arguments.sample, len(patches))))
    return patches


def build_programs(faults: list[Fault], directory: Path | None, jobs: int) -> Build:
    targets = sorted({fault.program.name for fault in faults})
    print("building", *targets, flush=True)
    if directory:
        call("ninja", "-C", directory, f"-j{jobs}", *targets)
    else:
        call("bash", "tests/support/build.sh", "release", *targets)
    return Build(directory or Path("build/release"))


def main() -> int:
    arguments = parse_arguments()
    resource.setrlimit(resource.RLIMIT_CORE, (0, 0))  # some faults trip an assertion
    counts: Counter[str] = Counter()

    def report(patch: Path, verdict: str, details: str) -> None:
        counts[verdict] += 1
        print(f"{verdict if verdict == 'caught' else verdict.upper()} {name_of(patch)}: {details}", flush=True)

    faults = []
    for patch in select(arguments):
        try:
            faults.append(load(patch))
        except Broken as problem:
            report(patch, "broken", str(problem))
    if faults:
        checker = Checker(build_programs(faults, arguments.build, arguments.jobs))
        shutil.rmtree(WORK, ignore_errors=True)
        with ThreadPoolExecutor(arguments.jobs) as pool:
            for fault, (verdict, details) in zip(faults, pool.map(checker.check, faults)):
                report(fault.patch, verdict, details)
    print(f"mutants: {counts['caught']} caught, {counts['missed']} missed, {counts['broken']} broken")
    return 0 if set(counts) == {"caught"} else 1


if __name__ == "__main__":
    try:
        sys.exit(main())
    except Broken as error:
        sys.exit(f"mutants: {error}")

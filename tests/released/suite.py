"""Runs the end-to-end tests of the releases, unedited, against the current programs."""
import argparse
import collections
import os
import re
import shutil
import signal
import subprocess
import sys
import tempfile
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from pathlib import Path

from differences import FILE, Difference, Differences, read_differences
from harness.release_list import supported_releases

ROOT = Path(__file__).resolve().parents[2]
RELEASES = {release.version: release.commit for release in supported_releases()}
# No case reads these, and they have most of the files.
UNUSED_FOLDERS = ("tests/compat/data", "tests/compat/released", "tests/fuzz", "tests/mutants", "tests/unit")
SKIP_EXIT_CODE = 77
# CI may run as a user who does not own the clone.
GIT = ("git", "-c", "safe.directory=*", "-C", str(ROOT))

# What the released harnesses print. The details of a failure are a traceback, followed by the agents' logs.
RESULT_LINE = re.compile(r"(passed|failed|skipped) +(\d+\.\d) s  ([\w ]+)(?:: (.*))?")
SUMMARY_LINE = re.compile(r"\d+ passed, \d+ failed(, \d+ skipped)?")
LOG_HEADING = re.compile(r"^    (?:--- log of |.* pushes(?: nothing)?: )", re.MULTILINE)


@dataclass
class Result:
    outcome: str
    seconds: str
    name: str
    remark: str
    details: str = ""


def has_commit(commit: str) -> bool:
    try:
        return subprocess.run([*GIT, "cat-file", "-e", f"{commit}^{{commit}}"], capture_output=True).returncode == 0
    except FileNotFoundError:
        return False


def export_programs() -> None:
    """Sets the variables that name the programs. The paths are absolute, because the cases change directory."""
    if not os.environ.get("SERF"):
        done = subprocess.run(["bash", ROOT / "tests/support/unpack.sh", "serf"], stdout=subprocess.PIPE, text=True)
        if done.returncode != 0:
            sys.exit(done.returncode)
        os.environ["SERF"] = f"{done.stdout.strip()}/serf"
    for variable, default in (("MUSTERD", "daemon/musterd"), ("MUSTER", "cli/muster")):
        os.environ[variable] = os.environ.get(variable) or str(ROOT / "build/release" / default)
    for variable in ("SERF", "MUSTERD", "MUSTER"):
        os.environ[variable] = os.path.abspath(os.environ[variable])


def extract(commit: str, tree: Path) -> None:
    """Extracts the cases and what they read, which includes the examples, client libraries and sources."""
    tree.mkdir()
    archive = subprocess.check_output([*GIT, "archive", commit, *(f":!{folder}" for folder in UNUSED_FOLDERS)])
    subprocess.run(["tar", "-x", "-C", tree], input=archive, check=True)
    (ROOT / "build").mkdir(exist_ok=True)
    (tree / "build").symlink_to(ROOT / "build")
    take_upgrade_step(tree / "tests/interop/harness")


def take_upgrade_step(folder: Path) -> None:
    """Makes a harness set allow_unencrypted for its open agents, as the changelog tells an operator to."""
    if (folder / "open_gossip.py").exists():
        return
    shutil.copy(ROOT / "tests/interop/harness/open_gossip.py", folder)
    agents = folder / "agents.py"
    text = agents.read_text().replace("*self.command(seeds)", "*allow_open_gossip(self, self.command(seeds))")
    agents.write_text(f"{text}from .open_gossip import allow_open_gossip\n")


def harness(tree: Path, *arguments: str) -> list[str]:
    return ["setpriv", "--pdeathsig", "TERM", "bash", str(tree / "tests/e2e/run.sh"), *arguments]


def parse_results(lines: Iterable[str]) -> Iterator[Result]:
    """Yields the results in a harness's output, and prints the lines that belong to no failure."""
    failure = None
    for line in lines:
        if match := RESULT_LINE.fullmatch(line.rstrip()):
            if failure:
                yield failure
            result = Result(match[1], match[2], match[3].replace(" ", "_"), match[4] or "")
            failure = result if result.outcome == "failed" else None
            if not failure:
                yield result
        elif SUMMARY_LINE.fullmatch(line.rstrip()):
            continue
        elif failure:
            failure.details += line
        else:
            print(line, end="", flush=True)
    if failure:
        yield failure


def apply_difference(result: Result, difference: Difference) -> None:
    """Counts the expected failure as skipped, because the rest of the case has not run."""
    if result.outcome == "passed":
        result.remark = f"its entry in {FILE.name} was not needed"
    elif result.outcome == "failed" and difference.explains(LOG_HEADING.split(result.details)[0]):
        result.outcome, result.remark, result.details = "skipped", f"accepted difference ({difference.kind})", ""
    elif result.outcome == "failed":
        result.remark = f"{FILE.name} accepts only a failure with {difference.fails_with}"


def run_cases(command: list[str], names: list[str]) -> Iterator[Result]:
    """Yields a result for each of `names`, even if the harness exits early."""
    unreported = set(names)
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True, errors="backslashreplace") as process:
        assert process.stdout
        try:
            for result in parse_results(process.stdout):
                unreported.discard(result.name)
                yield result
        finally:
            process.terminate()
    for name in sorted(unreported):
        yield Result("failed", "0.0", name, "the harness reported no result")


def run_releases(trees: Path, chosen: dict[str, list[str]], differences: Differences, arguments: list[str]) -> int:
    counts: collections.Counter[str] = collections.Counter()
    total = sum(map(len, chosen.values()))
    for version, names in chosen.items():
        for result in run_cases(harness(trees / version, *arguments), names):
            if difference := differences.get((version, result.name)):
                apply_difference(result, difference)
            counts[result.outcome] += 1
            print(f"{result.outcome:8}{result.seconds:>6} s  [{counts.total()}/{total}] {version} {result.name}"
                  f"{result.remark and ': '}{result.remark}\n{result.details}", end="", flush=True)
    skipped = f", {counts['skipped']} skipped" if counts["skipped"] else ""
    print(f"{counts['passed']} passed, {counts['failed']} failed{skipped}")
    return 1 if counts["failed"] or not total else 0


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="run.sh", description=__doc__)
    parser.add_argument("patterns", nargs="*", metavar="PATTERN", help="part of a case's name")
    parser.add_argument("--release", choices=RELEASES, help="run only the cases of this release")
    parser.add_argument("--list", action="store_true", help="print the names of the cases")
    parser.add_argument("--jobs", type=int, metavar="N", help="cases at a time (default 6)")
    parser.add_argument("--keep", action="store_true", help="keep the logs")
    return parser.parse_args()


def main() -> int:
    options = parse_options()
    for version, commit in RELEASES.items():
        if not has_commit(commit):
            print(f"the tests of {version} need the git history with commit {commit[:8]}; "
                  "in a shallow clone, run: git fetch --unshallow", file=sys.stderr)
            return SKIP_EXIT_CODE
    export_programs()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))  # Exiting this way removes the extracted trees.
    with tempfile.TemporaryDirectory(prefix="muster-released-") as directory:
        trees = Path(directory)
        trees.chmod(0o755)  # Some cases run commands as another user.
        cases, chosen = {}, {}
        for version, commit in RELEASES.items():
            extract(commit, trees / version)
            cases[version] = subprocess.check_output(harness(trees / version, "--list"), text=True).split()
            names = [name for name in cases[version] if any(part in name for part in options.patterns or [""])]
            if names and options.release in (None, version):
                chosen[version] = names
        differences = read_differences(cases)
        if options.list:
            print("\n".join(f"{version} {name}" for version, names in chosen.items() for name in names))
            return 0
        flags = ([f"--jobs={options.jobs}"] if options.jobs else []) + (["--keep"] if options.keep else [])
        return run_releases(trees, chosen, differences, [*options.patterns, *flags])


if __name__ == "__main__":
    sys.exit(main())

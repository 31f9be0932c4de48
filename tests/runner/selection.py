"""Turns a request (some suites, or some changed files) into the steps to run."""
import subprocess
from collections.abc import Iterable, Sequence
from fnmatch import fnmatchcase

from .step import ROOT, Step


def with_needs(names: Iterable[str], table: Sequence[Step]) -> list[Step]:
    """Returns the named steps and everything that they need, in the order of `table`."""
    by_name = {step.name: step for step in table}
    chosen: set[str] = set()
    unvisited = list(names)
    while unvisited:
        name = unvisited.pop()
        chosen.add(name)
        unvisited += by_name[name].needs
    return [step for step in table if step.name in chosen]


def affected(files: Sequence[str], table: Sequence[Step]) -> dict[str, str]:
    """Maps the name of each step that these files affect to the first such file."""
    reasons = {}
    for step in table:
        matching = [file for file in files if any(fnmatchcase(file, glob) for glob in step.paths)]
        if matching:
            reasons[step.name] = matching[0]
    return reasons


def changed_files() -> list[str] | None:
    """Returns the files of the change under test, or None after printing why they cannot be determined."""
    done = subprocess.run(["bash", "tests/support/changes.sh"], cwd=ROOT, stdout=subprocess.PIPE, text=True)
    return done.stdout.splitlines() if done.returncode == 0 else None

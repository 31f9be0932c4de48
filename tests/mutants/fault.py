"""Reads and validates the patches that plant faults. Paths are relative to the root of the tree.

As a program, it prints the path and the problem of each invalid patch, for tests/lint/mutants.sh.
"""
import functools
import os
import re
import subprocess
from dataclasses import dataclass
from pathlib import Path

FOLDER = Path("tests/mutants")
HEADER = re.compile(r"(.+)\n\nTest-file: (.+)\nTest-case: (.+)\n\n")
STRING = r'"((?:[^"\\]|\\.)*)"'


class Broken(Exception):
    """A fault cannot be tested, so it is neither caught nor missed."""


@dataclass(frozen=True)
class Fault:
    patch: Path
    description: str
    sources: tuple[Path, ...]  # the files that the patch changes
    program: Path  # relative to the build directory
    case: str


def all_patches() -> list[Path]:
    return sorted(FOLDER.rglob("*.patch"))


def name_of(patch: Path) -> str:
    return str(patch.relative_to(FOLDER).with_suffix(""))


def git_apply(patch: Path, tree: Path, *options: str) -> None:
    # Inside an enclosing repository, git would silently skip the patch's files.
    environment = {**os.environ, "GIT_CEILING_DIRECTORIES": str(tree.resolve().parent)}
    command = ["git", "-c", "safe.directory=*", "apply", *options, str(patch.resolve())]
    if subprocess.run(command, cwd=tree, env=environment, capture_output=True).returncode != 0:
        raise Broken("the patch no longer applies")


@functools.cache
def cases_in(test_file: Path) -> set[str]:
    """Returns the names of the file's test cases. A name may consist of several string literals."""
    pattern = rf"^TEST_CASE(?:\(|_METHOD\([^,]+,)((?:\s*{STRING})+)"
    return {re.sub(r"\\(.)", r"\1", "".join(re.findall(STRING, match[1])))
            for match in re.finditer(pattern, test_file.read_text(), re.MULTILINE)}


def program_of(test_file: Path) -> Path:
    """Returns the program that lists the file in the nearest CMakeLists.txt."""
    folder = next(each for each in test_file.parents if (each / "CMakeLists.txt").is_file())
    build_file = folder / "CMakeLists.txt"
    for match in re.finditer(r"^muster_test\((\w+)([^)]*)\)", build_file.read_text(), re.MULTILINE):
        if str(test_file.relative_to(folder)) in match[2].split():
            return folder / match[1]
    raise Broken(f"no test program in {build_file} contains {test_file.name}")


def load(patch: Path) -> Fault:
    """Raises Broken unless the patch applies and its test exists."""
    text = patch.read_text()
    header = HEADER.match(text)
    if not header:
        raise Broken("the patch must start with a description, Test-file and Test-case")
    description, test_file, case = header[1], Path(header[2]), header[3]
    if not test_file.is_file() or case not in cases_in(test_file):
        raise Broken(f'{test_file} has no test case "{case}"')
    git_apply(patch, Path(), "--check")
    sources = tuple(map(Path, re.findall(r"^\+\+\+ b/(.+)", text, re.MULTILINE)))
    if not sources or not all(source.suffix == ".cpp" and source.is_file() for source in sources):
        raise Broken("the patch must change only existing .cpp files")
    return Fault(patch, description, sources, program_of(test_file), case)


def print_problems() -> None:
    for patch in all_patches():
        try:
            load(patch)
        except Broken as problem:
            print(patch, problem, sep="\t")


if __name__ == "__main__":
    print_problems()

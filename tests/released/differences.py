"""Reads differences.toml, the list of accepted failures."""
import tomllib
from dataclasses import dataclass
from pathlib import Path

FILE = Path(__file__).with_name("differences.toml")
KINDS = ("reworded text", "corrected result", "upgrade step", "addition", "releases contradict")


@dataclass(frozen=True)
class Difference:
    fails_with: list[str]
    kind: str
    reason: str

    def __post_init__(self) -> None:
        if not isinstance(self.fails_with, list) or not self.fails_with or not all(self.fails_with):
            raise ValueError("fails_with must be a list of texts, and none may be empty")
        if self.kind not in KINDS:
            raise ValueError(f"kind must be one of {KINDS}")
        if not self.reason:
            raise ValueError("reason must not be empty")

    def explains(self, traceback: str) -> bool:
        return all(text in traceback for text in self.fails_with)


# By release and case.
Differences = dict[tuple[str, str], Difference]


def read_differences(cases: dict[str, list[str]]) -> Differences:
    """Returns the entries, or exits if one is invalid. `cases` has the names of all cases of each release."""
    differences = {}
    for version, entries in tomllib.loads(FILE.read_text(encoding="utf-8")).items():
        for name, fields in entries.items():
            if name not in cases.get(version, []):
                raise SystemExit(f"{FILE.name}: release {version} has no case {name}")
            try:
                differences[version, name] = Difference(**fields)
            except (TypeError, ValueError) as error:
                raise SystemExit(f"{FILE.name}: {version} {name}: {error}") from None
    return differences

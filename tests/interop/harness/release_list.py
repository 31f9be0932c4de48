"""Reads the list of releases."""
from pathlib import Path
from typing import NamedTuple

FILE = Path(__file__).resolve().parents[2] / "upgrade/releases.txt"


class Release(NamedTuple):
    commit: str
    version: str
    folder: str


def read_releases() -> list[Release]:
    """Returns the releases, oldest first."""
    lines = FILE.read_text(encoding="utf-8").splitlines()
    return [Release(*line.split()) for line in lines if line and not line.startswith("#")]

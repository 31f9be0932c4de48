"""Reads the list of releases."""
from pathlib import Path
from typing import NamedTuple

FILE = Path(__file__).resolve().parents[2] / "upgrade/releases.txt"
# The programs of earlier releases are not supported, but their data is.
OLDEST_SUPPORTED = "0.7.0"


class Release(NamedTuple):
    commit: str
    version: str
    folder: str


def read_releases() -> list[Release]:
    """Returns the releases, oldest first."""
    lines = FILE.read_text(encoding="utf-8").splitlines()
    return [Release(*line.split()) for line in lines if line and not line.startswith("#")]


def supported_releases() -> list[Release]:
    """Returns the releases whose programs and clients must work with the current ones, oldest first."""
    releases = read_releases()
    return releases[[release.version for release in releases].index(OLDEST_SUPPORTED):]


if __name__ == "__main__":
    print("\n".join(release.commit for release in supported_releases()))

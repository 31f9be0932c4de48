"""Helpers for running the programs under test."""
import json
import pathlib
import subprocess
from typing import Any

from harness.agents import ENVIRONMENT, command_in
from harness.cases import Run

DEADLINE = 30  # Seconds to wait for any one condition. Only a failing test waits this long.
# Seconds that one command may take. Some retry by themselves: a change of the voters for 30 s, an eviction or `run
# --once` for a minute, and `keys rotate` for dozens of queries, each of which can last its whole timeout.
COMMAND_LIMIT = 90
KEY = "AAECAwQFBgcICQoLDA0ODw=="
OTHER_KEY = "EBESExQVFhcYGRobHB0eHw=="
# A `muster watch` cursor from another journal. Resuming from it reports a gap.
FOREIGN_JOURNAL = "1" * 32
FOREIGN_CURSOR = json.dumps({"journal": FOREIGN_JOURNAL, "seq": 1})


def write_file(run: Run, name: str, text: str) -> str:
    """Writes a private file in the directory of the case and returns its path."""
    path = pathlib.Path(run.directory, name)
    path.write_text(text, encoding="utf-8")
    path.chmod(0o600)
    return str(path)


def json_lines(text: str) -> list[Any]:
    """Decodes the complete lines of `text`."""
    return [json.loads(line) for line in text.split("\n")[:-1]]


class Background:
    """A program that runs until `close` is called or the case ends. Its standard output goes to a file."""

    def __init__(self, run: Run, *command: str, variables: dict[str, str] | None = None) -> None:
        self._path = pathlib.Path(run.directory, "background.out")
        self._path.unlink(missing_ok=True)
        with self._path.open("w") as output:
            self.process = subprocess.Popen(command_in(None, *command), stdin=subprocess.DEVNULL, stdout=output,
                                            stderr=subprocess.DEVNULL, env=ENVIRONMENT | (variables or {}),
                                            cwd=run.directory)
        self._reader, self._output = run.closing(self._path.open(encoding="utf-8")), ""
        run.closing(self)

    def output(self) -> str:
        self._output += self._reader.read()
        return self._output

    def close(self) -> None:
        self.process.kill()
        self.process.wait()

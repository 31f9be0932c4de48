"""A process that runs beside a case, with its output in a file."""
import os
import signal
import subprocess
import tempfile

from .agents import BINARIES, ENVIRONMENT
from .waiting import Expired


class Background:
    """Starts `command`. It gets SIGTERM if the case's process dies, so that it can stop its own children."""

    def __init__(self, run, *command, environment=None):
        descriptor, self.log_path = tempfile.mkstemp(suffix=".log", dir=run.directory)
        with os.fdopen(descriptor, "wb") as log:
            self.process = subprocess.Popen(
                ["setpriv", "--pdeathsig", "TERM", *command], stdin=subprocess.DEVNULL, stdout=log, stderr=log,
                env=ENVIRONMENT | (environment or {}), cwd=run.directory, start_new_session=True)
        run.closing(self)

    @classmethod
    def muster(cls, run, agent, *arguments):
        return cls(run, BINARIES["muster"], f"--api={agent.socket}", *arguments)

    def output(self) -> str:
        with open(self.log_path, errors="replace") as log:
            return log.read()

    def wait(self, seconds=30) -> int:
        try:
            return self.process.wait(seconds)
        except subprocess.TimeoutExpired:
            raise Expired(f"{self.process.args} did not exit within {seconds} s:\n{self.output()}") from None

    def close(self):
        if self.process.poll() is None:
            os.killpg(self.process.pid, signal.SIGKILL)
        self.process.wait()

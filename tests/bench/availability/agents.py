"""musterd and Serf with their default timing, behind one interface."""
import abc
import contextlib
import json
import os
import re
import signal
import socket
from typing import Any, Iterator

from harness import rpc
from harness.namespaces import inside
from harness.waiting import wait_until

from .hosts import Host, run


class Agent(abc.ABC):
    def __init__(self, host: Host) -> None:
        self.host, self.name = host, host.name

    @abc.abstractmethod
    def _command(self, seeds: list[str]) -> list[str]:
        """Returns the agent's command line."""

    @abc.abstractmethod
    def _connect(self) -> socket.socket:
        """Connects to the agent's RPC socket."""

    @abc.abstractmethod
    def failures(self) -> list[str]:
        """Returns the member's name for each failure that this agent has reported."""

    def launch(self, seeds: list[str]) -> None:
        self._process = self.host.spawn("agent", *self._command(seeds))

    def wait_for_api(self) -> None:
        def connected() -> bool:
            try:
                self._rpc = rpc.Rpc(self._connect)
            except OSError:
                return False
            return True

        wait_until(connected, 30, f"the API of {self.name}")

    def stop(self, how: signal.Signals) -> None:
        self._rpc.close()
        self._process.send_signal(how)
        self._process.wait(30)

    def alive(self) -> dict[str, str]:
        """Returns the address of each member that this agent lists as alive."""
        return {each["Name"]: rpc.address(each["Addr"]) for each in self._rpc.members() if each["Status"] == "alive"}


class Muster(Agent):
    def __init__(self, host: Host, config: str, binds_wildcard: bool) -> None:
        super().__init__(host)
        self._binds_wildcard = binds_wildcard
        self._socket = str(host.folder / "api.sock")
        self.cli = (os.environ["MUSTER"], "--api", self._socket)
        self.config = host.folder / "musterd.toml"
        self.config.write_text(config)

    def _command(self, seeds: list[str]) -> list[str]:
        bind = [] if self._binds_wildcard else [f"--bind={self.host.ip}"]
        return [os.environ["MUSTERD"], "--config=musterd.toml", f"--node={self.name}", *bind,
                "--allow-unencrypted", f"--api={self._socket}", f"--data-dir={self.host.folder}/data",
                f"--join={','.join(seeds)}"]

    def _connect(self) -> socket.socket:
        connection: socket.socket = rpc.unix(self._socket)()
        return connection

    @contextlib.contextmanager
    def ring_sizes(self) -> Iterator[list[int]]:
        """Yields a list that afterwards has the ring's size after each change during the block."""
        sizes: list[int] = []
        with self._connect() as connection, connection.makefile() as lines:
            connection.sendall(b'{"Command":"stream","Seq":1,"Type":"ring-changed"}\n')
            lines.readline()
            yield sizes
            connection.sendall(b'{"Command":"stop","Seq":2,"Stop":1}\n')
            while (record := json.loads(lines.readline()))["Seq"] == 1:
                sizes.append(record["Members"])

    def history(self, *prefixes: str) -> list[dict[str, Any]]:
        """Returns the recorded events whose names start with one of `prefixes`."""
        lines = run(*self.cli, "history", "--format=json").splitlines()
        return [change for change in map(json.loads, lines) if change["event"].startswith(prefixes)]

    def failures(self) -> list[str]:
        return [change["member"] for change in self.history("member-failed")]


class Serf(Agent):
    def _command(self, seeds: list[str]) -> list[str]:
        return [os.environ["SERF"], "agent", f"-node={self.name}", f"-bind={self.host.ip}", "-snapshot=snapshot",
                *(f"-retry-join={seed}" for seed in seeds)]

    def _connect(self) -> socket.socket:
        with inside(self.name):
            return socket.create_connection(("127.0.0.1", 7373), timeout=5)

    def failures(self) -> list[str]:
        # Serf coalesces the events of its streams, so only its log has every failure.
        return re.findall(r"EventMemberFailed: (\S+)", self.host.log("agent").read_text())

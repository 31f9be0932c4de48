"""Does for an agent what musterd-runner.socket and musterd-runner@.service do, and speaks to a runner as an agent."""
import contextlib
import os
import socket
import struct
import subprocess
import threading

from harness.agents import BINARIES, ENVIRONMENT, MusterAgent, command_in


class Runners:
    """Starts a runner for each connection. The agent uses them from its next start on."""

    def __init__(self, agent: MusterAgent) -> None:
        self.agent, self.path = agent, os.path.join(agent.directory, f"{agent.name}.runner")
        self.results = f"{self.path}-results"
        self.processes: list[subprocess.Popen] = []
        os.mkdir(self.results, 0o700)
        agent.under = ["env", f"MUSTER_RUNNER_SOCKET={self.path}"]
        self.listener = socket.socket(socket.AF_UNIX)
        self.listener.bind(self.path)
        self.listener.listen()
        self.thread = threading.Thread(target=self.serve, daemon=True)
        self.thread.start()

    def serve(self) -> None:
        environment = ENVIRONMENT | {"RUNTIME_DIRECTORY": self.results, "MUSTER_API": self.agent.socket}
        command = command_in(None, BINARIES["musterd"], "--run-hooks", f"--config={self.agent.config}")
        with contextlib.suppress(OSError), open(f"{self.path}.log", "ab") as log:
            while True:
                with self.listener.accept()[0] as connection:
                    self.processes.append(subprocess.Popen(command, stdin=connection, stdout=log, stderr=log,
                                                           env=environment))

    def alive(self) -> list[subprocess.Popen]:
        return [process for process in self.processes if process.poll() is None]

    @contextlib.contextmanager
    def unreachable(self):
        os.rename(self.path, f"{self.path}.away")
        yield
        os.rename(f"{self.path}.away", self.path)

    def close(self) -> None:
        self.listener.shutdown(socket.SHUT_RDWR)
        self.thread.join()
        self.listener.close()
        for process in self.processes:
            process.kill()
            process.wait()


def number(value: int) -> bytes:
    return b"\xcf" + struct.pack(">Q", value)


def text(value: str) -> bytes:
    return b"\xdb" + struct.pack(">I", len(value)) + value.encode()


def request(hook: str, *variables: str, timeout: float = 60) -> bytes:
    """Returns the body of a request for a test run."""
    return b"".join([number(1), text(hook), text(""), number(0), number(int(timeout * 1e9)), number(8192),
                     number(len(variables)), *map(text, variables), text(""), number(0)])


class Connection:
    def __init__(self, runners: Runners) -> None:
        self.socket = socket.socket(socket.AF_UNIX)
        self.socket.settimeout(30)
        self.socket.connect(runners.path)
        self.greeting = self.receive()

    def receive(self) -> bytes:
        """Returns the next message, or nothing once the runner has closed the connection."""
        with contextlib.suppress(ConnectionResetError):
            if head := self.socket.recv(4, socket.MSG_WAITALL):
                return self.socket.recv(struct.unpack(">I", head)[0], socket.MSG_WAITALL)
        return b""

    def call(self, body: bytes, size: int | None = None) -> bytes:
        self.socket.sendall(struct.pack(">I", len(body) if size is None else size) + body)
        return self.receive()

    def close(self) -> None:
        self.socket.close()

"""An RPC client for all three encodings that assumes nothing about which replies have a body."""
import json
from typing import Any, NamedTuple

from harness import packing
from harness.agents import MusterAgent
from harness.rpc import unix
from harness.waiting import check

from .programs import DEADLINE

ENCODINGS = ("serf", "extended", "json")
Fields = dict[str, Any]


class Message(NamedTuple):
    header: Fields
    body: Fields | None  # In the JSON encoding, the fields of the body are part of the header.

    def get(self, field: str) -> Any:
        return (self.header if self.body is None else self.body).get(field)


class Client:
    def __init__(self, agent: MusterAgent, encoding: str, handshake: bool = True) -> None:
        """Plain Serf RPC uses TCP. The other encodings use the Unix socket."""
        self.encoding, self._seq, self._buffer = encoding, 0, b""
        self._messages: list[Message] = []
        self._socket = agent.connect() if encoding == "serf" else unix(agent.socket)()
        self._socket.settimeout(DEADLINE)
        if handshake and encoding != "json":
            self.send("handshake", {"Version": 1} | ({"Extended": True} if encoding == "extended" else {}))
            self.greeting = self.receive()
        elif handshake:
            self.take(0)  # The agent closes a connection that sends no request in its first 10 s.

    def close(self) -> None:
        self._socket.close()

    def send(self, command: str, body: Fields | None = None, header: Fields | None = None) -> int:
        self._seq += 1
        fields = {"Command": command, "Seq": self._seq} | (header or {})
        if self.encoding == "json":
            self._socket.sendall(json.dumps(fields | (body or {})).encode() + b"\n")
        else:
            self._socket.sendall(packing.encode(fields) + (b"" if body is None else packing.encode(body)))
        return self._seq

    def receive(self) -> Fields:
        """Returns the next object that the agent sends."""
        while True:
            if self.encoding == "json" and b"\n" in self._buffer:
                line, self._buffer = self._buffer.split(b"\n", 1)
                return dict(json.loads(line))
            if self.encoding != "json":
                try:
                    value, end = packing.decode(self._buffer)
                    self._buffer = self._buffer[end:]
                    return dict(value)
                except packing.Incomplete:
                    pass
            data = self._socket.recv(65536)
            check(data, f"the agent closed the {self.encoding} connection")
            self._buffer += data

    def _read_until(self, seq: int) -> None:
        while not any(message.header["Seq"] == seq for message in self._messages):
            value = self.receive()
            if "Seq" in value:
                self._messages.append(Message(value, None))
            else:
                self._messages[-1] = Message(self._messages[-1].header, value)

    def take(self, seq: int) -> list[Message]:
        """Returns the messages for the request `seq` that have arrived since the last call."""
        # The reply to a request that does nothing marks the end of the previous message.
        marker = self.send("stop", {"Stop": 0})
        self._read_until(marker)
        taken = [message for message in self._messages if message.header["Seq"] == seq]
        self._messages = [message for message in self._messages if message.header["Seq"] not in (seq, marker)]
        return taken

    def call(self, command: str, body: Fields | None = None, header: Fields | None = None) -> tuple[int, Message]:
        """Returns the sequence number of the request and its reply. Later records are left for `take`."""
        seq = self.send(command, body, header)
        self._read_until(seq)
        reply, *records = self.take(seq)
        self._messages[:0] = records
        return seq, reply

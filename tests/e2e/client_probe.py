"""One interface to the messaging calls of both client libraries, so that a case can test either.

A failure of either library raises muster.Error.
"""
import subprocess
from typing import Any, Iterable

from cases_clients import muster
from harness.agents import command_in

Query = dict[str, Any]
Answers = dict[str, bytes | str]    # by member: the response, or else the outcome


class PythonProbe:
    def __init__(self, socket: str, patience: float) -> None:
        self._agent = {"path": socket, "patience": patience}
        self._responder: Any = None

    def set_tags(self, tags: dict[str, str], remove: Iterable[str] = ()) -> None:
        muster.set_tags(tags, remove=remove, **self._agent)

    def remove_tags(self, keys: Iterable[str]) -> None:
        muster.remove_tags(keys, **self._agent)

    def send_event(self, name: str, payload: bytes = b"", coalesce: bool = False) -> None:
        muster.send_event(name, payload, coalesce=coalesce, **self._agent)

    def query(self, name: str, payload: bytes = b"", timeout: float = 30, members: Iterable[str] = (),
              tags: dict[str, str] | None = None) -> Answers:
        result = muster.query(name, payload, timeout=timeout, members=members, tags=tags, **self._agent)
        return result["Responses"] | {each["From"]: each["Outcome"] for each in result["Unanswered"]}

    def subscribe(self, names: str) -> None:
        self._responder = muster.Responder(names, **self._agent)

    def next(self, timeout: float = 30) -> Query | None:
        return self._responder.next(timeout)

    def respond(self, query: Query, payload: bytes) -> bool:
        return self._responder.respond(query, payload)

    def trouble(self) -> str:
        return self._responder.trouble

    def stop(self) -> None:
        self._responder.stop()

    def close(self) -> None:
        if self._responder:
            self._responder.close()


class CppProbe:
    """Drives `program`, which is built from client_probe.cpp."""

    def __init__(self, program: str, socket: str, patience: float) -> None:
        self._process = subprocess.Popen(command_in(None, program, socket, str(round(patience * 1000))),
                                         stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)

    def _call(self, *fields: object) -> list[bytes]:
        encoded = (each if isinstance(each, bytes) else str(each).encode() for each in fields)
        print("".join(f"{each.hex()}," for each in encoded), file=self._process.stdin, flush=True)
        status, *results = map(bytes.fromhex, self._process.stdout.readline().split(",")[:-1])
        if status == b"error":
            raise muster.Error(results[0].decode())
        return results

    def set_tags(self, tags: dict[str, str], remove: Iterable[str] = ()) -> None:
        self._call("set_tags", *map("=".join, tags.items()), *remove)

    def remove_tags(self, keys: Iterable[str]) -> None:
        self._call("remove_tags", *keys)

    def send_event(self, name: str, payload: bytes = b"", coalesce: bool = False) -> None:
        self._call("send_event", name, payload, coalesce)

    def query(self, name: str, payload: bytes = b"", timeout: float = 30, members: Iterable[str] = (),
              tags: dict[str, str] | None = None) -> Answers:
        fields = self._call("query", name, payload, round(timeout * 1000), *members,
                            *map("=".join, (tags or {}).items()))
        return {member.decode(): text if kind == b"response" else kind.decode()
                for member, kind, text in zip(fields[::3], fields[1::3], fields[2::3])}

    def subscribe(self, names: str) -> None:
        self._call("subscribe", names)

    def next(self, timeout: float = 30) -> Query | None:
        fields = self._call("next", round(timeout * 1000))
        if not fields:
            return None
        number, name, payload, source, deadline = fields
        return {"ID": int(number), "Name": name.decode(), "Payload": payload, "Source": source.decode(),
                "Deadline": int(deadline)}

    def respond(self, query: Query, payload: bytes) -> bool:
        return self._call("respond", query["ID"], payload) == [b"true"]

    def trouble(self) -> str:
        return self._call("trouble")[0].decode()

    def stop(self) -> None:
        self._call("stop")

    def close(self) -> None:
        self._process.kill()
        self._process.communicate()

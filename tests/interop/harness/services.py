"""Helpers for the cases about services, which use the agent's JSON-lines API."""
import json
import socket

from .waiting import check_equal, wait_until


def provide(name, port, **keys) -> str:
    """Returns a [[provide]] table."""
    lines = (f"{key} = {json.dumps(value)}\n" for key, value in {"name": name, "port": port, **keys}.items())
    return "[[provide]]\n" + "".join(lines)


class Connection:
    def __init__(self, agent):
        self.socket = socket.socket(socket.AF_UNIX)
        self.socket.settimeout(20)
        self.socket.connect(agent.socket)
        self.lines = self.socket.makefile("rb")
        self.call("handshake", Version=1, ErrorCodes=True)

    def call(self, command, **fields) -> dict:
        self.socket.sendall(json.dumps({"Command": command, **fields}).encode() + b"\n")
        return json.loads(self.lines.readline())

    def close(self):
        self.lines.close()
        self.socket.close()


def call(agent, command, **fields) -> dict:
    connection = Connection(agent)
    try:
        return connection.call(command, **fields)
    finally:
        connection.close()


def report(agent, name, up):
    check_equal(call(agent, "service-report", Name=name, Up=up)["Error"], "", f"the report for {name}")


def states(agent) -> dict:
    """Returns {"SERVICE@MEMBER": "healthy" or the reason}."""
    instances = call(agent, "services").get("Instances", [])
    return {f"{each['Service']}@{each['Member']}": each["Reason"] or "healthy" for each in instances}


def wait_for_states(agent, expected, seconds=45):
    wait_until(lambda: states(agent) == expected, seconds, lambda: f"{expected} on {agent}, but {states(agent)}")

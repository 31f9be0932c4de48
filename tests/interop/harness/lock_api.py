"""A client of the lock commands that speaks the API's JSON lines."""
import json
import socket

from harness.waiting import check_equal, wait_until

SECOND = 10**9


class LockApi:
    def __init__(self, agent):
        self._socket = socket.socket(socket.AF_UNIX)
        self._socket.settimeout(20)
        self._socket.connect(agent.socket)
        self._lines = self._socket.makefile()
        self.call("handshake", Version=1, ErrorCodes=True)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self._lines.close()
        self._socket.close()

    def send(self, command, **fields):
        self._socket.sendall(json.dumps({"Command": command, **fields}).encode() + b"\n")

    def receive(self):
        return json.loads(self._lines.readline())

    def call(self, command, **fields):
        self.send(command, **fields)
        return self.receive()

    def until(self, state, command, **fields):
        """Repeats a request until its reply has this state, and returns that reply."""
        replies = []

        def has_state():
            replies.append(self.call(command, **fields))
            check_equal(replies[-1]["Error"], "", f"the error of {command}")
            return replies[-1]["State"] == state

        wait_until(has_state, 30, f"the state {state} from {command} {fields}")
        return replies[-1]

    def acquire(self, name, identity, ttl=60):
        """Returns the fields that renew or keep the hold."""
        fields = {"Name": name, "ID": identity, "Ttl": ttl * SECOND}
        reply = self.until("held", "lock-hold", Wait=True, **fields)
        return fields | {key: reply[key] for key in ("Place", "Token", "Slot", "ClusterID")}

    def release(self, name, identity):
        self.until("released", "lock-release", Name=name, ID=identity)

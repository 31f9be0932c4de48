"""One client process of the lock benchmarks: lock_client.py KIND NAME ADDRESS...

It connects to the first address and prints a line. Each line of its input is then a JSON list with the name of a task
and its arguments, and it prints the result as one line of JSON.
"""
import contextlib
import itertools
import json
import os
import random
import socket
import sys
import threading
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../../../agent/client"))
import muster  # noqa: E402

TTL = 10        # seconds; the default of `muster lock` and of `etcdctl lock`
RESEND = 0.05   # etcd drops requests during a change of leader, so its client repeats one after this many seconds


class MusterApi:
    """Uses the local API over one connection."""

    def __init__(self, name, path, *_):
        connection = socket.socket(socket.AF_UNIX)
        connection.connect(path)
        self.name, self.file, self.held = name, connection.makefile("rwb"), None

    def call(self, command, **fields) -> dict:
        self.file.write(json.dumps({"Command": command, "Name": self.name, **fields}).encode() + b"\n")
        self.file.flush()
        reply = json.loads(self.file.readline())
        if reply["Error"]:
            raise RuntimeError(reply["Error"])
        return reply

    def acquire(self, resend=None) -> int:
        """Returns the term of the leader that granted the lock."""
        self.held, last = str(random.getrandbits(64)), {}
        while (reply := self.call("lock-hold", ID=self.held, Limit=1, Wait=True, **last))["State"] != "held":
            if reply["State"] == "lost":
                raise RuntimeError("a waiter was told that it lost the lock")
            if reply["State"] == "waiting":
                last = {key: reply[key] for key in ("Place", "ClusterID")}
        return int(reply["Token"]) >> 32

    def release(self, resend=None):
        while self.call("lock-release", ID=self.held)["State"] != "released":
            pass


class MusterLibrary:
    """Uses muster.py, which opens a connection and starts a thread for each acquisition."""

    def __init__(self, name, path, *_):
        self.name, self.path, self.held = name, path, None

    def acquire(self):
        self.held = muster.lock(self.name, path=self.path)

    def release(self):
        self.held.close()

    def hold_until_lost(self, acquired):
        with muster.lock(self.name, path=self.path) as lock:
            acquired.set()
            lock.wait_lost()


def varint(number) -> bytes:
    return bytes([number]) if number < 128 else bytes([number & 127 | 128]) + varint(number >> 7)


def encode(*values) -> bytes:
    """Returns a protobuf message whose fields, numbered from 1, are these integers and byte strings."""
    return b"".join(varint(number << 3) + varint(value) if isinstance(value, int) else
                    varint(number << 3 | 2) + varint(len(value)) + value for number, value in enumerate(values, 1))


def decode(message) -> dict:
    """Returns the fields of a protobuf message by their numbers. It may have only integers and byte strings."""
    data, fields = iter(message), {}

    def read_varint(first):
        return first if first < 128 else first & 127 | read_varint(next(data)) << 7

    for first in data:
        key, value = read_varint(first), read_varint(next(data))
        fields[key >> 3] = bytes(itertools.islice(data, value)) if key & 7 else value
    return fields


class Etcd:
    """Uses etcd's lock service over one gRPC connection, with one lease for all acquisitions."""

    def __init__(self, name, *addresses):
        import grpc     # only this kind needs it

        self.name, self.failure, self.key = name.encode(), grpc.RpcError, None
        self.channels = [grpc.insecure_channel(f"{address}:2379", [("grpc.enable_http_proxy", 0),
                                                                   ("grpc.max_reconnect_backoff_ms", 1000)])
                         for address in addresses]
        self.lock = self.channels[0].unary_unary("/v3lockpb.Lock/Lock")
        self.unlock = self.channels[0].unary_unary("/v3lockpb.Lock/Unlock")
        self.lease = self.grant(3600)   # outlasts the benchmark, so that renewals cost etcd nothing

    def call(self, method, resend, *fields) -> dict:
        while True:
            try:
                return decode(method(encode(*fields), timeout=resend))
            except self.failure:
                if resend is None:
                    raise
                time.sleep(0.005)

    def grant(self, ttl) -> int:
        return self.call(self.channels[0].unary_unary("/etcdserverpb.Lease/LeaseGrant"), TTL, ttl)[2]

    def acquire(self, resend=None) -> int:
        """Returns the Raft term in the response's header."""
        response = self.call(self.lock, resend, self.name, self.lease)
        self.key = response[2]
        return decode(response[1])[4]

    def release(self, resend=None):
        self.call(self.unlock, resend, self.key)

    def hold_until_lost(self, acquired):
        """Like etcd's own client, it renews three times per TTL and moves to another voter after a failure."""
        expires = time.monotonic() + TTL
        self.lease = self.grant(TTL)
        self.acquire(TTL)
        acquired.set()
        for channel in itertools.cycle(self.channels):
            renew = channel.stream_stream("/etcdserverpb.Lease/LeaseKeepAlive")
            with contextlib.suppress(self.failure):
                while (sent := time.monotonic()) < expires:
                    responses = list(renew(iter([encode(self.lease)]), timeout=1))
                    if not responses:
                        break
                    if not decode(responses[0]).get(3) or time.monotonic() >= expires:
                        return
                    expires = sent + TTL
                    time.sleep(TTL / 3)
            if time.monotonic() >= expires:
                return
            time.sleep(0.1)


class Tasks:
    def __init__(self, client):
        self.client, self.losses = client, 0

    def cycle(self, start, end) -> dict:
        """Acquires and releases the lock between two times. Returns this process's CPU seconds, and for each cycle
        the time of the grant and the duration."""
        time.sleep(max(0.0, start - time.monotonic()))
        cpu, grants, durations = time.process_time(), [], []
        while (began := time.monotonic()) < end:
            self.client.acquire()
            grants.append(time.monotonic())
            self.client.release()
            durations.append(time.monotonic() - began)
        return {"cpu": time.process_time() - cpu, "grants": grants, "durations": durations}

    def first_grant_after(self, old_term) -> tuple:
        """Acquires and releases the lock until a later term grants it. Returns that term and the time of the grant."""
        while True:
            term, granted = self.client.acquire(RESEND), time.monotonic()
            self.client.release(RESEND)
            if term > old_term:
                return term, granted
            time.sleep(0.002)

    def hold(self):
        """Acquires the lock and holds it in the background. Each loss is counted, and the lock is acquired again."""
        acquired = threading.Event()

        def run():
            try:
                while True:
                    self.client.hold_until_lost(acquired)
                    self.losses += 1
            except Exception as error:      # a holder that fails must not pass for one that was never interrupted
                print(f"the holder failed: {error!r}", file=sys.stderr)
                os._exit(1)

        threading.Thread(target=run, daemon=True).start()
        acquired.wait()

    def interruptions(self) -> int:
        return self.losses


def main():
    kind, *arguments = sys.argv[1:]
    tasks = Tasks({"muster": MusterApi, "muster.py": MusterLibrary, "etcd": Etcd}[kind](*arguments))
    print("null", flush=True)
    for line in sys.stdin:
        task, *arguments = json.loads(line)
        print(json.dumps(getattr(tasks, task)(*arguments)), flush=True)


if __name__ == "__main__":
    main()

#!/usr/bin/env python3
"""A sharded cache. Any host takes GET and PUT for any key, and passes the request to the key's owner.

    muster service run cache --port 9000 -- python3 cache.py [ADDRESS]

The path /healthz is not a key. It answers the agent's HTTP check.
"""
import http.client
import http.server
import sys
import threading
import time

import muster

PORT = 9000
MAX_VALUE = 1 << 20
MAX_AGENT_ABSENCE = 3  # seconds; after that, other hosts may have taken over this host's keys
values: dict[str, bytes] = {}


def serve_here(method: str, key: str, value: bytes) -> tuple[int, bytes]:
    if method == "PUT":
        values[key] = value
    found = values.get(key)
    return (404, b"no such key\n") if found is None else (200, found)


def report_health(method: str, key: str, value: bytes) -> tuple[int, bytes]:
    """Does not consult the ring, because this host enters the ring only after the check has passed."""
    return (200, b"ok\n") if method == "GET" else (405, f"{key} is not a key\n".encode())


def drop_moved_keys(live: muster.LiveRing) -> None:
    """Keeps a value only while this host owns its key, because another owner may overwrite it. Never returns."""
    ring, agent_seen = live.now(), time.monotonic()
    while True:
        if new_ring := live.changed(ring, timeout=0.5):
            for key in list(values):
                if not (ring.is_mine(key) and new_ring.is_mine(key)):
                    del values[key]
            ring = new_ring
        if not live.trouble:
            agent_seen = time.monotonic()
        elif time.monotonic() - agent_seen > MAX_AGENT_ABSENCE:
            values.clear()


def ask_owners(method: str, key: str, value: bytes) -> tuple[int, bytes]:
    # A dead owner keeps its keys for a few seconds. The second owner is the one that will inherit them.
    for owner in muster.owners(key, ring="cache", count=2):
        connection = http.client.HTTPConnection(owner["Address"], timeout=2)
        try:
            connection.request(method, key, value, {"X-Owner": "yes"})
            response = connection.getresponse()
            return response.status, response.read()
        except (OSError, http.client.HTTPException) as error:
            print(f"{owner['Member']} did not answer: {error}", flush=True)
        finally:
            connection.close()
    return 503, b"no owner answers\n"


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        size = int(self.headers.get("Content-Length", 0))
        if not 0 <= size <= MAX_VALUE:
            return self.send_error(413, "a value has at most 1 MiB")
        serve = serve_here if "X-Owner" in self.headers else ask_owners
        if self.path == "/healthz":
            serve = report_health
        try:
            status, body = serve(self.command, self.path, self.rfile.read(size))
        except muster.Error as error:
            status, body = 503, f"{error}\n".encode()
        self.send_response_only(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    do_PUT = do_GET


server = http.server.ThreadingHTTPServer((sys.argv[1] if len(sys.argv) > 1 else "", PORT), Handler)
threading.Thread(target=server.serve_forever, daemon=True).start()
with muster.LiveRing("cache") as ring:
    threading.Thread(target=drop_moved_keys, args=[ring], daemon=True).start()
    while True:  # A task for one host: it belongs to the owner of its name.
        # While the agent is gone, the ring is out of date, and another host takes the task over.
        if not ring.trouble and ring.now().is_mine("report"):
            print(f"this host runs the report, and has {len(values)} keys", flush=True)
        time.sleep(5)

"""Observes lock holders, the proxy's servers and the agents' connection tests from outside the agents."""
import json
import socket
import time

from availability.hosts import Endpoint, Host, run
from availability.web import Proxy
from harness.namespaces import inside

BACKEND_PORT = 8080


class Holder:
    """Runs a command that prints `marker` once it has a lock, and exits when it loses it. Restarts it after that."""

    def __init__(self, host: Host, marker: str, *command: str) -> None:
        self._host, self._marker, self._command = host, marker, command
        self.losses = 0
        self._process = host.spawn("holder", *command)

    def poll(self) -> bool:
        """Returns whether the lock is held. A command that exits before it has the lock does not count as a loss."""
        has_exited = self._process.poll() is not None
        grants = self._host.log("holder").read_text().count(self._marker)
        if has_exited:
            self.losses = grants
            self._process = self._host.spawn("holder", *self._command)
        return grants > self.losses


class Upstreams:
    """Compares nginx's servers with those that are `serving`. Create it at the moment of the fault."""

    def __init__(self, proxy: Proxy, serving: set[Endpoint]) -> None:
        self._proxy, self._serving = proxy, serving
        self._offered = proxy.servers()
        self._start = time.monotonic()
        self.figures: dict[str, float] = {"withdrawn": 0}

    def poll(self) -> None:
        previous, self._offered = self._offered, self._proxy.servers()
        self.figures["withdrawn"] += len((previous - self._offered) & self._serving)
        if previous - self._serving:
            self.figures["unused"] = time.monotonic() - self._start


class ConnectionTestCounter:
    """Counts the connections that a host's agent opens to the backends of other hosts.

    The agent runs as root, and nginx's worker does not. A retransmitted SYN has the same sequence number, so it
    counts once.
    """

    RULES = f"""table ip tests {{
        set opened {{ typeof tcp sequence; flags dynamic; }}
        chain out {{
            type filter hook output priority 0
            oifname eth0 meta skuid 0 tcp dport {BACKEND_PORT} tcp flags syn add @opened {{ tcp sequence }}
        }}
    }}
    """

    def __init__(self, host: Host, backend: Host) -> None:
        """Connects to `backend` once, so that a broken counter cannot pass for an agent that makes no tests."""
        self._host = host
        run(*host.enter, "nft", "-f", "-", stdin=self.RULES)
        with inside(host.name):
            socket.create_connection((backend.ip, BACKEND_PORT), timeout=10).close()
        if not self.count():
            raise RuntimeError(f"nftables did not count a connection from {host.name}")
        run(*host.enter, "nft", "flush set ip tests opened")

    def count(self) -> int:
        listing = json.loads(run(*self._host.enter, "nft", "--json", "list set ip tests opened"))
        return len(listing["nftables"][-1]["set"].get("elem", []))

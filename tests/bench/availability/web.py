"""nginx as a backend, and as a proxy that `muster services --watch` configures."""
import concurrent.futures
import os
import pathlib
import re
import socket
import threading
import time
from typing import Optional

from harness.namespaces import inside
from harness.waiting import wait_until

from .agents import Muster
from .hosts import Endpoint, Host

GUIDE = pathlib.Path(__file__).resolve().parents[3] / "docs/proxies.md"
REQUESTS_PER_SECOND = 10
REQUEST_TIMEOUT = 20    # seconds; nginx has time to try all three backends
DELAYED_AFTER = 1       # seconds; a successful request that takes longer counts as delayed


def proxy_directives() -> str:
    """Returns the body of the guide's `location` block, so that the benchmark measures what users configure."""
    site = re.search(r"/site\.conf\nserver \{\s+listen 8000;\s+location / \{([^}]*)\}\s+\}\n```", GUIDE.read_text())
    if not site:
        raise RuntimeError(f"site.conf in {GUIDE} must have only `listen 8000` and one `location /` block")
    return site[1]


def nginx_command(host: Host, port: int, location: str, main: str = "", http: str = "") -> list[str]:
    config = host.folder / f"nginx-{port}.conf"
    temporary = " ".join(f"{kind}_temp_path temp;" for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
    config.write_text(f"daemon off; pid nginx-{port}.pid; {main} events {{}}\n"
                      f"http {{ access_log off; {temporary} {http}\n"
                      f"server {{ listen {port}; location / {{ {location} }} }} }}\n")
    return [os.environ["NGINX"], "-p", str(host.folder), "-c", str(config), "-e", "stderr"]


def backend_command(host: Host, port: int) -> list[str]:
    return nginx_command(host, port, "return 200;", main="master_process off;")


def responds(host: Host, port: int) -> bool:
    """Sends one request from the host to itself, and returns whether the status is 200."""
    with inside(host.name):
        connection = socket.socket()
    with connection:
        try:
            connection.settimeout(REQUEST_TIMEOUT)
            connection.connect(("127.0.0.1", port))
            connection.sendall(b"GET / HTTP/1.0\r\n\r\n")
            return connection.recv(4096).startswith(b"HTTP/1.1 200")
        except OSError:
            return False


class Proxy:
    def __init__(self, agent: Muster, servers: int, tag: str) -> None:
        """Starts nginx and the watch, and waits until that many servers are enabled. An empty `tag` selects all."""
        self.host = agent.host
        self._file = self.host.folder / "web.conf"
        self._loaded = self.host.folder / "loaded.conf"
        nginx = nginx_command(self.host, 8000, proxy_directives(), http="include web.conf;")
        # The watch limits the rate of reloads, so nginx can lag behind the file. The copy shows what it has loaded.
        reload = ["sh", "-c", 'cp web.conf loaded.new && mv loaded.new loaded.conf && exec "$@"', "sh",
                  *nginx, "-s", "reload"]
        self.host.spawn("watch", *agent.cli, "services", "web", "--format=nginx", f"--write={self._file}", "--watch",
                        *([f"--instance-tag={tag}"] if tag else []), "--", *reload)
        wait_until(lambda: self._file.exists() and self.enabled() == servers, 60, f"{servers} enabled servers")
        self.host.spawn("proxy", *nginx)
        wait_until(lambda: responds(self.host, 8000), 30, "a response through the proxy")

    def servers(self) -> set[Endpoint]:
        """Returns the servers that were enabled at nginx's last reload."""
        return {(ip, int(port)) for ip, port in re.findall(r"server (\S+):(\d+) weight=\d+;", self._loaded.read_text())}

    def enabled(self) -> int:
        return self._file.read_text().count("weight=")


class Load:
    """Sends requests to the proxy at a fixed rate. A slow request does not delay the next one."""

    def __init__(self, proxy: Proxy) -> None:
        self._proxy = proxy
        self._requests: list[concurrent.futures.Future[Optional[float]]] = []
        self._enabled = [proxy.enabled()]
        self._stop = threading.Event()
        self._thread = threading.Thread(target=self._run, daemon=True)
        self._thread.start()

    def _run(self) -> None:
        start = time.monotonic()
        with concurrent.futures.ThreadPoolExecutor(REQUESTS_PER_SECOND * (REQUEST_TIMEOUT + 1)) as pool:
            while not self._stop.wait(start + len(self._requests) / REQUESTS_PER_SECOND - time.monotonic()):
                self._requests.append(pool.submit(self._request, time.monotonic()))
                self._enabled.append(self._proxy.enabled())

    def _request(self, submitted: float) -> Optional[float]:
        """Returns the seconds until the response, or None if the request fails."""
        return time.monotonic() - submitted if responds(self._proxy.host, 8000) else None

    def sent(self) -> int:
        return len(self._requests)

    def finish(self, skip: int) -> dict[str, float]:
        """Stops the load and returns its figures, without the first `skip` requests."""
        if not self._thread.is_alive():
            raise RuntimeError("the requests stopped early")
        self._stop.set()
        self._thread.join()
        results = [request.result() for request in self._requests[skip:]]
        durations = [seconds for seconds in results if seconds is not None]
        return {"requests": len(results), "failed": results.count(None),
                "delayed": sum(seconds > DELAYED_AFTER for seconds in durations), "slowest": max(durations, default=0),
                "disabled": self._enabled[0] - min(self._enabled)}

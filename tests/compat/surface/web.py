"""HTTP routes with their parameters, status codes, content types and JSON fields, and the metrics."""
import contextlib
import http.client
import json
import re
import time
from collections.abc import Iterator

from harness.cases import Run
from harness.rpc import unix

from .items import Surface
from .programs import DEADLINE, FOREIGN_JOURNAL
from .scenario import HTTP_PORT, Scenario

# Requested in every stage after the first. The server rejects unknown parameters, so a 200 shows that they exist.
ROUTES = ("/v1/members", "/v1/leader", "/v1/coordinates", "/v1/trace", "/v1/ring", "/v1/ring?ring=slow", "/v1/info")
STAGES = {
    "healthy": (
        "/", "/v1/openapi.yaml", "/metrics", "/healthz/live", "/healthz/ready", "/healthz/startup", "/unknown",
        "/v1/members?name=a", "/v1/members?status=alive", "/v1/members?tag.role=web", "/v1/members?index=1&wait=1s",
        "/v1/members?at=1", "/v1/members?unknown=1", "/v1/ring?at=1", "/v1/ring?ring=unknown", "/v1/ring/status",
        "/v1/ring/status?ring=slow", "/v1/explain", "/v1/explain?member=unknown"),
    "failed": ("/v1/explain?member=peer",),
    "recovered": ("/v1/history", "/v1/history?from=1&limit=1", "/v1/history?since=1h", "/v1/history?member=peer"),
}
# Labels whose values come from the configuration or from what the agent happened to observe.
OPEN_LABELS = ("hook", "ring", "version", "le")


class Site:
    def __init__(self, scenario: Scenario, surface: Surface) -> None:
        self.scenario, self.surface = scenario, surface

    @contextlib.contextmanager
    def open(self, target: str, method: str = "GET", **headers: str) -> Iterator[http.client.HTTPResponse]:
        with contextlib.closing(http.client.HTTPConnection(self.scenario.a.ip, HTTP_PORT, DEADLINE)) as connection:
            connection.request(method, target, headers=headers)
            yield connection.getresponse()

    def add_status(self, name: str, response: http.client.HTTPResponse) -> None:
        self.surface.add(name, f"{response.status} {response.headers.get_content_type()}")

    def get(self, target: str, when: str = "", method: str = "GET", **headers: str) -> None:
        with self.open(target, method, **headers) as response:
            self.add_status(f"{method} {target}{when and f' ({when})'}", response)
            if method != "HEAD" and response.headers.get_content_type() == "application/json":
                name = target.partition("?")[0] if response.status == 200 else f"status {response.status}"
                self.surface.add_value(f"{name}: ", json.load(response))

    def watch(self, target: str, events: int, **headers: str) -> None:
        """Adds the first server-sent events of a stream."""
        with self.open(target, **headers) as response:
            self.add_status(f"GET {target}", response)
            while events and response.status == 200 and (line := response.readline().decode()):
                field, _, value = line.strip().partition(": ")
                if field == "data":
                    self.surface.add_value("/v1/watch data: ", json.loads(value))
                    events -= 1
                elif field == "event":
                    self.surface.add(f"/v1/watch event: {value}", "event name")
                elif field == "id":
                    self.surface.add("/v1/watch id", "JOURNAL:SEQ" if re.fullmatch(r"\w+:\d+", value) else "string")

    def add_metrics(self, pattern: str = "") -> None:
        """Adds the metrics whose lines match `pattern`."""
        with self.open("/metrics") as response:
            text = "\n".join(line for line in response.read().decode().splitlines() if re.search(pattern, line))
        for name, kind in re.findall(r"^# TYPE (\S+) (\S+)", text, re.MULTILINE):
            self.surface.add(f"metric {name}", kind)
        for name, labels in re.findall(r"^(\w+)(?:\{(.*)\})? ", text, re.MULTILINE):
            self.surface.add(f"metric {name} samples", "present")
            for label, value in re.findall(r'(\w+)="((?:[^"\\]|\\.)*)"', labels):
                self.surface.add(f"metric {name}{{{label}}}", "label")
                if label not in OPEN_LABELS:
                    self.surface.add(f"metric {name}{{{label}={value}}}", "label value")


def collect(run: Run, surface: Surface) -> None:
    scenario = Scenario(run)
    site = Site(scenario, surface)
    for stage in scenario.stages():
        # The server reuses counters for a tenth of a second.
        time.sleep(0.15)
        if stage == "alone":
            scenario.retry("drain", "on")
            site.get("/healthz/ready", "drained")
            scenario.retry("drain", "off")
            with contextlib.closing(unix(scenario.a.socket)()) as connection:
                connection.sendall(b"invalid")  # Gives muster_api_refused_total a sample.
                connection.recv(1)
            continue
        for target in (*ROUTES, *STAGES.get(stage, ())):
            site.get(target)
        site.add_metrics()
    site.get("/v1/members", method="HEAD")
    site.get("/v1/members", method="POST")
    site.get("/v1/members", "unknown host name", Host="unknown.invalid")
    site.watch("/v1/watch?from=0", len(scenario.ask("history")))
    site.watch("/v1/watch?from=0&on=member-join", 1)
    site.watch("/v1/watch", 1, **{"Last-Event-ID": f"{FOREIGN_JOURNAL}:1"})

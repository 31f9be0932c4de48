"""Asks each consumer of an agent's routing decision which endpoints of the service `web` it uses."""
import dataclasses
import enum
import http.client
import json
import pathlib
import re
import socket
from typing import Callable, Optional

from dig import dig
from harness import namespaces
from harness.background import Background
from harness.waiting import check

HTTP_PORT, CONSUL_PORT = 7374, 8500
TEMPLATE = "{{#services.web}}{{host}}:{{port}}{{#backup}} backup{{/backup}}\n{{/services.web}}"


@dataclasses.dataclass(frozen=True)
class Routes:
    """Endpoints in the form ADDRESS:PORT."""
    used: frozenset = frozenset()
    backups: frozenset = frozenset()

    @classmethod
    def of(cls, pairs):
        """Takes pairs of an endpoint and whether it is a backup."""
        pairs = list(pairs)
        return cls(frozenset(endpoint for endpoint, is_backup in pairs if not is_backup),
                   frozenset(endpoint for endpoint, is_backup in pairs if is_backup))

    def __str__(self):
        return " ".join([*sorted(self.used), *(f"{each}(backup)" for each in sorted(self.backups))]) or "no endpoint"


class Backups(enum.Enum):
    """How a consumer shows a backup that is not needed."""
    MARKED = enum.auto()
    OMITTED = enum.auto()
    UNMARKED = enum.auto()


@dataclasses.dataclass(frozen=True)
class Consumer:
    name: str
    tag: Optional[str]                      # the lookup's filter
    read: Callable[[], Optional[Routes]]    # returns None while the consumer says that it is not ready
    backups: Backups
    needs_instance_tags: bool               # it is not ready while the agent lacks them

    def __str__(self):
        return f"{self.name}, tag {self.tag}" if self.tag else self.name

    def view_of(self, routes: Routes) -> Routes:
        """Returns what read() should return if the agent has decided on `routes`."""
        if self.backups is Backups.MARKED:
            return routes
        return Routes(routes.used | routes.backups if self.backups is Backups.UNMARKED else routes.used)


def healthy_instances(text) -> Routes:
    return Routes.of((f"{each['addr']}:{each['port']}", each.get("backup"))
                     for each in json.loads(text)["instances"] if each["healthy"])


class Lookup:
    """One lookup, of all instances or of those with `tag`.

    The agent must serve DNS, HTTP and Consul's API on its own address. A member whose instance has `tag` must also
    have the member tag role=`tag`, because `muster render` cannot filter by instance tags.
    """

    def __init__(self, run, agent, tag):
        self.run, self.agent, self.tag = run, agent, tag
        self.flags = [f"--instance-tag={tag}"] if tag else []
        self.watches = []

    def start_consumers(self) -> list:
        template = pathlib.Path(self.run.directory, f"{self.tag or 'all'}.mustache")
        template.write_text(TEMPLATE)
        role = [f"--tag=role={self.tag}"] if self.tag else []
        nginx = self.watch("nginx", r"server (\S+) weight=\d+( backup)?;",
                           "services", "web", "--format=nginx", *self.flags)
        haproxy = self.watch("haproxy", r"server \S+ (\S+) weight \d+( backup)?",
                             "services", "web", "--format=haproxy", *self.flags)
        rendered = self.watch("rendered", r"(\S+)( backup)?\n", "render", str(template), "--healthy", *role)
        is_filtered = bool(self.tag)
        return [Consumer(name, self.tag, read, backups, needs_instance_tags)
                for name, read, backups, needs_instance_tags in (
                    ("muster services", self.services, Backups.MARKED, is_filtered),
                    ("muster pick", self.pick, Backups.OMITTED, is_filtered),
                    ("the nginx file", nginx, Backups.MARKED, False),
                    ("the HAProxy file", haproxy, Backups.MARKED, False),
                    ("the template", rendered, Backups.MARKED, False),
                    ("DNS", self.dns, Backups.OMITTED, is_filtered),
                    ("/v1/services", self.http_services, Backups.MARKED, is_filtered),
                    ("/v1/sd", self.prometheus_targets, Backups.UNMARKED, True),
                    ("Consul's API", self.consul_health, Backups.OMITTED, True))]

    def watch(self, name, pattern, *command):
        """Starts a command that keeps a file current, and returns a function that reads the file."""
        file = pathlib.Path(self.run.directory, f"{self.tag or 'all'}.{name}")
        self.watches.append(Background.muster(self.run, self.agent, *command, f"--write={file}", "--watch"))
        return lambda: Routes.of(re.findall(pattern, file.read_text())) if file.exists() else None

    def command(self, *arguments, exit_codes=(0,)) -> Optional[str]:
        done = self.agent.cli(*arguments, *self.flags)
        if done.returncode != 0 and re.search("not (joined|ready) yet", done.stderr):
            return None
        check(done.returncode in exit_codes, f"{done}")
        return done.stdout

    def get(self, port, path, tag_parameter) -> Optional[str]:
        connection = http.client.HTTPConnection(self.agent.ip, port, timeout=30)
        try:
            with namespaces.inside(self.agent.namespace):
                connection.connect()
            connection.request("GET", f"{path}&{tag_parameter}={self.tag}" if self.tag else path)
            response = connection.getresponse()
            text = response.read().decode()
        finally:
            connection.close()
        check(response.status in (200, 503), f"{path} returned {response.status}: {text}")
        return text if response.status == 200 else None

    def services(self):
        text = self.command("services", "web", "--format=json")
        return None if text is None else healthy_instances(text)

    def pick(self):
        no_instance = 4
        text = self.command("pick", "web", "-n", "100", exit_codes=(0, no_instance))
        return None if text is None else Routes(frozenset(text.split()))

    def dns(self):
        text = dig(self.agent, f"{self.tag}.web.service.muster.internal" if self.tag else "web.service.muster.internal",
                   "SRV")
        status = re.search(r"status: (\w+)", text)[1]
        check(status in ("NOERROR", "NXDOMAIN", "SERVFAIL"), text)
        if status == "SERVFAIL":
            return None
        records = re.findall(r"SRV\s+\d+ \d+ (\d+) (\w{8})\.addr", text)
        return Routes(frozenset(f"{socket.inet_ntoa(bytes.fromhex(address))}:{port}" for port, address in records))

    def http_services(self):
        text = self.get(HTTP_PORT, "/v1/services?name=web", "instance_tag")
        return None if text is None else healthy_instances(text)

    def prometheus_targets(self):
        text = self.get(HTTP_PORT, "/v1/sd?service=web", "instance_tag")
        if text is None:
            return None
        return Routes(frozenset(target for group in json.loads(text) for target in group["targets"]
                                if group["labels"]["__meta_muster_healthy"] == "true"))

    def consul_health(self):
        text = self.get(CONSUL_PORT, "/v1/health/service/web?passing", "tag")
        if text is None:
            return None
        return Routes(frozenset(f"{each['Service']['Address']}:{each['Service']['Port']}" for each in json.loads(text)))

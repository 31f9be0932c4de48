"""Member data, descriptions of instances, templates, and the commands of the HTTP socket."""
import http.client
import json
import os
from typing import Any

from harness.cases import Run
from harness.rpc import unix
from harness.services import provide

from .items import Surface
from .programs import write_file
from .services import resolve
from .single_voter import SingleVoter

TABLES = (provide("web", 80, address="10.0.0.1", check="none", tags=["blue"], **{"meta.version": "2"})
          + provide("batch", 81, check="ttl", ttl="1h"))
FILTER = {"Name": "web", "InstanceTags": ["blue"], "Meta": {"version": "2"}}
TEMPLATES = ("{{leader.name}}", "{{#members}}{{name}} {{status}} {{port}} {{tags.role}}{{^last}},{{/last}}{{/members}}",
             "{{#members}}{{data.key}}{{/members}}", "{{#services.web}}{{addr}} {{port}} {{weight}}{{/services.web}}",
             "{{unknown}}", "{{#members}}", "{{#services.web}}{{^backup}}preferred{{/backup}}{{/services.web}}",
             "{{self.ipv4_tags.role}}{{self.ipv6_tags.role}}")


def collect_data(voter: SingleVoter) -> None:
    for line in ("data set key value", "data get key", "data get key --member=a", "data get unknown", "data list",
                 "data list --member=a --prefix=k --wait", "data delete unknown"):
        voter.cli.run(line)
    for api in voter.apis:
        api.call("data-set", {"Key": "other", "Value": "value"})
        api.call("data", {"Member": "a", "Key": "other", "Wait": True})
        api.call("data", {"Local": True, "Prefix": "k", "From": ""})
        api.call("data-delete", {"Key": "other"})
    for target in ("/v1/data", "/v1/data?member=a&prefix=k"):
        voter.site.get(target)
    voter.site.add_metrics("muster_data")


def collect_descriptions(voter: SingleVoter) -> None:
    for line in ("wait --service=web --count=1 --on=a --timeout=20s", "wait --service=batch --timeout=10ms",
                 "services web --instance-tag=blue --meta=version=2", "pick web --instance-tag=blue --meta=version=2",
                 "pick web --instance-tag=red", "service drain batch", "service undrain batch",
                 "service drain unknown"):
        voter.cli.run(line)
    voter.surface.add("services web --format=nginx-servers",
                      voter.a.cli("services", "web", "--format=nginx-servers").stdout.splitlines()[-1].strip())
    for api in voter.apis:
        api.call("services", FILTER | {"Described": True})
        api.call("pick", FILTER)
        api.call("service-report", {"Name": "batch", "Check": "", "Up": False})
        api.call("service-drain", {"Name": "batch", "ID": "", "Undo": False})
        api.call("services", {"Name": "batch", "Local": True})
        api.call("service-attach", FILTER | {"Name": "attached", "Port": 82})
        api.call("service-detach")
    for target in ("/v1/services?name=web&instance_tag=blue&meta.version=2", "/v1/pick?name=web",
                   "/v1/sd?service=web&instance_tag=blue&meta.version=2", "/v1/ring/owners?key=a", "/v1/doctor",
                   "/v1/pick?name=unknown", "/v1/members?drained=false"):
        voter.site.get(target)
    for name, kind in (("blue.web.service", "A"), ("red.web.service", "A"), ("_web._blue.service", "SRV"),
                       ("a.node", "A"), ("web.service.dc1", "A")):
        voter.surface.add(f"DNS {kind} {name}", resolve(voter.a.ip, name, kind))


def collect_templates(voter: SingleVoter) -> None:
    for template in TEMPLATES:
        done = voter.a.cli("render", write_file(voter.run, "template", template))
        voter.surface.add(f"render {template}", f"exit {done.returncode}, prints {done.stdout!r}")


def collect_http_socket(surface: Surface, path: str) -> None:
    def request(method: str, target: str, body: str | None = None) -> Any:
        connection = http.client.HTTPConnection("localhost")
        connection.sock = unix(path)()
        try:
            connection.request(method, target, body)
            response = connection.getresponse()
            surface.add(f"{method} {target} {body or ''}".strip(),
                        f"{response.status} {response.headers.get_content_type()}")
            return json.load(response)
        finally:
            connection.close()

    for route in request("GET", "/v1/commands")["paths"]:
        surface.add(f"route {route}", "present")
    for command, body in (("tags", '{"Tags":{"a":"b"}}'), ("tags", '{"Unknown":1}'), ("unknown", "{}"), ("watch", "{}"),
                          ("pick", '{"Name":"unknown"}')):
        surface.add_value(f"POST /v1/commands/{command} {body}: ", request("POST", f"/v1/commands/{command}", body))


def collect(run: Run, surface: Surface) -> None:
    path = os.path.join(run.directory, "http.sock")
    voter = SingleVoter(run, surface, ("service-up",), f'http_socket = "{path}"\n{TABLES}')
    collect_data(voter)
    collect_descriptions(voter)
    collect_templates(voter)
    collect_http_socket(surface, path)

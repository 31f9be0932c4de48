"""Shared settings in the commands, the RPC, the HTTP socket, Consul's API, templates and hooks."""
import contextlib
import http.client
import json
import os

from harness.cases import Run
from harness.rpc import unix

from .consul import add_request, request
from .items import Surface
from .programs import write_file
from .single_voter import SingleVoter

CONFIG = 'consul_addr = "{ip}"\nconsul_writes_without_token = true\nconsul_kv = "write"\n'
TEMPLATES = ("{{kv.release}}", "{{kv.unknown}}", "{{#kv.release}}set{{/kv.release}}{{^kv.unknown}}unset{{/kv.unknown}}",
             "{{#kv}}{{key}}={{value}}{{^last}},{{/last}}{{/kv}}")


def add_text(voter: SingleVoter, name: str, *arguments: str) -> None:
    done = voter.a.cli(*arguments)
    voter.surface.add(name, f"exit {done.returncode}, prints {done.stdout!r}")


def collect_commands(voter: SingleVoter) -> None:
    for line in ("kv put other value --wait", "kv get release", "kv get unknown", "kv get unknown --default=off",
                 "kv list", "kv list --prefix=r", "kv remove other --wait", "kv remove unknown"):
        voter.cli.run(line)
    for line in ("kv get release", "kv get unknown --default=off"):
        add_text(voter, line, *line.split())


def collect_templates(voter: SingleVoter) -> None:
    voter.a.cli("kv", "put", "text", "-", input='a, "b"')
    for template in TEMPLATES:
        add_text(voter, f"render {template}", "render", write_file(voter.run, "template", template))
    path = write_file(voter.run, "template", "{{kv.text}}")
    for escape in ("percent", "item", "line", "json", "none"):
        add_text(voter, f"render --escape={escape}", "render", path, f"--escape={escape}")


def collect_rpc(voter: SingleVoter) -> None:
    for api in voter.apis:
        stamp = api.call("kv-put", {"Key": "app/key", "Value": "value"}).get("Stamp")
        state = api.call("kv-status", {"Key": "app/key", "Stamp": stamp}).get("State")
        voter.surface.add(f"{api.encoding} kv-status of the latest write", state)
        api.call("kv-get", {"Key": "app/key"})
        version = api.call("kv-list", {"Prefix": "app/"}).get("Version")
        api.call("kv-list", {"Prefix": "app/", "UnlessVersion": version})
        api.call("kv-delete", {"Key": "app/", "Recurse": True})


def collect_http_socket(surface: Surface, path: str) -> None:
    for command, body in (("kv-put", {"Key": "a", "Value": "b"}), ("kv-get", {"Key": "a"}), ("kv-list", {}),
                          ("kv-delete", {"Key": "a"})):
        with contextlib.closing(http.client.HTTPConnection("localhost")) as connection:
            connection.sock = unix(path)()
            connection.request("POST", f"/v1/commands/{command}", json.dumps(body))
            response = connection.getresponse()
            surface.add(f"POST /v1/commands/{command}", response.status)
            surface.add_value(f"POST /v1/commands/{command}: ", json.load(response))


def collect_consul(voter: SingleVoter) -> None:
    def add_body(method: str, target: str, body: int | None = None) -> None:
        response, text = request(voter, method, target, body)
        voter.surface.add(f"{method} {target}", f"{response.status} {text.decode().strip()}")

    add_body("PUT", "kv/app/db/port", 5432)
    for target in ("kv/app/db/port", "kv/app/db/port?index=1&wait=10ms", "kv/app?recurse", "kv/unknown"):
        add_request(voter, "GET", target)
    for target in ("kv/app/db/port?raw", "kv/app/?keys", "kv/app/?keys&separator=/"):
        add_body("GET", target)
    for target in ("kv/app/db/port", "kv/app?recurse"):
        add_body("DELETE", target)


def collect(run: Run, surface: Surface) -> None:
    path = os.path.join(run.directory, "http.sock")
    voter = SingleVoter(run, surface, ("kv-changed",), f'http_socket = "{path}"\n{CONFIG}')
    voter.cli.run("kv put release v42")
    voter.add_events()
    collect_commands(voter)
    collect_templates(voter)
    collect_rpc(voter)
    collect_http_socket(surface, path)
    collect_consul(voter)

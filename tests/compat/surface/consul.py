"""Consul's API, and the RPC commands for registered instances."""
import contextlib
import http.client
import json
from typing import Any

from harness.cases import Run
from harness.lock_api import SECOND

from .items import Surface
from .programs import DEADLINE
from .single_voter import SingleVoter

PORT = 8500
DEFINITION = {"Name": "Web_App", "ID": "web:1", "Address": "10.0.0.1", "Port": 80, "Tags": ["blue"],
              "Meta": {"version": "2"}, "Weights": {"Passing": 2},
              "Check": {"CheckID": "pulse", "Name": "Pulse", "Notes": "notes", "TTL": "1h", "Status": "passing"}}
READS = """health/service/Web_App health/service/Web_App?passing&tag=blue&node-meta=role:web&near=_agent&stale
    catalog/service/Web_App catalog/services health/checks/Web_App health/node/a health/state/any catalog/nodes
    catalog/node/a agent/self agent/services catalog/datacenters status/leader status/peers kv/key
    catalog/nodes?filter=a agent/members agent/checks agent/health/service/name/Web_App agent/health/service/id/web:1
    agent/health/service/id/unknown"""
WRITES = """check/fail/pulse?note=a check/warn/pulse check/pass/pulse check/pass/unknown check/deregister/disk
    service/maintenance/web:1?enable=true service/maintenance/web:1?enable=false service/deregister/web:1
    service/deregister/unknown"""


def request(voter: SingleVoter, method: str, target: str, body: Any = None) -> tuple[http.client.HTTPResponse, bytes]:
    with contextlib.closing(http.client.HTTPConnection(voter.a.ip, PORT, DEADLINE)) as connection:
        connection.request(method, f"/v1/{target}", body and json.dumps(body))
        response = connection.getresponse()
        return response, response.read()


def add_request(voter: SingleVoter, method: str, target: str, body: Any = None) -> None:
    response, text = request(voter, method, target, body)
    voter.surface.add(f"{method} {target}", response.status)
    if method == "GET" and response.status == 200:
        route = target.partition("?")[0]
        voter.surface.add_value(f"{route}: ", json.loads(text))
        for header in response.headers:
            if header.lower().startswith("x-consul-"):
                voter.surface.add(f"{route} header {header.lower()}", "present")


def collect_rpc(voter: SingleVoter) -> None:
    for api in voter.apis:
        api.call("service-register", {"Name": "Db_Main", "ID": "db:1", "Address": "10.0.0.2", "Port": 81, "Weight": 2,
                                      "InstanceTags": ["blue"], "Meta": {"version": "2"}, "KeepChecks": True,
                                      "Checks": [{"ID": name, "TTL": 3600 * SECOND} for name in ("one", "two")]})
        api.call("check-update", {"ID": "one", "Up": True, "Note": "note"})
        api.call("check-register", {"ID": "db:1", "Check": {"ID": "three", "TTL": 3600 * SECOND}})
        api.call("check-deregister", {"ID": "three"})
        api.call("service-maintenance", {"ID": "db:1", "Enable": True})
        api.call("service-sync")
        api.call("services", {"Name": "db-main", "Local": True})
        api.call("service-deregister", {"ID": "db:1"})


def collect(run: Run, surface: Surface) -> None:
    voter = SingleVoter(run, surface, ("service-up",), 'consul_addr = "{ip}"\nconsul_writes_without_token = true\n')
    add_request(voter, "PUT", "agent/service/register", DEFINITION)
    voter.wait(lambda: b"web:1" in request(voter, "GET", "health/service/Web_App?passing")[1], "a passing instance")
    for target in READS.split():
        add_request(voter, "GET", target)
    add_request(voter, "PUT", "agent/check/update/pulse", {"Status": "passing", "Output": "note"})
    add_request(voter, "PUT", "agent/service/register?replace-existing-checks", DEFINITION)
    add_request(voter, "PUT", "agent/check/register", {"Name": "disk", "ServiceID": "web:1", "TTL": "1h"})
    for target in WRITES.split():
        add_request(voter, "PUT", f"agent/{target}")
    collect_rpc(voter)

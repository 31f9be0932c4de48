"""Sends the same requests to a real Consul and to muster."""
import json
import pathlib

from consul_support import add_agent, program, read, wait_for_passing, write
from harness.background import Background
from harness.cases import case
from harness.waiting import check_equal, wait_until

WRITES = (
    ("service/register", {"Name": "Web_App", "ID": "Web:1", "Port": 80, "Address": "web.example", "Tags": ["a", "B"],
                          "Meta": {"v": "1"}, "Weights": {"Passing": 3, "Warning": 3}, "Check": {"TTL": "1h"}}),
    ("service/register", {"name": "Web_App", "id": "Web:2", "port": 81, "address": "127.0.0.2", "tags": ["a"],
                          "meta": {"v": "2"}, "check": {"ttl": "1h"}, "checks": None}),
    ("service/register", {"Name": "gone", "Port": 82}),
    ("service/register", {"Port": 83}),
    ("service/register", {"Name": "bad", "Port": "text"}),
    ("service/maintenance/gone?enable=true", None),
    ("service/maintenance/gone", None),
    ("service/maintenance/unknown?enable=true", None),
    ("service/deregister/gone", None),
    ("check/update/service:Web:2", {"Status": "critical"}),
    ("check/pass/service%3AWeb%3A1?note=fine", None),
)
# These follow the reads of the catalog, in which muster combines the checks of an instance.
CHECK = {"Name": "Pulse", "ServiceID": "worker", "TTL": "1h"}
CHECK_WRITES = (
    ("service/register", {"Name": "worker", "Address": "127.0.0.3", "Tags": ["a"], "Meta": {"v": "3"}}),
    ("check/register", CHECK | {"Notes": "a note"}),
    ("check/register", CHECK | {"ID": "a/b", "Status": "passing"}),
    ("check/register", {"ServiceID": "worker", "TTL": "1h"}),
    ("check/register", CHECK | {"ID": "bad", "TTL": None}),
    ("service/register", {"Name": "worker", "Address": "127.0.0.3", "Tags": ["a"], "Meta": {"v": "4"}}),
    ("check/deregister/Pulse", None),
    ("service/maintenance/worker?enable=true", None),
    ("service/maintenance/worker?enable=false", None),
    ("service/register?replace-existing-checks", {"Name": "worker", "Address": "127.0.0.3", "Tags": ["a"],
                                                  "Meta": {"v": "5"}, "Check": {"TTL": "1h"}}),
)
LOCAL_READS = ("agent/checks", "agent/services", *(f"agent/health/service/{each}" for each in (
    "id/worker", "id/worker?format=text", "id/unknown", "name/Web_App", "name/Web_App?format=text", "name/unknown")))
FILTERS = ("", "tag=a", "tag=a&tag=b", "tag=c", "node-meta=zone:east", "node-meta=zone:west", "node-meta=rack:",
           "passing", "passing=1", "passing=false", "near=_agent", "dc=dc1&stale", "consistent", "filter=&unknown=1",
           "index=x", "wait=x", "index=0&wait=10ms")
READS = (*(f"{kind}/service/web_app?{each}" for kind in ("health", "catalog") for each in FILTERS),
         "health/service/web_app?passing=x", "health/service/gone", "health/service/", "health/checks/Web_App",
         *(f"health/state/{state}" for state in ("any", "passing", "warning", "critical", "")),
         "health/node/n1", "catalog/services", "catalog/services?node-meta=zone:west", "catalog/nodes",
         "catalog/node/n1", "catalog/node/unknown", "catalog/datacenters", "status/leader", "status/peers",
         "catalog/node/N1", "health/node/N1", "agent/self", "agent/members", "kv/a", "kv/?recurse", "kv/a/?keys")

# The fields that only Consul has. "consul" is the service of its servers.
OMITTED = set("""Proxy Connect ServiceKind ServiceProxy ServiceConnect Type Definition lan_ipv4 wan_ipv4 consul
    consul-network-segment ServiceTaggedAddresses Service.TaggedAddresses Web:2.TaggedAddresses
    worker.TaggedAddresses DebugConfig Coord Stats
    ProtocolMin ProtocolMax ProtocolCur DelegateMin DelegateMax DelegateCur""".split())
# Of these, only the type must be equal.
VARYING = {"CreateIndex", "ModifyIndex", "Output", "NodeID", "Server", "Revision", "Version"}


def comparable(value, ip, parent=""):
    """Returns JSON without the omitted fields, and with types in place of the values that vary."""
    if isinstance(value, list):
        return sorted((comparable(each, ip) for each in value), key=lambda each: json.dumps(each, sort_keys=True))
    if not isinstance(value, dict):
        return "this agent" if str(value).startswith(ip) else value
    result = {}
    for key, each in value.items():
        names = {key, f"{parent}.{key}"}
        if (names & VARYING or key == "ID" and "Datacenter" in value or key in ("Port", "Tags") and "Addr" in value
                or key == "Notes" and value["CheckID"].startswith("_service_maintenance")):
            result[key] = type(each).__name__
        elif not names & OMITTED:
            result[key] = comparable(each, ip, key)
    return result


def summary(ip, path):
    answer = read(ip, path)
    if answer.status == 400 or answer.status == 404 and path.startswith("agent/"):
        return answer.status
    result = {"status": answer.status, "type": answer.text and answer.headers["Content-Type"].partition(";")[0],
              "index": "X-Consul-Index" in answer.headers and answer.index > 0,
              **{name: answer.headers[name] for name in ("X-Consul-KnownLeader", "X-Consul-LastContact")}}
    result["body"] = comparable(json.loads(answer.text), ip) if result["type"] == "application/json" else answer.text
    return result


@case(needs="muster")
def muster_answers_like_a_real_consul(run):
    cluster = run.cluster()
    reference, config = cluster.address(), pathlib.Path(run.directory, "consul.json")
    config.write_text(json.dumps({
        "node_name": "n1", "node_meta": {"zone": "east"}, "bind_addr": reference, "client_addr": reference,
        "server": True, "bootstrap": True, "data_dir": f"{run.directory}/consul", "disable_update_check": True}))
    consul = Background(run, program("consul"), "agent", f"-config-file={config}")
    agent = add_agent(cluster, name="n1", tags={"zone": "east"}).start()
    wait_until(lambda: "Synced node info" in consul.output(), 90, consul.output)

    def compare_write(path, body):
        ours, theirs = (write(ip, f"agent/{path}", body) for ip in (agent.ip, reference))
        check_equal(ours.status, theirs.status, f"the status of {path} with {body}: {ours.text}")

    def compare_reads(paths, when=""):
        for path in paths:
            check_equal(summary(agent.ip, path), summary(reference, path), f"the answer to {path} {when}")

    for path, body in WRITES:
        compare_write(path, body)
    for ip in (agent.ip, reference):
        wait_for_passing(ip, "Web_App", [agent])
        wait_until(lambda: len(read(ip, "health/state/any").json) == 3, 30, f"all writes at {ip}")
    compare_reads(READS)
    for path, body in CHECK_WRITES:
        compare_write(path, body)
        compare_reads(LOCAL_READS, f"after {path} with {body}")

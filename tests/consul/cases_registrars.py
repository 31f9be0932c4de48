"""The real Vault and Nomad, which register a service first and its checks second.

Each case runs on the loopback interface of a network namespace that has no default route.
"""
import json
import pathlib
import sys
import urllib.request

from consul_support import TOKEN, add_agent, output_of, passing, program, read, wait_for_passing
from harness.agents import run_in
from harness.background import Background
from harness.cases import case
from harness.namespaces import inside
from harness.waiting import check_equal, wait_until
from harness.world import World

LOOPBACK = "127.0.0.1"


def start_isolated_agent(run, config=""):
    host, = run.closing(World(1)).hosts
    host.run("ip", "route", "del", "default")
    return add_agent(run.cluster(), config, ip=LOOPBACK, namespace=host.namespace).start(), host.namespace


def write_config(run, name, settings) -> str:
    path = pathlib.Path(run.directory, name)
    path.write_text(json.dumps(settings))
    return str(path)


def send(port, path, body, token="", method="PUT"):
    request = urllib.request.Request(f"http://{LOOPBACK}:{port}/v1/{path}", json.dumps(body).encode(),
                                     {"X-Vault-Token": token}, method=method)
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=60) as reply:
        return json.loads(reply.read() or "null")


def statuses(service) -> list:
    """Returns the status of each check that a client has registered for the service."""
    return [each["Status"] for each in read(LOOPBACK, "agent/checks").json.values() if each["ServiceName"] == service]


@case(budget=150, needs=("muster", "root"))
def vault_is_absent_from_dns_while_it_is_sealed(run):
    binary = program("vault")
    agent, namespace = start_isolated_agent(run, f'dns_addr = "{LOOPBACK}:8600"\ndns_domain = "consul"\n')
    config = write_config(run, "vault.json", {
        "storage": {"inmem_ha": {}}, "disable_mlock": True, "api_addr": f"http://{LOOPBACK}:8200",
        "listener": {"tcp": {"address": f"{LOOPBACK}:8200", "tls_disable": True}},
        "service_registration": {"consul": {"address": f"{LOOPBACK}:8500", "token": TOKEN}}})

    def addresses():
        return output_of(run_in(None, "dig", "+short", f"@{LOOPBACK}", "-p", "8600", "vault.service.consul")).split()

    def wait_for(status, expected):
        wait_until(lambda: statuses("vault") == [status], 90, vault.output)
        wait_until(lambda: addresses() == expected, 5, lambda: f"{expected} in DNS, but {addresses()}")

    with inside(namespace):
        vault = Background(run, binary, "server", f"-config={config}", environment={"HOME": run.directory})
        wait_for("critical", [])
        secrets = send(8200, "sys/init", {"secret_shares": 1, "secret_threshold": 1})
        send(8200, "sys/unseal", {"key": secrets["keys"][0]})
        wait_for("passing", [LOOPBACK])
        send(8200, "sys/seal", {}, secrets["root_token"])
        wait_for("critical", [])
        check_equal(passing(agent.ip, "vault"), [], "the passing instances")


@case(budget=180, needs=("muster", "root"))
def nomad_places_a_job_with_a_checked_service(run):
    binary = program("nomad")
    agent, namespace = start_isolated_agent(run)
    config = write_config(run, "nomad.json", {
        "data_dir": f"{run.directory}/nomad", "bind_addr": LOOPBACK, "disable_update_check": True,
        "advertise": {"http": LOOPBACK, "rpc": LOOPBACK, "serf": LOOPBACK},
        "server": {"enabled": True, "bootstrap_expect": 1},
        # The list leaves out the fingerprints that ask a cloud's metadata service.
        "client": {"enabled": True, "servers": [LOOPBACK], "network_interface": "lo", "cpu_total_compute": 1000,
                   "options": {"fingerprint.allowlist": "arch,consul,cpu,host,memory,network,nomad,signal,storage",
                               "driver.allowlist": "raw_exec", "driver.raw_exec.enable": "1"}},
        "consul": {"address": f"{LOOPBACK}:8500", "token": TOKEN}})
    server = {"command": sys.executable, "args": ["-m", "http.server", "--bind", LOOPBACK, "8080"]}
    job = {"ID": "web", "Type": "service", "TaskGroups": [{
        "Name": "web", "Networks": [{"ReservedPorts": [{"Label": "http", "Value": 8080}]}],
        "Services": [{"Name": "web", "PortLabel": "http", "Provider": "consul",
                      "Checks": [{"Type": "http", "Path": "/", "Interval": 10**9, "Timeout": 5 * 10**9}]}],
        "Tasks": [{"Name": "web", "Driver": "raw_exec", "Config": server}]}]}

    with inside(namespace):
        # Without root, Nomad leaves the host's cgroups alone. Its tasks end with the PID namespace.
        nomad = Background(run, "unshare", "--map-user=1", "--map-group=1", "--pid", "--fork", "--kill-child",
                           "--mount-proc", binary, "agent", f"-config={config}")
        wait_until(lambda: "node registration complete" in nomad.output(), 90, nomad.output)
        send(4646, "jobs", {"Job": job})
        wait_until(lambda: statuses("web") == ["passing"], 90, nomad.output)
        wait_for_passing(agent.ip, "web", [agent])
        check_equal(agent.cli("pick", "web").stdout.strip(), f"{LOOPBACK}:8080", "the job's address")
        wait_for_passing(agent.ip, "nomad", [agent] * 3)  # its HTTP, RPC and Serf ports

        send(4646, "job/web", {}, method="DELETE")
        wait_until(lambda: not read(agent.ip, "catalog/service/web").json, 60, nomad.output)

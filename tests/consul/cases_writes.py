"""Registration through Consul's API: access, checks, limits and restarts."""
import concurrent.futures
import json
import pathlib
import select
import signal
import socket
import subprocess

from consul_support import TOKEN, add_agent, form, passing, read, register, wait_for_passing, write
from harness.agents import BINARIES
from harness.cases import case
from harness.namespaces import inside
from harness.services import call, provide
from harness.waiting import check, check_equal, wait_until
from harness.world import World


def local_ids(agent) -> list:
    return sorted(read(agent.ip, "agent/services").json)


def refused(answer, status, phrase):
    check(answer.status == status and phrase in answer.text, f"{status} with {phrase!r}, but {answer}")


def health_events(agent) -> list:
    events = [json.loads(line)["event"] for line in agent.cli("history", "--format=json").stdout.splitlines()]
    return [event for event in events if event in ("service-up", "service-down")]


def restart(agent, *seeds, config=None, stop=signal.SIGUSR1):
    agent.terminate(stop)
    if config is not None:
        pathlib.Path(agent.config).write_text(config)
    agent.start(*seeds)


@case(budget=120, needs="muster")
def registrations_stay_up_through_repeats_reloads_and_restarts(run):
    observer, owner = form(run, "", "")
    run.closing(socket.create_server((owner.ip, 8080), backlog=4096))
    web = {"Name": "My_Web", "ID": "h:My_Web:80", "Address": "localhost", "Port": 8080,
           "Checks": [{"TTL": "1h"}, {"TCP": f"{owner.ip}:8080", "Interval": "1s"}]}
    for name in ("drained", "gone"):
        register(owner.ip, Name=name, Port=1)
    check_equal(write(owner.ip, "agent/service/maintenance/drained?enable=true").status, 200, "maintenance")
    check_equal(write(owner.ip, "agent/service/deregister/gone").status, 200, "the removal")
    register(owner.ip, **web)
    check_equal(write(owner.ip, "agent/check/warn/service%3Ah%3AMy_Web%3A80:1").status, 200, "the report")
    wait_for_passing(observer.ip, "My_Web", [owner])
    before = health_events(observer)
    for stop in (signal.SIGKILL, signal.SIGUSR1):
        restart(owner, observer, stop=stop)
        owner.cli("reload")
        check_equal(local_ids(owner), ["drained", web["ID"]], f"the instances after {stop.name}")
        for _ in range(2):
            register(owner.ip, **web, Tags=[stop.name])
        wait_until(lambda: read(observer.ip, f"health/service/My_Web?passing&tag={stop.name}").json, 30, "the tag")
        check_equal(health_events(observer), before, f"the observer's history after {stop.name}")
    check_equal(passing(observer.ip, "drained"), [], "the instance in maintenance")


@case(needs="muster")
def a_refused_write_changes_nothing_and_secrets_stay_hidden(run):
    agent, = form(run, provide("declared", 1, check="ttl", ttl="1h"))
    register(agent.ip, Name="web", Port=1,
             Check={"HTTP": f"http://{agent.ip}:1/", "Interval": "1s", "Header": {"X-Key": [TOKEN]}})
    before = read(agent.ip, "agent/services").json
    path = "agent/service/register"
    refused(read(agent.ip, "agent/service/deregister/web", method="PUT"), 403, "token")
    refused(read(agent.ip, f"{path}?token={TOKEN}", method="PUT", body="{"), 400, "invalid JSON")
    refused(write(agent.ip, path, {"Name": "web", "Port": 2, "Check": {"Args": ["true"]}}), 400, "script")
    refused(write(agent.ip, path, {"Name": "web", "Port": 2, "Tags": [f"{i:2000}" for i in range(40)]}), 400, "limit")
    refused(write(agent.ip, path, {"Name": "web", "Port": 2, "Tags": ["x" * 140_000]}), 413, "")
    refused(write(agent.ip, path, {"Name": "declared", "Port": 2}), 400, "declared")
    refused(write(agent.ip, "agent/check/pass/service:web"), 400, "no TTL")
    for route in ("service/deregister/declared", "service/maintenance/declared?enable=1",
                  "check/pass/service:declared"):
        refused(write(agent.ip, f"agent/{route}"), 404, "Unknown")
    check_equal(read(agent.ip, "agent/services").json, before, "the instances")
    shown = [agent.log(), read(agent.ip, "agent/self").text, read(agent.ip, "health/state/any").text,
             *(agent.cli(*each, "--format=json").stdout for each in (["config"], ["info"], ["services", "--local"]))]
    check(TOKEN not in "".join(shown), "a secret is visible")


@case(needs="muster")
def the_configuration_takes_precedence_over_registrations(run):
    agent, = form(run, "")
    config = pathlib.Path(agent.config).read_text()
    for name in ("db", "web"):
        register(agent.ip, Name=name, Port=1)
    restart(agent, config="")
    refused(write(agent.ip, "agent/service/register", {"Name": "a", "Port": 1}), 403, "consul_token")
    check("is off" in call(agent, "service-register", Name="a", Port=1)["Error"], "the socket accepts a registration")
    check_equal(local_ids(agent), [], "the instances while writes are off")
    imported = subprocess.run([BINARIES["musterd"], "import-consul", "-"], input='{"service":{"name":"web","port":2}}',
                              capture_output=True, text=True, timeout=20, check=True).stdout
    restart(agent, config=config + imported)
    refused(write(agent.ip, "agent/service/deregister/web"), 404, "Unknown")
    register(agent.ip, Name="new", Port=3)
    ports = {name: each["Port"] for name, each in read(agent.ip, "agent/services").json.items()}
    check_equal(ports, {"db": 1, "web": 2, "new": 3}, "the instances")


@case(budget=120, needs="muster")
def many_concurrent_registrations_become_extra_instances(run):
    observer, owner = form(run, "", "")
    with concurrent.futures.ThreadPoolExecutor(20) as pool:
        list(pool.map(lambda port: register(owner.ip, Name="web", ID=f"web:{port}", Port=port), range(1, 101)))
    restart(owner, observer, stop=signal.SIGKILL)
    check_equal(len(local_ids(owner)), 100, "the instances after a crash")
    wait_for_passing(observer.ip, "web", [owner] * 100)


@case(needs=("muster", "root"))
def checks_reach_only_this_host_and_the_configured_networks(run):
    host, = run.closing(World(1)).hosts
    # This address leads to the test's own server, but no interface has it.
    other = "10.78.0.2"
    host.run("ip", "route", "add", "local", other, "dev", "lo")
    host.resolve({"other.test": other})
    agent = add_agent(run.cluster(), ip=host.ip, namespace=host.namespace).start()
    with inside(host.namespace):
        server, _ = (run.closing(socket.create_server((ip, 80))) for ip in (other, host.ip))

        def service(name, target):
            return {"Name": name, "Address": target, "Port": 80, "Check": {"TCP": f"{target}:80", "Interval": "1s"}}

        register(agent.ip, **service("own", host.ip))
        wait_for_passing(agent.ip, "own", [agent])
        refused(write(agent.ip, "agent/service/register", service("web", other)), 400, "consul_check_networks")
        register(agent.ip, **service("web", "other.test"))
        agent.wait_for_log("is neither on this host")
        check(not select.select([server], [], [], 0)[0], "the check has connected")
        restart(agent, config=pathlib.Path(agent.config).read_text() + 'consul_check_networks = ["10.78.0.0/24"]')
        wait_for_passing(agent.ip, "web", [agent])
        check_equal(agent.cli("pick", "web").stdout.strip(), f"{other}:80", "the resolved address")


@case(needs="muster")
def an_added_check_survives_a_restart_and_a_service_needs_no_port(run):
    observer, owner = form(run, "", "")
    register(owner.ip, Name="worker")
    wait_for_passing(observer.ip, "worker", [owner])
    check_equal(read(observer.ip, "catalog/service/worker").json[0]["ServicePort"], 0, "the port")
    check(observer.cli("pick", "worker").returncode != 0, "an instance without a port is picked")
    check_equal(observer.cli("services").stdout.split()[-3:], [owner.ip, "0", "no-port"], "muster's own list")

    added = {"Name": "beat", "ServiceID": "worker", "TTL": "1h"}
    refused(write(owner.ip, "agent/check/register", added | {"ServiceID": "other"}), 404, "Unknown service ID")
    refused(write(owner.ip, "agent/check/register", added | {"ServiceID": ""}), 400, "whole node")
    refused(write(owner.ip, "agent/check/deregister/beat"), 404, "Unknown check ID")
    check_equal(write(owner.ip, "agent/check/register", added).status, 200, "the new check")
    wait_for_passing(observer.ip, "worker", [])
    restart(owner, observer, stop=signal.SIGKILL)
    check_equal(read(owner.ip, "agent/checks").json["beat"]["Status"], "critical", "the check after a crash")
    check_equal(write(owner.ip, "agent/check/deregister/beat").status, 200, "the removal")
    wait_for_passing(observer.ip, "worker", [owner])


@case(needs=("muster", "root"))
def a_host_name_gets_no_traffic_until_it_resolves_and_then_outlasts_dns(run):
    host, = run.closing(World(1)).hosts
    host.run("ip", "route", "del", "default")  # so that lookups fail at once
    host.resolve({})
    config = provide("declared", 80, address="db.test", check="none")
    agent = add_agent(run.cluster(), config, ip=host.ip, namespace=host.namespace).start()

    def picks():
        return [agent.cli("pick", name).stdout.strip() for name in ("declared", "registered")]

    with inside(host.namespace):
        register(agent.ip, Name="registered", Address="db.test", Port=80)
        agent.wait_for_log("cannot resolve the address db.test")
        for name in ("declared", "registered"):
            wait_for_passing(agent.ip, name, [agent])
    check_equal(picks(), ["", ""], "the picks")
    check_equal(agent.cli("services").stdout.count("unresolved"), 2, "the reasons")
    check("db.test does not resolve" in agent.cli("doctor").stdout, "the name in doctor's report")
    host.resolve({"db.test": "10.78.0.2"})
    wait_until(lambda: picks() == ["10.78.0.2:80"] * 2, 45, lambda: f"the address, but {picks()}")
    host.resolve({})
    restart(agent)
    check_equal(picks(), ["10.78.0.2:80"] * 2, "the picks after a restart without DNS")


@case(budget=150, needs="muster")
def a_critical_registration_is_removed(run):
    agent, = form(run, "")
    for status in ("passing", "critical"):
        register(agent.ip, Name=status, Port=1,
                 Check={"TTL": "1h", "Status": status, "DeregisterCriticalServiceAfter": "1m"})
    wait_until(lambda: local_ids(agent) == ["passing"], 120, "the removal", every=1)
    refused(write(agent.ip, "agent/check/pass/service:critical"), 404, "Unknown check ID")

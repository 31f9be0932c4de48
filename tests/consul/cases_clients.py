"""Prometheus, the consul CLI and two libraries, all unmodified."""
import json
import os
import pathlib
import sys
import urllib.request

from consul_support import TOKEN, form, output_of, program, register, wait_for_passing, write
from harness.agents import ENVIRONMENT, run_in
from harness.background import Background
from harness.cases import Skipped, case
from harness.waiting import check, check_equal, wait_until

NODE_CLIENT = """
const assert = require("assert"), Consul = require("consul"), {once} = require("events");
const [writerHost, readerHost, token] = process.argv.slice(1);
const writer = new Consul({host: writerHost, defaults: {token}}), reader = new Consul({host: readerHost});

async function waitFor(count) {
    const watch = reader.watch({method: reader.health.service, options: {service: "orders", passing: true}});
    let entries;
    do [entries] = await once(watch, "change"); while (entries.length !== count);
    watch.end();
    return entries;
}

(async () => {
    await writer.agent.service.register({name: "orders", id: "o:1", port: 80, meta: {v: "1"}, check: {ttl: "1h"}});
    assert.deepEqual(Object.keys(await writer.agent.service.list()), ["o:1"]);
    await writer.agent.check.pass("service:o:1");
    assert.deepEqual((await waitFor(1))[0].Service.Meta, {v: "1"});
    for (const enable of [true, false]) {
        await writer.agent.service.maintenance({id: "o:1", enable});
        await waitFor(enable ? 0 : 1);
    }
    await writer.agent.service.deregister("o:1");
    await waitFor(0);
    assert.equal(await reader.kv.get("key"), undefined);
    await writer.session.create().catch(error => console.log(error.message));
})();
"""


@case(needs="muster")
def the_python_client_registers_and_discovers(run):
    writer, reader = form(run, "", "")
    script = os.path.join(os.path.dirname(__file__), "python_client.py")
    output = output_of(run_in(None, sys.executable, script, writer.ip, reader.ip, TOKEN, timeout=60))
    check("does not support key/value writes" in output, output)


@case(needs="muster")
def the_npm_client_registers_and_watches(run):
    if not os.environ.get("NODE_PATH"):
        raise Skipped("installing npm's consul needs npm")
    writer, reader = form(run, "", "")
    output = output_of(run_in(None, "node", "-e", NODE_CLIENT, writer.ip, reader.ip, TOKEN, timeout=60))
    check("does not support sessions" in output, output)


@case(needs="muster")
def the_consul_cli_registers_lists_and_watches(run):
    consul = program("consul")
    writer, reader = form(run, "", "")

    def cli(agent, *arguments):
        return run_in(None, consul, *arguments,
                      env=ENVIRONMENT | {"CONSUL_HTTP_ADDR": f"{agent.ip}:8500", "CONSUL_HTTP_TOKEN": TOKEN})

    watch = Background(run, consul, "watch", f"-http-addr={reader.ip}:8500", "-type=service", "-service=web", "cat")
    wait_until(lambda: "[]" in watch.output(), 30, watch.output)
    output_of(cli(writer, "services", "register", "-name=web", "-port=8123", "-tag=v1"))
    wait_until(lambda: '"Port":8123' in watch.output(), 30, watch.output)
    check_equal(output_of(cli(reader, "catalog", "services", "-tags")).split(), ["web", "v1"], "the services")
    check_equal(output_of(cli(reader, "catalog", "services", f"-node={writer.name}")), "web\n", "the node's services")
    check_equal(output_of(cli(reader, "catalog", "datacenters")), "dc1\n", "the datacenters")
    nodes = output_of(cli(reader, "catalog", "nodes", "-near=_agent")).splitlines()[1:]
    check_equal([line.split()[0] for line in nodes], [reader.name, writer.name], "the nodes, nearest first")
    output_of(cli(writer, "services", "deregister", "-id=web"))
    wait_for_passing(reader.ip, "web", [])
    refused = cli(writer, "lock", "name", "true")
    check(refused.returncode != 0 and "does not support sessions" in refused.stderr, refused.stderr)


@case(budget=150, needs="muster")
def prometheus_scrapes_what_it_discovers_also_after_its_agent_restarts(run):
    binary = program("prometheus")
    reader, host = form(run, "", "")
    pathlib.Path(run.directory, "prometheus.yml").write_text(json.dumps({"scrape_configs": [{
        "job_name": "consul", "scrape_interval": "1s",
        "consul_sd_configs": [{"server": f"{reader.ip}:8500", "tags": ["metrics"], "refresh_interval": "1s"}],
        "relabel_configs": [{"source_labels": ["__meta_consul_service_metadata_team"], "target_label": "team"}]}]}))
    prometheus = Background(run, binary, f"--web.listen-address={host.ip}:9090")

    def targets():
        try:
            with urllib.request.urlopen(f"http://{host.ip}:9090/api/v1/targets", timeout=20) as reply:
                return [(each["labels"]["team"], each["health"]) for each in json.load(reply)["data"]["activeTargets"]]
        except OSError:
            return None

    def wait_for_targets(expected):
        wait_until(lambda: targets() == expected, 60, lambda: f"{expected}, but {targets()}:\n{prometheus.output()}",
                   every=0.5)

    register(host.ip, Name="untagged", Port=80, Meta={"team": "none"})
    register(host.ip, Name="prometheus", Port=9090, Tags=["metrics"], Meta={"team": "red"})
    wait_for_targets([("red", "up")])
    reader.kill()
    register(host.ip, Name="prometheus", Port=9090, Tags=["metrics"], Meta={"team": "blue"})
    reader.start(host)
    wait_for_targets([("blue", "up")])
    write(host.ip, "agent/service/deregister/prometheus")
    wait_for_targets([])

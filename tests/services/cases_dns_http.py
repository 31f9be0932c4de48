"""Finding services through DNS with dig, through HTTP, and through Prometheus's service discovery."""
import collections
import concurrent.futures
import json
import os
import re
import socket
import sys
import urllib.error

from dig import answers, dig, status
from harness.agents import BINARIES, run_in
from harness.background import Background
from harness.cases import case
from harness.waiting import check, check_equal, wait_until
from harness.world import World
from prometheus import HTTP_PORT, Prometheus, get, metrics_of

WEB = "web.service.muster.internal"
TTL_INSTANCE = '[[provide]]\nname = "web"\nport = 8080\nweight = 3\ncheck = "ttl"\nttl = "1h"\n'


def report(agent, result):
    done = agent.cli("service", result, "web")
    check_equal(done.returncode, 0, f"muster service {result}: {done.stderr}")


def url(agent, path) -> str:
    return f"http://{agent.ip}:{HTTP_PORT}{path}"


def http_status(agent, path) -> int:
    try:
        get(url(agent, path))
        return 200
    except urllib.error.HTTPError as error:
        return error.code


def serving(cluster, *protocols, **options):
    agent = cluster.add("muster", **options)
    agent.extra += [f"--{protocol}-addr={agent.ip}" for protocol in protocols]
    return agent


@case(budget=60)
def dig_finds_the_healthy_instances_without_http(run):
    cluster = run.cluster()
    agent = serving(cluster, "dns").start()
    provider = cluster.add("muster", config=TTL_INSTANCE).start(agent)
    cluster.add("serf", tags={"svc.web": "9090/up/1/fd00::5"}).start(agent)
    wait_until(lambda: answers(agent, WEB, "AAAA") == ["fd00::5"], 60, "the instance of the Serf agent")
    check_equal((status(agent, WEB, "A"), answers(agent, WEB, "A")), ("NOERROR", []), "an instance that is down")

    report(provider, "pass")
    wait_until(lambda: answers(agent, WEB, "A") == [provider.ip], 60, "the instance that is up")
    target = f"{socket.inet_aton(provider.ip).hex()}.addr.muster.internal."
    for transport in ("+notcp", "+tcp"):
        check_equal(answers(agent, transport, "_web._tcp.service.muster.internal", "SRV"),
                    [f"1 256 9090 fd{'0' * 29}5.addr.muster.internal.", f"1 768 8080 {target}"],
                    f"SRV with {transport}")
    check_equal(answers(agent, target, "A"), [provider.ip], "the target's address")
    check_equal([status(agent, "db.service.muster.internal"), status(agent, "example.org"),
                 status(agent, "+opcode=update", WEB), status(agent, "+edns=1", "+noednsneg", WEB)],
                ["NXDOMAIN", "REFUSED", "NOTIMP", "BADVERS"], "the errors")

    report(provider, "fail")
    wait_until(lambda: answers(agent, WEB, "A") == [], 60, "the instance's removal")


@case(budget=30)
def dig_gets_a_large_answer_whole_by_retrying_over_tcp(run):
    config = 'dns_domain = "DC1.Example."\n' + "".join(
        f'[[provide]]\nname = "web"\nid = "{n}"\nport = {8000 + n}\ncheck = "none"\n' for n in range(15))
    agent = serving(run.cluster(), "dns", "http", config=config).start()
    name = "web.service.dc1.example"
    wait_until(lambda: len(answers(agent, name, "SRV")) == 15, 20, "all instances")
    check(re.search(r"flags: qr aa tc\b", dig(agent, "+noedns", "+ignore", name, "SRV")), "the TC flag at 512 bytes")
    check_equal(len(answers(agent, "+noedns", name, "SRV")), 15, "the answers after the retry")
    check("\nmuster_dns_truncated_total 2\n" in metrics_of(agent), "two truncated responses in the metrics")


@case(budget=60)
def dns_and_http_fail_until_the_agent_has_joined(run):
    cluster = run.cluster()
    seed = cluster.add("muster")
    agent = serving(cluster, "dns", "http").start(seed)
    check_equal([status(agent, WEB), *(http_status(agent, path) for path in ("/v1/services", "/v1/sd", "/metrics"))],
                ["SERVFAIL", 503, 503, 200], "the statuses before the join")
    seed.start(agent)
    wait_until(lambda: status(agent, WEB) == "NXDOMAIN", 60, "an answer after the join")
    wait_until(lambda: http_status(agent, "/v1/sd") == 200, 20, "service discovery after the join")
    check_equal(get(url(agent, "/v1/sd")), "[]\n", "the targets of a cluster without services")


@case(budget=90)
def dig_finds_consuls_names_and_follows_a_changed_tag(run):
    cluster = run.cluster()
    agent = serving(cluster, "dns", config='dns_domain = "consul"\ndatacenter = "EU"\ndns_ttl = "7s"\n').start()
    table = '[[provide]]\nname = "db"\nport = 5432\ncheck = "none"\ntags = ["{}"]\n'
    first = cluster.add("muster", name="Db1.example", config=table.format("primary")).start(agent)
    second = cluster.add("muster", config=table.format("replica")).start(agent)
    for name, host in (("primary.db.service", first), ("_db._replica.service.eu", second),
                       ("db1.example.node.eu", first)):
        wait_until(lambda: answers(agent, f"{name}.consul") == [host.ip], 30, name)
    check_equal(dig(agent, "+noall", "+answer", "primary.db.service.consul").split()[1], "7", "the TTL")

    first.leave()
    wait_until(lambda: status(agent, "db1.example.node.consul") == "NXDOMAIN", 30, "the end of the member's name")
    with open(second.config, "w") as file:
        file.write(table.format("primary"))
    second.json("reload")
    wait_until(lambda: answers(agent, "primary.db.service.consul") == [second.ip], 30, "the new primary")
    check_equal(status(agent, "replica.db.service.consul"), "NXDOMAIN", "the old tag")

    second.kill()
    wait_until(lambda: answers(agent, "primary.db.service.consul") == [], 60, "the removal of the failed instance")
    check_equal(answers(agent, f"{second.name}.node.consul"), [second.ip], "the failed member's address")


@case(budget=60, needs="root")
def getaddrinfo_follows_the_weights_with_a_single_address(run):
    world, cluster = run.closing(World(1)), run.cluster()
    host = world.hosts[0]
    host.resolve({})
    with open(f"/etc/netns/{host.namespace}/resolv.conf", "w") as file:
        file.write("nameserver 127.0.0.1\n")
    # Given both addresses, glibc prefers the one that shares the longer prefix with the client's.
    near, far = f"{world.network}.2", f"{world.network}.200"
    agent = cluster.add("muster", host=host, config='dns_addr = "127.0.0.1:53"\ndns_single_address = true\n',
                        tags={"svc.web.a": f"80/up/1/{near}", "svc.web.b": f"80/up/3/{far}"}).start()
    wait_until(lambda: agent.cli("pick", "web").returncode == 0, 20, "the instances")
    done = run_in(host.namespace, sys.executable, "-c",
                  f"import socket\nfor _ in range(500): print(socket.getaddrinfo('{WEB}', 80)[0][4][0])")
    counts = collections.Counter(done.stdout.split())
    # The margin is six standard deviations.
    check(counts[near] + counts[far] == 500 and abs(counts[near] - 125) < 60, f"the lookups: {counts} {done.stderr}")


@case(budget=60)
def a_service_whose_last_instance_vanished_has_zero_healthy_instances(run):
    cluster = run.cluster()
    agent = serving(cluster, "http").start()
    provider = cluster.add("muster").start(agent)
    server = f"import socket, time; listener = socket.create_server(('{provider.ip}', 8080)); time.sleep(60)"
    wrapper = Background.muster(run, provider, "service", "run", "web", "--port=8080", "--",
                                sys.executable, "-c", server)
    series = 'muster_service_instances{{service="web",health="{}"}} {}\n'.format
    wait_until(lambda: series("healthy", 1) in metrics_of(agent), 30, wrapper.output)
    wrapper.close()
    wait_until(lambda: all(series(health, 0) in metrics_of(agent) for health in ("healthy", "unhealthy")), 30,
               "two series with the value 0")


@case(budget=30)
def invalid_dns_options_are_rejected_with_their_line(run):
    path = os.path.join(run.directory, "musterd.toml")
    for key, value in (("dns_addr", "127.0.0.1:99999"), ("dns_domain", "muster..internal"), ("dns_ttl", "1500ms"),
                       ("dns_ttl", "2h"), ("datacenter", "eu.west")):
        with open(path, "w") as file:
            file.write(f'\n{key} = "{value}"\n')
        done = run_in(None, BINARIES["musterd"], f"--config={path}", "--validate")
        check(done.returncode == 2 and f"{path}:2" in done.stderr and value in done.stderr, done.stderr)


@case(budget=60)
def a_long_poll_returns_when_an_instance_changes(run):
    agent = serving(run.cluster(), "http", config=TTL_INSTANCE).start()

    def poll_until_healthy(reply):
        while not reply["instances"]:
            index = reply["index"]
            reply = json.loads(get(url(agent, f"/v1/services?name=web&healthy=true&index={index}&wait=5m")))
            check(reply["index"] > index, f"an index above {index}: {reply}")
        return reply

    wait_until(lambda: json.loads(get(url(agent, "/v1/services")))["instances"], 20, "the first announcement")
    first = json.loads(get(url(agent, "/v1/services?healthy=true")))
    check_equal(first["instances"], [], "the healthy instances before the first report")
    with concurrent.futures.ThreadPoolExecutor() as threads:
        waiting = threads.submit(poll_until_healthy, first)
        check_equal(http_status(agent, f"/v1/services?index={first['index']}&wait=300ms"), 200, "a poll that expires")
        report(agent, "pass")
        check_equal(waiting.result()["instances"], agent.json("services")["instances"], "the instances")


@case(budget=90)
def prometheus_discovers_instances_and_keeps_those_of_a_failed_member(run):
    cluster = run.cluster()
    # The agents' own metrics serve as the service.
    config = f'[[provide]]\nname = "metrics"\nport = {HTTP_PORT}\n'
    agent = serving(cluster, "http", config=config).start()
    other = serving(cluster, "http", config=config, tags={"rack.row": 'a"\\ü'}).start(agent)
    job = {"job_name": "discovered",
           "http_sd_configs": [{"url": url(agent, "/v1/sd?service=metrics"), "refresh_interval": "1s"}],
           "relabel_configs": [{"action": "labelmap", "regex": "__meta_muster_(member|healthy|tag_rack_row)"}]}
    server = run.closing(Prometheus(os.path.join(run.directory, "prometheus"), cluster.address(), [agent], [job]))
    up = 'up{job="discovered",healthy="true"} == 1'
    wait_until(lambda: server.value(f"count({up})") == 2, 60, lambda: f"two targets; the log:\n{server.log()}")
    check_equal({each["metric"]["member"]: each["metric"].get("tag_rack_row") for each in server.query(up)},
                {agent.name: None, other.name: other.tags["rack.row"]}, "the labels")

    other.kill()
    down = f'up{{job="discovered",healthy="false",member="{other.name}"}}'
    wait_until(lambda: server.value(down) == 0, 60, "the target of the failed member")
    wait_until(lambda: server.value('muster_service_instances{job="muster",health="unhealthy"}') == 1, 30,
               "one unhealthy instance in the metrics")

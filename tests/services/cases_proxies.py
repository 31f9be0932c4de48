"""Debian's nginx and HAProxy, configured by `muster services`."""
import os
import pathlib
import re
import signal
import socket
import sys
import time

from harness.agents import run_in
from harness.background import Background
from harness.cases import case
from harness.proxies import BACKEND, Load, get
from harness.waiting import check, check_equal, wait_until

NGINX, HAPROXY = os.environ["NGINX"], os.environ["HAPROXY"]

# Retries are off, so that every request that reaches a stopped backend fails.
NGINX_CONFIG = """
daemon off;
pid nginx.pid;
events {}
http {
    access_log off;
    client_body_temp_path temp; proxy_temp_path temp; fastcgi_temp_path temp; uwsgi_temp_path temp; scgi_temp_path temp;
    include web.conf;
    server { listen ADDRESS:8000; location / { proxy_pass http://web; proxy_next_upstream off; } }
}
"""

HAPROXY_CONFIG = """
defaults
    mode http
    retries 0
    timeout connect 20s
    timeout client 20s
    timeout server 20s
frontend site
    bind ADDRESS:8000
    default_backend web
"""


def nginx_command(run, address) -> list:
    config = pathlib.Path(run.directory, "nginx.conf")
    config.write_text(NGINX_CONFIG.replace("ADDRESS", address))
    return [NGINX, "-p", run.directory, "-c", str(config), "-e", "stderr"]


def haproxy_command(run, address) -> list:
    config = pathlib.Path(run.directory, "haproxy.cfg")
    config.write_text(HAPROXY_CONFIG.replace("ADDRESS", address))
    return [HAPROXY, "-db", "-dW", "-n", "100", "-f", str(config), "-f", f"{run.directory}/web.cfg"]


def recipe(word) -> str:
    """Returns the guide's configuration block that contains `word`."""
    guide = pathlib.Path(__file__).parents[2] / "docs/proxies.md"
    block, = (each for each in re.findall(r"```text\n(.*?)```", guide.read_text(), re.S) if word in each)
    return block


def succeed(done):
    check(done.returncode == 0, f"{done.args} exited with {done.returncode}: {done.stdout}{done.stderr}")


@case(budget=120, needs="muster")
def a_rolling_restart_behind_nginx_fails_no_request(run):
    proxy, *hosts = run.cluster().form("muster", "muster", "muster", "muster")
    addresses = {host.ip for host in hosts}

    def start_backend(host):
        # The case ends the linger time with a second signal, so it does not depend on the machine's speed.
        return Background.muster(run, host, "service", "run", "web", "--port=8080", "--linger=1h", "--",
                                 sys.executable, "-c", BACKEND, host.ip)

    backends = {host: start_backend(host) for host in hosts}
    command, upstream = nginx_command(run, proxy.ip), pathlib.Path(run.directory, "web.conf")
    watch = Background.muster(run, proxy, "services", "web", "--format=nginx", f"--write={upstream}", "--watch", "--",
                              *command, "-s", "reload")
    wait_until(lambda: upstream.exists() and upstream.read_text().count("weight") == 3, 40, watch.output)
    nginx = Background(run, *command)
    wait_until(lambda: get(proxy.ip) in addresses, 30, nginx.output)
    load = run.closing(Load(proxy.ip))
    workers = pathlib.Path(f"/proc/{nginx.process.pid}/task/{nginx.process.pid}/children")

    def wait_for_backends(expected):
        # During a reload there is a second worker, which still uses the previous list.
        wait_until(lambda: load.sample() == expected and len(workers.read_text().split()) == 1
                   and load.sample() == expected,
                   40, lambda: f"only {expected} in use:\n{upstream.read_text()}{watch.output()}{nginx.output()}")

    for host in hosts:
        wait_for_backends(addresses)
        backends[host].process.terminate()
        wait_for_backends(addresses - {host.ip})
        backends[host].process.terminate()
        check_equal(backends[host].wait(), 128 + 15, "the exit code of `muster service run`")
        backends[host] = start_backend(host)
    wait_for_backends(addresses)
    load.close()
    check_equal([result for result in load.results if result not in addresses], [], "failed requests")


@case(needs="muster")
def haproxy_serves_the_generated_backend_by_weight(run):
    cluster = run.cluster()
    agent, = cluster.form("muster")
    light, heavy, down = (cluster.address() for _ in range(3))
    for address in (light, heavy, down):
        Background(run, sys.executable, "-c", BACKEND, address)
    succeed(agent.cli("tags", "set", f"svc.web.a=8080/up/1/{light}", f"svc.web.b=8080/up/3/{heavy}",
                      f"svc.web.c=8080/down/1/{down}"))
    succeed(agent.cli("services", "web", "--format=haproxy", f"--write={run.directory}/web.cfg"))
    haproxy = Background(run, *haproxy_command(run, agent.ip))
    wait_until(lambda: {get(agent.ip) for _ in range(4)} == {light, heavy}, 30, haproxy.output)
    check_equal(sorted(get(agent.ip) for _ in range(40)), sorted([light] * 10 + [heavy] * 30), "the backends used")


@case(needs="muster")
def both_proxies_accept_the_output_whatever_a_member_announces(run):
    cluster = run.cluster()
    agent, = cluster.form("muster")

    def check_configurations(servers):
        for name, file, command in (("nginx", "web.conf", [*nginx_command(run, agent.ip), "-t"]),
                                    ("haproxy", "web.cfg", [*haproxy_command(run, agent.ip), "-c"])):
            path = pathlib.Path(run.directory, file)
            succeed(agent.cli("services", "web", f"--format={name}", f"--write={path}"))
            check_equal(path.read_text().count("server "), servers, f"the servers in\n{path.read_text()}")
            succeed(run_in(None, *command))

    check_configurations(servers=1)     # the placeholder
    tags = {"svc.web": "80/up", "svc.web.twin": "80/up/7", "svc.web.six": "80/up/100/::1", "svc.web.idle": "81/up/0",
            "svc.web.down": "82/down", "svc.web.bad": "83/up/1/127.0.0.1;}", "svc.web.a;b": "84/up", "x": "}\nserver {"}
    cluster.add("serf", name="odd;}#", tags=tags).start(agent)
    wait_until(lambda: len(agent.json("services")["instances"]) == 5, 40, "the other member's instances")
    check_configurations(servers=4)


@case(needs="muster")
def nginx_includes_the_server_lines_in_the_guides_upstream_block(run):
    cluster = run.cluster()
    agent, = cluster.form("muster")
    pathlib.Path(run.directory, "web.conf").write_text(recipe("least_conn"))
    write = ("services", "web", "--format=nginx-servers", f"--write={run.directory}/web.servers")
    succeed(agent.cli(*write))
    command = nginx_command(run, agent.ip)
    nginx = Background(run, *command)
    wait_until(lambda: get(agent.ip) == "status 502", 30, nginx.output)
    Background.muster(run, agent, *write, "--watch", "--", *command, "-s", "reload")
    for address in (cluster.address(), cluster.address()):
        Background(run, sys.executable, "-c", BACKEND, address)
        succeed(agent.cli("tags", "set", f"svc.web=8080/up/1/{address}"))
        wait_until(lambda: get(agent.ip) == address, 30, nginx.output)


@case(needs="muster")
def haproxy_with_the_guides_retries_avoids_a_crashed_server_that_is_still_listed(run):
    cluster = run.cluster()
    agent, = cluster.form("muster")
    alive, crashed = cluster.address(), cluster.address()
    Background(run, sys.executable, "-c", BACKEND, alive)
    succeed(agent.cli("tags", "set", f"svc.web.a=8080/up/1/{alive}", f"svc.web.b=8080/up/9/{crashed}"))
    backend = agent.cli("services", "web", "--format=haproxy").stdout
    pathlib.Path(run.directory, "web.cfg").write_text(backend + recipe("redispatch"))
    haproxy = Background(run, *haproxy_command(run, agent.ip))
    wait_until(lambda: get(agent.ip) == alive, 30, haproxy.output)
    check_equal({get(agent.ip) for _ in range(20)}, {alive}, "the responses")


def haproxy_weights(address) -> dict:
    """Returns the weights of the servers that HAProxy has resolved, by address and port."""
    try:
        with socket.create_connection((address, 8001), timeout=20) as connection:
            connection.sendall(b"show servers state web\n")
            _, header, *lines = connection.makefile().read().strip().splitlines()
    except ConnectionRefusedError:
        return {}
    unresolved = 0x20
    servers = [dict(zip(header.split()[1:], line.split())) for line in lines]
    return {(each["srv_addr"], int(each["srv_port"])): int(each["srv_uweight"])
            for each in servers if not int(each["srv_admin_state"]) & unresolved and each["srv_addr"] != "-"}


@case(needs="muster", budget=120, long_budget=240)
def haproxy_follows_srv_records_by_weight_and_keeps_them_without_the_agent(run):
    cluster = run.cluster()
    stable, canary = cluster.address(), cluster.address()
    for address in (stable, canary):
        Background(run, sys.executable, "-c", BACKEND, address)
    provider = cluster.add("muster", tags={"svc.web.a": f"8080/up/95/{stable}", "svc.web.b": f"8080/up/5/{canary}"})
    provider.start()
    # These make the response exceed 512 bytes. Nothing listens on their ports.
    crowd = cluster.add("muster", tags={f"svc.web.{n}": f"{9000 + n}/up" for n in range(15)}).start(provider)
    agent = cluster.add("muster")
    agent.extra.append(f"--dns-addr={agent.ip}")
    agent.start(provider)
    pathlib.Path(run.directory, "web.cfg").write_text(
        recipe("server-template").replace("127.0.0.1", agent.ip) + f"global\n    stats socket {agent.ip}:8001\n")
    haproxy = Background(run, *haproxy_command(run, agent.ip))

    def wait_for_weights(expected):
        wait_until(lambda: haproxy_weights(agent.ip) == expected, 40,
                   lambda: f"{expected}, not {haproxy_weights(agent.ip)}:\n{haproxy.output()}")

    weights = {(stable, 8080): 95, (canary, 8080): 5}
    wait_for_weights(weights | {(crowd.ip, 9000 + n): 1 for n in range(15)})
    crowd.leave()
    wait_for_weights(weights)
    wait_until(lambda: sorted(get(agent.ip) for _ in range(100)) == sorted([stable] * 95 + [canary] * 5), 30,
               "95 and 5 of 100 requests")

    load = run.closing(Load(agent.ip))
    outage = 45 if run.long else 2      # by default, HAProxy drops its servers after 30 s
    agent.kill()
    time.sleep(outage)
    provider.send_signal(signal.SIGSTOP)
    agent.start(provider)               # responds with SERVFAIL until it has joined
    time.sleep(outage)
    load.close()
    provider.send_signal(signal.SIGCONT)
    check_equal(set(load.results) - {stable, canary}, set(), "failed requests")

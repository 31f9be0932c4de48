"""Debian's nginx and HAProxy, configured by `muster services`."""
import http.client
import os
import pathlib
import sys
import threading

from harness.agents import run_in
from harness.background import Background
from harness.cases import case
from harness.waiting import check, check_equal, wait_until

NGINX, HAPROXY = os.environ["NGINX"], os.environ["HAPROXY"]

# Answers each request with its own address. SIGTERM kills it at once, even in the middle of a request.
BACKEND = """
import socket, sys
listener = socket.create_server((sys.argv[1], 8080))
while True:
    with listener.accept()[0] as connection:
        if connection.recv(65536):
            connection.sendall(b"HTTP/1.0 200 OK\\r\\n\\r\\n" + sys.argv[1].encode())
"""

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


def get(address) -> str:
    """Returns the address of the backend that answered, or else a description of the failure."""
    connection = http.client.HTTPConnection(address, 8000, timeout=20)
    try:
        connection.request("GET", "/")
        response = connection.getresponse()
        return response.read().decode() if response.status == 200 else f"status {response.status}"
    except (OSError, http.client.HTTPException) as error:
        return repr(error)
    finally:
        connection.close()


class Load:
    """Sends one request after another, and records the results of get()."""

    def __init__(self, address):
        self.results, self._stop = [], threading.Event()
        self._thread = threading.Thread(target=self._run, args=(address,))
        self._thread.start()

    def _run(self, address):
        while not self._stop.wait(0.005):
            self.results.append(get(address))

    def sample(self) -> set:
        """Returns the results of the next 12 requests."""
        first = len(self.results) + 1
        wait_until(lambda: len(self.results) >= first + 12, 30, "12 more responses")
        return set(self.results[first:first + 12])

    def close(self):
        self._stop.set()
        self._thread.join()


def nginx_command(run, address) -> list:
    config = pathlib.Path(run.directory, "nginx.conf")
    config.write_text(NGINX_CONFIG.replace("ADDRESS", address))
    return [NGINX, "-p", run.directory, "-c", str(config), "-e", "stderr"]


def haproxy_command(run, address) -> list:
    config = pathlib.Path(run.directory, "haproxy.cfg")
    config.write_text(HAPROXY_CONFIG.replace("ADDRESS", address))
    return [HAPROXY, "-db", "-dW", "-n", "100", "-f", str(config), "-f", f"{run.directory}/web.cfg"]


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

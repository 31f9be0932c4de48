"""The real Traefik with its Consul Catalog provider. It has no retries, so every misrouted request fails."""
import signal
import sys

from consul_support import form, program, read, register, wait_for_passing
from harness.background import Background
from harness.cases import case
from harness.proxies import BACKEND, Load, get
from harness.services import provide, wait_for_states
from harness.waiting import check_equal, holds_for, wait_until

TAGS = ["traefik.enable=true", "traefik.http.routers.web.rule=PathPrefix(`/`)"]
CHECKED = provide("web", 8080, check="tcp", tags=TAGS)


class Traefik:
    """Sends requests through Traefik from the moment at which it uses all `hosts`."""

    def __init__(self, run, agent, hosts, mode="refreshInterval=500ms"):
        provider = "--providers.consulCatalog"
        self.process = Background(
            run, program("traefik"), f"--entryPoints.web.address={agent.ip}:8000", "--global.checkNewVersion=false",
            f"{provider}.endpoint.address={agent.ip}:8500", f"{provider}.exposedByDefault=false", f"{provider}.{mode}")
        self.addresses = {host.ip for host in hosts}
        wait_until(lambda: {get(agent.ip) for _ in range(6)} == self.addresses, 60, self.process.output, every=0.25)
        self.load = run.closing(Load(agent.ip))

    def uses(self, hosts) -> bool:
        return self.load.sample() == {host.ip for host in hosts}

    def wait_for(self, hosts):
        wait_until(lambda: self.uses(hosts), 90, lambda: f"{hosts}, but {self.load.sample()}:\n{self.process.output()}")

    def check_keeps(self, hosts, seconds):
        holds_for(lambda: self.uses(hosts), seconds, lambda: f"Traefik uses {self.load.sample()}")

    def check_no_failure(self):
        self.load.close()
        check_equal(set(self.load.results) - self.addresses, set(), "failed requests")


def start_backends(run, hosts) -> list:
    return [Background(run, sys.executable, "-c", BACKEND, host.ip) for host in hosts]


@case(budget=180, needs="muster")
def a_rolling_restart_of_backends_and_agents_behind_traefik_fails_no_request(run):
    proxy, *hosts = form(run, "", *[provide("web", 8080, check="attached", tags=TAGS)] * 3)

    def serve(host):
        # A second signal ends the linger time, so the case does not depend on the machine's speed.
        return Background.muster(run, host, "service", "run", "web", "--linger=1h", "--",
                                 sys.executable, "-c", BACKEND, host.ip)

    backends = [serve(host) for host in hosts]
    traefik = Traefik(run, proxy, hosts, "watch=true")
    for host, backend, number in zip(hosts, backends, (signal.SIGTERM, signal.SIGUSR1, signal.SIGKILL)):
        backend.process.terminate()
        traefik.wait_for(set(hosts) - {host})
        backend.process.terminate()
        backend.wait()
        host.terminate(number)
        host.start(proxy)
        serve(host)
        traefik.wait_for(hosts)
    traefik.check_no_failure()


@case(budget=120, needs="muster")
def restarting_the_agent_of_traefik_and_its_only_backend_fails_no_request(run):
    proxy, peer = form(run, CHECKED, "")
    start_backends(run, [proxy])
    traefik = Traefik(run, proxy, [proxy])
    for number in (signal.SIGTERM, signal.SIGUSR1, signal.SIGKILL):
        proxy.terminate(number)
        proxy.start(peer)
        wait_for_passing(proxy.ip, "web", [proxy])
        traefik.check_keeps([proxy], 4)
    traefik.check_no_failure()


@case(budget=120, needs="muster")
def restarting_all_agents_at_once_fails_no_request(run):
    proxy, *hosts = form(run, "", CHECKED, CHECKED)
    start_backends(run, hosts)
    traefik = Traefik(run, proxy, hosts, "watch=true")
    for agent in (*hosts, proxy):
        agent.send_signal(signal.SIGTERM)
    for agent in (*hosts, proxy):
        agent.wait_ended(30)
    for agent in (proxy, *hosts):
        agent.start(proxy, *hosts)
    wait_for_passing(proxy.ip, "web", hosts)
    traefik.wait_for(hosts)
    traefik.check_keeps(hosts, 8)
    traefik.check_no_failure()


@case(budget=240, needs="muster")
def traefik_keeps_its_backends_while_its_agent_is_cut_off_and_restarts(run):
    proxy, *hosts = form(run, "", CHECKED, CHECKED, CHECKED)
    backends = start_backends(run, hosts)
    traefik = Traefik(run, proxy, hosts)

    def wait_for_connection_tests():
        wait_until(lambda: all(proxy.table()[host.name][2] == "failed" for host in hosts), 150, "the failed members")
        wait_for_states(proxy, {f"web@{host.name}": "healthy" for host in hosts})

    for host in hosts:
        host.send_signal(signal.SIGSTOP)
    wait_for_connection_tests()
    traefik.check_keeps(hosts, 4)
    proxy.kill()
    proxy.start()
    wait_for_connection_tests()
    # The instances' tags are not stored, and Traefik would drop its routes without them.
    check_equal(read(proxy.ip, "catalog/services").status, 503, "the status after the restart")
    for host in hosts:
        host.send_signal(signal.SIGCONT)
    wait_for_passing(proxy.ip, "web", hosts)
    traefik.check_keeps(hosts, 4)
    check_equal(set(traefik.load.results), traefik.addresses, "the results of all requests")

    hosts[0].kill()
    backends[0].close()
    traefik.wait_for(hosts[1:])


@case(budget=120, needs="muster")
def traefik_fails_over_when_one_of_two_hosts_crashes(run):
    hosts = form(run, CHECKED, CHECKED)
    backends = start_backends(run, hosts)
    traefik = Traefik(run, hosts[0], hosts, "watch=true")
    hosts[1].kill()
    backends[1].close()
    traefik.wait_for(hosts[:1])


@case(needs="muster")
def a_watching_traefik_follows_a_new_address(run):
    proxy, host = form(run, "", "")
    start_backends(run, [proxy, host])
    register(host.ip, Name="web", Port=8080, Tags=TAGS)
    traefik = Traefik(run, proxy, [host], "watch=true")
    register(host.ip, Name="web", Address=proxy.ip, Port=8080, Tags=TAGS)
    traefik.wait_for([proxy])

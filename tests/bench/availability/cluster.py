"""The cluster of one trial. The first host runs the proxy, and by default the following ones run the backends."""
import pathlib
import subprocess
import time
from typing import Callable, Optional

from harness.waiting import wait_until

from . import routes
from .agents import Agent, Muster, Serf
from .hosts import Endpoint, Host, create_hosts, run
from .web import Load, Proxy, backend_command

HTTP_CHECK = 'check = "http"\npath = "/"\n'
WARM_UP = 12            # seconds; rings and partition detection behave differently in an agent's first ten
RECOVERY_LIMIT = 90     # seconds; a longer recovery counts as this long
STABLE_TIME = 10        # seconds for which a recovery must last


def seconds_until_stable(condition: Callable[[], bool]) -> float:
    """Returns the time from now until `condition` becomes true and stays true."""
    start = time.monotonic()
    since: Optional[float] = None
    while True:
        holds = condition()
        elapsed = time.monotonic() - start
        if not holds:
            since = None
            if elapsed >= RECOVERY_LIMIT:
                return RECOVERY_LIMIT
        elif since is None:
            since = elapsed
        elif elapsed - since >= STABLE_TIME:
            return since
        time.sleep(0.5 if holds or elapsed > 6 else 0.1)


class Cluster:
    def __init__(self, program: str, logs: pathlib.Path) -> None:
        self._program, self._logs = program, logs
        self._load: Optional[Load] = None
        self._skipped_requests = 0
        self.monitor: Optional[routes.RouteMonitor] = None
        self.instances: dict[tuple[Host, int], subprocess.Popen[bytes]] = {}  # those that the proxy should use

    def create_hosts(self, count: int) -> list[Host]:
        return create_hosts(count, self._logs)

    def form(self, size: int, check: Optional[str] = HTTP_CHECK, backends: Optional[slice] = None, tag: str = "",
             public: bool = False) -> None:
        """Starts the agents. With a `check`, also starts the backends and calls serve().

        Only the first backend has the instance tag `tag`, and all lookups ask for it.
        With `public`, each host has a second interface, and its agent must choose an address.
        """
        self.hosts = self.create_hosts(size)
        self.backends = self.hosts[backends or slice(1, 4 if size >= 4 else 2)]
        voters = 3 if size >= 3 else 1
        self.agents: list[Agent] = []
        for host in self.hosts:
            if public:
                host.add_public_interface()
            if self._program == "serf":
                self.agents.append(Serf(host))
                continue
            config = f"voter = true\nexpect = {voters}\n" if host in self.hosts[:voters] else ""
            config += routes.CONFIG if host is self.hosts[0] else ""
            config += f'[tags]\nrole = "{"proxy" if host is self.hosts[0] else "worker"}"\n'
            config += '[[ring]]\nname = "default"\nfilter = {role = "worker"}\n'
            if check and host in self.backends:
                config += f'[[provide]]\nname = "web"\nport = 8080\n{check}'
                process = host.spawn("backend", *backend_command(host, 8080))
                if not tag or host is self.backends[0]:
                    config += f'tags = ["{tag}"]\n' if tag else ""
                    self.instances[host, 8080] = process
            self.agents.append(Muster(host, config, binds_wildcard=public))
        self.musters = [agent for agent in self.agents if isinstance(agent, Muster)]
        for agent in self.agents:
            self.start(agent)
        wait_until(self.is_whole, 90, "a complete cluster", every=0.25)
        if self.musters:
            run(*self.musters[0].cli, "wait", "--leader", f"--voters={voters}", "--timeout=60s")
        if check:
            self.serve(tag)

    def serve(self, tag: str = "") -> None:
        """Starts the proxy, lets the cluster warm up, and starts the requests and lookups. Serf only warms up."""
        proxy = Proxy(self.musters[0], len(self.instances), tag) if self.musters else None
        time.sleep(WARM_UP)
        if proxy:
            self.monitor = routes.RouteMonitor(proxy, tag, self.serving)
            self._load = Load(proxy)

    def serving(self) -> set[Endpoint]:
        """Returns the instances that run and that the proxy can reach. It follows the faults and sends no packet."""
        return {(host.ip, port) for (host, port), process in self.instances.copy().items()
                if process.poll() is None and self.hosts[0].reaches(host)}

    def start(self, agent: Agent) -> None:
        agent.launch([host.ip for host in self.hosts[:3]])
        agent.wait_for_api()

    def is_whole(self) -> bool:
        """Returns whether every agent lists every member as alive at its current address."""
        expected = {host.name: host.ip for host in self.hosts}
        return all(agent.alive() == expected for agent in self.agents)

    def recovery(self, condition: Callable[[], bool]) -> float:
        """Call when a real outage ends. Discards the requests so far, and returns the seconds to recover."""
        self._skipped_requests = self._load.sent() if self._load else 0
        return seconds_until_stable(condition)

    def traffic_figures(self) -> dict[str, float]:
        if not self._load or not self.monitor:
            return {}
        return self._load.finish(self._skipped_requests) | self.monitor.finish()

"""The cluster of one trial. The first host runs the proxy, and the following ones run the backends."""
import pathlib
import time
from typing import Callable, Optional

from harness.waiting import wait_until

from .agents import Agent, Muster, Serf
from .hosts import create_hosts, run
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

    def form(self, size: int, check: Optional[str] = HTTP_CHECK) -> None:
        """Starts the agents. With a `check`, also starts the backends and calls serve()."""
        self.hosts = create_hosts(size, self._logs)
        self.backends = self.hosts[1:4 if size >= 4 else 2]
        voters = 3 if size >= 3 else 1
        self.agents: list[Agent] = []
        for host in self.hosts:
            if self._program == "serf":
                self.agents.append(Serf(host))
                continue
            config = f"voter = true\nexpect = {voters}\n" if host in self.hosts[:voters] else ""
            config += f'[tags]\nrole = "{"proxy" if host is self.hosts[0] else "worker"}"\n'
            config += '[[ring]]\nname = "default"\nfilter = {role = "worker"}\n'
            if check and host in self.backends:
                config += f'[[provide]]\nname = "web"\nport = 8080\n{check}'
                host.spawn("backend", *backend_command(host, 8080))
            self.agents.append(Muster(host, config))
        self.musters = [agent for agent in self.agents if isinstance(agent, Muster)]
        for agent in self.agents:
            self.start(agent)
        wait_until(self.is_whole, 90, "a complete cluster", every=0.25)
        if self.musters:
            run(*self.musters[0].cli, "wait", "--leader", f"--voters={voters}", "--timeout=60s")
        if check:
            self.serve(len(self.backends))

    def serve(self, servers: int) -> None:
        """Starts the proxy, lets the cluster warm up, and starts the requests. Serf only warms up."""
        proxy = Proxy(self.musters[0], servers) if self.musters else None
        time.sleep(WARM_UP)
        self._load = Load(proxy) if proxy else None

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

    def request_figures(self) -> dict[str, float]:
        return self._load.finish(self._skipped_requests) if self._load else {}

"""A Consul cluster on loopback addresses, for the benchmarks of services. It is used only if it is installed."""
import json
import os
import shutil
import subprocess
import urllib.request

from harness import cases
from harness.agents import command_in
from harness.waiting import check, wait_until

PROGRAM = os.environ.get("CONSUL") or shutil.which("consul")


class ConsulAgent:
    def __init__(self, number, directory, settings):
        self.name, self.ip = f"c{number}", f"127.90.2.{number}"
        self.log_path = os.path.join(directory, f"{self.name}.log")
        path = os.path.join(directory, f"{self.name}.json")
        with open(path, "w") as file:
            json.dump({"node_name": self.name, "bind_addr": self.ip, "client_addr": self.ip,
                       "data_dir": os.path.join(directory, self.name), "disable_update_check": True,
                       **settings(self.ip)}, file)
        with open(self.log_path, "wb") as log:
            self.process = subprocess.Popen(command_in(None, PROGRAM, "agent", f"-config-file={path}"),
                                            stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def healthy(self, service) -> set:
        """Returns the nodes whose instance passes its checks. It is empty while the agent cannot tell."""
        check(self.process.poll() is None, lambda: f"consul exited:\n{self.log()}")
        try:
            with urllib.request.urlopen(f"http://{self.ip}:8500/v1/health/service/{service}?passing",
                                        timeout=20) as reply:
                return {entry["Node"]["Node"] for entry in json.load(reply)}
        except OSError:
            return set()

    def log(self) -> str:
        with open(self.log_path) as log:
            return log.read()

    def kill(self):
        self.process.kill()
        self.process.wait()


class Consul:
    """One server and its clients, with default timing. Each agent has an instance of `service` with a TCP check."""

    def __init__(self, count, service, port, interval):
        self.count, self.service, self.port, self.interval = count, service, port, interval
        self.directory, self._remove = cases.working_directory()
        self.agents = []

    def __enter__(self):
        return self

    def __exit__(self, *_):
        for agent in self.agents:
            agent.kill()
        self._remove()

    def _settings(self, ip) -> dict:
        role = {"retry_join": [self.agents[0].ip]} if self.agents else {"server": True, "bootstrap_expect": 1}
        health_check = {"tcp": f"{ip}:{self.port}", "interval": self.interval}
        return {**role, "retry_interval": "1s",
                "service": {"name": self.service, "port": self.port, "check": health_check}}

    def start(self, prepare):
        """Returns once all instances are healthy. `prepare(ip)` starts the instance of an agent."""
        for number in range(1, self.count + 1):
            self.agents.append(ConsulAgent(number, self.directory, self._settings))
            prepare(self.agents[-1].ip)
            if number == 1:     # a client whose first registration fails waits long for its next attempt
                wait_until(lambda: self.agents[0].healthy(self.service), 120, "Consul's server")
        wait_until(lambda: len(self.agents[-1].healthy(self.service)) == self.count, 300, "all of Consul's instances",
                   every=0.5)

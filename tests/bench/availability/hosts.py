"""Hosts on one switch: network namespaces that are linked to a bridge."""
import os
import pathlib
import subprocess
from typing import Optional


def run(*command: str, stdin: Optional[str] = None) -> str:
    return subprocess.run(command, input=stdin, stdout=subprocess.PIPE, text=True, check=True, timeout=90).stdout


class Host:
    def __init__(self, number: int, logs: pathlib.Path) -> None:
        self.name, self.ip = f"n{number}", f"10.0.0.{number}"
        self.folder = pathlib.Path("/run", self.name)
        self.folder.mkdir()
        self._logs = logs
        self._enter = ("nsenter", f"--net=/run/netns/{self.name}")
        run("ip", "-batch", "-", stdin=f"netns add {self.name}\n"
            f"link add {self.name} up master switch type veth peer name eth0 netns {self.name}\n")
        self._ip("link set lo up", f"address add {self.ip}/24 dev eth0", "link set eth0 up")

    def _ip(self, *commands: str) -> None:
        run(*self._enter, "ip", "-batch", "-", stdin="\n".join(commands) + "\n")

    def log(self, label: str) -> pathlib.Path:
        return self._logs / f"{self.name}-{label}.log"

    def spawn(self, label: str, *command: str) -> subprocess.Popen[bytes]:
        """Starts a process, which ends with the trial's PID namespace at the latest."""
        with self.log(label).open("ab") as log:
            return subprocess.Popen([*self._enter, *command], cwd=self.folder, stdin=subprocess.DEVNULL, stdout=log,
                                    stderr=log, env={"PATH": os.environ["PATH"]})

    def move(self, ip: str) -> None:
        self._ip(f"address del {self.ip}/24 dev eth0", f"address add {ip}/24 dev eth0")
        self.ip = ip

    def drop(self, *matches: str) -> None:
        """Drops the arriving packets that meet any of these nftables conditions."""
        rules = "".join(f"{match} drop; " for match in matches)
        run(*self._enter, "nft", f"table ip faults {{ chain in {{ type filter hook input priority 0; {rules}}}; }}")

    def stop_dropping(self) -> None:
        run(*self._enter, "nft", "delete table ip faults")


def create_hosts(count: int, logs: pathlib.Path) -> list[Host]:
    run("ip", "link", "add", "switch", "up", "type", "bridge")
    return [Host(number, logs) for number in range(1, count + 1)]


def set_links(hosts: list[Host], state: str) -> None:
    """Sets the hosts' switch ports "up" or "down". A host loses its carrier, and its packets wait for ARP."""
    run("ip", "-batch", "-", stdin="".join(f"link set {host.name} {state}\n" for host in hosts))


def partition(some: list[Host], others: list[Host]) -> None:
    for side, far_side in ((some, others), (others, some)):
        for host in side:
            host.drop(*(f"ip saddr {other.ip}" for other in far_side))

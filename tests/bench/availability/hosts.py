"""Hosts on one switch: network namespaces that are linked to a bridge."""
import os
import pathlib
import signal
import subprocess
from typing import Optional

Endpoint = tuple[str, int]


def run(*command: str, stdin: Optional[str] = None) -> str:
    return subprocess.run(command, input=stdin, stdout=subprocess.PIPE, text=True, check=True, timeout=90).stdout


class Host:
    def __init__(self, number: int, logs: pathlib.Path) -> None:
        self.name, self.ip = f"n{number}", f"10.0.0.{number}"
        self.folder = pathlib.Path("/run", self.name)
        self.folder.mkdir()
        self._logs = logs
        self.enter = ("nsenter", f"--net=/run/netns/{self.name}")
        self._number = number
        self._processes: list[subprocess.Popen[bytes]] = []
        self.running = True                  # neither crashed nor paused
        self.linked = False
        self.cut_off_from: list[Host] = []   # by a partition
        run("ip", "netns", "add", self.name)
        self._ip("link set lo up")
        self.add_interface()

    def _ip(self, *commands: str) -> None:
        run(*self.enter, "ip", "-batch", "-", stdin="\n".join(commands) + "\n")

    def add_interface(self) -> None:
        """Links the host to the switch. The MAC address never changes, so the peers' ARP caches stay valid."""
        run("ip", "-batch", "-", stdin=f"link add {self.name} up master switch type veth peer name eth0 "
            f"address 02:00:00:00:00:{self._number:02x} netns {self.name}\n")
        self.add_address()

    def remove_interface(self) -> None:
        self.linked = False
        self._ip("link delete eth0")

    def add_address(self) -> None:
        self._ip(f"address add {self.ip}/24 dev eth0", "link set eth0 up")
        self.linked = True

    def remove_address(self) -> None:
        self.linked = False
        self._ip(f"address del {self.ip}/24 dev eth0")

    def add_public_interface(self) -> None:
        """Adds an interface that has the default route and leads nowhere."""
        self._ip("link add pub0 up type veth peer name pub1", "link set pub1 up",
                 f"address add 198.51.100.{self._number}/24 dev pub0", "route add default via 198.51.100.254")

    def reaches(self, other: "Host") -> bool:
        return other.running and (other is self or (self.linked and other.linked and other not in self.cut_off_from))

    def signal_all(self, how: signal.Signals) -> None:
        """Kills, stops or continues every process that spawn() has started."""
        self.running = how == signal.SIGCONT
        for process in self._processes:
            process.send_signal(how)

    def log(self, label: str) -> pathlib.Path:
        return self._logs / f"{self.name}-{label}.log"

    def spawn(self, label: str, *command: str) -> subprocess.Popen[bytes]:
        """Starts a process, which ends with the trial's PID namespace at the latest."""
        with self.log(label).open("ab") as log:
            process = subprocess.Popen([*self.enter, *command], cwd=self.folder, stdin=subprocess.DEVNULL, stdout=log,
                                       stderr=log, env={"PATH": os.environ["PATH"]})
        self._processes.append(process)
        return process

    def move(self, ip: str) -> None:
        self._ip(f"address del {self.ip}/24 dev eth0", f"address add {ip}/24 dev eth0")
        self.ip = ip

    def drop(self, *matches: str) -> None:
        """Drops the arriving packets that meet any of these nftables conditions."""
        rules = "".join(f"{match} drop; " for match in matches)
        run(*self.enter, "nft", f"table ip faults {{ chain in {{ type filter hook input priority 0; {rules}}}; }}")

    def stop_dropping(self) -> None:
        run(*self.enter, "nft", "delete table ip faults")
        self.cut_off_from = []


def create_hosts(count: int, logs: pathlib.Path) -> list[Host]:
    run("ip", "link", "add", "switch", "up", "type", "bridge")
    return [Host(number, logs) for number in range(1, count + 1)]


def set_links(hosts: list[Host], state: str) -> None:
    """Sets the hosts' switch ports "up" or "down". A host loses its carrier, and its packets wait for ARP."""
    run("ip", "-batch", "-", stdin="".join(f"link set {host.name} {state}\n" for host in hosts))
    for host in hosts:
        host.linked = state == "up"


def partition(some: list[Host], others: list[Host]) -> None:
    for side, far_side in ((some, others), (others, some)):
        for host in side:
            host.drop(*(f"ip saddr {other.ip}" for other in far_side))
            host.cut_off_from = far_side

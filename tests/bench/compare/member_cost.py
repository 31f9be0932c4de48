"""What one known member costs an agent in memory and on disk. The agent is real and its peers are simulated."""
import socket
import threading
import time
from pathlib import Path

from harness import packing, wire
from harness.peer import ask
from harness.waiting import check_equal, wait_until

from .experiments import Row, experiment
from .fleet import Fleet

BASELINE = 50
LARGE = (1000, 10_000)
SIZES = (10, BASELINE, 100, *LARGE)
PORT = 17946    # of every simulated member, so that one socket receives for all of them
SETTLED = 17    # seconds: musterd returns its free memory to the kernel 15 s after it starts


class SimulatedMembers:
    """Answers the probes of any number of members. A context manager."""

    def __init__(self):
        self.udp = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        self.udp.bind(("0.0.0.0", PORT))
        self.udp.settimeout(0.2)
        self.stopping = False
        self.thread = threading.Thread(target=self._answer)

    def __enter__(self):
        self.thread.start()
        return self

    def __exit__(self, *_):
        self.stopping = True
        self.thread.join()
        self.udp.close()

    def _answer(self):
        while not self.stopping:
            try:
                data, source = self.udp.recvfrom(65536)
            except TimeoutError:
                continue
            for kind, fields, _ in wire.unwrap(data):
                if kind == wire.PING:
                    self.udp.sendto(wire.message(wire.ACK, SeqNo=fields["SeqNo"], Payload=None), source)

    @staticmethod
    def states(count) -> list:
        """The members of a push/pull, with names and tags of a usual length."""
        def meta(number):
            tags = {"role": "web", "zone": f"eu-west-{number % 3}", "version": "1.24.0"}
            return b"\xff" + packing.encode(tags, old=True)

        return [wire.node_state(f"web-{number:05}.example.net", bytes((127, 91, number // 250, 1 + number % 250)),
                                meta=meta(number), port=PORT) for number in range(count)]


def resident(agent, field) -> int:
    """Bytes of a field of /proc/PID/status."""
    with open(f"/proc/{agent.process.pid}/status") as file:
        return 1024 * next(int(line.split()[1]) for line in file if line.startswith(f"{field}:"))


def disk_usage(agent) -> int:
    return sum(512 * path.stat().st_blocks for path in Path(agent.directory, f"{agent.name}.data").rglob("*"))


def count_alive(agent) -> int:
    stats = agent.rpc.stats()["serf"]
    return int(stats["members"]) - int(stats["failed"])


@experiment(*(Row(f"rss {size}", f"an agent that knows {size:,} members, RSS", "MiB") for size in SIZES),
            *(Row(f"disk {size}", f"an agent that knows {size:,} members, data directory", "MiB") for size in SIZES),
            *(Row(f"each {size}", f"anonymous RSS for each member, from {BASELINE} to {size:,}", "bytes", most=1500)
              for size in LARGE), rounds=1, kinds=("muster",))
def member_cost(kind, _scale):
    with SimulatedMembers() as members, Fleet(kind, len(SIZES), data=True) as fleet:
        states = members.states(max(SIZES))
        for agent, size in zip(fleet.agents, SIZES):
            agent.start()
            ask(agent, wire.push_pull(states[:size - 1], join=True), timeout=60)
            wait_until(lambda: count_alive(agent) == size, 60, f"{agent} knowing {size} members")
        time.sleep(SETTLED)
        for agent, size in zip(fleet.agents, SIZES):    # as its peers do periodically
            ask(agent, wire.push_pull(states[:size - 1]), timeout=60)
        time.sleep(3)
        rss = {size: resident(agent, "VmRSS") for agent, size in zip(fleet.agents, SIZES)}
        # The rest of the RSS is shared code. It varies by a megabyte between runs, whatever the number of members.
        own = {size: resident(agent, "RssAnon") for agent, size in zip(fleet.agents, SIZES)}
        disk = {f"disk {size}": disk_usage(agent) / 2**20 for agent, size in zip(fleet.agents, SIZES)}
        check_equal([count_alive(agent) for agent in fleet.agents], list(SIZES), "the members that are alive")
    return ({f"rss {size}": rss[size] / 2**20 for size in SIZES} | disk |
            {f"each {size}": (own[size] - own[BASELINE]) / (size - BASELINE) for size in LARGE})

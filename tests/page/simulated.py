"""Members that exist only in an agent's member list. They answer probes, and change only when a test says so."""
import socket
import threading

from harness import packing, wire
from harness.agents import PORT
from harness.peer import ask
from harness.waiting import check, wait_until

# Simulated members cannot refute a suspicion. With this configuration, a stalled test process causes none.
PATIENT = '[swim]\nprobe_interval = "60s"\nprobe_timeout = "50s"\n'


def as_in_json(name) -> str:
    """Replaces the bytes that are not UTF-8, as the agent does."""
    return name.encode(errors="surrogateescape").decode(errors="replace")


class SimulatedMembers:
    """One UDP socket on `ip` answers for all members. Every change returns once the agent has applied it."""

    def __init__(self, agent, ip):
        self._agent, self._ip = agent, ip
        self._states = {}
        self._udp = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        self._udp.bind((ip, 0))
        self._udp.settimeout(0.2)
        self._stopping = False
        self._thread = threading.Thread(target=self._answer_probes, daemon=True)
        self._thread.start()

    def close(self):
        self._stopping = True
        self._thread.join()
        self._udp.close()

    def _answer_probes(self):
        while not self._stopping:
            try:
                data, source = self._udp.recvfrom(65536)
            except TimeoutError:
                continue
            for kind, fields, _ in wire.unwrap(data):
                if kind == wire.PING:
                    self._udp.sendto(wire.message(wire.ACK, SeqNo=fields["SeqNo"], Payload=None), source)

    def announce(self, members):
        """Adds, updates or revives members. `members` maps each name to its tags."""
        for name, tags in members.items():
            incarnation = self._states.get(name, {}).get("Incarnation", 0) + 1
            self._states[name] = wire.node_state(name, socket.inet_aton(self._ip), incarnation,
                                                 meta=b"\xff" + packing.encode(tags, old=True),
                                                 port=self._udp.getsockname()[1])
        reply = ask(self._agent, wire.push_pull([self._states[name] for name in members], join=True), timeout=60)
        check(reply is not None, "the agent accepts the push/pull")

        def applied():
            known = {member["name"]: member["incarnation"] for member in self._agent.json("members")["members"]}
            return all(known.get(as_in_json(name)) == self._states[name]["Incarnation"] for name in members)

        wait_until(applied, 60, "the simulated members in the agent's list")

    def fail(self, name):
        """Reports a member as dead, so that the test need not wait for failure detection. It may be a real one."""
        def failed():
            member = next(each for each in self._agent.json("members")["members"] if each["name"] == name)
            if member["status"] != "failed":
                dead = wire.message(wire.DEAD, Incarnation=member["incarnation"], Node=name, From="simulated")
                self._udp.sendto(dead, (self._agent.ip, PORT))
            return member["status"] == "failed"

        wait_until(failed, 60, f"{name} as failed")


def fleet(count) -> dict:
    """Returns members with long host names, in three zones. Every fifth one offers a service."""
    members = {}
    for number in range(count):
        role = ("web", "worker", "worker", "cache", "api")[number % 5]
        zone = f"eu-west-1{'abc'[number % 3]}"
        tags = {"role": role, "zone": zone, "version": "2.14.0" if number % 7 else "2.15.0-rc1"}
        if role == "web":
            tags["svc.web"] = "8080/up"
        members[f"{role}-{number:04}.{zone}.prod.example.net"] = tags
    return members

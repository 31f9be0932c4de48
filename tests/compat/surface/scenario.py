"""Drives a cluster through the states in which optional fields and list elements are present.

Agents `a` and `b` vote, and `a` leads. The name of `c` is not UTF-8, which adds the base64 fields. Agent `d` founds a
second cluster of voters and joins last.
The member `peer` is simulated: it answers probes but no queries, and the scenario reports its suspicion and failure.
Suspicions last too long to expire, so a busy machine cannot make a member fail.
"""
import json
import subprocess
from collections.abc import Callable, Iterator
from typing import Any

from harness import packing, wire
from harness.agents import PORT, MusterAgent
from harness.cases import Run
from harness.peer import Peer
from harness.waiting import wait_until

from .programs import COMMAND_LIMIT, DEADLINE, KEY, json_lines, write_file

NOT_UTF8 = "c\udcff"
HTTP_PORT = 7374

COMMON = """
[swim]
probe_interval = "500ms"
suspicion_mult = 64
second_opinion = false
push_pull_interval = "1s"
verify_incoming = false
verify_outgoing = false
[cluster]
hold_time = "10m"
beacon_interval = "1s"
query_timeout_mult = 8
[[ring]]
name = "default"
settle = "10ms"
"""
# A change of the ring `slow` stays pending. Only `a` and `b` have this ring, and they configure it differently.
SLOW_RING = """
[[ring]]
name = "slow"
settle = "1m"
weight_tag = "slow_weight"
vnodes = %d
"""
HOOKS = """
[[hook]]
name = "failing"
on = "user:fail"
shell = "echo output; exit 3"
retries = 0
[[hook]]
name = "answer"
on = "query:load"
shell = "echo answer"
"""


class Scenario:
    def __init__(self, run: Run, settings: str = "", hooks: str = "") -> None:
        """Starts agent `a` alone. `settings` are extra top-level keys for it, and `hooks` extra [[hook]] tables."""
        self.run, self.cluster = run, run.cluster()
        address = self.cluster.address()
        self.a = self.add("a", f'http_addr = "{address}:{HTTP_PORT}"\n{settings}{COMMON}{SLOW_RING % 8}{HOOKS}{hooks}',
                          "--voter", "--expect=2", ip=address)
        self.b = self.add("b", f"{COMMON}{SLOW_RING % 9}[election]\npriority = 50\n", "--voter", "--expect=2")
        self.c = self.add("c", COMMON, f"--node={NOT_UTF8}", f"--tag=zone={NOT_UTF8}")
        self.d = self.add("d", COMMON, "--voter", "--expect=1")
        self.peer = run.closing(Peer(self.cluster.address()))
        self.recovery = ""  # The JSON output of `muster voters recover`.
        self.a.start()

    def add(self, name: str, config: str, *flags: str, ip: str | None = None) -> MusterAgent:
        keyring = write_file(self.run, f"{name}.keyring", json.dumps([KEY]))
        # 8f1928d sent every section of `stats` to plain Serf clients, although its manual promised Serf's five.
        # That result is corrected, and this setting must still restore it. That release ignores the variable.
        agent: MusterAgent = self.cluster.add("muster", name, ip=ip, config=config, data=True, tags={"role": "web"},
                                              log_level="info", extra=[f"--keyring={keyring}", *flags],
                                              under=["env", "MUSTER_SERF_STATS=false"])
        return agent

    def append_config(self, text: str) -> None:
        with open(str(self.a.config), "a", encoding="utf-8") as config:
            config.write(text)

    def ask(self, *arguments: str) -> list[Any]:
        """Runs `muster --format=json` against `a` and returns the decoded lines."""
        return json_lines(self.a.cli("--format=json", *arguments).stdout)

    def retry(self, *arguments: str) -> "subprocess.CompletedProcess[str]":
        """Repeats a command until it succeeds. A busy machine can cause an election or a query timeout at any time."""
        def attempt() -> Any:
            done = self.a.cli("--format=json", *arguments, timeout=COMMAND_LIMIT)
            if done.returncode == 0:
                return done
            self.return_leadership()
            return None

        result: subprocess.CompletedProcess[str] = self.wait(attempt, f"`muster {' '.join(arguments)}` succeed")
        return result

    def return_leadership(self) -> None:
        """Transfers leadership to `a` if `b` has it.

        A higher priority is only a head start. If `b` wins an election, it hands over by itself after 30 s.
        """
        for agent in self.cluster.agents:
            if agent.name == "b" and agent.running:
                agent.cli("leader", "transfer", "a")

    @staticmethod
    def wait(condition: Callable[[], Any], what: str) -> Any:
        return wait_until(condition, DEADLINE, what, every=0.1)

    def wait_for_event(self, event: str, member: str | None = None) -> None:
        """Waits until the history has the event and the hooks have finished, so that events are not batched."""
        self.wait(lambda: any(change.get("event") == event and member in (None, change.get("member"))
                              for change in self.ask("history")), f"the event {event} in `muster history`")
        self.wait(lambda: not any(hook["waiting"] for hook in self.ask("hooks", "list")), "idle hooks")

    def add_dead_letter(self) -> int:
        """Makes the hook `failing` fail and returns the sequence number of the new dead letter."""
        known = self.ask("hooks", "list", "--dead")
        self.retry("event", "fail", "payload")
        letters = self.wait(lambda: self.ask("hooks", "list", "--dead")[len(known):], "a dead letter")
        return int(letters[-1]["seq"])

    def report(self, kind: int, name: str, sender: str = "b") -> None:
        """Tells `a` that `sender` suspects the member or has declared it dead."""
        incarnation = self.ask("members", f"--name={name}")[0]["members"][0]["incarnation"]
        self.peer.send(self.a, wire.message(kind, Incarnation=incarnation, Node=name, From=sender))

    def announce(self, name: str, address: bytes, port: int) -> None:
        self.peer.send(self.a, wire.message(wire.ALIVE, Incarnation=1, Node=name, Addr=address, Port=port,
                                            Meta=b"\xff" + packing.encode({}), Vsn=wire.SERF_VERSIONS))

    def stages(self) -> Iterator[str]:
        """Advances the cluster and yields the name of each state once it is reached."""
        yield "alone"
        self._form()
        yield "healthy"
        self.peer.join(self.a)
        self.wait_for_event("member-join", "peer")
        self.report(wire.SUSPECT, "peer")
        self.wait_for_event("member-suspect", "peer")
        yield "suspect"
        self._fail_peer()
        yield "failed"
        self.wait(self._peer_returns_held_out, "a held-out member")
        yield "held out"
        self._lose_majority()
        yield "no quorum"
        self._recover()
        yield "recovered"
        self.retry("join", self.d.ip)
        self.wait(lambda: self.ask("leader")[0].get("conflict"), "a second cluster of voters")
        yield "two clusters"

    def _form(self) -> None:
        self.b.start(self.a)
        self.wait_for_event("member-join", "b")
        self.c.start(self.a)
        self.retry("wait", "--members=3", "--voters=2", "--timeout=5s")
        self.retry("leader", "--am-i")
        self.retry("tags", "set", f"binary={NOT_UTF8}")
        self.wait_for_event("member-update", "a")
        self.retry("tags", "set", "version=2")
        self.retry("event", NOT_UTF8, NOT_UTF8)
        self.add_dead_letter()
        self.wait(lambda: any(line["type"] == "response" for line in self.ask("query", "load", "x", "--timeout=500ms")),
                  "a query response")
        for member in ("b", NOT_UTF8):
            self.retry("rtt", member)
        self.retry("trace")
        self.wait_for_event("ring-changed")

    def _fail_peer(self) -> None:
        self.peer.send(self.a, self.peer.alive(self.peer.incarnation + 1))
        self.wait_for_event("member-cleared", "peer")
        self.announce("peer", self.peer.packed_ip, PORT + 1)
        self.wait_for_event("conflict")
        self.report(wire.DEAD, "peer")
        self.wait_for_event("member-failed", "peer")

    def _peer_returns_held_out(self) -> bool:
        """Brings the failed peer back, and fails it again unless it is held out. Versions differ in when it is."""
        def member() -> Any:
            return self.ask("members", "--name=peer")[0]["members"][0]

        self.peer.send(self.a, self.peer.alive(self.peer.incarnation + 1))
        self.wait(lambda: member()["held_out"] or member()["status"] == "alive", "the peer's return")
        if member()["held_out"]:
            return True
        self.wait_for_event("member-join", "peer")
        self.report(wire.DEAD, "peer")
        self.wait(lambda: member()["status"] == "failed", "the peer's next failure")
        self.wait_for_event("member-failed", "peer")
        return False

    def _lose_majority(self) -> None:
        self.retry("leader", "--am-i")
        self.d.start()
        for agent in (self.b, self.c):
            agent.kill()
        self.report(wire.DEAD, "b", sender="peer")
        self.wait_for_event("member-failed", "b")
        self.announce("gone", self.peer.packed_ip, PORT + 2)
        self.wait_for_event("member-join", "gone")
        self.report(wire.DEAD, "gone", sender="peer")
        for event in ("leader-lost", "quorum-lost", "members-missing"):
            self.wait_for_event(event)
        self.wait(lambda: self.ask("leader")[0]["leader"] is None, "no leader")

    def _recover(self) -> None:
        self.recovery = self.retry("voters", "recover", "a").stdout
        self.retry("leader", "--am-i")
        self.retry("force-leave", "b")
        self.wait_for_event("member-leave", "b")
        self.retry("force-leave", "--prune", "gone")
        for event in ("member-reap", "members-back", "quorum-regained"):
            self.wait_for_event(event)
        # Rings change at once for the first 10 s. `members-missing` is reported only after that, so these are pending.
        self.announce("late", self.peer.packed_ip, PORT + 3)
        self.retry("tags", "set", "slow_weight=0")
        self.wait(lambda: all(self.ask("ring", "show", "--ring=slow")[0][field] for field in ("joining", "leaving")),
                  "a pending ring change")
        self.wait(lambda: self.d.cli("leader", "--am-i").returncode == 0, "a leader in the second cluster")

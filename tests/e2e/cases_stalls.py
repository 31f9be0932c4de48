"""Nothing that stands still outside an agent, a disk or whoever reads its log, makes it late for the others."""
import json
import os
import socket
import threading
import time

from harness import packing, wire
from harness.cases import case
from harness.journal import history
from harness.machine import Syncs, debian_buffers
from harness.peer import Peer
from harness.waiting import check, check_equal, wait_until

CHANGES = 10_000
PROBE_TIMEOUT_MS = 500  # of the lan profile: who is late by that is suspected


def newcomers(count) -> bytes:
    """What joins, as a push/pull: all alive, since of members that have left nothing is told."""
    meta = b"\xff" + packing.encode({"role": "crowd"}, old=True)
    states = [wire.node_state(f"m{i:05}", socket.inet_aton(f"127.77.{i >> 8}.{i & 255}"), meta=meta) for i in range(count)]
    clocks = {"LTime": 1, "EventLTime": 1, "QueryLTime": 1, "StatusLTimes": {}, "LeftMembers": [], "Events": []}
    return wire.push_pull(states, b"\x02" + packing.encode(clocks, old=True))


class Pings:
    """Pings of a peer all the while, each of which must be acked; how long each took."""

    def __init__(self, peer, agent):
        self.peer, self.agent, self.took, self.failure = peer, agent, [], None
        self._stop = threading.Event()
        self._thread = threading.Thread(target=self._run, daemon=True)
        self._thread.start()

    def _run(self):
        try:
            while not self._stop.is_set():
                before = time.monotonic()
                # What came before is of no interest: the list would be searched from its beginning each time.
                self.peer.packets.clear()
                self.peer.is_answered(self.agent, seconds=10)
                self.took.append(time.monotonic() - before)
                self._stop.wait(0.005)
        except Exception as error:  # shown by close()
            self.failure = error

    def close(self):
        self._stop.set()
        self._thread.join()

    def check(self, at_least, what):
        check(self.failure is None, lambda: f"{what}: {self.failure}")
        check(len(self.took) >= at_least, f"{what}: only {len(self.took)} pings were acked")
        print(f"    {what}: {len(self.took)} acks, the slowest after {1000 * max(self.took):.0f} ms")


def is_sound(agent, what):
    """In the agent's own histogram of how late its loop was."""
    loop = agent.json("info")["loop"]
    print(f"    {what}: {json.dumps(loop)}")
    check(loop["worst_ms"] < PROBE_TIMEOUT_MS, f"{what}: the loop was late by {loop['worst_ms']} ms: {loop}")


@case(budget=150)
def ten_thousand_changes_in_a_burst_delay_no_ack_and_a_disk_that_stands_still_delays_no_probe(run):
    """Each sync hangs until the end: nothing reaches the disk, and the others notice nothing."""
    cluster = run.cluster()
    # With a hook each write of the journal is synced.
    agent = cluster.add("muster", profile="lan", log_level="warn", under=debian_buffers(run.directory),
                        config='[[hook]]\nname = "note"\non = "user:never"\nrun = ["true"]\n')
    syncs = Syncs(agent)
    agent.start()
    other = cluster.add("muster", profile="lan").start(agent)
    cluster.converge()
    wait_until(lambda: any(row.get("member") == other.name for row in history(agent)), 20, "the other, written down")
    probed = agent.json("info")["probing"]
    syncs.hang()
    peer = run.closing(Peer(cluster.address()))
    peer.join(agent)
    pings = run.closing(Pings(peer, agent))
    wait_until(lambda: len(pings.took) >= 20, 20, "the first acks")
    check(peer.ask(agent, newcomers(CHANGES)) is not None, "the crowd was let in")
    wait_until(lambda: agent.json("info")["journal"]["recorded"] >= CHANGES, 30, "all changes, recorded")
    acked = len(pings.took)
    wait_until(lambda: len(pings.took) >= acked + 300, 30, "more acks, while nothing is written")
    trouble = wait_until(lambda: [t for t in [agent.json("info")["journal"]["state"]] if t != "ok"], 40, "that the disk hangs is said")[0]
    check("has been stalled for 10 s (check the disk)" in trouble, trouble)
    info = agent.json("info")
    check_equal((info["journal"]["lost"], info["journal"]["failures"]), (0, 0), "what is lost, and what has failed")
    check(info["probing"]["probes"] > probed["probes"], "it has gone on to probe")
    done = agent.cli("history")
    check_equal(done.returncode, 1, "the exit status of history now")
    check("(check the disk)" in done.stderr, done.stderr)
    found = agent.cli("doctor")
    check_equal(found.returncode, 4, "the exit status of doctor")
    check("the history cannot be written" in found.stdout, found.stdout)
    pings.check(300, "with a disk that stands still")
    is_sound(agent, "the loop")
    check_equal(other.table()[agent.name][2], "alive", "what the other has seen of it")
    seen = [row for row in history(other) if row.get("member") == agent.name and row["event"] in ("member-suspect", "member-failed")]
    check_equal(seen, [], "what the other holds against it")
    syncs.take(0)
    wait_until(lambda: agent.json("info")["journal"]["state"] == "ok", 30, "that it can be written again")
    joined = wait_until(lambda: [rows for rows in [[row["member"] for row in history(agent) if row["event"] == "member-join"
                                                    and row["member"].startswith("m0")]] if len(rows) == CHANGES], 60, "all of them, in the history")
    check_equal(joined[0], sorted(joined[0]), "their order")
    pings.close()
    pings.check(300, "to the end")


@case(budget=90)
def a_log_that_nobody_reads_delays_no_probe_and_says_afterwards_what_is_missing(run):
    cluster = run.cluster()
    fifo = os.path.join(run.directory, "log")
    os.mkfifo(fifo)
    reader = os.open(fifo, os.O_RDWR | os.O_NONBLOCK)
    try:
        agent = cluster.add("muster", profile="lan", log_level="trace",
                            under=["sh", "-c", f'exec "$@" 2>{fifo}', "sh"]).start()
        other = cluster.add("muster", profile="lan").start(agent)
        cluster.converge()
        peer = run.closing(Peer(cluster.address()))
        peer.join(agent)
        pings = run.closing(Pings(peer, agent))
        # A line for each: the pipe takes 64 KiB, and 8,192 lines may wait in the agent.
        check(peer.ask(agent, newcomers(10000)) is not None, "the crowd was let in")
        wait_until(lambda: agent.json("info")["agent"]["log_lines_dropped"] != "0", 20, "lines being dropped")
        acked = len(pings.took)
        wait_until(lambda: len(pings.took) >= acked + 200, 30, "acks meanwhile")
        pings.close()
        pings.check(200, "with a log that nobody reads")
        is_sound(agent, "the loop")
        check_equal(other.table()[agent.name][2], "alive", "what the other has seen of it")
        seen = [row for row in history(other) if row.get("member") == agent.name and row["event"] in ("member-suspect", "member-failed")]
        check_equal(seen, [], "what the other holds against it")
        read = bytearray()

        def says_so():
            try:
                read.extend(os.read(reader, 1 << 16))
            except BlockingIOError:
                pass
            return b"dropped" in read

        wait_until(says_so, 20, lambda: f"the line about those that are missing; the end: {bytes(read[-500:])}", every=0.01)
    finally:
        os.close(reader)

"""Serf agents ignore the keys that muster adds to pings and acks to repair missed gossip."""
import json
import pathlib

from harness import packing, wire
from harness.agents import PORT
from harness.cases import case
from harness.peer import Peer
from harness.waiting import check_equal, wait_until
from harness.wire import ACK, INDIRECT_PING, PING

VECTORS = {name: bytes.fromhex(text) for name, text in
           json.loads((pathlib.Path(__file__).parent / "../vectors/repair.json").read_text()).items()}


@case(budget=30)
def serf_skips_the_repair_keys_in_pings_and_acks(run):
    cluster = run.cluster()
    serf = cluster.add("serf", profile="wan")       # its relayed pings wait for 3 s
    serf.start()
    peer = run.closing(Peer(cluster.address()))
    for name, sequence in ("ping_have", 7), ("ping_pad", 8):
        peer.send(serf, VECTORS[name])
        peer.expect(serf, ACK, SeqNo=sequence)
    kind, fields, *_ = peer.ask(serf, VECTORS["ping_have"])
    check_equal((kind, fields["SeqNo"]), (ACK, 7), "the reply to a ping with an offer on a stream")

    # Serf forwards the ack to a relayed ping only if it could decode it. The last byte is the sequence number.
    target = run.closing(Peer(cluster.address(), "target"))
    target.answering = False
    peer.send(serf, wire.message(INDIRECT_PING, SeqNo=100, Target=target.packed_ip, Port=PORT, Node=target.name))
    relayed = target.expect(serf, PING)[1]
    target.send(serf, VECTORS["ack_have"][:-1] + packing.encode(relayed["SeqNo"]))
    peer.expect(serf, ACK, SeqNo=100)


@case(budget=60, needs="muster")
def offers_cause_no_complaint_from_serf(run):
    """The harness fails a case in which a Serf agent logs a warning or an error."""
    cluster = run.cluster()
    serf, muster = cluster.form("serf", "muster")

    def counts():
        return muster.json("info")["repair"]

    def has_offered():
        serf.rpc.ask("event", {"Name": "deploy", "Payload": b"", "Coalesce": False})
        return counts()["offers"] >= 6

    wait_until(has_offered, 30, "six offers")
    check_equal(counts()["wants"], 0, "requests sent to a Serf agent")
    cluster.converge()

"""RPC commands with their request, reply and stream fields in Serf's, the extended and the JSON encoding."""
import contextlib
import time
from typing import Any

from harness.agents import MusterAgent
from harness.cases import Run
from harness.recorder import hook

from .items import TYPES, Surface
from .programs import DEADLINE, KEY, OTHER_KEY
from .rpc_client import ENCODINGS, Client, Fields, Message
from .scenario import Scenario

MS = 1_000_000
WRONG_TYPE: list[Any] = [[[]]]
READS: list[tuple[str, Fields | None]] = [
    ("members", None), ("stats", None), ("leader", None), ("doctor", None), ("hooks", None), ("coordinates", None),
    ("ring", {"Ring": "default"}), ("ring", {"Ring": "slow"})]


class Connection:
    """One connection, and the surface that its replies are added to."""

    def __init__(self, scenario: Scenario, surface: Surface, encoding: str, agent: MusterAgent) -> None:
        self.scenario, self.surface, self.encoding = scenario, surface, encoding
        self.client: Client = scenario.run.closing(Client(agent, encoding))
        self.streams: dict[str, int] = {}
        self.seq = 0  # The sequence number of the latest `call`.

    def add(self, name: str, message: Message) -> None:
        if message.body is None:
            self.surface.add_value(f"{self.encoding} {name}: ", message.header)
        else:
            self.surface.add_value(f"{self.encoding} header before a body: ", message.header)
            self.surface.add_value(f"{self.encoding} {name} body: ", message.body)

    def add_request_fields(self, command: str, fields: Fields) -> None:
        """Adds the fields that the agent reads. It ignores unknown fields but names a known one of the wrong type."""
        for field, value in fields.items():
            error = self.client.call(command, fields | {field: WRONG_TYPE})[1].header["Error"]
            if field.removesuffix("Base64") in error:
                self.surface.add(f"request {command}: .{field}", TYPES[type(value)])

    def call(self, command: str, body: Fields | None = None, header: Fields | None = None,
             succeeds: bool = True) -> Message:
        """Sends a request and adds its reply. Retries, because a busy machine can cause an election or a timeout."""
        deadline = time.monotonic() + DEADLINE / 3
        while True:
            self.seq, reply = self.client.call(command, body, header)
            if succeeds != bool(reply.header["Error"]) or time.monotonic() > deadline:
                break
            time.sleep(0.1)
        self.add(f"{command} reply", reply)
        self.surface.add(f"{self.encoding} {command} with {'a valid' if succeeds else 'an invalid'} request",
                         "error" if reply.header["Error"] else "success")
        if self.encoding == "json":
            self.add_request_fields(command, (body or {}) | (header or {}))
        return reply

    def records(self, name: str, seq: int) -> list[Message]:
        records = self.client.take(seq)
        for record in records:
            self.add(f"{name} record", record)
        return records

    def wait_for_record(self, name: str, seq: int, field: str, value: Any) -> Message:
        found: list[Message] = self.scenario.wait(
            lambda: [record for record in self.records(name, seq) if record.get(field) == value],
            f"a {self.encoding} {name} record with {field} = {value}")
        return found[0]


def alone(api: Connection) -> None:
    call = api.call
    if api.encoding != "json":
        api.add("handshake reply", Message(api.client.greeting, None))
    events = "*" if api.encoding == "serf" else "*,ring-changed"
    for command, body in (("stream", {"Type": events}), ("monitor", {"LogLevel": "info"})):
        call(command, body)
        api.streams[command] = api.seq
    call("drain", {"On": True, "For": 60_000 * MS})
    call("drain-status")
    call("drain", {"On": False})
    call("config")
    call("release-hold", {"Node": "unknown"}, succeeds=False)
    call("hooks-test", {"Hook": "failing"})
    call("watch-report", {"Name": "watch", "State": "succeeded", "Why": "", "Timeout": MS, "FailingFor": 0,
                          "FirstEvent": False})
    call("leader-resign", {"HoldOff": MS}, succeeds=False)


def query(api: Connection) -> None:
    """Sends a query and answers it on the same connection."""
    name = f"query-{api.encoding}"
    api.call("stream", {"Type": f"query:{name}"})
    stream = api.seq

    def answered() -> bool:
        api.call("query", {"Name": name, "Payload": "x", "FilterNodes": ["a"], "FilterTags": {"role": "web"},
                           "RequestAck": True, "RelayFactor": 0, "Timeout": 500 * MS})
        seq, request = api.seq, api.wait_for_record("stream", stream, "Name", name)
        response = {"ID": request.get("ID"), "Payload": "y"}
        reply = api.client.call("respond", response)[1]
        api.add("respond reply", reply)
        types: list[str] = []

        def done() -> bool:
            types.extend(record.get("Type") for record in api.records("query", seq))
            return "done" in types
        api.scenario.wait(done, "the end of a query")
        api.call("respond", response, succeeds=False)
        return "response" in types
    api.scenario.wait(answered, "an answered query")
    api.call("stop", {"Stop": stream})


def healthy(api: Connection) -> None:
    scenario, call = api.scenario, api.call
    newest = scenario.ask("history")[-1]["seq"]
    requests: list[tuple[str, Fields | None]] = [
        ("members-filtered", {"Name": "a", "Status": "alive", "Tags": {"role": "web"}}),
        ("members-at", {"At": newest}), ("members-at", {"Time": time.time_ns()}),
        ("join", {"Existing": [scenario.b.ip, scenario.cluster.address()], "Replay": False}),
        ("tags", {"Tags": {"encoding": api.encoding}, "DeleteTags": ["version"]}),
        ("event", {"Name": "name", "Payload": "x", "Coalesce": False}),
        ("get-coordinate", {"Node": "b"}), ("trace", {"Timeout": 5000 * MS}), ("traces", None),
        ("install-key", {"Key": OTHER_KEY}), ("use-key", {"Key": KEY}), ("list-keys", None),
        ("remove-key", {"Key": OTHER_KEY}),
        ("ring", {"At": newest}), ("ring", {"Time": time.time_ns()}),
        ("ring-owners", {"Ring": "default", "Keys": ["key"], "N": 2, "DistinctZones": True}),
        ("ring-diff", {"Ring": "default", "Without": "b"}), ("ring-diff", {"With": "new", "Weight": 1}),
        ("ring-diff", {"At": 1}), ("ring-diff", {"Time": time.time_ns()}),
        ("ring-status", {"Ring": "default", "Timeout": 5000 * MS}), ("ring-status", {"Ring": "slow"}),
        ("ring-export", {"Ring": "default", "From": 0, "Count": 4, "MembersOnly": False}),
        ("hooks-dead", {"Hook": "failing", "From": 0, "Limit": 10}),
        ("hooks-replay", {"Hook": "failing", "Seqs": [9999]}), ("hooks-drop", {"Hook": "failing", "Seqs": [9999]}),
        ("hooks-replay", {"Hook": "answer", "All": True}), ("hooks-drop", {"Hook": "answer", "All": True}),
        ("leader-hold", {"Name": "job", "Wants": True, "Unfenced": False}),
        ("leader-release", {"Name": "job", "Resign": False, "HoldOff": 0})]
    for command, body in requests:
        call(command, body)
    call("remove-key", {"Key": KEY}, succeeds=False)
    call("leader-transfer", {"Node": "unknown"}, succeeds=False)
    call("voters-change", {"Action": "replace", "Node": "unknown", "Old": "b"}, succeeds=False)
    call("voters-recover", {"Nodes": ["a"]}, succeeds=False)
    if api.encoding != "serf":
        call("members", header={"MinIndex": 1, "MaxWait": 1000 * MS})
    if api.encoding == "json":
        call("event", {"NameBase64": "/w==", "PayloadBase64": "/w=="})
        call("ring-owners", {"KeysBase64": ["/w=="]})
        call("get-coordinate", {"NodeBase64": "Yg=="})
    query(api)


def suspect(api: Connection) -> None:
    if api.encoding != "serf":
        api.call("list-keys", succeeds=False)


def no_quorum(api: Connection) -> None:
    api.call("ring-status", {"Timeout": 200 * MS})
    api.call("explain", {"Member": "peer"})


def recovered(api: Connection) -> None:
    scenario, call = api.scenario, api.call
    call("history", {"From": 0, "Since": 0, "Limit": 1000})
    call("history", {"Member": "peer"})
    call("watch", {"From": 0, "On": "all", "Limit": len(scenario.ask("history"))})
    api.wait_for_record("watch", api.seq, "Done", True)
    call("ring-status", {"Ring": "slow", "Timeout": 200 * MS})
    call("leader-check-token", {"Term": 1})
    call("leader-once", {"Key": api.encoding, "Expiry": int(time.time()) + 3600})
    scenario.append_config(f'[[hook]]\nname = "{api.encoding}"\non = "user"\nshell = "true"\n'
                           f'[[ring]]\nname = "{api.encoding}"\n')
    if api.encoding == ENCODINGS[0]:  # this needs a restart, which every later reload reports too
        scenario.append_config('[journal]\nkeep = "1h"\n')
    call("reload")
    call("force-leave", {"Node": "b", "Prune": False})


def collect_standalone(scenario: Scenario, surface: Surface, encoding: str) -> None:
    """Adds the commands that end an agent or need a token, and the error texts that Serf's protocol fixes."""
    agent = scenario.cluster.add("muster", config='rpc_auth = "token"\n').start()
    with contextlib.closing(Client(agent, encoding, handshake=False)) as client:
        def add(situation: str, command: str, body: Fields | None = None, header: Fields | None = None) -> None:
            client.send(command, body, header)
            surface.add(f"{encoding} .Error of {situation}", repr(client.receive().get("Error")))
        if encoding == "serf":
            add("an unsupported version", "handshake", {"Version": 2})
        if encoding != "json":
            add("a handshake", "handshake", {"Version": 1, "Extended": encoding == "extended"})
            add("a second handshake", "handshake", {"Version": 1})
        if encoding == "serf":
            add("a request without a token", "stats")
            add("a wrong token", "auth", {"AuthKey": "wrong"})
            add("the right token", "auth", {"AuthKey": "token"})
        add("an invalid filter", "stream", {"Type": "unknown"})
        add("an unknown query ID", "respond", {"ID": 9999})
        if encoding == "json":
            add("an unknown command", "unknown")
        add("leave", "leave", header=None if encoding == "serf" else {"ForGood": True})


def collect_join_warning(scenario: Scenario, surface: Surface) -> None:
    """Adds the warning of an agent that has neither seeds nor a data directory, and so cannot rejoin."""
    agent, peer = (scenario.cluster.add("muster").start() for _ in range(2))
    for encoding in ENCODINGS:
        api = Connection(scenario, surface, encoding, agent)
        api.call("join", {"Existing": [peer.ip]})
        api.client.close()


def collect_gap(scenario: Scenario, surface: Surface) -> None:
    """Overfills a small journal and adds the record that a watch sends for the discarded changes."""
    agent = scenario.cluster.add("muster", data=True, config="event_rate = 0\n[journal]\nmax_size = 65536\n").start()
    connections = [Connection(scenario, surface, encoding, agent) for encoding in ENCODINGS]

    def overfilled() -> bool:
        for _ in range(50):
            connections[0].client.call("event", {"Name": "fill", "Payload": "x" * 400})
        return bool(connections[0].client.call("history", {"Limit": 1})[1].get("Oldest") > 1)
    scenario.wait(overfilled, "the journal discard its oldest changes")
    for api in connections:
        api.call("watch", {"From": 1, "Limit": 1})
        api.wait_for_record("watch", api.seq, "Done", True)


def collect_hook_warning(scenario: Scenario, surface: Surface) -> None:
    """Adds the reply to the test of a hook whose filter matches no member."""
    agent = scenario.cluster.add("muster", config=hook("unmatched", "member-failed", shell="true", member="x")).start()
    for encoding in ENCODINGS:
        Connection(scenario, surface, encoding, agent).call("hooks-test", {"Hook": "unmatched"})


STAGES = {"alone": alone, "healthy": healthy, "suspect": suspect, "no quorum": no_quorum, "recovered": recovered}


def collect(run: Run, surface: Surface) -> None:
    scenario = Scenario(run)
    connections = [Connection(scenario, surface, encoding, scenario.a) for encoding in ENCODINGS]
    for stage in scenario.stages():
        for api in connections:
            for command, body in READS if stage != "alone" else ():
                api.call(command, body)
            if stage in STAGES:
                STAGES[stage](api)
            for name, seq in api.streams.items():
                api.records(name, seq)
    # Each of these takes seconds when it is repeated. The other encodings have shown the same reply with an error.
    connections[-1].call("voters-change", {"Action": "target", "Target": 1})
    connections[-1].call("leader-resign", {"HoldOff": MS})
    for api in connections:
        api.call("leader-reset", {"Force": True})
        collect_standalone(scenario, surface, api.encoding)
    collect_join_warning(scenario, surface)
    collect_gap(scenario, surface)
    collect_hook_warning(scenario, surface)

"""Locks, kept holds and jobs in the commands, the RPC, HTTP, metrics and hooks."""
import time
from typing import Any

from harness.cases import Run
from harness.lock_api import SECOND, LockApi
from harness.waiting import wait_until

from .items import Surface
from .programs import DEADLINE
from .rpc import Connection
from .rpc_client import Message
from .single_voter import SingleVoter

STREAMED_EVENTS = ("lock-acquired", "lock-released", "lock-lost", "lock-kept")
EVENTS = (*STREAMED_EVENTS, "job-claimed", "job-skipped")
YEAR = 365 * 86400


def call_until(api: Connection, state: str, command: str, **fields: Any) -> Message:
    """Repeats a request until its reply has this state, and adds only that reply. Earlier ones depend on timing."""
    replies: list[Message] = []

    def has_state() -> bool:
        replies.append(api.client.call(command, fields)[1])
        return bool(replies[-1].get("State") == state)

    wait_until(has_state, DEADLINE, lambda: f"the state {state} from {command}: {replies[-1]}")
    reply = replies[-1]
    api.add(f"{command} ({state}) reply", reply)
    if api.encoding == "json":
        api.add_request_fields(command, fields)
    return reply


def collect_rpc(api: Connection, first: str, second: str) -> None:
    """`first` and `second` are IDs that no earlier request has used."""
    name = api.encoding
    hold = {"Name": name, "ID": first, "Limit": 1, "Ttl": 60 * SECOND, "Wait": False}
    held = call_until(api, "held", "lock-hold", **hold)
    renewal = hold | {key: held.get(key) for key in ("Place", "Token", "Slot", "ClusterID")}
    call_until(api, "held", "lock-hold", **renewal)
    call_until(api, "waiting", "lock-hold", **hold | {"ID": second})
    api.call("locks", {"Name": name})
    call_until(api, "released", "lock-release", Name=name, ID=second)
    kept = call_until(api, "kept", "lock-keep", **renewal)
    call_until(api, "released", "lock-unkeep", Name=name, Member="a", Token=kept.get("Token"))
    job = {"Name": name, "Start": int(time.time()) // YEAR * YEAR, "Every": YEAR * SECOND}
    call_until(api, "claimed", "job-claim", ID=first, **job)
    call_until(api, "taken", "job-claim", ID=second, **job)


def collect_commands(voter: SingleVoter) -> None:
    cli = voter.cli
    for line in ("lock free -- true", "lock free -- false", "lock free -- /missing", "lock busy --no-wait -- true",
                 "lock busy --wait=100ms -- true", "lock kept --keep -- true", "locks", "locks unknown", "unlock kept",
                 "unlock unknown", "once job --every=365d -- /missing", "once job --every=365d -- false"):
        cli.run(line)
    cli.run("once job --every=365d -- false", "already claimed", until=1)
    for command, *options in (("lock",), ("once", "--every=365d")):
        voter.retry(command, "recorded", *options, "--", "sh", "-c", f"{voter.recorder} {command} </dev/null")


def collect_administration(voter: SingleVoter) -> None:
    """Adds the revocation of locks, the list and removal of jobs, and the annex. The jobs exist already."""
    voter.site.get("/v1/jobs")
    with LockApi(voter.a) as client:
        for number, api in enumerate(voter.apis):
            hold = client.acquire(f"revoked-{api.encoding}", 30 + number)
            call_until(api, "released", "lock-revoke", Name=hold["Name"], Token=hold["Token"])
            api.call("jobs")
            call_until(api, "released", "job-remove", Name=api.encoding)
            api.call("voters-annex", {"Action": "enable"})
        client.acquire("revoked", 40, ttl=10)  # `muster revoke` waits for the end of this lease
        for line, code in (("revoke revoked --member=a", 0), ("revoke unknown", None), ("jobs list", 0),
                           ("jobs remove job", 0), ("jobs remove unknown", None), ("voters enable-annex", 0)):
            voter.cli.run(line, until=code)


def collect(run: Run, surface: Surface) -> None:
    voter = SingleVoter(run, surface, EVENTS)
    streams = [(api, api.client.call("stream", {"Type": ",".join(STREAMED_EVENTS)})[0])
               for api in voter.apis if api.encoding != "serf"]
    with LockApi(voter.a) as client:
        client.acquire("expires", 1, ttl=2)
        client.acquire("busy", 2)
        client.until("waiting", "lock-hold", Name="busy", ID=3, Ttl=60 * SECOND)
        voter.site.get("/v1/locks?name=busy")
        voter.cli.run("locks")      # at once, because a silent waiter expires
        collect_commands(voter)
    for number, api in enumerate(voter.apis):
        collect_rpc(api, f"1{number}", f"2{number}")
    voter.add_events()
    for api, seq in streams:
        api.records("stream", seq)
    voter.site.add_metrics("muster_(lock|job)")
    collect_administration(voter)

    without_voters = voter.cluster.add("muster", profile="lan").start()
    with LockApi(without_voters) as client:
        surface.add("error code of lock-hold without voters", client.call("lock-hold", Name="a", ID=1)["Code"])

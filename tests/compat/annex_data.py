"""Records a data directory with an annex, member data and registrations, and starts agents on copies of it.

    MUSTERD=RELEASE/musterd MUSTER=RELEASE/muster PYTHONPATH=tests/interop python3 -B tests/compat/annex_data.py OUTPUT

OUTPUT must not exist. It receives voter/, the data directory of a voter that was killed, and expected.json, which is
what the release reported. data/b63fd831 was recorded from that commit and must never be replaced.

As in lock_service_data.py, the agents' clocks are set to the day of the recording. Do not record while the
compatibility tests are running.
"""
import contextlib
import tempfile
import time
from pathlib import Path
from typing import Any

from harness.agents import MusterAgent
from harness.cases import Run
from harness.lock_api import SECOND, LockApi
from harness.machine import Clock
from harness.services import call, provide
from harness.waiting import check_equal, wait_until
from record_data import CLOCK_OFFSET, RECORDED_AT, RecordedAgent, output_argument, save_voter, wait_for
from stored_data import ADDRESSES, PORT, TIMEOUT, copy_data, members, muster

FIXTURE = Path(__file__).resolve().parent / "data/b63fd831"
# Each is more than election.state can hold without the annex.
HOLDS = [f"hold-{number}" for number in range(12)]
JOBS = [{"Name": f"job-{number}", "Start": RECORDED_AT, "Every": 86400 * SECOND} for number in range(40)]
VALUES = {"routes": "10.1.0.0/16", "ssh/host-key": "k" * 3000, "binary": "\x00\udcff\nsecond line", "empty": ""}
REGISTRATIONS = [
    {"Name": "Node_Exporter", "ID": "exporter:1", "Address": "10.0.0.7", "Port": 9100, "Weight": 3,
     "InstanceTags": ["metrics"], "Meta": {"path": "/metrics"},
     "Checks": [{"ID": name, "Name": f"The {name}", "TTL": 3600 * SECOND} for name in ("pulse", "disk")]},
    {"Name": "cache", "Port": 6379},
    {"Name": "queue", "Port": 5672}]
# Some of these shards do not fit in the member's tags.
SHARDS = "extra_instances = true\n" + "".join(provide("shard", 9000 + number, id=f"number-{number}", check="none")
                                              for number in range(24))
VOTER_CONFIG = ("consul_writes_without_token = true\n" + SHARDS
                + provide("batch", 81, check="ttl", ttl="1h", tags=["blue"], **{"meta.version": "2"})
                + provide("drained", 82, check="none"))
FAILED_PEERS = ("failed-peer", "second-failed-peer")


def voter_on_copy(run: Run) -> MusterAgent:
    """Returns the voter on a copy of the fixture, ten minutes after the recording. It is not started yet."""
    cluster = run.cluster()
    agent: MusterAgent = cluster.add("muster", "voter", config=VOTER_CONFIG, data=True, profile="lan",
                                     extra=["--voter", f"--advertise={ADDRESSES['voter']}:{PORT}"])
    agent.extra.append(f"--consul-addr={agent.ip}")
    copy_data(FIXTURE / "voter", agent)
    Clock(agent).step(CLOCK_OFFSET + 600)
    return agent


def uptime() -> int:
    """Returns the reading of the clock that dates an agent's saved checks, in nanoseconds."""
    suspended = time.clock_gettime_ns(time.CLOCK_BOOTTIME) - time.monotonic_ns()
    return time.clock_gettime_ns(time.CLOCK_MONOTONIC_RAW) + suspended


def local_instances(agent: MusterAgent) -> dict[str, dict[str, Any]]:
    """Returns the agent's own instances by `SERVICE.ID`."""
    return {f"{each['Service']}.{each['ID']}": each for each in call(agent, "services", Local=True)["Instances"]}


def offer_services(voter: MusterAgent) -> None:
    requests = [*(("service-register", registration) for registration in REGISTRATIONS),
                *(("check-update", {"ID": name, "Up": True, "Note": f"{name} is fine"}) for name in ("pulse", "disk")),
                ("service-maintenance", {"ID": "queue", "Enable": True}), ("service-sync", {})]
    for command, fields in requests:
        check_equal(call(voter, command, **fields)["Error"], "", f"the error of {command} {fields}")
    muster(voter, "service", "pass", "batch", "--note=all done")
    muster(voter, "service", "drain", "drained")


def produce(voter: MusterAgent, peers: dict[str, RecordedAgent]) -> dict[str, Any]:
    """Produces the voter's data, and returns its report."""
    voter.start()
    for peer in peers.values():
        peer.start(voter)
    wait_for(voter, "--members=4", "--leader")
    for key, value in VALUES.items():
        muster(voter, "data", "set", key, "-" if value else "", input=value)
    offer_services(voter)
    for number, name in enumerate(HOLDS):
        muster(peers["failed-peer"] if number % 2 else voter, "lock", name, "--keep", "--", "true")
    with LockApi(voter) as api:
        for job in JOBS:
            api.until("claimed", "job-claim", ID=1, **job)
    wait_until(lambda: len(muster(voter, "services", "shard")[0]["instances"]) == 48, TIMEOUT, "the peer's shards")
    for name in FAILED_PEERS:
        peers[name].kill()
        wait_for(voter, f"--member={name}=failed")
        time.sleep(8)  # A round of probes settles the failure, and then state.db is written. No command waits for it.
    return {"history": muster(voter, "history"), "members": members(voter), "locks": muster(voter, "locks")[0],
            "jobs": muster(voter, "jobs")[0], "data": call(voter, "data", Local=True)["Members"],
            "instances": local_instances(voter), "uptime": uptime()}


def record(output: Path) -> None:
    with tempfile.TemporaryDirectory() as directory, contextlib.ExitStack() as stack:
        voter = RecordedAgent("voter", directory, config=VOTER_CONFIG, profile="lan",
                              extra=["--voter", "--expect=1", f"--consul-addr={ADDRESSES['voter']}"])
        peers = {name: RecordedAgent(name, directory, profile="lan", config=SHARDS if name == "failed-peer" else "")
                 for name in ("alive-peer", *FAILED_PEERS)}
        for agent in (voter, *peers.values()):
            stack.callback(agent.stop)
        save_voter(voter, produce(voter, peers), output)


if __name__ == "__main__":
    record(output_argument(__doc__))

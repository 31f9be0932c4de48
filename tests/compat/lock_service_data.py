"""Records a data directory with kept holds, jobs and services, and starts agents on copies of it.

    MUSTERD=RELEASE/musterd MUSTER=RELEASE/muster PYTHONPATH=tests/interop \\
        python3 -B tests/compat/lock_service_data.py OUTPUT

OUTPUT must not exist. It receives voter/, the data directory of a voter that was killed, and expected.json, which is
what the release reported. data/fb553bee was recorded from that commit and must never be replaced.

All settings are the defaults, under which claims and history expire. So the agents' clocks are set to the day of the
recording. As with record_data.py, do not record while the compatibility tests are running.
"""
import contextlib
import socket
import tempfile
import time
from pathlib import Path
from typing import Any

from harness.agents import MusterAgent
from harness.cases import Run
from harness.lock_api import SECOND, LockApi
from harness.machine import Clock
from harness.recorder import Recorder, hook
from harness.services import provide, report, wait_for_states
from record_data import CLOCK_OFFSET, RECORDED_AT, RecordedAgent, output_argument, save_voter, wait_for, wait_for_hook
from stored_data import ADDRESSES, DEAD_HOOK, PORT, copy_data, hook_calls, members, muster

FIXTURE = Path(__file__).resolve().parent / "data/fb553bee"
DB_ADDRESS = "10.0.0.9"
JOBS = [{"Name": name, "Start": RECORDED_AT, "Every": seconds * SECOND}
        for name, seconds in (("hourly", 3600), ("nightly", 86400))]


def voter_config(hook_command: str) -> str:
    return (provide("web", 80, check="none") + provide("batch", 81, check="ttl", ttl="1h")
            + hook(DEAD_HOOK, "service-down, lock-kept", shell=hook_command, retries=0))


def may_test_db() -> bool:
    """Returns true if no route leads to the stored address of db, so that a connection test stays on this machine."""
    with socket.socket(type=socket.SOCK_DGRAM) as probe:  # Connecting this socket sends nothing.
        return probe.connect_ex((DB_ADDRESS, 5432)) != 0


def voter_on_copy(run: Run) -> MusterAgent:
    """Starts the voter on a copy of the fixture, ten minutes after the recording. Its hook records its calls."""
    cluster = run.cluster()
    agent: MusterAgent = cluster.add("muster", "voter", config=voter_config(Recorder(cluster.directory).shell),
                                     data=True, profile="lan",
                                     extra=["--voter", f"--advertise={ADDRESSES['voter']}:{PORT}"])
    if not may_test_db():
        agent.under += ["env", "MUSTER_CONNECTION_TESTS=false"]
    copy_data(FIXTURE / "voter", agent)
    Clock(agent).step(CLOCK_OFFSET + 600)
    return agent.start()


def produce(voter: MusterAgent, peer: MusterAgent) -> dict[str, Any]:
    """Produces the voter's data, and returns its report."""
    voter.start()
    peer.start(voter)
    wait_for(voter, "--members=2", "--leader")
    for agent, name in ((voter, "reboot"), (peer, "reboot"), (peer, "migrate")):
        muster(agent, "lock", name, "--limit=2", "--keep", "--", "true")
    muster(voter, "lock", "released", "--", "true")
    with LockApi(voter) as api:
        api.acquire("lost", 1, ttl=2)
        for job in JOBS:
            api.until("claimed", "job-claim", ID=1, **job)
    muster(voter, "tags", "set", "svc.manual=82/up")
    for passing, state in ((True, "healthy"), (False, "down")):
        report(voter, "batch", passing)
        wait_for_states(voter, {"web@voter": "healthy", "manual@voter": "healthy", "batch@voter": state,
                                "db@failed-peer": "healthy"})
    peer.kill()
    wait_for(voter, "--member=failed-peer=failed")
    wait_for_hook(voter, DEAD_HOOK, dead=3)
    time.sleep(5)  # The ring settles for 3 s and state.db is written within 0.5 s. No command waits for the latter.
    history = muster(voter, "history")
    return {"history": history, "members": members(voter), "locks": muster(voter, "locks")[0],
            "dead": muster(voter, "hooks", "list", "--dead"), "db": muster(voter, "services", "db")[0]["instances"],
            "hook_calls": hook_calls(voter, DEAD_HOOK, history[-1]["seq"])}


def record(output: Path) -> None:
    with tempfile.TemporaryDirectory() as directory, contextlib.ExitStack() as stack:
        voter = RecordedAgent("voter", directory, config=voter_config(f"({Recorder(directory).shell}); exit 3"),
                              profile="lan", extra=["--voter", "--expect=1"])
        peer = RecordedAgent("failed-peer", directory, profile="lan",
                             config=provide("db", 5432, id="main", weight=3, address=DB_ADDRESS, check="none"))
        for agent in (voter, peer):
            stack.callback(agent.stop)
        save_voter(voter, produce(voter, peer), output)


if __name__ == "__main__":
    record(output_argument(__doc__))

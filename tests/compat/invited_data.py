"""Records the data of an invited cluster with settings, and starts agents on copies of it.

    MUSTERD=RELEASE/musterd MUSTER=RELEASE/muster PYTHONPATH=tests/interop \\
        python3 -B tests/compat/invited_data.py OUTPUT

OUTPUT must not exist. data/14c4a109 was recorded from that commit and must never be replaced. Its keys were made for
the recording and protect nothing.

    voter/          the data directory of the first host, which was killed
    voter.backup    its backup, from just before that
    left-peer/      the data directory of a listed host that left, and then missed an eviction and a write
    *.identity      the identities of these two, of alive-peer and of evicted-peer
    admin-key       the cluster's admin key
    expected.json   what the release reported

As in lock_service_data.py, the agents' clocks are set to the day of the recording. Do not record while the
compatibility tests are running.
"""
import contextlib
import shutil
import tempfile
import time
from pathlib import Path
from typing import Any

from annex_data import local_instances
from harness.agents import MusterAgent
from harness.cluster import Cluster
from harness.enrolment import Admin, form_enrolled, identity_of
from harness.lock_api import SECOND, LockApi
from harness.machine import Clock
from harness.services import provide
from record_data import CLOCK_OFFSET, RECORDED_AT, RecordedAgent, output_argument, save_voter, wait_for
from stored_data import data_directory, members, muster

FIXTURE = Path(__file__).resolve().parent / "data/14c4a109"
SETTINGS = {"release": "v42", "app/blocklist": "10.0.0.1\n" * 300, "binary": "\x00\udcff\nsecond line", "empty": "",
            "removed": "only left-peer still has this"}
JOB = {"Name": "billing", "Start": RECORDED_AT, "Every": 86400 * SECOND}
VOTER_CONFIG = ("voter = true\n" + provide("db", 5432, check="none", tags=["replica", "blue"])
                + provide("drained", 82, check="none"))


def copy_secret(name: str, directory: str) -> Path:
    """Copies a file of the fixture and makes it private, because Git does not keep its mode."""
    copy = Path(shutil.copyfile(FIXTURE / name, Path(directory, name)))
    copy.chmod(0o600)
    return copy


def recorded_host(cluster: Cluster, name: str) -> MusterAgent:
    """Returns a host with its recorded identity, ten minutes after the recording. It has no data directory yet."""
    agent: MusterAgent = cluster.add("muster", name, config=VOTER_CONFIG if name == "voter" else "", data=True,
                                     profile="lan")
    copy_secret(identity_of(agent).name, agent.directory)
    Admin.use_identity(agent)
    Clock(agent).step(CLOCK_OFFSET + 600)
    return agent


def report(agent: MusterAgent) -> dict[str, Any]:
    return {"hosts": agent.json("hosts"), "settings": agent.json("kv", "list")["entries"],
            "history": muster(agent, "history"), "members": members(agent)}


def produce(admin: Admin, agents: list[RecordedAgent]) -> dict[str, Any]:
    """Produces the data, and returns the reports of the voter and of the host that left."""
    voter, alive, left, evicted = agents
    wait_for(voter, "--leader")
    for key, value in SETTINGS.items():
        muster(voter, "kv", "put", key, "-" if value else "", "--wait", input=value)
    for peer in (alive, left, evicted):
        muster(peer, "kv", "put", f"from/{peer.name}", peer.name, "--wait")
    left_report = report(left)
    left.terminate()
    wait_for(voter, f"--member={left.name}=left")
    admin.run(voter, "evict", evicted.name, code=3)  # The host that left cannot confirm the new key.
    evicted.kill()
    for line in ("kv remove removed --wait", "kv put release v43 --wait", "data set routes 10.1.0.0/16",
                 "service tags db --add=primary --remove=replica", "service drain on drained --for=1d",
                 "lock reboot --keep -- true"):
        muster(voter, *line.split())
    with LockApi(voter) as api:
        api.until("claimed", "job-claim", ID=1, **JOB)
    time.sleep(8)  # No command waits until the members are written to state.db.
    return {"voter": report(voter) | {"instances": local_instances(voter), "locks": voter.json("locks")["locks"]},
            "left-peer": left_report}


def record(output: Path) -> None:
    with tempfile.TemporaryDirectory() as directory, contextlib.ExitStack() as stack:
        voter = RecordedAgent("voter", directory, config=VOTER_CONFIG, profile="lan", extra=["--expect=1"])
        alive, left, evicted = (RecordedAgent(f"{kind}-peer", directory, profile="lan")
                                for kind in ("alive", "left", "evicted"))
        agents = [voter, alive, left, evicted]
        for agent in agents:
            stack.callback(agent.stop)
            (data_directory(agent) / "keyring").unlink()  # The key comes from the host list.
        admin = form_enrolled(agents)
        expected = produce(admin, agents)
        archive = Path(directory, "voter.backup")
        muster(voter, "backup", str(archive))
        save_voter(voter, expected, output)
        (output / left.name).mkdir()
        for file in data_directory(left).iterdir():
            shutil.copyfile(file, output / left.name / file.name)
        for file in (archive, *map(identity_of, agents)):
            shutil.copyfile(file, output / file.name)
        shutil.copyfile(admin.key, output / "admin-key")


if __name__ == "__main__":
    record(output_argument(__doc__))

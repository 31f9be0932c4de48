"""Records two hosts whose journals have the call log of a hook with only = "leader".

    MUSTERD=RELEASE/musterd MUSTER=RELEASE/muster PYTHONPATH=tests/interop \\
        python3 -B tests/compat/call_log_data.py OUTPUT

OUTPUT must not exist. data/234ac6db was recorded from that commit and must never be replaced. Its keys were made for
the recording and protect nothing. The hosts are invited, have no voters, and were killed.

    alive-peer/      the usual leader, which ran the hook for `deploy v1` and was down for all later events
    standby/         the next leader, which ran it for two failures and `deploy v2`, and was killed during `deploy v3`
    NAME.identity    their identities
    expected.json    what the release reported

As in lock_service_data.py, the agents' clocks are set to the day of the recording. Do not record while the
compatibility tests are running.
"""
import contextlib
import json
import shutil
import tempfile
import time
from pathlib import Path
from typing import Any

from harness.enrolment import form_enrolled, identity_of
from harness.recorder import hook
from invited_data import report
from record_data import RecordedAgent, output_argument, wait_for_hook
from stored_data import data_directory, muster

FIXTURE = Path(__file__).resolve().parent / "data/234ac6db"


def hook_config(command: str) -> str:
    return hook("page", "user:deploy, member-failed", shell=command, only="leader", timeout="10m")


def kill_when_saved(agent: RecordedAgent) -> dict[str, Any]:
    """Returns the agent's last report."""
    time.sleep(16)  # No command waits until the members and events are written to state.db.
    expected = report(agent)
    agent.kill()
    return expected


def produce(leader: RecordedAgent, standby: RecordedAgent, failed: RecordedAgent) -> dict[str, Any]:
    form_enrolled([leader, standby, failed])
    muster(leader, "kv", "put", "release", "v42", "--wait")
    muster(leader, "event", "deploy", "v1")
    wait_for_hook(standby, "page", skipped=1, waiting=0)
    expected = {leader.name: kill_when_saved(leader)}
    failed.kill()
    wait_for_hook(standby, "page", done=2, waiting=0)
    muster(standby, "event", "deploy", "v2")
    wait_for_hook(standby, "page", done=3, waiting=0)
    Path(standby.directory, "hold").touch()
    muster(standby, "event", "deploy", "v3")
    wait_for_hook(standby, "page", running=1)
    return expected | {standby.name: kill_when_saved(standby)}


def record(output: Path) -> None:
    config = hook_config("while [ -e hold ]; do sleep 0.1; done")
    with tempfile.TemporaryDirectory() as directory, contextlib.ExitStack() as stack:
        agents = [RecordedAgent(name, directory, profile="lan", config=config)
                  for name in ("alive-peer", "standby", "failed-peer")]
        for agent in agents:
            stack.callback(agent.stop)
            (data_directory(agent) / "keyring").unlink()  # The key comes from the host list.
        expected = produce(*agents)
        for agent in agents[:2]:
            shutil.copytree(data_directory(agent), output / agent.name)
            shutil.copyfile(identity_of(agent), output / identity_of(agent).name)
        (output / "expected.json").write_text(json.dumps(expected, indent=1) + "\n")


if __name__ == "__main__":
    record(output_argument(__doc__))

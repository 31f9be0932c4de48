"""Records journals that have the markers for a forgotten member and for a call that became a dead letter.

    MUSTERD=RELEASE/musterd MUSTER=RELEASE/muster PYTHONPATH=tests/interop \\
        python3 -B tests/compat/marker_data.py OUTPUT

OUTPUT must not exist. The folders that cases_marker_data.py names were recorded from those commits and must never be
replaced. Their keys were made for the recording and protect nothing. The hosts have no voters, and were killed.

    alive-peer/      the usual leader, which was down for all events
    standby/         the next leader, with dead letters for `deploy v1` and two failures, one of them overtaken
    newcomer/        a host of another cluster, which saw `left-peer` leave and forgot `voter` at its next start
    NAME.identity    the identities of the first two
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
from record_data import RecordedAgent, output_argument, wait_for, wait_for_hook
from stored_data import data_directory, muster


def hooks_config(command: str) -> str:
    return (hook("deploy", "user:deploy", shell=command, only="leader", retries=0)
            + hook("notify", "member-failed, member-join", shell=command, retries=0))


def kill_when_saved(agent: RecordedAgent) -> dict[str, Any]:
    """Returns the agent's last report."""
    time.sleep(16)  # No command waits until the members and events are written to state.db.
    expected = {"history": muster(agent, "history"), "dead": muster(agent, "hooks", "list", "--dead")}
    agent.kill()
    return expected


def produce_dead_letters(leader: RecordedAgent, standby: RecordedAgent, failed: RecordedAgent) -> dict[str, Any]:
    for agent in (leader, standby, failed):
        (data_directory(agent) / "keyring").unlink()  # The key comes from the host list.
    form_enrolled([leader, standby, failed])
    expected = {leader.name: kill_when_saved(leader)}
    failed.kill()
    wait_for(standby, f"--member={leader.name}=failed", f"--member={failed.name}=failed")
    muster(standby, "event", "deploy", "v1")
    wait_for_hook(standby, "deploy", dead=1, waiting=0)
    wait_for_hook(standby, "notify", dead=2, waiting=0)
    failed.start()
    wait_for(standby, f"--member={failed.name}=alive")
    return expected | {standby.name: kill_when_saved(standby)}


def produce_forgotten(agent: RecordedAgent, left: RecordedAgent, forgotten: RecordedAgent) -> dict[str, Any]:
    agent.start()
    for peer in (left, forgotten):
        peer.start(agent)
    wait_for(agent, "--members=3")
    left.terminate()
    wait_for(agent, f"--member={left.name}=left")
    agent.terminate()
    forgotten.kill()
    return {agent.name: kill_when_saved(agent.start())}


def record(output: Path) -> None:
    config = hooks_config('[ "$MUSTER_EVENT" = member-join ]')
    with tempfile.TemporaryDirectory() as directory, contextlib.ExitStack() as stack:
        agents = {name: RecordedAgent(name, directory, profile="lan", config=config)
                  for name in ("alive-peer", "standby", "failed-peer", "newcomer", "left-peer", "voter")}
        for agent in agents.values():
            stack.callback(agent.stop)
        expected = (produce_dead_letters(agents["alive-peer"], agents["standby"], agents["failed-peer"])
                    | produce_forgotten(agents["newcomer"], agents["left-peer"], agents["voter"]))
        for name in expected:
            shutil.copytree(data_directory(agents[name]), output / name)
            if (identity := identity_of(agents[name])).exists():
                shutil.copyfile(identity, output / identity.name)
        (output / "expected.json").write_text(json.dumps(expected, indent=1) + "\n")


if __name__ == "__main__":
    record(output_argument(__doc__))

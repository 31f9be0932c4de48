"""Records the stored-data fixture from the released programs.

    MUSTERD=RELEASE/musterd MUSTER=RELEASE/muster PYTHONPATH=tests/interop python3 -B tests/compat/record_data.py OUTPUT

OUTPUT must not exist. It receives:

    voter/          the data directory of a voter that was killed, with write-ahead logs that were not checkpointed
    left-peer/      the data directory of a member that left gracefully
    watch.cursor    a `muster watch` cursor in the middle of the voter's history
    expected.json   what the release reported about this data

tests/compat/data/8f1928d was recorded from that commit and must never be replaced. Record a later release into a new
directory. The script needs a C compiler for the clock shim. Do not run it while the compatibility tests are running,
because their agents contact the addresses that it listens on.
"""
import argparse
import base64
import contextlib
import json
import shutil
import subprocess
import tempfile
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from harness.agents import BINARIES, ENVIRONMENT, MusterAgent, command_in
from harness.machine import Clock
from harness.waiting import check_equal, wait_until
from stored_data import (ADDRESSES, CENTURY, DEAD_HOOK, PORT, TIMEOUT, WAITING_HOOK, agent_on_copy, data_directory,
                         hook_calls, hook_status, members, muster, voter_config)

# The agents' clocks are set back to 2020-01-01. A stored retry time is then in the past on every machine that runs the
# tests, and the fixture is years old from the start.
RECORDED_AT = 1577836800
CLOCK_OFFSET = RECORDED_AT - int(time.time())

KEYS = [base64.b64encode(key).decode()
        for key in (b"test-key-16bytes", b"test-key-of-32-bytes-not-secret!", b"test-key-24-bytes-public")]
ONCE_KEYS = ["backup-2020-01-01", "migrate-schema"]

# Succeeds until the file `hold` exists. It then fails once, and later calls block until the file is removed.
WAITING_COMMAND = ("[ -e hold ] || exit 0; [ -e failed ] || { touch failed; exit 1; }; "
                   "while [ -e hold ]; do sleep 0.1; done")
DEAD_COMMAND = 'echo "cannot deliver $MUSTER_EVENT"; exit 3'


class RecordedAgent(MusterAgent):
    """An agent that listens on its fixture address, has the first test key and runs with the clock set back."""

    def __init__(self, name: str, directory: str, **options: Any) -> None:
        super().__init__(name, ADDRESSES[name], directory, data=True, rpc=False, **options)
        Clock(self).step(CLOCK_OFFSET)
        data_directory(self).mkdir(mode=0o700)
        keyring = data_directory(self) / "keyring"
        keyring.touch(mode=0o600)
        keyring.write_text(json.dumps(KEYS[:1]))

    def command(self, seeds: list[str]) -> list[str]:
        words = [word for word in super().command([]) if not word.startswith("--bind=")]
        return [*words, f"--bind={self.ip}:{PORT}", *(f"--join={seed}:{PORT}" for seed in seeds)]


def wait_for(agent: MusterAgent, *conditions: str) -> None:
    muster(agent, "wait", f"--timeout={TIMEOUT}s", *conditions, timeout=2 * TIMEOUT)


def wait_for_hook(agent: MusterAgent, name: str, **counts: int) -> None:
    wait_until(lambda: counts.items() <= hook_status(agent, name).items(), TIMEOUT,
               lambda: f"hook {name} with {counts}: {hook_status(agent, name)}")


def run_once(voter: MusterAgent, key: str) -> None:
    muster(voter, "run", "--as-leader", "--no-wait", f"--once={key}", f"--lasts={CENTURY}", "--", "true")


def record_cursor(voter: MusterAgent, cursor: Path) -> None:
    """Runs `muster watch` until its cursor has reached the end of the current history."""
    last_seq = muster(voter, "history")[-1]["seq"]
    command = command_in(None, BINARIES["muster"], f"--api={voter.socket}", "watch", "--from=0", f"--cursor={cursor}")
    with subprocess.Popen(command, stdout=subprocess.DEVNULL, env=ENVIRONMENT) as watch:
        try:
            wait_until(lambda: cursor.exists() and json.loads(cursor.read_text())["seq"] >= last_seq, TIMEOUT,
                       "the cursor at the end of the history")
        finally:
            watch.terminate()


def first_run(agents: dict[str, RecordedAgent], output: Path) -> dict[str, Any]:
    """Produces the data that the voter checkpoints when it stops. Returns the report of the member that leaves."""
    voter, leaver = agents["voter"], agents["left-peer"]
    voter.start()
    for name in ("alive-peer", "failed-peer", "left-peer"):
        agents[name].start(voter)
    wait_for(voter, "--members=4", "--leader")
    for arguments in (("install", KEYS[1]), ("install", KEYS[2]), ("use", KEYS[1])):
        # Gossip can miss a member, so retry until every member has confirmed.
        wait_until(lambda: voter.cli("keys", *arguments).returncode == 0, TIMEOUT, f"`keys {arguments[0]}` succeed")
    muster(voter, "tags", "set", "rack=r7", "owner=Zoë")
    run_once(voter, ONCE_KEYS[0])
    for _ in range(3):  # Raise the term above what a voter without state would reach.
        muster(voter, "leader", "resign", "--hold-off=1ms")
        wait_for(voter, "--leader")
    muster(voter, "event", "deploy", "v1, already delivered")
    wait_for_hook(voter, WAITING_HOOK, done=1)
    muster(voter, "event", "alert", "disk full")

    muster(leaver, "tags", "set", "retired=yes")
    report = {"drain": muster(leaver, "drain", "on")[0], "self": members(leaver)[leaver.name]}
    check_equal(leaver.leave(), 0, "exit code after leaving")
    wait_for_hook(voter, DEAD_HOOK, dead=2)
    record_cursor(voter, output / "watch.cursor")
    check_equal(voter.terminate(), 0, "exit code after SIGTERM")
    return report


def second_run(agents: dict[str, RecordedAgent]) -> dict[str, Any]:
    """Produces the data that stays in the write-ahead logs, kills the voter and returns its last report."""
    voter = agents["voter"].start()
    wait_for(voter, "--members=3", "--leader")
    run_once(voter, ONCE_KEYS[1])
    leader = muster(voter, "leader")[0]
    muster(voter, "tags", "set", "build=42")
    Path(voter.directory, "hold").touch()
    muster(voter, "event", "deploy", "v2")
    muster(voter, "event", "deploy", "-", input="v3 \x00\udcff\nsecond line")
    muster(voter, "event", "alert", "fan stopped")
    agents["failed-peer"].kill()
    wait_for(voter, "--member=failed-peer=failed")
    muster(voter, "drain", "on", "--for=300d")
    wait_for_hook(voter, DEAD_HOOK, dead=3)
    wait_for_hook(voter, WAITING_HOOK, failed=1, running=1)
    time.sleep(5)  # The ring settles for 3 s and state.db is written within 0.5 s. No command waits for the latter.
    history = muster(voter, "history")
    report = {
        "members": members(voter),
        "members_at_end": members(voter, f"--at={history[-1]['seq']}"),
        "drain": muster(voter, "drain", "status")[0],
        "history": history,
        "dead": muster(voter, "hooks", "list", "--dead"),
        "leader": leader,
        "voters": muster(voter, "voters", "list")[0],
        "once_keys": ONCE_KEYS,
        "keys": muster(voter, "keys", "list")[0],
    }
    check_equal(muster(voter, "history"), history, "the history must not change while it is recorded")
    voter.kill()
    return report


@contextlib.contextmanager
def reopened(name: str, output: Path) -> Iterator[MusterAgent]:
    """Runs the release on a copy of a data directory that was just recorded."""
    with tempfile.TemporaryDirectory() as directory:
        agent = agent_on_copy(name, "127.19.1.1", directory, output)
        try:
            yield agent.start()
        finally:
            agent.stop()


def record_leaver_history(output: Path) -> list[dict[str, Any]]:
    """Returns the stored history of the member that left, including the changes that it wrote while leaving."""
    with reopened("left-peer", output) as agent:
        starts = wait_until(lambda: [change for change in muster(agent, "history") if change["event"] == "start"][1:],
                            TIMEOUT, "the second start in the history")
        return [change for change in muster(agent, "history") if change["seq"] < starts[0]["seq"]]


def record_hook_calls(output: Path, last_seq: int) -> dict[str, Any]:
    """Returns the calls that the release makes for the voter's waiting and dead deliveries."""
    with reopened("voter", output) as voter:
        muster(voter, "hooks", "replay", DEAD_HOOK, "--all")
        for name in (WAITING_HOOK, DEAD_HOOK):
            wait_for_hook(voter, name, done=3, waiting=0, running=0)
        return {name: hook_calls(voter, name, last_seq) for name in (WAITING_HOOK, DEAD_HOOK)}


def record(output: Path) -> None:
    output.mkdir()
    with tempfile.TemporaryDirectory() as directory, contextlib.ExitStack() as stack:
        agents = {"voter": RecordedAgent("voter", directory, config=voter_config(WAITING_COMMAND, DEAD_COMMAND),
                                         extra=["--expect=1"])}
        for name, role in (("alive-peer", "web"), ("failed-peer", "cache"), ("left-peer", "batch")):
            agents[name] = RecordedAgent(name, directory, tags={"role": role})
        for agent in agents.values():
            stack.callback(agent.stop)
        expected = {"left-peer": first_run(agents, output), "voter": second_run(agents)}
        for name in expected:
            (output / name).mkdir()
            for file in data_directory(agents[name]).iterdir():
                shutil.copyfile(file, output / name / file.name)  # Drops mode 0600, so any user can run the tests.
    expected["left-peer"]["history"] = record_leaver_history(output)
    expected["voter"]["hook_calls"] = record_hook_calls(output, expected["voter"]["history"][-1]["seq"])
    (output / "expected.json").write_text(json.dumps(expected, indent=1) + "\n")


def save_voter(voter: MusterAgent, expected: dict[str, Any], output: Path) -> None:
    """Kills the voter, and writes a fixture that consists of its data directory and its report."""
    voter.kill()
    (output / "voter").mkdir(parents=True)
    for file in data_directory(voter).iterdir():
        shutil.copyfile(file, output / "voter" / file.name)
    (output / "expected.json").write_text(json.dumps(expected, indent=1) + "\n")


def output_argument(description: str | None) -> Path:
    """Returns the directory that the command line names."""
    parser = argparse.ArgumentParser(description=description, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("output", metavar="OUTPUT", type=Path, help="the directory to create")
    output: Path = parser.parse_args().output.resolve()
    if output.exists():
        parser.error(f"{output} already exists; a recorded fixture is never overwritten")
    return output


if __name__ == "__main__":
    record(output_argument(__doc__))

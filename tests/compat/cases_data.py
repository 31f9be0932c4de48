"""The current build must open everything that 8f1928d stored.

Each case opens a copy of data/8f1928d and compares the result with what the release reported (expected.json).
New JSON fields and hook variables are allowed. If a case fails, fix the build; never record the fixture again.
"""
import contextlib
import json
import shutil
import socket
import sqlite3
import subprocess
import time
from datetime import datetime, timedelta
from pathlib import Path

from harness.agents import BINARIES, ENVIRONMENT, PORT, command_in
from harness.cases import case
from harness.machine import Clock
from harness.waiting import check, check_equal, wait_until
from stored_data import (DEAD_HOOK, FIXTURE, TIMEOUT, WAITING_HOOK, agent_on_copy, checksum, data_directory, hook_calls,
                         hook_status, members, muster)

FIXTURE_SHA256 = "7c6ea957ff83354047da7ab2cd9613e7ef7d180e1d3904e4941793227bd5fd1c"
EXPECTED = json.loads((FIXTURE / "expected.json").read_text())
VOTER = EXPECTED["voter"]
LAST_SEQ = VOTER["history"][-1]["seq"]


def prepare(run, name="voter"):
    cluster = run.cluster()
    agent = agent_on_copy(name, cluster.address(), cluster.directory)
    cluster.agents.append(agent)
    return agent


def check_includes(seen, wanted, what):
    """Checks that `seen` equals `wanted`, except that its objects may have more fields. Tags must match exactly."""
    if isinstance(wanted, dict) and isinstance(seen, dict) and not what.endswith(".tags"):
        for key, value in wanted.items():
            check(key in seen, f"{what} lacks {key!r}, which the release reported as {value!r}")
            check_includes(seen[key], value, f"{what}.{key}")
    elif isinstance(wanted, list) and isinstance(seen, list):
        for index, (item, value) in enumerate(zip(seen, wanted)):
            check_includes(item, value, f"{what}[{index}]")
        check(len(seen) == len(wanted), f"{what} has {len(seen)} entries, but the release reported {len(wanted)}")
    else:
        check_equal(seen, wanted, f"{what} differs from what the release reported")


def check_same_time(seen, wanted, what):
    """Compares two stored timestamps. The agent converts them through its monotonic clock, which adds jitter."""
    check(abs(datetime.fromisoformat(seen) - datetime.fromisoformat(wanted)) < timedelta(seconds=2),
          f"{what} is {seen}, but the release reported {wanted}")


def pick(report, *keys):
    return {key: report[key] for key in keys}


def user_tags(member):
    """Returns a member's tags without the reserved tag, which the agent computes at each start."""
    return {key: value for key, value in member["tags"].items() if key != "muster"}


def check_history(agent, recorded):
    """Checks that the history begins with the recorded changes and continues without a gap in its numbering."""
    def continued():
        history = muster(agent, "history")
        check_includes(history[:len(recorded)], recorded, "history")
        return history[len(recorded):] and history

    history = wait_until(continued, TIMEOUT, "a new change after the recorded history")
    check_equal([change["seq"] for change in history], list(range(1, len(history) + 1)), "history numbers")
    check_equal(history[len(recorded)]["event"], "start", "the first change after the recorded history")


def wait_for_leadership(agent):
    wait_until(lambda: agent.cli("leader", "--am-i").returncode == 0, TIMEOUT,
               lambda: f"the stored voter become leader: {agent.cli('--format=json', 'leader').stdout}")


def check_hook_calls(agent, name):
    wait_until(lambda: hook_status(agent, name)["waiting"] == hook_status(agent, name)["running"] == 0, TIMEOUT,
               lambda: f"hook {name} finish its deliveries: {hook_status(agent, name)}")
    calls, recorded = hook_calls(agent, name, LAST_SEQ), VOTER["hook_calls"][name]
    check_equal([call["seq"] for call in calls], [call["seq"] for call in recorded], f"changes given to hook {name}")
    check_includes(calls, recorded, f"calls of hook {name}")


@case()
def stored_data_fixture_is_the_one_that_the_release_wrote(run):
    advice = "The fixture must stay as the release wrote it; restore tests/compat/data from Git"
    copy = shutil.copytree(FIXTURE, Path(run.directory, "fixture"))  # SQLite modifies a database when it opens it.
    for file in ("voter/state.db", "voter/journal.db", "left-peer/state.db", "left-peer/journal.db"):
        with contextlib.closing(sqlite3.connect(copy / file)) as database:
            check_equal(database.execute("PRAGMA user_version").fetchone()[0], 2, f"version of {file}. {advice}")
    election = (copy / "voter/election.state").read_bytes()
    for slot in (election[:4096], election[4096:]):
        check_equal(slot[:16], b"muster-election\x01", f"version of election.state. {advice}")

    # A newer build can change what it writes without changing a version, so pin the bytes too.
    check_equal(checksum(FIXTURE), FIXTURE_SHA256, f"checksum of the fixture. {advice}")


@case()
def stored_data_opens_twice_without_damage(run):
    agent = prepare(run)
    for _ in range(2):  # The second start reads what the current build made of the files.
        agent.start()
        muster(agent, "history")
        check_equal([file.name for file in data_directory(agent).glob("*damaged*")], [], "files set aside as damaged")
        check_history(agent, VOTER["history"])
        check_equal(sorted(members(agent)), sorted(VOTER["members"]), "member names")
        check_equal(agent.terminate(), 0, "exit code after SIGTERM")
    check_equal([line for line in agent.log().splitlines() if "[ERR" in line or "damaged" in line], [], "logged errors")


@case()
def stored_data_keeps_members(run):
    seen, recorded = members(prepare(run).start()), VOTER["members"]
    check_equal(sorted(seen), sorted(recorded), "member names")
    fields = ("addr", "port", "tags", "incarnation")
    for name in ("failed-peer", "left-peer"):
        check_includes(seen[name], pick(recorded[name], "status", *fields), name)
        check_same_time(seen[name]["since"], recorded[name]["since"], f"{name}.since")
    # A member that was alive is reported as failed, as of this start, until it answers.
    check_includes(seen["alive-peer"], pick(recorded["alive-peer"], *fields) | {"status": "failed"}, "alive-peer")
    check(seen["alive-peer"]["since"] > VOTER["history"][-1]["time"],
          f"alive-peer was stored as alive but is reported as failed since {seen['alive-peer']['since']}")
    check(seen["voter"]["incarnation"] > recorded["voter"]["incarnation"],
          f"the agent's incarnation {seen['voter']['incarnation']} is not above {recorded['voter']['incarnation']}")


@case()
def stored_data_rejoins_a_remembered_member_with_the_stored_key(run):
    agent = prepare(run)
    agent.extra.clear()  # The peer replies to the advertised address, so advertise the one that the agent binds.
    primary = next(iter(VOTER["keys"]["primary_keys"]))
    peer = run.cluster().add("muster", name="alive-peer", config=f'encrypt_key = "{primary}"\n')
    Path(peer.config).chmod(0o600)
    # Concurrent runs cannot share the recorded address, so point the copy at an address that this case owns.
    with contextlib.closing(sqlite3.connect(data_directory(agent) / "state.db")) as database, database:
        database.execute("UPDATE members SET ip = ?, port = ? WHERE name = ?",
                         (socket.inet_aton(peer.ip), PORT, peer.name.encode()))
    peer.start()
    agent.start()
    wait_until(lambda: "voter" in peer.table(), TIMEOUT, "the agent contact its remembered peer without seeds")
    check_equal(peer.table()["voter"][3], user_tags(VOTER["members"]["voter"]), "tags that the peer received")


@case()
def stored_data_keeps_live_tags(run):
    agent = prepare(run).start()
    check_equal(user_tags(members(agent)["voter"]), user_tags(VOTER["members"]["voter"]), "the agent's tags")


@case()
def stored_data_keeps_a_timed_drain(run):
    agent = prepare(run)
    # The drain ended long ago, so set the agent's clock to a minute after the recording.
    recorded_at = datetime.fromisoformat(VOTER["history"][-1]["time"]).timestamp()
    Clock(agent).step(round(recorded_at + 60 - time.time()))
    agent.start()
    drain = json.loads(agent.cli("--format=json", "drain", "status").stdout)
    check(drain["draining"] and drain["until"], f"the drain is {drain}, was {VOTER['drain']}")
    check_same_time(drain["until"], VOTER["drain"]["until"], "the end of the drain")


@case()
def stored_data_keeps_history_and_continues_its_numbering(run):
    agent = prepare(run).start()
    check_history(agent, VOTER["history"])
    check_includes(members(agent, f"--at={LAST_SEQ}"), VOTER["members_at_end"], f"members --at {LAST_SEQ}")

    muster(agent, "event", "after-upgrade")
    new = wait_until(lambda: [change for change in muster(agent, "history") if change.get("name") == "after-upgrade"],
                     TIMEOUT, "a new user event in the history")[0]
    newest = max(change["ltime"] for change in VOTER["history"] if change["event"] == "user")
    check(new["ltime"] > newest, f"a new event has Lamport time {new['ltime']}, but the release had reached {newest}")


@case()
def stored_data_runs_waiting_deliveries(run):
    check_hook_calls(prepare(run).start(), WAITING_HOOK)


@case()
def stored_data_lists_and_replays_dead_deliveries(run):
    agent = prepare(run).start()
    check_includes(muster(agent, "hooks", "list", "--dead"), VOTER["dead"], "dead deliveries")
    check_equal(hook_calls(agent, DEAD_HOOK, LAST_SEQ), [], "calls for dead deliveries before the replay")
    muster(agent, "hooks", "replay", DEAD_HOOK, *(str(letter["seq"]) for letter in VOTER["dead"]))
    check_hook_calls(agent, DEAD_HOOK)
    check_equal(muster(agent, "hooks", "list", "--dead"), [], "dead deliveries after the replay")


@case()
def stored_data_keeps_the_voter_and_its_term(run):
    agent = prepare(run).start()
    wait_for_leadership(agent)
    leader = muster(agent, "leader")[0]
    check_includes(leader, pick(VOTER["leader"], "cluster_id", "leader", "mode", "fenced"), "leader")
    check(leader["term"] > VOTER["leader"]["term"],
          f"the new term {leader['term']} is not above the stored term {VOTER['leader']['term']}")
    check_includes(muster(agent, "voters", "list")[0], pick(VOTER["voters"], "target", "voters"), "voters list")


@case()
def stored_data_does_not_run_a_used_once_key_again(run):
    agent = prepare(run).start()
    wait_for_leadership(agent)

    def run_once(key):
        done = agent.cli("run", "--as-leader", "--no-wait", f"--once={key}", "--", "echo", "ran")
        return done.returncode, done.stdout

    # A new key goes first and last. Exit code 4 in between then means that the key was used, not that nobody leads.
    check_equal(run_once("new-key"), (0, "ran\n"), "exit code and output for a new key")
    for key in VOTER["once_keys"]:
        check_equal(run_once(key), (4, ""), f"exit code and output for the used key {key}")
    check_equal(run_once("another-new-key"), (0, "ran\n"), "exit code and output for a new key")


@case()
def stored_data_keeps_the_keyring(run):
    keys = muster(prepare(run).start(), "keys", "list")[0]
    for field in ("keys", "primary_keys"):
        check_equal(sorted(keys[field]), sorted(VOTER["keys"][field]), f"{field} in `muster keys list`")


@case()
def stored_data_resumes_a_watch_after_its_cursor(run):
    agent = prepare(run).start()
    cursor = Path(shutil.copyfile(FIXTURE / "watch.cursor", Path(agent.directory, "watch.cursor")))
    position = json.loads(cursor.read_text())["seq"]
    output = Path(agent.directory, "watch.out")

    def printed():
        return [json.loads(line) for line in output.read_text().split("\n")[:-1]]

    command = command_in(None, BINARIES["muster"], f"--api={agent.socket}", "--format=json", "watch",
                         f"--cursor={cursor}")
    with output.open("w") as file, subprocess.Popen(command, stdout=file, env=ENVIRONMENT) as watch:
        try:
            wait_until(lambda: watch.poll() is not None or any(line.get("seq", 0) > LAST_SEQ or "gap" in line
                                                               for line in printed()),
                       TIMEOUT, lambda: f"the watch pass change {LAST_SEQ}: {printed()}")
            check_equal(watch.poll(), None, "`muster watch` exited")
        finally:
            watch.terminate()
    remaining = [change for change in VOTER["history"] if change["seq"] > position]
    lines = printed()[:len(remaining) + 1]
    check_equal([line.get("seq", line) for line in lines], list(range(position + 1, LAST_SEQ + 2)),
                "changes that the watch printed")
    check_includes(lines[:-1], remaining, "watch output")


@case()
def stored_data_of_a_member_that_left_gracefully_is_kept(run):
    agent, recorded = prepare(run, "left-peer").start(), EXPECTED["left-peer"]
    check_history(agent, recorded["history"])
    check_includes(json.loads(agent.cli("--format=json", "drain", "status").stdout), recorded["drain"], "drain")
    seen = members(agent)
    check_equal(user_tags(seen["left-peer"]), {"retired": recorded["self"]["tags"]["retired"]}, "live tags")
    check_equal(sorted(seen), ["left-peer"], "members of an agent that left and must not rejoin by itself")

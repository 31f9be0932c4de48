"""The current build must honour the markers in the journals that releases stored. See marker_data.py."""
import json
import shutil
import sqlite3
from collections.abc import Callable
from contextlib import closing
from pathlib import Path
from typing import Any

from cases_data import check_includes
from harness.agents import MusterAgent
from harness.background import Background
from harness.cases import Run, case
from harness.cluster import Cluster
from harness.enrolment import Admin, form_enrolled, identity_of
from harness.machine import Clock
from harness.recorder import Recorder
from harness.waiting import check, check_equal, wait_until
from marker_data import hooks_config
from record_data import CLOCK_OFFSET, wait_for_hook
from stored_data import TIMEOUT, checksum, copy_data, data_directory, hook_status, muster

FIXTURE_SHA256 = {"77ef786f": "e2a95276ae44dc8ca5276cea9f2437de78662d14cfddc4ba3256a3c80b640afb",
                  "d49eb274": "acf27553882872de7523dbe20846eab16fc3c0f11d68340b36775da73e219ac9",
                  "089bf901": "7e899b9233fb2d77fb1f80989c7cb62feedabc7ad8865b5ff9a07ee29f5527e3",
                  "70fead42": "588fdfce50c1cc21d1ec07a737327db2860f04fe5029ae8f4897227ed889bb02",
                  "62f54099": "4b3ebd7b3d83eb2ed042202bc756605496e4c97806b0dd9c047f2951ef90de5c",
                  "7fb3540b": "5c45ba70d5aa999dfbb49446bfcd3daa64e764f0f645d5e6ddf20f5983aea333",
                  "54a83b08": "7e4e22b3727cb1c6ff99e9bff2029b18608a1f2881033bf11e0f45ab479e2e17",
                  "a70cf67e": "5b767c941dbb1e86788feea974e2564b82e1d3e7bc223fa761f2bba18344c55f",
                  "41f83263": "6a110bec2ef62ee4b80b5719a554b965b739409cb07fedad60a8f69720a41304",
                  "a82bd586": "e7f4d6a8ba60f1df9094fe1e7673fd2d96268f4c48f2297fdd38d83393caeb11",
                  "b4921144": "e30043edf00fa20574987ba31f2f43e58bb029649ba5cc666c55645d1e534d77",
                  "e8610937": "257a36d77f500de0c9ab6d9bc4c2f2f091c6ee32c98ca6947035b135472dc400"}
FixtureCase = Callable[[Run, Path], None]


def case_for_each_fixture(**options: Any) -> Callable[[FixtureCase], None]:
    """Like `case`, but adds one case per release, whose name starts with stored_data_of_COMMIT."""
    def mark(function: FixtureCase) -> None:
        for commit in FIXTURE_SHA256:
            def with_fixture(run: Run, commit: str = commit) -> None:
                function(run, Path(__file__).resolve().parent / "data" / commit)
            with_fixture.__name__ = f"stored_data_of_{commit}_{function.__name__}"
            case(**options)(with_fixture)
    return mark


def reports_in(fixture: Path) -> dict[str, Any]:
    return json.loads((fixture / "expected.json").read_text())


def host_on_copy(fixture: Path, cluster: Cluster, name: str) -> MusterAgent:
    """Returns the host ten minutes later, at a new address. Its hooks now succeed."""
    config = hooks_config(Recorder(cluster.directory, f"{name}.calls").shell)
    agent = cluster.add("muster", name, config=config, data=True, profile="lan")
    copy_data(fixture / name, agent)
    if (identity := fixture / identity_of(agent).name).exists():
        shutil.copyfile(identity, identity_of(agent))
        identity_of(agent).chmod(0o600)
        Admin.use_identity(agent)
    Clock(agent).step(CLOCK_OFFSET + 600)
    return agent


def events_of_calls(agent: MusterAgent, hook: str) -> list[str]:
    return [call["MUSTER_EVENT"].decode() for call in Recorder(agent.directory, f"{agent.name}.calls").calls(hook)]


@case_for_each_fixture()
def is_the_one_that_the_release_wrote(run: Run, fixture: Path) -> None:
    check_equal(checksum(fixture), FIXTURE_SHA256[fixture.name],
                "checksum of the fixture; restore tests/compat/data from Git")


@case_for_each_fixture()
def keeps_the_history_and_the_dead_letters_across_two_starts(run: Run, fixture: Path) -> None:
    cluster = run.cluster()
    for agent in [host_on_copy(fixture, cluster, name) for name in reports_in(fixture)] * 2:
        expected = reports_in(fixture)[agent.start().name]
        check_includes(muster(agent, "history")[:len(expected["history"])], expected["history"], "history")
        check_includes(muster(agent, "hooks", "list", "--dead"), expected["dead"], "dead letters")
        for pattern in ("*damaged*", "data-loss"):
            check_equal([file.name for file in data_directory(agent).glob(pattern)], [], "signs of lost data")
        agent.kill()


@case_for_each_fixture()
def has_an_overtaken_letter_whose_replay_is_followed_by_the_join(run: Run, fixture: Path) -> None:
    standby = host_on_copy(fixture, run.cluster(), "standby").start()
    [overtaken] = [letter["seq"] for letter in reports_in(fixture)["standby"]["dead"] if "overtaken_by" in letter]
    muster(standby, "hooks", "replay", "notify", str(overtaken))
    wait_until(lambda: events_of_calls(standby, "notify")[:2] == ["member-failed", "member-join"], TIMEOUT,
               lambda: f"the failure and then the join: {events_of_calls(standby, 'notify')}")


@case_for_each_fixture(budget=150)
def has_a_call_log_that_names_the_host_with_the_dead_letter(run: Run, fixture: Path) -> None:
    cluster = run.cluster()
    leader, standby = (host_on_copy(fixture, cluster, name) for name in ("alive-peer", "standby"))
    leader.start(standby.start())
    wait_until(lambda: hook_status(leader, "deploy").get("last_skipped"), 3 * TIMEOUT, "the missed event", every=0.25)
    wait_for_hook(leader, "deploy", waiting=0)
    skipped = hook_status(leader, "deploy")["last_skipped"]
    check("dead letter on standby" in skipped, f"the reason for the skip: {skipped}")
    check_equal(events_of_calls(leader, "deploy") + events_of_calls(standby, "deploy"), [], "the calls")


@case_for_each_fixture()
def reports_a_forgotten_member_only_to_a_watch_of_failures(run: Run, fixture: Path) -> None:
    agent = host_on_copy(fixture, run.cluster(), "newcomer").start()
    muster(agent, "event", "end")

    def leaves(on: str) -> list[str]:
        watch = Background.muster(run, agent, "--format=json", "watch", "--from=1", f"--on={on},user")
        wait_until(lambda: '"user"' in watch.output(), TIMEOUT, watch.output)
        changes = map(json.loads, watch.output().splitlines())
        return [change["member"] for change in changes
                if change["event"] == "member-leave" and change["member"] != agent.name]

    check_equal(leaves("member-leave"), ["left-peer"], "the leaves alone")
    check_equal(leaves("member-leave,member-failed"), ["left-peer", "voter"], "the leaves, with failures")


@case()
def stored_data_of_7fb3540b_keeps_its_record_of_the_identity(run: Run) -> None:
    agent = host_on_copy(Path(__file__).resolve().parent / "data/7fb3540b", run.cluster(), "standby")

    def record() -> list[tuple[bytes]]:
        with closing(sqlite3.connect(data_directory(agent) / "state.db")) as database:
            return database.execute("SELECT state FROM former_events").fetchall()

    stored = record()
    check_equal(len(stored), 1, "the rows that the release wrote")
    agent.start().terminate()
    # The first run appends one field, a MessagePack `true`, which says that the record covers the whole journal.
    migrated = [(stored[0][0] + b"\xc3",)]
    check_equal(record(), migrated, "the rows after a run")
    agent.start().terminate()
    check_equal(record(), migrated, "the rows after a second run")


# The snapshots of 0.5.5 have no record of the identity.
WITHOUT_IDENTITY = Path(__file__).resolve().parent / "data/62f54099"


def user_events(agent: MusterAgent) -> list[str]:
    return [change["name"] for change in muster(agent, "history") if change["event"] == "user"]


@case(budget=120)
def stored_data_of_62f54099_still_offers_the_event_that_a_peer_missed(run: Run) -> None:
    cluster = run.cluster()
    peer, host = (host_on_copy(WITHOUT_IDENTITY, cluster, name) for name in ("alive-peer", "standby"))
    peer.start(host.start())
    wait_until(lambda: user_events(peer) == ["deploy"], 3 * TIMEOUT, lambda: f"the event: {user_events(peer)}")


@case(budget=120)
def stored_data_of_62f54099_brings_no_event_to_the_cluster_that_enrols_it(run: Run) -> None:
    cluster = run.cluster()
    host, first = host_on_copy(WITHOUT_IDENTITY, cluster, "standby"), cluster.add("muster", data=True, profile="lan")
    Clock(first).step(CLOCK_OFFSET + 600)
    form_enrolled([first]).enrol(first, host, "--force").start()
    muster(host, "wait", f"--member={first.name}=alive", "--timeout=60s")
    muster(host, "join", "--replay", first.ip)  # A join exchanges the buffered events.
    muster(host, "event", "end")
    wait_until(lambda: "end" in user_events(first), TIMEOUT, "the new event")
    check_equal(user_events(first), ["end"], "the events in the new cluster")

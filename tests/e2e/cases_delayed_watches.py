"""Watches while the agent's disk is full or hangs."""
import json
import pathlib

from cases_clients import muster
from harness.background import Background
from harness.cases import case
from harness.enrolment import succeeds
from harness.machine import Disk, Syncs
from harness.recorder import hook
from harness.waiting import check, check_equal, wait_until


def fill(agent, disk):
    def is_full():
        succeeds(agent, "event", "filler")
        agent.cli("history")
        return "cannot write" in agent.cli("info").stdout

    disk.fill()
    wait_until(is_full, 30, "a failed write of the journal")


def is_delay(news):
    return news is not None and "Gap" in news and news["Gap"]["To"] == news["Gap"]["From"] - 1


@case(budget=150, needs=("muster", "root"))
def a_watch_learns_that_a_full_disk_delays_its_events_and_gets_each_once(run):
    agent = run.cluster().add("muster")
    disk = run.closing(Disk(agent, "4m"))
    agent.start()
    with muster.Watch("user:deploy", path=agent.socket) as watch, muster.Watch("user:other", path=agent.socket) as idle:
        fill(agent, disk)
        for payload in ("1", "2"):
            succeeds(agent, "event", "deploy", payload)
            check(is_delay(watch.next(20)), f"a delay for event {payload}")
        check_equal(watch.next(2), None, "a repetition without a new event")
        with muster.Watch("user:deploy", watch.cursor, path=agent.socket) as resumed:
            check(is_delay(resumed.next(20)), "a delay for a resumed watch")
        disk.free()
        check_equal([watch.next(70)["Payload"] for _ in range(2)], ["1", "2"], "the delayed events")
        check_equal((watch.next(1), idle.next(1)), (None, None), "further news")


@case(budget=150, needs=("muster", "root"))
def muster_watch_reports_a_delay_and_resyncs_only_a_command_that_can_take_it(run):
    cluster = run.cluster()
    agent = cluster.add("muster")
    disk = run.closing(Disk(agent, "4m"))
    peer = cluster.add("muster").start(agent.start())
    cluster.converge()
    runs = {on: pathlib.Path(run.directory, on.rstrip("*") + ".runs") for on in ("member-*", "member-failed")}
    for on, path in runs.items():
        path.touch()
        Background.muster(run, agent, "watch", f"--on={on},user:ready", "--from=0", "--", "sh", "-c",
                          f'echo $MUSTER_EVENT $MUSTER_KEY $(cut -f1) >>{path}')
    printing = Background.muster(run, agent, "watch", "--on=member-failed,user:ready", "--from=0", "--json")

    def lines(on, event):
        return [line.split()[1:] for line in runs[on].read_text().splitlines() if line.split()[0] == event]

    def printed():
        return [json.loads(line) for line in printing.output().splitlines()]

    succeeds(agent, "event", "ready")
    wait_until(lambda: printed() and all(lines(on, "user") for on in runs), 20, "the watches")
    fill(agent, disk)
    peer.kill()
    wait_until(lambda: [agent.name] in [line[1:] for line in lines("member-*", "resync")], 40,
               runs["member-*"].read_text)
    wait_until(lambda: "gap" in printed()[-1], 20, printing.output)
    disk.free()
    wait_until(lambda: all(lines(on, "member-failed") for on in runs) and "gap" not in printed()[-1], 70, "the events")
    check_equal([line.split()[0] for line in runs["member-failed"].read_text().splitlines()], ["user", "member-failed"],
                "the runs of a command that keeps no member list")
    check_equal([each.get("event", "gap") for each in printed()], ["user", "gap", "member-failed"], "the output")
    keys = [line.split()[1] for line in runs["member-*"].read_text().splitlines()]
    check_equal(len(keys), len(set(keys)), f"the different keys in {keys}")


@case(budget=200, needs=("muster", "root"))
def a_watchs_member_list_is_right_after_a_restart_has_lost_the_delayed_events(run):
    cluster = run.cluster()
    agent = cluster.add("muster")
    disk = run.closing(Disk(agent, "4m"))
    peer = cluster.add("muster").start(agent.start())
    cluster.converge()
    folder = pathlib.Path(run.directory)
    # The first watch stays, and has its cursor on the full disk. The second restarts with the agent.
    cursors = {"stays": pathlib.Path(disk.directory, "cursor"), "restarts": folder / "cursor"}
    script = "if [ $MUSTER_EVENT = user ]; then echo user $MUSTER_SEQ; else echo $MUSTER_EVENT $(cut -f1 | sort); fi"

    def watch(name):
        (folder / name).touch()
        return Background.muster(run, agent, "watch", "--on=member-join,member-leave,member-failed,user:mark",
                                 f"--cursor={cursors[name]}", "--", "sh", "-c",
                                 f"{script} >>{folder / name}")

    def runs(name, event):
        return [line.split()[1:] for line in (folder / name).read_text().splitlines() if line.split()[0] == event]

    def await_resync(*members):
        wait_until(lambda: all(runs(name, "resync")[-1:] == [sorted(members)] for name in cursors), 60,
                   lambda: f"{members} after {[runs(name, 'resync') for name in cursors]}")

    def mark(count):
        succeeds(agent, "event", "mark")
        wait_until(lambda: all(len(runs(name, "user")) == count for name in cursors), 60, "the mark")
        seq = int(runs("stays", "user")[-1][0])
        wait_until(lambda: all(json.loads(path.read_text())["seq"] >= seq for path in cursors.values()), 20, "cursors")

    watches = [watch(name) for name in cursors]
    wait_until(lambda: all(cursor.exists() for cursor in cursors.values()), 20, "the watches")
    mark(1)
    fill(agent, disk)
    peer.kill()
    await_resync(agent.name)
    watches[1].close()
    agent.kill()
    disk.free()
    peer.start()
    agent.start(peer)
    watch("restarts")
    await_resync(agent.name, peer.name)
    mark(2)

    before = [runs(name, "resync") for name in cursors]
    agent.kill()
    agent.start(peer)
    mark(3)
    check_equal([runs(name, "resync") for name in cursors], before, "the resyncs after a restart without a delay")


@case(budget=90, needs="muster")
def a_watch_learns_that_a_hung_disk_delays_its_events(run):
    agent = run.cluster().add("muster", config=hook("synced", "user:never", run=["true"]))  # Hooks make it sync.
    syncs = Syncs(agent)
    agent.start()
    with muster.Watch("user:deploy", path=agent.socket) as watch:
        succeeds(agent, "event", "deploy", "1")
        check_equal(watch.next(20)["Payload"], "1", "the first event")
        syncs.hang()
        Background.muster(run, agent, "event", "deploy", "2")
        check(is_delay(watch.next(40)), "a delay")
        syncs.take(0)
        check_equal(watch.next(30)["Payload"], "2", "the delayed event")

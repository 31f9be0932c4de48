"""Hooks, Serf handlers and watches run only for what has happened."""
import json
from pathlib import Path

from harness.background import Background
from harness.cases import case
from harness.enrolment import succeeds
from harness.journal import history
from harness.recorder import Recorder, hook
from harness.waiting import check, check_equal, wait_until


def wait_for_idle_hooks(agent):
    def is_idle():
        lines = succeeds(agent, "hooks", "status", "--json").stdout.splitlines()
        return not any(json.loads(line)["waiting"] for line in lines)

    wait_until(is_idle, 30, "the end of all hooks")


@case(needs="muster")
def a_full_queue_gives_a_deploy_no_member_list_and_doctor_notes_the_loss(run):
    recorder, gate = Recorder(run.directory), Path(run.directory, "gate")
    script = f"until [ -e {gate} ]; do sleep 0.1; done; {recorder.shell}"
    config = hook("deploy", "user:deploy", queue=2, shell=script) + hook("told", "user,gap", queue=2, shell=script)
    agent = run.cluster().add("muster", data=True, config=config).start()
    for version in range(5):
        succeeds(agent, "event", "deploy", f"v{version}")
    gate.touch()
    wait_until(lambda: [row["event"] for row in history(agent)].count("gap") == 2, 30, "the gaps in the history")
    wait_for_idle_hooks(agent)
    check_equal([call.input for call in recorder.calls("deploy")], [b"v0\n", b"v1\n"], "the deploys")
    check_equal(recorder.calls("told")[-1]["MUSTER_EVENT"], b"resync", "the last event of the hook that selects gap")
    report = agent.cli("doctor").stdout
    check("hook deploy has missed 3 events" in report and "hook told" not in report, report)


@case(needs="muster")
def a_watch_gets_a_resync_only_if_it_keeps_a_list_or_selects_gap(run):
    agent = run.cluster().add("muster", data=True).start()
    succeeds(agent, "event", "deploy")

    def events_after_a_gap(name, on):
        recorder, cursor = Recorder(run.directory, name), Path(run.directory, f"{name}.cursor")
        cursor.write_text(json.dumps({"journal": "another", "seq": 7}))
        Background.muster(run, agent, "watch", f"--on={on}", f"--cursor={cursor}", "--", *recorder.words)
        wait_until(lambda: any(call["MUSTER_EVENT"] == b"user" for call in recorder.calls()), 20, "the user event")
        return [call["MUSTER_EVENT"] for call in recorder.calls()]

    check_equal(events_after_a_gap("fence", "user,member-failed"), [b"user"], "the events without a list")
    check_equal(events_after_a_gap("gap", "user,gap"), [b"resync", b"user"], "the events with gap")
    check_equal(events_after_a_gap("list", "user,member-join")[0], b"resync", "the first event of a list")


@case(needs="muster")
def a_replay_of_all_letters_runs_no_deploy_that_a_newer_one_has_overtaken(run):
    recorder, repaired = Recorder(run.directory), Path(run.directory, "repaired")
    config = hook("deploy", "user:deploy", retries=0, shell=f"test -e {repaired} && {recorder.shell}")
    agent = run.cluster().add("muster", data=True, config=config).start()
    for version in "v1", "v2":
        succeeds(agent, "event", "deploy", version)
    wait_until(lambda: agent.json("hooks", "status")["dead"] == 2, 20, "two dead letters")
    old = next(row["seq"] for row in history(agent) if row["event"] == "user")
    wait_until(lambda: "--all for the others" in agent.cli("doctor").stdout, 30, "the advice of doctor")
    repaired.touch()
    reply = json.loads(succeeds(agent, "hooks", "replay", "deploy", "--all", "--json", code=4).stdout)
    check_equal((reply["replayed"], reply["overtaken"]), (1, [old]), "the reply")
    wait_for_idle_hooks(agent)
    check_equal([call.input for call in recorder.calls()], [b"v2\n"], "the deploys")
    check_equal(agent.json("hooks", "list", "--dead")["seq"], old, "the letter that is left")


@case(budget=90, needs="muster")
def a_written_setting_runs_no_command_on_member_update(run):
    recorders = {kind: Recorder(run.directory, kind) for kind in ("hook", "handler", "watch")}
    handler = f"--event-handler=member-update={recorders['handler'].shell}"
    agent = run.cluster().add("muster", data=True, extra=[handler],
                              config=hook("update", "member-update", run=recorders["hook"].words)).start()
    Background.muster(run, agent, "watch", "--from=0", "--on=member-update", "--", *recorders["watch"].words)

    def updates():
        return [row["seq"] for row in history(agent) if row["event"] == "member-update"]

    def update_after(*command):
        before = updates()
        succeeds(agent, *command)
        seq = wait_until(lambda: updates()[len(before):], 20, f"the update after {command}")[0]
        wait_for_idle_hooks(agent)
        return seq

    real = []
    for command in ("tags", "set", "role=web"), ("data", "set", "route", "a"), ("drain", "on"):
        update_after("kv", "put", "last", command[0])
        real.append(update_after(*command))
    for kind, recorder in recorders.items():
        calls = wait_until(lambda: recorder.calls()[2:] and recorder.calls(), 20, f"three calls of the {kind}")
        check_equal([int(call["MUSTER_SEQ"]) for call in calls], real, f"the updates of the {kind}")


@case(budget=90, needs="muster")
def only_a_serf_handler_gets_its_peers_joins_again_after_each_start(run):
    handler, plain = Recorder(run.directory, "handler"), Recorder(run.directory, "plain")
    cluster = run.cluster()
    peer = cluster.add("muster").start()
    agent = cluster.add("muster", data=True, extra=[f"--event-handler=member-join={handler.shell}"],
                        config=hook("plain", "member-join", whose="others", run=plain.words)).start(peer)
    everyone = sorted(each.name.encode() for each in (agent, peer))

    def joins(recorder):
        # A kill repeats a run that has just ended, with the same key.
        calls = {call["MUSTER_KEY"]: call for call in recorder.calls()}.values()
        return sorted(line.split(b"\t")[0] for call in calls for line in call.input.splitlines())

    def check_joins(starts):
        wait_until(lambda: len(joins(handler)) >= 2 * starts, 30, lambda: f"more joins than {joins(handler)}")
        wait_for_idle_hooks(agent)
        check_equal(joins(handler), sorted(everyone * starts), f"the handler's joins after {starts} starts")

    check_joins(1)
    for starts, stop in enumerate((agent.terminate, agent.kill), 2):
        stop()
        agent.start(peer)
        check_joins(starts)
    check_equal({call["SERF_EVENT"] for call in handler.calls()}, {b"member-join"}, "the handler's events")
    check_equal(joins(plain), [peer.name.encode()], "the joins of an ordinary hook")

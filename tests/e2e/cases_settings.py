"""Settings that the whole cluster shares: `muster kv`, its file, hooks and templates."""
import json
import pathlib
import shutil
import sqlite3
import subprocess

from cases_backup import back_up, restore
from cases_clients import built, muster
from cases_hosts import restart
from cases_http_socket import call, with_socket
from harness.agents import ROOT
from harness.background import Background
from harness.cases import Run, case
from harness.enrolment import Admin, data_of, succeeds
from harness.recorder import hook
from harness.waiting import check, check_equal, holds_for, wait_until
from harness.world import World


def value(agent, key):
    return agent.cli("kv", "get", key, "--default=(absent)").stdout


def wait_for_value(agent, key, expected, seconds=20):
    wait_until(lambda: value(agent, key) == expected, seconds, lambda: f"{expected}, not {value(agent, key)}")


@case(needs="muster")
def a_first_host_knows_at_once_that_there_are_no_settings_unless_it_was_rebuilt_or_restored(run):
    cluster = run.cluster()
    first, second = (cluster.add("muster", data=True) for _ in range(2))
    admin = Admin(first)
    with_socket(first).start()
    check_equal(call(first, "kv-get", Key="key").get("Value"), None, "a key of a new cluster")
    backup = back_up(first)
    admin.enrol(first, second).start()
    succeeds(first, "wait", "--members=2", "--timeout=30s")
    succeeds(first, "kv", "put", "key", "value", "--wait")
    for agent in first, second:
        agent.kill()
    shutil.rmtree(data_of(first))
    check_equal(call(first.start(), "kv-get", 503, Key="key")["Code"], "not-joined", "the answer after a rebuild")
    first.kill()
    check_equal(restore(first, backup).returncode, 0, "the exit code of the restore")
    check_equal(call(first.start(), "kv-get", 503, Key="key")["Code"], "not-joined", "the answer after a restore")


@case(needs="muster")
def a_setting_reaches_every_member_and_outlasts_its_writer(run):
    cluster = run.cluster()
    first, second, writer = agents = cluster.form(*["muster"] * 3, data=True)
    succeeds(first, "kv", "get", "release", code=4)
    check(not (data_of(first) / "kv").exists(), "a file before the first write")
    succeeds(writer, "kv", "put", "release", "v42", "--wait")
    succeeds(writer, "kv", "put", "app/list", "-", "--wait", input="a\nb\n")
    check("muster.kv" not in first.cli("members").stdout, "the tag in the member list")
    for agent in agents:
        agent.kill()
    first.start()
    check_equal(value(first, "app/list"), "a\nb\n", "the value on a host that is alone")
    entries = first.json("kv", "list", "--prefix=rel")["entries"]
    check_equal([(each["key"], each["writer"]) for each in entries], [("release", writer.name)], "the list")
    succeeds(first, "kv", "delete", "release")
    second.start(first)
    wait_for_value(second, "release", "(absent)")
    check_equal(value(cluster.add("muster").start(second), "app/list"), "a\nb\n", "the value on a new host")


@case(budget=120, needs="root")
def both_sides_of_a_pulled_cable_write_and_agree_afterwards(run):
    world, cluster = run.closing(World(3)), run.cluster()
    first, second, cut = agents = [cluster.add("muster", host=host, data=True) for host in world.hosts]
    for agent in agents:
        agent.start(*([] if agent is first else [first]))
    cluster.converge()
    world.cut(world.hosts[:2], world.hosts[2:])
    succeeds(first, "kv", "put", "switch", "majority")
    succeeds(first, "kv", "put", "other", "kept")
    succeeds(cut, "wait", f"--member={first.name}=failed", f"--member={second.name}=failed", "--timeout=60s")
    succeeds(cut, "kv", "put", "switch", "minority", "--wait")
    for agent in (first, cut):
        for number in range(5):
            succeeds(agent, "kv", "put", f"{agent.name}/{number}", "-", input="x" * 60000)
    world.heal()
    for agent in agents:
        wait_for_value(agent, "switch", "minority", 40)
        wait_for_value(agent, "other", "kept")
    check("settings are over their limit" in first.cli("doctor").stdout, "the finding")


@case(needs="muster")
def limits_are_refused_with_the_excess_and_the_stored_map_stays(run):
    agent = with_socket(run.cluster().add("muster", data=True)).start()
    call(agent, "kv-put", Key="key", Value="old")
    for arguments, text, excess in ((("key", "-"), "x" * 65540, "4 bytes over"), (("k" * 256, "v"), "", "1 byte over"),
                                    (("key", "-"), "", "is empty"), (("a\nb", "v"), "", "printable")):
        check(excess in succeeds(agent, "kv", "put", *arguments, input=text, code=1).stderr, excess)
    for command, fields in (("kv-put", {"Key": "key"}), ("kv-put", {"Key": "", "Value": "v"}),
                            ("kv-status", {"Key": "key"}), ("kv-delete", {"Recurse": True}),
                            ("kv-delete", {"Recurse": True, "Key": None})):
        call(agent, command, status=400, **fields)
    check_equal(call(restart(agent), "kv-get", Key="key")["Value"], "old", "the value")
    call(agent, "kv-delete", Key="", Recurse=True)
    check_equal(call(agent, "kv-list")["Entries"], [], "the entries")


@case(needs="muster")
def a_damaged_file_is_set_aside_and_a_lone_agent_does_not_guess(run):
    first, second = run.cluster().form("muster", "muster", data=True)
    succeeds(first, "kv", "put", "key", "value", "--wait")
    archive = pathlib.Path(run.directory, "backup")
    succeeds(first, "backup", str(archive))
    check(b"muster-kv 1" in archive.read_bytes(), "the backup")
    for agent in (first, second):
        agent.kill()
    path = data_of(second) / "kv"
    path.write_bytes(path.read_bytes()[:-2])
    second.start()
    check("not ready" in succeeds(second, "kv", "get", "key", "--default=x", code=1).stderr, "a lone agent")
    check_equal(succeeds(second, "render", "-", input="{{kv.key}}", code=1).stdout, "", "a template")
    check(list(data_of(second).glob("kv.damaged*")), "the damaged file")
    first.start(second)
    wait_for_value(second, "key", "value")


@case(needs="muster")
def an_unreadable_file_is_named_as_the_reason_until_a_member_sends_the_settings(run: Run) -> None:
    first, second, third = agents = run.cluster().form("muster", "muster", "muster", data=True)
    succeeds(first, "kv", "put", "key", "value", "--wait")
    for agent in agents:
        agent.kill()
    (data_of(second) / "kv").unlink()
    (data_of(second) / "kv").mkdir()  # Not even root can read this as a file.
    newer = data_of(third) / "kv"
    newer.write_text("muster-kv 99 0\n")
    second.start()
    third.start(second)
    for agent, command in ((second, ("get", "key", "--default=x")), (third, ("list",))):
        error = succeeds(agent, "kv", *command, code=1).stderr
        check(f"{data_of(agent)}/kv" in error and "repair or remove" in error, error)
        check("repair or remove" in agent.log(), "the reason in the log")
    first.start(second, third)
    for agent in (second, third):
        wait_for_value(agent, "key", "value")
        succeeds(agent, "kv", "get", "unknown", code=4)
    check_equal(newer.read_text(), "muster-kv 99 0\n", "the file of a newer version")


@case(needs="muster")
def a_template_waits_for_a_new_cluster_and_for_an_agent_that_restarts_alone(run):
    first, second = run.cluster().form("muster", "muster", data=True)
    check_equal(succeeds(second, "render", "-", input="<{{kv.key}}>").stdout, "<>", "a new cluster's template")
    succeeds(first, "kv", "put", "key", "value", "--wait")
    for agent in (first, second):
        agent.kill()
    second.start()
    check_equal(succeeds(second, "render", "-", input="<{{kv.key}}>").stdout, "<value>", "a lone agent's template")


@case(needs="muster")
def hooks_and_templates_follow_a_setting_also_across_a_crash(run):
    cluster = run.cluster()
    calls, template, output = (pathlib.Path(run.directory, name) for name in ("calls", "template", "output"))
    calls.touch()
    writer = cluster.add("muster").start()
    config = hook("note", "kv-changed", shell=f"echo $MUSTER_KV_KEYS >>{calls}")
    reader = cluster.add("muster", data=True, config=config).start(writer)
    cluster.converge()
    template.write_text("release={{kv.app.release}}\n")
    Background.muster(run, reader, "render", str(template), f"--write={output}", "--watch")
    for release in ("v1", "v2"):
        succeeds(writer, "kv", "put", "app.release", release, "--wait")
        wait_until(lambda: output.exists() and output.read_text() == f"release={release}\n", 20, "the file")
    wait_until(lambda: calls.read_text() == "app.release\n" * 2, 20, calls.read_text)
    events = [json.loads(line) for line in reader.cli("history", "--json").stdout.splitlines()]
    check("v2" not in str([each for each in events if each["event"] == "kv-changed"]), "a value in the history")
    restart(reader)
    holds_for(lambda: calls.read_text().count("\n") == 2, 2, "no further run after a restart")

    reader.terminate()
    with sqlite3.connect(data_of(reader) / "journal.db") as journal:  # as if the agent had crashed before this row
        journal.execute("DELETE FROM changes WHERE seq = (SELECT max(seq) FROM changes WHERE kind = 29)")
    journal.close()
    reader.start(writer)
    wait_until(lambda: calls.read_text().count("\n") == 3, 20, "the hook after the crash")


@case(needs="muster")
def a_member_without_the_tag_warns_and_its_write_still_spreads(run):
    cluster = run.cluster()
    first = cluster.add("muster").start()
    writer = cluster.add("muster", tags={"muster.kv": "mine"}).start(first)
    cluster.converge()
    check("cannot set the tag" in succeeds(writer, "kv", "put", "key", "value").stderr, "the warning")
    succeeds(first, "join", writer.ip)
    wait_for_value(first, "key", "value")
    check("muster.kv=mine" in first.cli("members").stdout, "the user's tag")


@case(budget=120, needs="muster")
def both_client_libraries_read_and_write_binary_settings(run):
    path = run.cluster().add("muster").start().socket
    for key in ("app/python", "other"):
        muster.kv_put(key, b"\x00\xff\n", path)
    program = built(run.directory, f"{ROOT}/tests/e2e/settings_client.cpp")
    counts, refusal = subprocess.run([program, path], capture_output=True, text=True, timeout=60).stdout.splitlines()
    check_equal(counts, "1 0", "the C++ client")
    check("bytes over the limit" in refusal, refusal)
    check_equal(muster.kv_list("app/", path), {"app/cpp": b"\x00\xff\n"}, "the list")
    try:
        muster.kv_put("other", "x" * 2_000_000, path)
        check(False, "a request beyond the API's limit is refused")
    except muster.RefusedError as error:
        check("over the limit" in str(error), str(error))
    muster.kv_delete("other", path)
    muster.kv_put("empty", "", path)
    check_equal((muster.kv_get("other", path), muster.kv_get("empty", path)), (None, b""), "the values")

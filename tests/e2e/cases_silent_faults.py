"""Settings and surroundings that must not defeat the agent in silence."""
import base64
import contextlib
import shutil
import signal
import sqlite3
from pathlib import Path

from cases_readiness import start_under_manager
from harness.cases import case
from harness.enrolment import data_of, succeeds
from harness.machine import Disk
from harness.recorder import hook
from harness.services import provide
from harness.waiting import check, check_equal, wait_until
from harness.world import World

KEY = f'encrypt_key = "{base64.b64encode(bytes(range(32))).decode()}"\n'
KV_CHANGED = 29  # the stored number of history::Kind::KvChanged


def first_status(manager):
    manager.settimeout(20)
    return next(message for message in iter(lambda: manager.recv(4096).decode(), "") if "STATUS=" in message)


@case(needs=("muster", "root"), budget=120)
def doctor_and_the_status_line_say_when_other_hosts_can_use_plain_gossip(run):
    host, cluster = run.closing(World(1)).hosts[0], run.cluster()
    for config, bind, is_open in (("", "127.0.0.1", False), ("allow_unencrypted = true\n", None, False),
                                  (KEY, None, False), (KEY + "[swim]\nverify_incoming = false\n", "0.0.0.0", True),
                                  (KEY + "[swim]\nverify_incoming = false\n", None, True),
                                  (KEY + "[swim]\nverify_outgoing = false\n", None, True)):
        agent = cluster.add("muster", host=host, bind=bind, config=config, rpc=False)
        status = first_status(start_under_manager(run, agent))
        check_equal("not encrypted" in status, is_open, f"the status with {config!r} on {bind}: {status}")
        for options in ((), ("--all",)):
            report = succeeds(agent, "doctor", *options).stdout
            check_equal("not encrypted" in report, is_open, f"doctor with {config!r} on {bind}: {report}")
        agent.kill()


@case(needs="muster")
def a_hook_file_beside_the_main_file_is_named_but_not_read(run):
    agent = run.cluster().add("muster", config="")
    agent.config = str(Path(run.directory, "musterd.toml"))
    Path(agent.config).touch()
    stray, conf_d = Path(run.directory, "hooks.toml"), Path(run.directory, "conf.d")
    stray.write_text(hook("record", "member-join", shell=":"))
    agent.start().wait_for_log(f"skipped {stray}")
    for text in (succeeds(agent, "reload").stderr, succeeds(agent, "doctor").stdout):
        check(f"skipped {stray}" in text and str(conf_d) in text, text)
    conf_d.mkdir()
    stray.rename(conf_d / stray.name)
    check("muster reload" in succeeds(agent, "hooks", "test", "record", code=1).stderr, "the advice to reload")
    check_equal(succeeds(agent, "reload").stderr, "", "the warnings once the file is in conf.d")
    succeeds(agent, "hooks", "test", "record")
    check("skipped" not in succeeds(agent, "doctor").stdout, "the note remains")


@case(needs="muster")
def a_reload_that_depends_on_extra_instances_asks_for_a_restart_and_applies_nothing(run):
    agent = run.cluster().add("muster", config="", data=True).start()
    config = Path(agent.config)
    tables = hook("h", "user", shell=":") + "".join(provide(f"web{i}", 80, check="none") for i in range(30))
    config.write_text(tables)
    check("extra_instances = true" in succeeds(agent, "reload", code=1).stderr, "the advice without the setting")
    config.write_text("extra_instances = true\n" + tables)
    error = succeeds(agent, "reload", code=1).stderr
    check("needs a restart" in error and "extra_instances = true" not in error, error)
    check("no hooks" in succeeds(agent, "hooks", "list").stdout, "the hook was applied")
    check("web" not in agent.cli("services", "--local").stdout, "an instance was applied")
    agent.terminate(signal.SIGUSR1)
    check("web29" in succeeds(agent.start(), "services", "--local").stdout, "the instances after the restart")


def repeat_last_setting(agent, count):
    """Lengthens the history of a stopped agent with copies of its last change of a setting."""
    with contextlib.closing(sqlite3.connect(data_of(agent) / "journal.db")) as db, db:
        _, *columns = db.execute("SELECT * FROM changes WHERE kind = ?", (KV_CHANGED,)).fetchone()
        (first,) = db.execute("SELECT next FROM journal").fetchone()
        db.executemany(f"INSERT INTO changes VALUES (?{', ?' * len(columns)})",
                       ((seq, *columns) for seq in range(first, first + count)))
        db.execute("UPDATE journal SET next = ?", (first + count,))


@case(needs=("muster", "root"), budget=120)
def hooks_run_after_a_restart_with_a_long_history_and_no_temporary_folder(run):
    ran = Path(run.directory, "ran")
    agent = run.cluster().add("muster", data=True, config=hook("alert", "member-failed", only="leader", shell=":")
                              + hook("deploy", "user:deploy", shell=f"env >{ran}.new; mv {ran}.new {ran}"))
    # Only the case's own folder stays writable, and the working directory is outside it.
    agent.under = ["unshare", "-m", "sh", "-ec", """mount --bind "$0" "$0"
        for folder in /tmp /var/tmp /usr/tmp; do
            test ! -d $folder || { mount --rbind $folder $folder; mount -o remount,bind,ro $folder; }
        done
        cd /tmp; exec env -u TMPDIR -u SQLITE_TMPDIR "$@" """, run.directory]
    succeeds(agent.start(), "kv", "put", "release", "v1")
    wait_until(lambda: "kv-changed" in succeeds(agent, "history", "--json").stdout, 20, "the setting's change")
    agent.terminate(signal.SIGUSR1)
    repeat_last_setting(agent, 30_000)
    succeeds(agent.start(), "event", "deploy")
    wait_until(ran.exists, 30, lambda: f"the hook: {agent.cli('doctor').stdout}")
    check("SQLITE_TMPDIR" not in ran.read_text(), "the hook inherits the agent's folder")
    check_equal([path.name for path in data_of(agent).glob("etilqs*")], [], "temporary files that remain")


@case(needs=("muster", "root"), budget=120)
def hooks_run_after_a_restart_with_a_long_history_on_a_nearly_full_disk(run):
    ran = Path(run.directory, "ran")
    agent = run.cluster().add("muster", config=hook("alert", "member-failed", only="leader", shell=":")
                              + hook("deploy", "user:deploy", shell=f"touch {ran}"))
    run.closing(Disk(agent, "32m"))
    succeeds(agent.start(), "kv", "put", "release", "v1")
    wait_until(lambda: "kv-changed" in succeeds(agent, "history", "--json").stdout, 20, "the setting's change")
    agent.terminate(signal.SIGUSR1)
    repeat_last_setting(agent, 60_000)
    (data_of(agent) / "filler").write_bytes(bytes(shutil.disk_usage(data_of(agent)).free - 600 * 1024))
    succeeds(agent.start(), "event", "deploy")
    wait_until(ran.exists, 30, lambda: f"the hook: {agent.cli('doctor').stdout}")


@case(needs="muster")
def doctor_says_to_delete_allow_unencrypted_once_encryption_is_complete(run):
    cluster, allowed = run.cluster(), "allow_unencrypted = true\n"
    for config, is_noted in ((allowed + KEY, True), (KEY, False), (allowed, False),
                             (allowed + KEY + "[swim]\nverify_incoming = false\n", False),
                             (allowed + KEY + "[swim]\nverify_outgoing = false\n", False)):
        agent = cluster.add("muster", config=config, rpc=False)
        check("not encrypted" not in first_status(start_under_manager(run, agent)), f"the status with {config!r}")
        for options in ((), ("--all",)):
            report = succeeds(agent, "doctor", *options).stdout
            check_equal("allow_unencrypted is set" in report, is_noted, f"doctor with {config!r}: {report}")
        agent.kill()


@case(needs="muster")
def the_test_of_a_hook_warns_while_its_filters_match_no_member(run):
    cluster = run.cluster()
    config = hook("page", "member-failed", shell="echo paged", tags={"role": "web"})
    agent = cluster.add("muster", config=config, rpc=False).start()
    for options, output in (((), "paged\n"),
                            (("--json",), '{"hook":"page","ok":true,"status":0,"why":null,"output":"paged\\n"}\n')):
        done = succeeds(agent, "hooks", "test", "page", *options)
        check_equal(done.stdout, output, "the output")
        check("no member that this agent lists matches the hook's `tags`" in done.stderr, done.stderr)
    check("page" not in succeeds(agent, "doctor").stdout, "doctor names the hook")
    cluster.add("muster", tags={"role": "web"}, rpc=False).start(agent)
    succeeds(agent, "wait", "--members=2", "--timeout=30s")
    check_equal(succeeds(agent, "hooks", "test", "page").stderr, "", "the warnings once a member matches")

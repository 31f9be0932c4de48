"""Configuration files that are not in effect are named, and those in effect are not."""
import json
import os
import signal
from pathlib import Path

from harness.agents import MusterAgent, run_in
from harness.cases import Run, case
from harness.enrolment import succeeds
from harness.rpc import unix
from harness.services import call
from harness.waiting import check, check_equal, wait_until

TAG = '[tag]\nrole = "web"\n'


def conf_d(agent: MusterAgent) -> Path:
    directory = Path(agent.directory, "conf.d")
    directory.mkdir(exist_ok=True)
    return directory


def notes(agent: MusterAgent) -> list[str]:
    return call(agent, "doctor").get("Notes", [])


def check_note(agent: MusterAgent, text: str) -> None:
    found = notes(agent)
    check(len(found) == 1 and text in found[0], f"expected one note with {text!r}: {found}")


def reports(agent: MusterAgent) -> dict[str, str]:
    """Returns what the log and each command say. The commands must succeed."""
    log = agent.log()
    validation = run_in(None, *agent.command([]), "--validate")
    check_equal((validation.returncode, validation.stdout), (0, "configuration is valid\n"), "--validate")
    return {"the log": log, "--validate": validation.stderr, "doctor": "\n".join(notes(agent)),
            "reload": succeeds(agent, "reload").stderr}


@case(needs="muster")
def config_files_with_another_suffix_are_named_until_they_are_renamed(run: Run) -> None:
    agent = run.cluster().add("muster", config="")
    paths = [conf_d(agent) / name for name in ("a.conf", "b", "c.toml.txt", "d.TOML")]
    for path in paths:
        path.write_text(TAG)
    agent.start().wait_for_log("started as")
    for source, text in reports(agent).items():
        check_equal([text.count(str(path)) for path in paths], [1] * len(paths), f"the names in {source}: {text}")
    check_equal(agent.json("reload"), {"changed": [], "needs_restart": []}, "the JSON")
    for path in paths:
        path.rename(path.with_suffix(".toml"))
    reload = succeeds(agent, "reload")
    check_equal((reload.stdout, reload.stderr, notes(agent)), ('applied: tag "role" added\n', "", []), "once renamed")


@case(needs="muster")
def config_files_that_are_hidden_or_backups_are_not_named(run: Run) -> None:
    agent = run.cluster().add("muster", config="")
    for name in (".x.toml", ".x.toml.swp", ".keep", "x.toml~", "#x.toml#", "x.toml.dpkg-old", "x.toml.rpmnew",
                 "x.toml.disabled", "x.toml-20260101", "x.bak", "README"):
        (conf_d(agent) / name).write_text("invalid")
    (conf_d(agent) / "archive").mkdir()
    agent.start().wait_for_log("started as")
    check_equal({source: text for source, text in reports(agent).items() if "conf.d" in text}, {}, "the reports")


@case(needs="muster")
def config_files_that_are_skipped_do_not_count_towards_the_limit(run: Run) -> None:
    agent = run.cluster().add("muster", config="")
    for number in range(1001):
        (conf_d(agent) / f"line\n{number}").touch()
    [warning] = succeeds(agent.start(), "reload").stderr.splitlines()
    check_equal(warning.count("conf.d/"), 10, f"the names in {warning}")


@case(needs="muster")
def config_files_that_changed_are_noted_until_a_reload_or_a_restart(run: Run) -> None:
    agent = run.cluster().add("muster", config=TAG).start()
    main, extra = Path(agent.config), conf_d(agent) / "extra.toml"
    before = main.stat()
    main.write_text(TAG.replace("web", "api"))
    os.utime(main, ns=(before.st_atime_ns, before.st_mtime_ns))
    check_note(agent, f"{main} was edited")
    main.write_text(TAG)
    check_equal(notes(agent), [], "the notes about a newer file with the same contents")

    extra.write_text(TAG)
    check_note(agent, f"{extra} was added")
    succeeds(agent, "reload")
    check_equal(notes(agent), [], "the notes after a reload")

    extra.unlink()
    check_note(agent, f"{extra} was removed")
    agent.kill()
    check_equal(notes(agent.start()), [], "the notes after a restart")

    main.unlink()
    check_note(agent, f"cannot read {main}")


@case(needs="muster")
def config_files_get_no_note_beside_the_finding_about_their_reload(run: Run) -> None:
    agent = run.cluster().add("muster", config="").start()
    for text, finding in (("nonsense = 1\n", "the last reload failed"), ('label = "other"\n', "not in effect")):
        Path(agent.config).write_text(text)
        agent.send_signal(signal.SIGHUP)
        wait_until(lambda: finding in agent.cli("doctor").stdout, 20, finding)
        check_equal(notes(agent), [], f"the notes beside '{finding}'")


@case(needs="muster")
def config_files_are_not_compared_with_a_pipe(run: Run) -> None:
    under = ["bash", "-c", 'exec "$@" --config <(echo "$0")', TAG]
    check_equal(notes(run.cluster().add("muster", under=under).start()), [], "the notes")


@case(needs="muster")
def config_files_are_compared_for_each_of_many_requests(run: Run) -> None:
    agent = run.cluster().add("muster", config="").start()
    Path(agent.config).write_text(TAG)
    gone, *clients = (unix(agent.socket)() for _ in range(5))
    for client in (gone, *clients):
        client.sendall(b'{"Command":"doctor"}\n' * 5)
    gone.close()
    for client in clients:
        client.settimeout(20)
        with client, client.makefile() as replies:
            check_equal([json.loads(replies.readline())["Notes"] for _ in range(5)], [notes(agent)] * 5, "the replies")


@case(needs="muster")
def config_files_on_a_stalled_disk_do_not_hang_doctor_or_the_exit(run: Run) -> None:
    agent = run.cluster().add("muster", config="").start()
    stalled = conf_d(agent) / "stalled.toml"
    os.mkfifo(stalled)  # Opening it blocks until it has a writer.
    for _ in range(3):
        check("cannot check its files" in succeeds(agent, "doctor", code=4).stdout, "the finding")
    writer = os.open(stalled, os.O_RDWR)
    stalled.unlink()
    os.close(writer)
    wait_until(lambda: agent.cli("doctor").returncode == 0, 20, "the end of the finding")
    os.mkfifo(stalled)
    succeeds(agent, "doctor", code=4)
    check_equal(agent.terminate(), 0, "the exit code")


@case(needs="muster")
def config_files_of_another_member_reach_doctor_all(run: Run) -> None:
    cluster = run.cluster()
    first = cluster.add("muster").start()
    second = cluster.add("muster", config="").start(first)
    cluster.converge()

    def report(code: int = 0) -> str:
        return succeeds(first, "doctor", "--all", code=code).stdout

    check_equal(report().count("configuration"), 0, "the notes before the edit")
    Path(second.config).write_text(TAG)
    check_equal(report().count(f"{second.config} was edited"), 1, "the notes after the edit")
    os.mkfifo(conf_d(second) / "stalled.toml")
    check_equal(report(code=4).count("cannot check its files"), 1, "the findings about a stalled disk")

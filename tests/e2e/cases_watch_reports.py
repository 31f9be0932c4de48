"""`muster doctor` shows a watch whose command fails."""
import os
import shutil
import signal
import subprocess
from pathlib import Path

from cases_watch import Watch, send
from harness.agents import BINARIES, ENVIRONMENT
from harness.cases import case
from harness.waiting import check, check_equal, holds_for, wait_until

NOTE = "watch deploy is failing (exit code 1)"
PROBLEM = "watch deploy keeps failing"


class Script:
    """A command that fails until it is repaired."""

    def __init__(self, directory, name="deploy"):
        self.log, self.repaired, self.cursor = (Path(directory, f"{name}.{end}") for end in ("log", "ok", "cursor"))
        self.log.touch()
        self.command = ["sh", "-c", f"echo $MUSTER_SEQ >>{self.log}; echo hunter2; test -e {self.repaired}"]

    def runs(self):
        return self.log.read_text().split()


def start_watch(run, agent, script, *options, names=None):
    names = ["--name=deploy", f"--cursor={script.cursor}"] if names is None else names
    return run.closing(Watch(agent, run.directory, "--on=user", "--from=0", *names, *options, command=script.command))


def doctor(agent, *options):
    return agent.cli("doctor", *options).stdout


def wait_for_text(agent, text, *options, seconds=20):
    wait_until(lambda: text in doctor(agent, *options), seconds, lambda: f"'{text}' in {doctor(agent, *options)}", 0.2)


def wait_for_silence(agent, *options, seconds=20):
    wait_until(lambda: "deploy" not in doctor(agent, *options), seconds, lambda: doctor(agent, *options), 0.2)


@case(needs="muster", budget=90)
def another_host_sees_a_failing_watch_until_its_command_succeeds(run):
    first, second = run.cluster().form("muster", "muster", data=True)
    script = Script(run.directory)
    start_watch(run, first, script, "--retries=100")
    send(second, "go")
    wait_for_text(second, f"note from {first.name}: {NOTE}", "--all")
    report = doctor(second, "--all")
    check("journalctl -u musterd-hook@deploy" in report and "hunter2" not in report, report)
    check(PROBLEM not in report, report)
    script.repaired.touch()
    wait_for_silence(second, "--all", seconds=40)


@case(needs="muster", budget=200)
def a_failing_watch_becomes_a_problem_across_restarts_and_ends_when_it_is_stopped(run):
    agent = run.cluster().add("muster", data=True).start()
    script = Script(run.directory)
    send(agent, "go")

    def restart_and_look():
        check_equal(start_watch(run, agent, script, "--retries=0", "--timeout=5s").ended(), 1, "the watch's exit code")
        report = doctor(agent)
        check(NOTE in report or PROBLEM in report, f"the report between two starts: {report}")
        return PROBLEM in report

    check(not restart_and_look(), "the first failure is already a problem")
    wait_until(restart_and_look, 90, "the problem", every=5)
    check_equal(agent.cli("doctor").returncode, 4, "doctor's exit code")

    runs = len(script.runs())
    watch = start_watch(run, agent, script, "--retries=100", "--timeout=5s")
    wait_until(lambda: len(script.runs()) > runs + 1, 20, "a retry")
    agent.terminate(signal.SIGUSR1)
    wait_for_text(agent.start(), PROBLEM)
    watch.process.terminate()
    check_equal(watch.ended(), 0, "the exit code after SIGTERM")
    wait_for_silence(agent, seconds=45)


@case(needs="muster")
def a_watch_that_is_healthy_or_has_no_name_or_cursor_causes_no_finding(run):
    agent = run.cluster().add("muster", data=True).start()
    healthy, unnamed, unsaved = scripts = [Script(run.directory, name) for name in ("a", "deploy", "c")]
    healthy.repaired.touch()
    start_watch(run, agent, healthy)
    start_watch(run, agent, unnamed, names=[f"--cursor={unnamed.cursor}"])
    start_watch(run, agent, unsaved, names=["--name=deploy"])
    send(agent, "go")
    wait_until(lambda: all(script.runs() for script in scripts), 20, "a run of each command")
    holds_for(lambda: "watch" not in doctor(agent), 3, "no report")
    check_equal(len(healthy.runs()), 1, "the runs of the healthy command")


@case(needs="muster")
def a_skipped_event_is_a_note_until_the_next_success(run):
    agent = run.cluster().add("muster", data=True).start()
    script = Script(run.directory)
    start_watch(run, agent, script, "--retries=0", "--on-failure=skip")
    send(agent, "first")
    wait_for_text(agent, "note: watch deploy skipped its last event")
    script.repaired.touch()
    send(agent, "second")
    wait_for_silence(agent)
    check_equal(len(script.runs()), 2, "the number of runs")


@case(needs="muster")
def a_watch_retries_and_saves_its_position_while_the_agent_takes_no_report(run):
    agent = run.cluster().add("muster", data=True).start()
    script = Script(run.directory)
    watch = start_watch(run, agent, script, "--retries=100")
    send(agent, "go")
    wait_for_text(agent, NOTE)
    position = script.cursor.read_text()
    agent.send_signal(signal.SIGSTOP)
    script.repaired.touch()
    wait_until(lambda: script.cursor.read_text() != position, 30, "the delivery")
    runs = script.runs()
    watch.process.terminate()
    check_equal(watch.ended(), 0, "the exit code after SIGTERM")
    check_equal(script.runs(), runs, "the runs")


@case(needs=("muster", "root"))
def a_user_who_may_only_read_can_report_a_failing_watch(run):
    agent = run.cluster().add("muster", data=True).start()
    home = Path(run.directory, "home")
    home.mkdir()
    os.chown(home, 4002, 5000)
    for folder in (run.directory, agent.directory):
        os.chmod(folder, 0o755)
    os.chown(agent.socket, 0, 5000)
    muster = ["setpriv", "--reuid=4002", "--regid=5000", "--clear-groups", shutil.copy(BINARIES["muster"], home),
              f"--api={agent.socket}"]

    def as_reader(*arguments):
        return subprocess.run([*muster, *arguments], capture_output=True, text=True, env=ENVIRONMENT, timeout=20)

    check("permission denied" in as_reader("event", "go").stderr, "the user may send events")
    send(agent, "go")
    as_reader("watch", "--on=user", "--from=0", "--name=deploy", f"--cursor={home}/cursor", "--retries=0", "false")
    check(NOTE in doctor(agent), doctor(agent))

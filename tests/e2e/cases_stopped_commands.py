"""Which processes muster signals when it stops a hook, a check or the command of a watch."""
import os
from pathlib import Path

from harness.agents import BINARIES
from harness.background import Background
from harness.cases import case
from harness.enrolment import succeeds
from harness.recorder import Pids, hook
from harness.services import provide
from harness.waiting import check, check_equal, holds_for, wait_until

# Each of these runs a step outside the process group of its caller.
WRAPPERS = ["timeout 100 sh -c", "setsid sh -c", "timeout 100 setsid sh -c"]
if os.geteuid() == 0:
    WRAPPERS.append("su -s /bin/sh root -c")


class Steps:
    """A script that starts a hanging step under each wrapper. A step notes whether its predecessor still runs."""

    def __init__(self, run):
        self.pids = run.closing(Pids(run.directory))
        self.overlaps = Path(run.directory, "overlaps")
        self.start = "".join(
            f"{wrapper} 'exec 9>{run.directory}/busy-{n}; flock -n 9 || touch {self.overlaps}; "
            f"sleep 100 & echo $! >>{self.pids.path}; wait' >/dev/null 2>&1 &\n" for n, wrapper in enumerate(WRAPPERS))
        self.script = self.start + "wait\n"

    def wait_for_runs(self, count):
        wait_until(lambda: len(self.pids.all()) >= count * len(WRAPPERS), 40, f"the steps of {count} runs")
        check(not self.overlaps.exists(), "a step started beside that of an earlier run")

    def wait_for_end(self):
        wait_until(lambda: not self.pids.left(), 20, "the end of all steps")


@case(needs="muster")
def a_hooks_timeout_stops_its_steps_in_other_groups_before_the_retry(run):
    steps = Steps(run)
    run.cluster().add("muster", config=hook("deploy", "start", shell=steps.script, timeout="3s", retries=1)).start()
    steps.wait_for_runs(2)
    steps.wait_for_end()


@case(needs="muster")
def a_hook_script_named_muster_is_not_taken_for_the_cli(run):
    steps = Steps(run)
    script = Path(run.directory, "muster")
    script.write_text(f"#!/bin/sh\n{steps.script}")
    script.chmod(0o700)
    run.cluster().add("muster", config=hook("deploy", "start", run=[str(script)], timeout="3s", retries=0)).start()
    steps.wait_for_runs(1)
    steps.wait_for_end()


@case(needs="muster")
def a_hook_that_outlasts_sigterm_leaves_no_steps_in_other_groups_behind(run):
    steps = Steps(run)
    script = f"trap : TERM\n{steps.script}sleep 100"
    run.cluster().add("muster", config=hook("deploy", "start", shell=script, timeout="3s", retries=1)).start()
    steps.wait_for_runs(2)
    steps.wait_for_end()


@case(needs="muster")
def a_watchs_timeout_and_its_stop_end_the_steps_in_other_groups(run):
    steps = Steps(run)
    agent = run.cluster().add("muster").start()
    watch = Background.muster(run, agent, "watch", "--from=0", "--on=user", "--timeout=3s", "--",
                              "sh", "-c", steps.script)
    succeeds(agent, "event", "deploy")
    steps.wait_for_runs(2)
    watch.process.terminate()
    check_equal(watch.wait(), 0, "the exit code")
    steps.wait_for_end()


@case(needs="muster")
def a_hanging_check_leaves_no_steps_in_other_groups_behind(run):
    steps = Steps(run)
    config = provide("web", 80, check="command", run=["sh", "-c", steps.script], interval="4s", timeout="3s")
    run.cluster().add("muster", config=config).start()
    steps.wait_for_runs(2)


@case(needs="muster")
def an_agent_that_exits_stops_a_running_hooks_steps_in_other_groups(run):
    steps = Steps(run)
    agent = run.cluster().add("muster", config=hook("deploy", "start", shell=steps.script)).start()
    steps.wait_for_runs(1)
    agent.terminate()
    steps.wait_for_end()


@case(needs="muster")
def a_hook_that_ends_by_itself_keeps_its_background_steps(run):
    steps = Steps(run)
    agent = run.cluster().add("muster", config=hook("deploy", "start", shell=steps.start, timeout="3s")).start()
    steps.wait_for_runs(1)
    holds_for(lambda: steps.pids.left() == steps.pids.all(), 4, "the steps outlive the hook's timeout")
    agent.terminate()
    check_equal(steps.pids.left(), steps.pids.all(), "the steps after the agent's exit")


@case(needs="muster")
def a_lock_in_a_timed_out_hook_signals_its_command_once_and_releases_after_it(run):
    log = Path(run.directory, "calls")
    job = Path(run.directory, "job")
    job.write_text(f"exec >>{log} 2>/dev/null\ntrap 'echo stopping; sleep 0.3 && echo cleaned; exit' TERM\n"
                   "echo started\nsleep 100\n")
    script = f"{BINARIES['muster']} lock deploy -- sh {job}; true"
    agent = run.cluster().add("muster", data=True, profile="lan", extra=["--voter", "--expect=1"],
                              config=hook("deploy", "user:deploy", shell=script, timeout="5s", retries=0)).start()
    succeeds(agent, "lock", "deploy", "--", "true")
    succeeds(agent, "event", "deploy")
    wait_until(log.exists, 20, "the hook's command")
    succeeds(agent, "lock", "deploy", "--", "sh", "-c", f"echo next >>{log}")
    check_equal(log.read_text().split(), ["started", "stopping", "cleaned", "next"], "the order")

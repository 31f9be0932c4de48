"""The outcome of a `muster once` job: who learns of a failure, and how signals reach the job."""
import os
import signal
import sys
from pathlib import Path

from cases_locks import TIMEOUT, expect, start_cluster
from harness.agents import BINARIES
from harness.background import Background
from harness.cases import case
from harness.waiting import check, check_equal, wait_until

# Prints each SIGTERM, and exits with 5 after SIGUSR1.
COUNTER = """
import signal
wanted = [signal.SIGTERM, signal.SIGUSR1]
signal.pthread_sigmask(signal.SIG_BLOCK, wanted)
print("ready", flush=True)
while signal.sigwait(wanted) == signal.SIGTERM:
    print("TERM", flush=True)
raise SystemExit(5)
"""


def once(name, *command):
    return ["once", name, "--every=366d", f"--wait={TIMEOUT}s", "--", *command]


def outcomes(agent):
    return {job["name"]: job["exit_code"] for job in agent.json("jobs")["jobs"]}


def children(job):
    return [int(pid) for pid in Path(f"/proc/{job.process.pid}/task/{job.process.pid}/children").read_text().split()]


@case(budget=240, needs="muster")
def a_failed_job_fails_again_only_on_its_host_and_never_runs_twice(run):
    (voter,), failing, other = start_cluster(run, 1)
    log = Path(run.directory, "log")
    job = once("backup", "sh", "-c", f"echo ran >>{log}; test -e {run.directory}/repaired || exit 7")
    expect(failing, job, 7)
    Path(run.directory, "repaired").touch()
    for _ in range(2):
        check_equal(expect(other, job, 0).stderr, "", "the output on another host")
        expect(failing, job, 7, "muster jobs remove backup")
        expect(other, "jobs", 0, "failed (7)")
        voter.kill()
        voter.start()
    check_equal(log.read_text(), "ran\n", "the runs")

    expect(failing, "jobs remove backup", 0)
    for _ in range(2):
        check_equal(expect(failing, job, 0).stderr, "", "the output after a success")
    check_equal((log.read_text(), outcomes(other)), ("ran\nran\n", {"backup": 0}), "the runs and the outcome")
    claims = failing.cli("history", "--format=json").stdout.count('"job-claimed"')
    check(claims <= 2, f"the history has {claims} claims")


@case(budget=240, needs="muster")
def a_job_gets_each_signal_once_and_its_repeat_does_not_fail_while_it_runs(run):
    _, agent, _ = start_cluster(run, 1)

    def to_every_process(job):
        """As systemd does by default."""
        for pid in job.process.pid, *children(job):
            os.kill(pid, signal.SIGTERM)

    senders = {"muster": lambda job: job.process.terminate(), "all": to_every_process,
               "group": lambda job: os.killpg(job.process.pid, signal.SIGTERM)}
    for name, send in senders.items():
        for prefix, setup in ("", ""), ("own-", "import os; os.setpgid(0, 0)"):
            job = Background.muster(run, agent, *once(prefix + name, sys.executable, "-c", setup + COUNTER))
            wait_until(lambda: "ready" in job.output(), TIMEOUT, "the job")
            expect(agent, once(prefix + name, "false"), 0)
            check_equal(outcomes(agent)[prefix + name], None, "the outcome of a running job")
            send(job)
            wait_until(lambda: "TERM" in job.output(), 20, f"the signal for {prefix}{name}")
            job.process.send_signal(signal.SIGUSR1)
            check_equal((job.wait(TIMEOUT), job.output()), (5, "ready\nTERM\n"), f"the job {prefix}{name}")

    job = Background.muster(run, agent, *once("killed", "sh", "-c", "kill $$"))
    check_equal((job.wait(TIMEOUT), outcomes(agent)["killed"]), (-signal.SIGTERM, 143), "a job that dies of a signal")


@case(budget=180, needs="muster")
def a_job_keeps_its_exit_code_without_an_agent_and_may_leave_a_process_behind(run):
    _, agent, _ = start_cluster(run, 1)
    gate, late = Path(run.directory, "gate"), Path(run.directory, "late")
    wait = f"timeout {TIMEOUT} sh -c 'until test -e {gate}; do sleep 0.1; done'"
    expect(agent, once("starter", "sh", "-c", f"({wait} && touch {late}) >/dev/null 2>&1 &"), 0)
    gate.touch()
    wait_until(late.exists, 20, "the process that the job has left behind")
    expect(agent, ["once", "stopper", "--every=366d", "--wait=5s", "--", "sh", "-c",
                   f"kill -KILL {agent.process.pid}; exit 3"], 3, "outcome may not have been stored")


@case(budget=180, needs="muster")
def a_successful_job_does_not_wait_for_a_lost_agent_or_give_cron_something_to_mail(run):
    _, agent, _ = start_cluster(run, 1)
    job = Background.muster(run, agent, "once", "stopper", "--every=366d", "--wait=1h", "--",
                            "sh", "-c", f"kill -KILL {agent.process.pid}")
    check_equal((job.wait(TIMEOUT), job.output()), (0, ""), "the exit code and the output")


@case(budget=180, needs=("muster", "root"))
def as_the_first_process_of_a_container_once_reaps_the_orphans_of_its_job(run):
    _, agent, _ = start_cluster(run, 1)
    script = "orphan=$(sleep 0.2 >/dev/null & echo $!); while kill -0 $orphan 2>/dev/null; do sleep 0.1; done; exit 7"
    job = Background(run, "unshare", "--pid", "--fork", "--kill-child", BINARIES["muster"], f"--api={agent.socket}",
                     *once("daemon", "sh", "-c", script))
    check_equal(job.wait(TIMEOUT), 7, f"the exit code, after {job.output()}")

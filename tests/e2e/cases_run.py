"""`muster run` reports a command that it cannot kill, that runs nowhere, or whose key was refused."""
import os
import signal
import subprocess

from cases_leader import asked, command, leader_of, voters_of
from harness.agents import BINARIES, ENVIRONMENT, command_in
from harness.cases import case
from harness.waiting import check, check_equal, wait_until


def steady_voters(run, count):
    """Starts voters whose lease is long enough that a busy machine does not end a command."""
    config = f"{run.directory}/steady.toml"
    with open(config, "w") as file:
        file.write('[election]\ntiming = "steady"\n')
    return voters_of(run, count, extra=(f"--config={config}",))[2]


def read(path):
    with open(path) as file:
        return file.read()


@case(budget=60, needs="root")
def run_warns_about_a_process_it_cannot_signal_and_fails_if_it_survives(run):
    agent = leader_of(steady_voters(run, 1))
    pid_file, log = f"{run.directory}/pid", f"{run.directory}/stderr"
    # The guard has no cgroup and no CAP_KILL. The process changes its user and leaves the command's process group.
    restricted = 'mount -t tmpfs -o ro none /sys/fs/cgroup && exec setpriv --bounding-set -kill "$@"'
    script = f"setsid setpriv --reuid 65534 sleep 60 & echo $! > {pid_file}; wait"
    with open(log, "w") as stderr:
        guard = subprocess.Popen(
            command_in(agent.namespace, "unshare", "-m", "sh", "-c", restricted, "sh", BINARIES["muster"],
                       f"--api={agent.socket}", "run", "--as-leader", "--", "sh", "-c", script),
            env=ENVIRONMENT, stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=stderr)
    wait_until(lambda: "no permission to signal" in read(log), 20, lambda: f"a warning: {read(log)}")
    pid = int(read(pid_file))
    try:
        check_equal(guard.poll(), None, "the exit code while the lease is valid")
        agent.kill()
        check_equal(guard.wait(20), 1, "the exit code")
        check(f"no permission to kill process {pid} (sleep)" in read(log), read(log))
    finally:
        os.kill(pid, signal.SIGKILL)


@case(budget=90, needs="root")
def run_and_doctor_report_a_command_that_runs_nowhere(run):
    agents = steady_voters(run, 3)
    leader = leader_of(agents)
    standby = next(agent for agent in agents if agent is not leader)
    started, log = f"{run.directory}/db", f"{run.directory}/stderr"

    def reported(agent):
        return "the command web is running nowhere" in agent.cli("doctor").stdout

    guards = [command(leader, "--name=db", "--", "sh", "-c", f"touch {started}; exec sleep 90")]
    try:
        wait_until(lambda: os.path.exists(started), 20, "db running")
        with open(log, "w") as stderr:
            guards.append(command(standby, "--name=web", "--", "sleep", "90", stderr=stderr))
        wait_until(lambda: f'"web" is running nowhere: {leader.name} is the leader' in read(log), 30, "a warning")
        wait_until(lambda: reported(standby) and reported(leader), 10, "a finding on both hosts")
        guards.append(command(leader, "--name=web", "--", "sleep", "90"))
        wait_until(lambda: not reported(standby) and not reported(leader), 10, "no finding once web runs")
    finally:
        for guard in reversed(guards):
            guard.terminate()
            guard.wait(20)


@case(budget=60, needs="root")
def run_once_exits_4_for_a_claimed_key_and_1_for_a_full_table(run):
    agent = leader_of(steady_voters(run, 1))

    def once(key):
        return asked(agent, "run", "--as-leader", "--no-wait", f"--once={key}", "--", "true")[0]

    check_equal([once(hour) for hour in range(17)], [0] * 16 + [1], "the exit codes for 17 keys")
    check_equal(once(0), 4, "the exit code for a claimed key")

"""A command behaves under `muster lock`, `run`, `once` and `service run` as it does alone, until its lease is lost."""
import contextlib
import os
import pathlib
import re
import select
import signal
import subprocess
import sys
import tempfile
import time

from cases_locks import TIMEOUT, expect, start_cluster
from harness.agents import BINARIES, ENVIRONMENT
from harness.cases import case
from harness.waiting import check, check_equal, wait_until

LOCK = "muster lock $ID --ttl 30s --"
RUN = "muster run --as-leader --no-wait --name $ID --"
ONCE = "muster once $ID --every 1d --time-zone Asia/Kolkata --offset 3h --"
SERVICE = "muster service run web --port 9 --"
SUPERVISORS = [LOCK, RUN, SERVICE]
WRAPPERS = ["env", LOCK, RUN, ONCE, SERVICE, f"{ONCE} {RUN} {LOCK} {SERVICE}"]

# A main process and a worker that print each signal. On SIGWINCH, both exit after the earlier signals.
SERVER = """
import os, signal
wanted = [getattr(signal, "SIG" + name) for name in "HUP INT QUIT USR1 USR2 TERM WINCH".split()]
signal.pthread_sigmask(signal.SIG_BLOCK, wanted)
worker = os.fork()
if worker:
    print("ready", flush=True)
while (got := signal.sigwait(wanted)) != signal.SIGWINCH:
    os.write(1, f"<{'main' if worker else 'worker'} {got.name[3:]}>".encode())
if worker:
    os.kill(worker, got)
    os.wait()
"""
# A server that prints each request to stop. It takes longer to stop its worker than a wrapper waits before it
# terminates what a shell has left behind, so a second signal or one for the worker shows in the output.
ORDERLY = """
import os, signal
wanted = [signal.SIGHUP, signal.SIGINT, signal.SIGQUIT, signal.SIGTERM, signal.SIGWINCH]
signal.pthread_sigmask(signal.SIG_BLOCK, wanted)
worker = os.fork()
def show(number):
    os.write(2, f"<{'main' if worker else 'worker'} {signal.Signals(number).name[3:]}>".encode())
if not worker:
    while (got := signal.sigwait(wanted)) != signal.SIGWINCH:
        show(got)
else:
    os.write(2, b"ready\\n")
    show(signal.sigwait(wanted))
    while late := signal.sigtimedwait(wanted, 0.5):
        show(late.si_signo)
    os.kill(worker, signal.SIGWINCH)
    os.wait()
"""
# Like top(1), this handles the terminal's stop signals and then sends itself SIGSTOP.
SCREEN = """
import os, signal
signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTSTP])
signal.signal(signal.SIGTTIN, lambda *_: os.kill(os.getpid(), signal.SIGSTOP))
print("ready", flush=True)
signal.sigwait([signal.SIGTSTP])
os.kill(os.getpid(), signal.SIGSTOP)
print(f"<{os.read(0, 100).decode().strip()}>")
"""
TRAP = 'trap \'echo "<trap>"; exit 3\' TERM INT QUIT\n'
# The trap is slow, so that a request from the wrapper would reach the server first.
GRACEFUL = 'trap \'sleep 0.3; kill -QUIT $(cat job.pid); wait; exit 3\' TERM\neval "$*"; wait'
SHEBANGS = {"sh": "/bin/sh", "dash": "/bin/dash", "bash": "/bin/bash", "env": "/usr/bin/env bash"}
# A detached process that prints <waited> unless it is terminated well before the default of --wait-children.
HELPER = "setsid sh -c 'sleep 5; echo \"<waited>\"' &"
# These names are in the working directory of each shell.
FILES = {"server": f"exec {sys.executable} -S server.py", "server.py": SERVER,
         "prompt": 'echo ready; read -r word </dev/tty; echo "<$word>"',
         "script": '"$@"; echo "<next $?>"',
         "forker": 'trap "" TERM HUP; echo $$ >main; echo ready; read -r _\n'
                   'sleep 100 & echo $! >child; setsid sleep 100 & echo $! >daemon; echo ready; wait',
         "pid": 'echo $$ >pid.txt; exec "$@"',
         "orderly": f"#!{sys.executable} -S{ORDERLY}",
         "screen": f"#!{sys.executable} -S{SCREEN}",
         "pauser": '(while sleep 0.3 && kill -CONT $$; do :; done) 2>/dev/null & kill -STOP $$; echo "<resumed>"',
         "helper": HELPER, "sorter": f"{HELPER}\nprintf '<b>\\n<a>\\n' | tee >(sleep 0.5; sort >out) >/dev/null",
         "graceful": GRACEFUL, "job": 'echo $$ >job.pid; exec "$@"',
         "patient": 'trap \'trap "" TERM; echo "<trap>"; wait; exit 3\' TERM; ./orderly & wait',
         "sleeper": "#!/bin/sh\necho ready >&2; exec sleep 100",
         **{f"{name}-job": f'#!{shell}\n{TRAP}eval "$*"; echo "<next>"' for name, shell in SHEBANGS.items()}}


class Shell:
    """An interactive bash on its own terminal. Commands print what a case compares as <text>."""

    def __init__(self, run, agent, wrapper):
        self.directory = pathlib.Path(tempfile.mkdtemp(dir=run.directory))
        for name, text in FILES.items():
            (self.directory / name).write_text(text)
            (self.directory / name).chmod(0o700)
        self.terminal, inner = os.openpty()
        self.output, self.position = "", 0
        environment = ENVIRONMENT | {
            "W": wrapper.replace("$ID", self.directory.name), "MUSTER_API": agent.socket, "TZ": "EST5",
            "PS1": "[prompt]", "HISTFILE": "", "TERM": "dumb",
            "PATH": f"{os.path.dirname(BINARIES['muster'])}:{os.environ['PATH']}"}
        self.process = subprocess.Popen(
            ["env", "--default-signal", "setsid", "--ctty", "bash", "--norc", "--noediting", "-i"],
            stdin=inner, stdout=inner, stderr=inner, cwd=self.directory, env=environment)
        os.close(inner)
        self.perform(PROMPT, "stty -echo noflsh; set -b\n", PROMPT)

    def perform(self, *steps):
        """Types each string, and calls each function."""
        for step in steps:
            if isinstance(step, str):
                os.write(self.terminal, step.encode())
            else:
                step(self)

    def read_until(self, text):
        end = time.monotonic() + 30
        while text not in self.output[self.position:]:
            check(select.select([self.terminal], [], [], max(0, end - time.monotonic()))[0],
                  f"no {text!r} in {self.output!r}")
            self.output += os.read(self.terminal, 4096).decode()
        self.position = self.output.index(text, self.position) + len(text)

    def number(self, name):
        return int((self.directory / name).read_text())

    def close(self):
        os.close(self.terminal)     # the hangup ends the shell's jobs
        self.process.wait(30)


def see(text):
    return lambda shell: shell.read_until(text)


def send(name, kill=os.kill):
    return lambda shell: kill(shell.number("pid.txt"), getattr(signal, f"SIG{name}"))


def signalled(launcher, names, kill=os.kill):
    steps = [step for name in names for step in (send(name, kill), see(f"<main {name}>"))]
    return [f"{launcher} sh pid $W sh server\n", READY, *steps, send("WINCH")]


def stopped(command, *names, launcher="", kill=os.kill):
    return [f"{launcher} sh pid $W {command}\n", READY, *(send(name, kill) for name in names or ["TERM"])]


def received(names, *processes):
    return [f"{process} {name}" for name in names for process in processes] + ["0"]


PROMPT, READY, CTRL_C, CTRL_Z = see("[prompt]"), see("ready\r"), "\x03", "\x1a"
SIGNALS = "HUP USR1 USR2 INT QUIT TERM".split()
NO_TERMINAL = "setsid --wait"
# Each row has the steps, and what they print in any order. The last entry is the exit code.
BEHAVIOURS = {
    "input, environment and exit code": (["echo in | $W sh -c 'echo \"<$(cat) $TZ>\"; exit 7'\n"], ["in EST5", "7"]),
    "a prompt": (["bash script $W sh prompt </dev/null\n", READY, "secret\n"], ["secret", "next 0", "0"]),
    "a pager": (["$W yes | (read -r _; sh prompt)\n", READY, "q\n"], ["q", "0"]),
    "Ctrl-C in a script": (["bash script $W sh prompt\n", READY, CTRL_C], ["130"]),
    "a handled Ctrl-C": (["bash script sh pid $W sh server\n", READY, CTRL_C, see("<main INT>"), send("WINCH")],
                         ["next 0", *received(["INT"], "main", "worker")]),
    "Ctrl-Z, bg and fg": (["$W sh prompt\n", READY, CTRL_Z, PROMPT, 'echo "<$?>"; bg; wait %1; echo "<$?>"; fg\n',
                           see("<149>"), "again\n"], ["148", "149", "again", "0"]),
    "a handled Ctrl-Z": (["$W ./screen\n", READY, CTRL_Z, PROMPT, 'bg; wait %1; echo "<stopped>"; fg\n',
                          see("<stopped>"), "again\n"], ["stopped", "again", "0"]),
    "an ignored Ctrl-Z": (["$W env --ignore-signal=TSTP sh prompt\n", READY, CTRL_Z, "on\n"], ["on", "0"]),
    "signals": (signalled("", SIGNALS), received(SIGNALS, "main")),
    "signals without a terminal": (signalled(NO_TERMINAL, SIGNALS), received(SIGNALS, "main")),
    "signals to the group": (signalled("", SIGNALS, os.killpg), received(SIGNALS, "main", "worker")),
    "signals to a group without a terminal": (signalled(NO_TERMINAL, SIGNALS, os.killpg),
                                              received(SIGNALS, "main", "worker")),
    "a reload under nohup": (signalled("env --ignore-signal=HUP", ["HUP"]), received(["HUP"], "main")),
    "a late child": (["$W bash -c 'echo \"<late>\" > >(sleep 0.5; cat)' | cat\n"], ["late", "0"]),
}


# Here a wrapper differs from the bare command, whose shell would keep the request to itself.
STOPS = {
    **{f"a script for {name}": (stopped(f"./{name}-job ./sleeper"), ["trap", "3"]) for name in SHEBANGS},
    **{f"SIG{name} for a script": (stopped("./bash-job ./orderly", name), [f"main {name}", "trap", "3"])
       for name in ("INT", "QUIT", "TERM")},
    "no terminal": (stopped("./sh-job ./orderly", launcher=NO_TERMINAL), ["main TERM", "trap", "3"]),
    "nested shells": (stopped("./sh-job \"./bash-job '(./sleeper; :)'\""), ["trap", "trap", "3"]),
    "a pipeline": (stopped("./bash-job 'sleep 100 | ./orderly'"), ["main TERM", "trap", "3"]),
    "a shell that execs a server": (stopped("sh -c 'exec ./orderly'"), ["main TERM", "0"]),
    "a server that outlives its shell": (stopped("sh -c './orderly; :'"), ["main TERM", "143"]),
    "a child in its own session": (stopped("./sh-job setsid ./orderly"), ["main TERM", "trap", "3"]),
    "a script that logs through a pipe": (stopped("./bash-job 'exec > >(cat); ./sleeper'"), ["trap", "3"]),
    "a reload before the request": (stopped("./sh-job 'trap : HUP; ./orderly'", "HUP", "TERM"),
                                    ["main TERM", "trap", "3"]),
    **{f"the group {where}": (stopped("sh -c './orderly; :'", launcher=launcher, kill=os.killpg),
                              ["main TERM", "worker TERM", "143"])
       for where, launcher in (("on a terminal", ""), ("without a terminal", NO_TERMINAL))},
    "the group, and a child outside it": (stopped("./sh-job setsid ./orderly", kill=os.killpg),
                                          ["main TERM", "trap", "3"]),
}
BACKGROUND = {f"{name} in {shell}": row for shell in ("bash", "dash") for name, row in {
    "a trap that stops its job": (stopped(f"{shell} graceful 'sh job ./orderly &'"), ["main QUIT", "3"]),
    "a trap in a script without input": (stopped(f"{shell} graceful 'sh job ./orderly &' </dev/null"),
                                         ["main QUIT", "3"]),
    "a background pipeline": (stopped(f"{shell} graceful 'sh job ./orderly 2>&1 | cat &'"), ["main QUIT", "3"]),
    "a background and a foreground job": ([f"sh pid $W {shell} graceful 'sh job ./orderly & read -r _; ./sleeper'\n",
                                           READY, "\n", READY, send("TERM")], ["main QUIT", "3"]),
    "a foreground job without input": (stopped(f"./{shell}-job './sleeper </dev/null'"), ["trap", "3"]),
    "a foreground job that ignores SIGINT and SIGQUIT": (
        stopped(f"./{shell}-job env --ignore-signal=INT,QUIT ./sleeper </dev/null"), ["trap", "3"]),
    "a trap that leaves its job behind": (stopped(f"./{shell}-job './orderly & wait'"), ["trap", "main TERM", "3"]),
    "only an EXIT trap": (stopped(f"{shell} -c 'trap : EXIT; ./orderly & wait'"), ["main TERM", "143"]),
    "a second request": ([*stopped(f"{shell} patient"), see("<trap>"), send("TERM")],
                         ["trap", "main TERM", "3"]),
}.items()}
LEFTOVERS = {
    "a detached helper": (["$W bash helper\n", see("terminated process")], ["0"]),
    "a detached helper without a terminal": ([f"{NO_TERMINAL} $W bash helper\n", see("terminated process")], ["0"]),
    "late output beside a detached helper": (["$W bash sorter; cat out\n"], ["a", "b", "0"]),
    "late output in a session that the command started": (["$W setsid bash sorter; cat out\n"], ["a", "b", "0"]),
}


def sole_voter(run):
    agent = run.cluster().add("muster", data=True, config='[election]\ntiming = "steady"\n',
                              extra=["--voter", "--expect=1"]).start()
    expect(agent, "lock first -- true", 0)
    return agent


def check_behaviour(run, agent, wrapper, name, steps, expected):
    with contextlib.closing(Shell(run, agent, wrapper)) as shell:
        try:
            shell.perform(*steps, PROMPT, 'echo "<$?>"\n', PROMPT)
            check_equal(sorted(re.findall("<(.*?)>", shell.output)), sorted(expected), repr(shell.output))
        except Exception as error:
            raise AssertionError(f"{name} under `{wrapper}`: {error}") from error


@case(needs="muster", budget=180)
def a_wrapped_command_behaves_like_the_bare_command(run):
    agent = sole_voter(run)
    for name, (steps, expected) in BEHAVIOURS.items():
        for wrapper in WRAPPERS:
            check_behaviour(run, agent, wrapper, name, steps, expected)


@case(needs="muster", budget=60)
def sigstop_for_the_command_alone_does_not_stop_its_wrapper(run):
    agent = sole_voter(run)
    for wrapper in SUPERVISORS:
        check_behaviour(run, agent, wrapper, "SIGSTOP", ["$W sh pauser\n"], ["resumed", "0"])


@case(needs="muster", budget=240)
def a_request_to_stop_reaches_the_children_of_a_shell_once(run):
    agent = sole_voter(run)
    for name, (steps, expected) in STOPS.items():
        for wrapper in SUPERVISORS:
            check_behaviour(run, agent, wrapper, name, steps, expected)


@case(needs="muster", budget=240)
def a_request_to_stop_leaves_background_jobs_to_a_trap(run):
    agent = sole_voter(run)
    for wrapper in SUPERVISORS:
        # The wait is long, so that a row cannot pass because it has expired.
        for name, (steps, expected) in BACKGROUND.items():
            check_behaviour(run, agent, f"{wrapper}wait-children 1h --", name, steps, expected)
        check_behaviour(run, agent, f"{wrapper}wait-children 300ms --", "a trap that only waits",
                        stopped("bash patient"), ["trap", "main TERM", "3"])


@case(needs="muster", budget=120)
def a_wrapper_waits_only_for_processes_in_the_session_of_its_command(run):
    agent = sole_voter(run)
    for wrapper in SUPERVISORS:
        for name, (steps, expected) in LEFTOVERS.items():
            check_behaviour(run, agent, wrapper, name, steps, expected)
        check_behaviour(run, agent, f"{wrapper}wait-children 1h --", "a daemon that is waited for on request",
                        ["$W setsid --fork sh -c 'sleep 0.5; echo \"<late>\"'\n"], ["late", "0"])


@case(needs="muster", budget=120)
def a_wrapper_signals_and_terminates_the_remaining_processes(run):
    agent = sole_voter(run)
    for wrapper in SUPERVISORS:
        check_behaviour(run, agent, f"{wrapper}signal-all --", "--signal-all", signalled("", SIGNALS),
                        received(SIGNALS, "main", "worker"))
        check_behaviour(run, agent, f"{wrapper}wait-children 100ms --", "a child that stays",
                        ["$W sh -c 'sleep 100 & exit 3'\n", see("terminated process")], ["3"])
        check_behaviour(run, agent, f"{wrapper}wait-children 1h --", "a request to stop",
                        ["sh pid $W sh -c 'trap \"exit 3\" TERM; sleep 100 & echo ready; wait'\n", READY, send("TERM")],
                        ["3"])
    for wrapper in (LOCK, RUN):
        check_behaviour(run, agent, f"{wrapper}grace 100ms --", "a child that outlasts the grace period",
                        [*stopped("sh -c 'env --ignore-signal=TERM ./sleeper; :'"), see("(see --grace)")], ["143"])
    check_behaviour(run, agent, f"{LOCK} {LOCK}", "Ctrl-C while waiting",
                    ["bash script $W true\n", see("waiting for lock"), CTRL_C], ["130"])


def is_running(pid):
    with contextlib.suppress(OSError):
        return ") Z " not in pathlib.Path(f"/proc/{pid}/stat").read_text()
    return False


@case(needs="muster", budget=120)
def a_wrapped_command_on_a_terminal_does_not_outlive_its_lease(run):
    agent = sole_voter(run)
    command = "sh -c 'trap \"\" TERM HUP; setsid sleep 100 & echo $! >child; echo ready; wait'"
    for steps in ([CTRL_Z, see("was this process suspended")], [send("STOP", os.killpg)], [send("KILL", os.killpg)]):
        with contextlib.closing(Shell(run, agent, "muster lock job --ttl 3s --")) as shell:
            shell.perform(f"sh pid $W {command}\n", READY, *steps)
            expect(agent, "lock job --ttl 3s -- true", 0)
            check(not is_running(shell.number("child")), f"a process runs after the next grant: {shell.output!r}")


def wrapper_processes(shell):
    """Returns the name and command line of each process from the command's parent up to the wrapper, by pid."""
    found, pid = {}, shell.number("main")
    while pid != shell.number("pid.txt"):
        pid = int(pathlib.Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[1])
        found[pid] = "".join(pathlib.Path(f"/proc/{pid}/{name}").read_text() for name in ("comm", "cmdline"))
    return found


def signal_each(pids, number):
    for pid in pids:
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, number)


def check_only_the_command_dies(shell, victims):
    signal_each(victims, signal.SIGKILL)
    shell.read_until("<next 137>")
    wait_until(lambda: not any(is_running(shell.number(name)) for name in ("main", "child", "daemon")), 20,
               "the end of the command's processes")


@case(needs="muster", budget=120)
def a_wrapped_command_on_a_terminal_dies_with_the_muster_processes(run):
    agent = sole_voter(run)
    for wrapper in (LOCK, SERVICE, f"{LOCK} {SERVICE}"):
        with contextlib.closing(Shell(run, agent, wrapper)) as shell:
            shell.perform("bash script sh pid $W sh forker\n", READY)
            victims = [pid for pid, title in wrapper_processes(shell).items() if "muster" in title]
            signal_each(victims, signal.SIGSTOP)    # so they never see the command's children
            shell.perform("fork\n", READY)
            check_only_the_command_dies(shell, victims)


@case(needs="muster", budget=120)
def a_wrapped_command_on_a_terminal_dies_even_without_its_reaper(run):
    def armed_descriptors(pid):
        with contextlib.suppress(OSError):
            return sum(bool(int(path.read_text().split()[3], 8) & os.O_ASYNC)
                       for path in pathlib.Path(f"/proc/{pid}/fdinfo").iterdir())

    with contextlib.closing(Shell(run, sole_voter(run), LOCK)) as shell:
        shell.perform("bash script sh pid $W sh forker\n", READY, "fork\n", READY)
        victims = list(wrapper_processes(shell))
        wait_until(lambda: armed_descriptors(victims[0]) == 12, 20, "kill switches for two groups and four processes")
        signal_each(victims, signal.SIGSTOP)
        check_only_the_command_dies(shell, victims)


@case(needs="muster", budget=120)
def a_wrapper_names_the_cause_of_a_lost_lock(run):
    (voter,), agent, _ = start_cluster(run, 1)
    done = agent.cli("lock", "stuck", "--", BINARIES["muster"], "--api", agent.socket, "lock", "inner", "--",
                     "sh", "-c", '"$0" --api "$1" revoke stuck; exec sleep 60',
                     BINARIES["muster"], voter.socket, timeout=TIMEOUT)
    message = 'the command was terminated because lock "stuck" was lost: an operator has revoked it'
    check(done.returncode == 4 and message in done.stderr, str(done))
    for paused, cause in ((agent, "the agent does not answer"), (voter, "leader")):
        try:
            done = agent.cli("lock", paused.name, "--ttl=4s", "--", "sh", "-c",
                             f"kill -STOP {paused.process.pid}; exec sleep 60", timeout=TIMEOUT)
        finally:
            paused.send_signal(signal.SIGCONT)
        check(done.returncode == 4 and cause in done.stderr.partition("was lost: ")[2], str(done))

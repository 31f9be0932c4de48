"""Watches get `leader-lost` from an agent that stops, even if it never returns."""
import json
import signal
import socket
from pathlib import Path

from cases_hook_state import lines_of
from cases_view_leader import http_watch
from harness.agents import MusterAgent
from harness.background import Background
from harness.cases import Run, case
from harness.enrolment import succeeds
from harness.services import call
from harness.waiting import check, check_equal, wait_until

TIMEOUT = 30
# Logs the event, and then blocks while a file has its name.
COMMAND = """event=${MUSTER_USER_EVENT-$MUSTER_EVENT}; echo $event >>$MUSTER_HOOK.calls
while [ -e $event ]; do sleep 0.05; done"""


def start_leader(run: Run) -> MusterAgent:
    agent = run.cluster().add("muster", data=True, profile="lan", extra=["--voter", "--expect=1"],
                              config='election.timing = "steady"\n').start()
    succeeds(agent, "wait", "--leader", f"--timeout={TIMEOUT}s")
    return agent


class CommandWatch:
    def __init__(self, run: Run, agent: MusterAgent, name: str, on: str, then: str = "true") -> None:
        self.calls, cursor = (Path(run.directory, f"{name}.{kind}") for kind in ("calls", "cursor"))
        self.child = Background.muster(run, agent, "watch", f"--name={name}", f"--on={on}", f"--cursor={cursor}",
                                       "--retries=0", "--on-failure=skip", "--", "sh", "-c", f"{COMMAND}; {then}")
        wait_until(cursor.exists, TIMEOUT, "the start of the watch")

    def wait_for(self, *events: str) -> None:
        wait_until(lambda: tuple(lines_of(self.calls)) == events, TIMEOUT,
                   lambda: f"{events} in {lines_of(self.calls)}: {self.child.output()}")

    def wait_for_disconnection(self) -> None:
        wait_until(lambda: "; retrying" in self.child.output(), TIMEOUT, "the lost connection")


def check_every_watch(run: Run, stop: signal.Signals) -> None:
    agent = start_leader(run)
    # There are more watches than may read the journal at once.
    watches = [CommandWatch(run, agent, f"watch{i}", "leader-lost,start") for i in range(10)]
    stream = http_watch(run, agent, "leader-lost")
    check_equal(agent.terminate(stop), 0, "the exit code")
    for watch in watches:
        watch.wait_for("leader-lost")
    stream.wait()
    check("event: leader-lost" in stream.output(), f"the HTTP stream: {stream.output()}")
    agent.start()
    for watch in watches:
        watch.wait_for("leader-lost", "start")


@case(budget=90, needs="muster")
def leader_lost_reaches_every_watch_once_at_a_restart(run: Run) -> None:
    check_every_watch(run, signal.SIGUSR1)


@case(budget=90, needs="muster")
def leader_lost_reaches_every_watch_once_at_a_leave(run: Run) -> None:
    check_every_watch(run, signal.SIGTERM)


@case(budget=90, needs="muster")
def leader_lost_reaches_a_busy_watch_in_order_while_other_watches_wait_for_the_agent(run: Run) -> None:
    agent = start_leader(run)
    role, other = CommandWatch(run, agent, "role", "user,leader-lost"), CommandWatch(run, agent, "other", "user")
    events = [f"event{i}" for i in range(31)]  # One more fills the first page of the watch.
    block = Path(run.directory, events[-1])
    block.touch()
    for count, event in enumerate(events, 1):
        succeeds(agent, "event", event)
        role.wait_for(*events[:count])
    other.wait_for(*events)
    succeeds(agent, "event", "last")
    check_equal(agent.terminate(signal.SIGUSR1), 0, "the exit code while both commands block")
    block.unlink()
    role.wait_for(*events, "last", "leader-lost")
    other.wait_for_disconnection()
    check_equal(lines_of(other.calls), events, "the other watch's calls without an agent")
    agent.start()
    other.wait_for(*events, "last")


@case(budget=90, needs="muster")
def leader_lost_is_not_skipped_if_its_command_needs_the_agent(run: Run) -> None:
    agent = start_leader(run)
    watch = CommandWatch(run, agent, "role", "leader-lost,start", then='test -S "$MUSTER_API"')
    watch.child.process.send_signal(signal.SIGSTOP)
    agent.terminate(signal.SIGUSR1)
    watch.child.process.send_signal(signal.SIGCONT)
    watch.wait_for_disconnection()
    agent.start()
    watch.wait_for("leader-lost", "leader-lost", "start")


@case(budget=90, needs="muster")
def leader_lost_and_the_exit_do_not_wait_for_a_client_that_never_reads(run: Run) -> None:
    agent = start_leader(run)
    stuck = run.closing(socket.socket(socket.AF_UNIX))
    stuck.settimeout(TIMEOUT)
    stuck.connect(agent.socket)
    for seq in range(1, 9):
        stuck.sendall(json.dumps({"Command": "watch", "Seq": seq, "From": 0}).encode() + b"\n")
    check(b'"Journal"' in stuck.recv(4096), "the start of the watches")
    for _ in range(240):  # Eight copies of these exceed the socket's buffer and the agent's queue.
        check_equal(call(agent, "event", Name="filler", Payload="\t" * 400)["Error"], "", "the error of an event")
    watch = CommandWatch(run, agent, "role", "leader-lost")
    check_equal(agent.terminate(signal.SIGUSR1), 0, "the exit code")
    watch.wait_for("leader-lost")
    check(b"leader-lost" not in stuck.makefile("rb").read(), "the client was stuck until the exit")

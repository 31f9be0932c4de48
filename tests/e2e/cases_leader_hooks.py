"""Hooks with `only = "leader"` on two invited hosts without voters."""
import pathlib
import re
import signal
import socketserver
import threading

from harness.agents import PORT
from harness.cases import case
from harness.enrolment import form_enrolled
from harness.recorder import hook
from harness.services import call
from harness.state import kept
from harness.waiting import check, check_equal, wait_until


def two_hosts(run, on, text, then=":"):
    """Returns the agents, and a function that reads the lines that their hook has written."""
    file = pathlib.Path(run.directory, "calls")
    file.touch()
    config = hook("shared", on, shell=f"echo {text} >>{file}; {then}", only="leader")
    cluster = run.cluster()
    agents = [cluster.add("muster", name, data=True, profile="lan", config=config) for name in "ab"]
    form_enrolled(agents)
    # A first host that crashes before it has saved its peer starts as a new host, which skips earlier events.
    wait_until(lambda: kept(agents[0], "b", "alive"), 20, "the peer in the leader's state")
    return *agents, lambda: file.read_text().splitlines()


def wait_for_empty_queue(agent):
    wait_until(lambda: agent.json("hooks", "status")["waiting"] == 0, 40, f"an empty queue on {agent}")


@case(budget=120, needs="muster")
def a_call_that_a_stopping_leader_finishes_is_not_repeated(run):
    gate = pathlib.Path(run.directory, "gate")
    leader, standby, lines = two_hosts(run, "user:deploy", "$MUSTER_SELF $MUSTER_EVENT_ID",
                                       f"until [ -e {gate} ]; do sleep 0.05; done")
    call(standby, "event", Name="deploy")
    wait_until(lines, 20, "the call")
    wait_until(lambda: "waits for the leader a" in standby.json("hooks", "status").get("waiting_reason", ""), 20,
               "the standby's reason")
    leader.process.send_signal(signal.SIGTERM)
    wait_until(lambda: standby.json("leader")["leader"] == "b", 20, "the new leader")
    gate.touch()
    leader.wait_ended(20)
    wait_for_empty_queue(standby)
    check_equal(standby.json("hooks", "status")["last_skipped"], "user deploy was handled by a", "the status")
    check(re.fullmatch("a [0-9a-f]{16}", "\n".join(lines())), lines())


@case(budget=120, needs="muster")
def a_standby_runs_a_hook_that_the_leader_has_never_had_but_not_one_that_it_has_removed(run):
    file = pathlib.Path(run.directory, "calls")
    file.touch()
    config = hook("shared", "user:deploy", shell=f"echo $MUSTER_SELF >>{file}", only="leader")
    cluster = run.cluster()
    leader, standby = (cluster.add("muster", name, data=True, profile="lan", config=text)
                       for name, text in (("a", ""), ("b", config)))
    form_enrolled([leader, standby])
    without_hook = pathlib.Path(leader.config).read_text()

    def deploy():
        def finished():
            status = standby.json("hooks", "status")
            return status["done"] + status["skipped"]
        before = finished()
        call(standby, "event", Name="deploy")
        wait_until(lambda: finished() > before, 40, "the standby's decision")

    deploy()
    pathlib.Path(leader.config).write_text(without_hook + config)
    leader.json("reload")
    deploy()
    pathlib.Path(leader.config).write_text(without_hook)
    leader.json("reload")
    leader.process.send_signal(signal.SIGUSR1)
    leader.wait_ended(20)
    leader.start()
    check_equal(leader.cli("wait", "--members=2", "--timeout=20s").returncode, 0, "the leader's return")
    deploy()
    check_equal(file.read_text().split(), ["b", "a"], "the calls")


class Forwarder(socketserver.TCPServer):
    """Accepts each connection and closes it, as a port forwarder does when its target is gone."""
    allow_reuse_address = True

    def __init__(self, ip):
        super().__init__((ip, PORT), socketserver.BaseRequestHandler)
        threading.Thread(target=self.serve_forever).start()

    def close(self):
        self.shutdown()
        self.server_close()


@case(budget=120, needs="muster")
def a_standby_runs_the_event_of_a_crashed_leader_whose_port_still_accepts_connections(run):
    leader, standby, lines = two_hosts(run, "user:deploy", "$MUSTER_SELF")
    call(standby, "event", Name="deploy")
    wait_until(lines, 30, "the leader's call")
    wait_for_empty_queue(standby)
    leader.kill()
    run.closing(Forwarder(leader.ip))
    call(standby, "event", Name="deploy")
    wait_until(lambda: len(lines()) > 1, 50, lambda: f"the standby's call: {standby.json('hooks', 'status')}")
    wait_for_empty_queue(standby)
    check_equal(lines(), ["a", "b"], "the calls")


@case(budget=120, needs="muster")
def a_returning_leader_is_reported_and_repeats_nothing(run):
    leader, standby, lines = two_hosts(run, "member-join,member-failed,user:deploy", "$MUSTER_EVENT $MUSTER_MEMBER")
    wait_until(lambda: len(lines()) == 2, 30, lines)
    wait_for_empty_queue(standby)
    leader.kill()
    wait_until(lambda: "member-failed a" in lines(), 40, lines)
    call(standby, "event", Name="deploy")
    wait_until(lambda: "user" in lines(), 20, lines)
    leader.start()
    wait_until(lambda: leader.json("hooks", "status").get("last_skipped") == "user deploy was handled by b", 40,
               "the skipped event")
    wait_until(lambda: len(lines()) >= 5, 30, lines)
    wait_for_empty_queue(standby)
    check_equal(lines()[2:], ["member-failed a", "user", "member-join a"], "the calls")

"""Helpers for the e2e and upgrade cases on key variables and former events."""
import base64
import os
import signal

from harness.agents import run_in
from harness.enrolment import data_of, form_enrolled, succeeds
from harness.open_gossip import beyond_loopback
from harness.recorder import Recorder, hook
from harness.waiting import check_equal, wait_until


def new_key():
    return base64.b64encode(os.urandom(32)).decode()


def with_variables(agent, **variables):
    agent.under = ["env", *(f"{name}={value}" for name, value in variables.items())] if variables else []
    return agent


def is_encrypted(agent):
    return agent.json("info")["serf"]["encrypted"] == "true"


def refusal(agent, *flags):
    done = run_in(None, *agent.command([]), *flags)
    check_equal(done.returncode, 2, f"the exit code without the key: {done.stderr}")
    return done.stderr


def refusal_beyond_loopback(agent):
    with beyond_loopback(agent.ip) as bind:
        return refusal(agent, bind)


def restart(agent):
    check_equal(agent.terminate(signal.SIGUSR1), 0, f"the exit code of {agent}")
    return agent.start()


class Deployments:
    """Agents whose hooks record the payload of each deploy event."""

    def __init__(self, run):
        self.cluster, self.recorder = run.cluster(), Recorder(run.directory)

    def add(self):
        return self.cluster.add("muster", data=True, config=hook("deploy", "user:deploy", run=self.recorder.words))

    def of(self, agent):
        calls = [call for call in self.recorder.calls() if call["MUSTER_SELF"].decode() == agent.name]
        return [call.input.decode().strip() for call in calls]

    def send(self, via, payload, *receivers):
        succeeds(via, "event", "deploy", payload)
        for agent in (via, *receivers):
            wait_until(lambda: payload in self.of(agent), 30, f"{payload} on {agent}")


def check_move(deployments, host, lose_snapshot=False):
    """Enrols `host`, which has stopped after it ran the event "former", in a cluster with more events."""
    first = deployments.add()
    admin = form_enrolled([first])
    for payload in ("one", "two"):
        succeeds(first, "event", "other")
        deployments.send(first, payload)
    if lose_snapshot:
        for path in data_of(host).glob("state.db*"):
            path.unlink()
    admin.enrol(first, host, "--force").start()
    succeeds(first, "wait", f"--member={host.name}=alive", "--timeout=60s")
    succeeds(host, "wait", f"--member={first.name}=alive", "--timeout=60s")
    deployments.send(first, "joined", host)
    succeeds(restart(host), "join", first.ip)  # A join exchanges the buffered events.
    deployments.send(host, "restarted", first)
    check_equal(deployments.of(first), ["one", "two", "joined", "restarted"], f"the events on {first}")
    check_equal(deployments.of(host), ["former", "joined", "restarted"], f"the events on {host}")
    check_equal(host.cli("history").stdout.count("deploy"), 3, "the deploy events in the history")

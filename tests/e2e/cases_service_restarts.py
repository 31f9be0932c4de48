"""What other members see when an agent or a server restarts."""
import contextlib
import json
import os
import pathlib
import signal
import socket
import sqlite3
import sys
from typing import Any

from harness.agents import ROOT
from harness.background import Background
from harness.cases import case
from harness.enrolment import succeeds
from harness.machine import Disk
from harness.services import Connection, call, provide, report, states, wait_for_states
from harness.waiting import check, check_equal, wait_until

sys.path.insert(0, os.path.join(ROOT, "agent/client"))
import muster  # noqa: E402


def local_checks(agent: Any) -> dict[str, Any]:
    return {each["Service"]: each["Check"] for each in call(agent, "services", Local=True)["Instances"]}


def changes(agent: Any) -> list[str]:
    events = [json.loads(line)["event"] for line in agent.cli("history", "--format=json").stdout.splitlines()]
    return [event for event in events if event in ("member-update", "service-up", "service-down", "ring-changed")]


def incarnation(observer: Any, subject: Any) -> int:
    return next(each["incarnation"] for each in observer.json("members")["members"] if each["name"] == subject.name)


def edit_state(agent: Any, sql: str) -> None:
    with contextlib.closing(sqlite3.connect(f"{agent.directory}/{agent.name}.data/state.db")) as database:
        database.executescript(sql)


@case(budget=120, needs="muster")
def a_restart_or_upgrade_of_the_agent_changes_no_instance_but_a_reboot_does(run: Any) -> None:
    cluster = run.cluster()
    ip = cluster.address()
    run.closing(socket.create_server((ip, 8080), backlog=4096))
    config = (provide("tcp", 8080) + provide("command", 1, check="command", run=["sleep", "0.3"], timeout="20s") +
              provide("ttl", 2, check="ttl", ttl="1h") + provide("attached", 3, check="attached") +
              provide("none", 4, check="none"))
    observer = cluster.add("muster", config='[[ring]]\nname = "default"\nservice = "run"\nsettle = "0s"\n').start()
    owner = cluster.add("muster", ip=ip, config=config, data=True).start(observer)
    report(owner, "ttl", True)
    run.closing(muster.Attachment("attached", path=owner.socket))
    Background.muster(run, owner, "service", "run", "run", "--port=8080", "--linger=50ms", "--", "sleep", "600")
    healthy = {f"{name}@{owner.name}": "healthy" for name in ("tcp", "command", "ttl", "attached", "none", "run")}
    wait_for_states(observer, healthy)
    wait_until(lambda: "ring-changed" in changes(observer), 20, "the owner in the ring")
    before = changes(observer)

    older_version = "DROP TABLE service_state; DROP TABLE service_checks"
    for stop, sql in ((signal.SIGUSR1, ""), (signal.SIGKILL, ""), (signal.SIGUSR1, older_version)):
        results, previous = local_checks(owner), incarnation(observer, owner)
        owner.terminate(stop)
        edit_state(owner, sql)
        owner.start(observer)
        wait_until(lambda: incarnation(observer, owner) > previous, 20, "the new run at the observer")
        wait_until(lambda: all(local_checks(owner)[name]["Checked"] not in (None, results[name]["Checked"])
                               for name in ("tcp", "command", "attached", "run")), 20, "new results")
        wait_for_states(owner, healthy)
        check_equal(changes(observer), before, f"the observer's history after {stop.name} {sql}")

    owner.terminate(signal.SIGUSR1)
    edit_state(owner, "UPDATE service_state SET boot_id = 'an earlier boot'")
    owner.start(observer)
    wait_for_states(observer, {**healthy, f"ttl@{owner.name}": "down"})


@case(needs="muster")
def a_restored_attachment_yields_to_a_new_configuration_and_expires(run: Any) -> None:
    agent = run.cluster().add("muster", config="", data=True).start()
    for config, restored in (("", ["x" * 32]), (f'[tags]\nfill = "{"x" * 470}"\n', [])):
        run.closing(Connection(agent)).call("service-attach", Name="x" * 32, Port=1)
        agent.terminate(signal.SIGUSR1)
        pathlib.Path(agent.config).write_text(config)
        agent.start()
        check_equal(list(local_checks(agent)), restored, "the restored instances")
        wait_for_states(agent, {})


@case(budget=120, needs="muster")
def planned_stops_are_not_damped(run: Any) -> None:
    cluster = run.cluster()
    other = cluster.add("muster", tags={"svc.web": "80/up", "svc.job": "80/up"}).start()
    agent = cluster.add("muster", config=provide("job", 1, check="ttl", ttl="1h")).start(other)
    run.closing(socket.create_server((agent.ip, 8080), backlog=4096))
    wait_until(lambda: f"web@{other.name}" in states(agent), 20, "the other instances")

    def check_undamped(name: str, cause: str) -> None:
        wait_until(lambda: name in local_checks(agent), 20, "the instance")
        check_equal(local_checks(agent)[name]["UpIn"], None, f"the delay after {cause}")

    for _ in range(5):
        server = Background.muster(run, agent, "service", "run", "web", "--port=8080", "--linger=50ms", "--",
                                   "sleep", "600")
        check_undamped("web", "SIGTERM")
        server.process.terminate()
        server.wait()
    for _ in range(5):
        with muster.Attachment("web", 8080, path=agent.socket):
            check_undamped("web", "Attachment.close()")
    for _ in range(5):
        agent.cli("drain", "on")
        report(agent, "job", False)
        agent.cli("drain", "off")
        report(agent, "job", True)
        check_undamped("job", "a drain")


@case(budget=120, needs="muster")
def a_damped_instance_returns_when_its_service_or_ring_needs_it(run: Any) -> None:
    cluster = run.cluster()
    other = cluster.add("muster", tags={"zone": "a"}).start()
    ring = '[[ring]]\nname = "r"\nservice = "job"\nfilter = {zone = "a"}\n'
    agent = cluster.add("muster", tags={"zone": "a"},
                        config=ring + provide("job", 1, check="ttl", ttl="1h")).start(other)
    own = f"job@{agent.name}"
    wait_for_states(agent, {own: "down"})

    def flap() -> Any:
        report(agent, "job", False)
        report(agent, "job", True)
        return local_checks(agent)["job"]["UpIn"]

    # These failures raise the delay to a minute, which is longer than any wait below.
    check_equal([flap() for _ in range(10)], [None] * 10, "the delays of the only instance")
    for loss in ("svc.job=1/down", "zone=b"):
        other.cli("tags", "set", "svc.job=1/up")
        wait_for_states(agent, {own: "healthy", f"job@{other.name}": "healthy"})
        check(flap(), "the instance is damped while there is another")
        wait_until(lambda: states(other)[own] == "down", 20, "the damped instance at the other member")
        other.cli("tags", "set", loss)
        wait_until(lambda: states(other)[own] == "healthy", 20, f"the instance after {loss}")


@case(budget=60, needs="root")
def a_change_to_an_instance_fails_if_it_cannot_be_stored(run):
    agent = run.cluster().add("muster", config=provide("web", 80, check="none"))
    disk = run.closing(Disk(agent, "2m"))
    agent.start()
    disk.fill()
    commands = [("service", "drain", "on", "web"), ("service", "tags", "web", "--add=blue")]
    for command in commands:
        unsaved = agent.cli(*command)
        check(unsaved.returncode == 1 and "took effect, but would be lost" in unsaved.stderr, f"the result: {unsaved}")
    check(local_checks(agent)["web"]["Drained"], "the drain is in effect")
    reading = agent.cli("service", "tags", "web")
    check_equal((reading.returncode, reading.stdout), (0, "blue\n"), "the result of reading the tags")

    disk.free()
    for command in commands:
        succeeds(agent, *command)
    agent.kill()
    agent.start()
    check(local_checks(agent)["web"]["Drained"], "the drain was stored")
    check_equal(agent.cli("service", "tags", "web").stdout, "blue\n", "the stored tags")

"""What a restarted agent answers before it is ready, and at that moment (docs/networks.md)."""
import contextlib
import json
import signal
import socket

from cases_doctor_notes import WEB, warning_at_terminal
from cases_service_restarts import edit_state
from harness.agents import run_in
from harness.cases import case
from harness.enrolment import form_enrolled, succeeds
from harness.waiting import check, check_equal, holds_for, wait_until
from harness.world import World

WARNING = "still looking for its cluster"


def get(agent, path):
    """Returns the status and the body."""
    output = run_in(None, "curl", "-s", "-w%{http_code}", "--unix-socket", agent.socket, f"localhost/{path}").stdout
    return int(output[-3:]), output[:-3]


def form_pair(run, is_invited):
    world, cluster = run.closing(World(2)), run.cluster()
    leader, follower = (cluster.add("muster", host=host, data=True, profile="lan", config=config)
                        for host, config in zip(world.hosts, (WEB, "")))
    if is_invited:
        form_enrolled(cluster.agents)
    else:
        follower.extra.append(f"--join={leader.start().ip}")
        follower.start()
    wait_until(lambda: follower.cli("pick", "web").returncode == 0, 30, "the leader's service")
    return world, leader, follower


def start_under_manager(run, agent, wait=True):
    """Returns the socket on which the agent notifies its service manager."""
    manager = run.closing(socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM))
    manager.bind(f"{agent.socket}.notify")
    agent.under = ["env", f"NOTIFY_SOCKET={manager.getsockname()}"]
    agent.start(wait=wait)
    return manager


def reports_ready(manager, seconds):
    manager.settimeout(seconds)
    with contextlib.suppress(TimeoutError, BlockingIOError):
        return any(b"READY=1" in manager.recv(4096) for _ in range(100))
    return False


def check_late_link(run, is_invited):
    world, leader, follower = form_pair(run, is_invited)
    follower.terminate()
    world.cut(world.hosts[:1], world.hosts[1:])
    manager = start_under_manager(run, follower)
    check_equal(follower.json("leader")["leader"], leader.name, "the leader before the link is up")
    for command in ("members", "leader"):
        check_equal(succeeds(follower, command).stderr, "", f"the errors of {command} in a script")
        check(WARNING in warning_at_terminal(follower, command), f"{command} warns at a terminal")
    for path in ("healthz/ready", "v1/services", "v1/ring/owners?key=a", "v1/data", "v1/locks"):
        check_equal(get(follower, path)[0], 503, f"the status of {path}")
    check(not reports_ready(manager, 0), "the agent is not ready before the link is up")

    world.heal()
    check(reports_ready(manager, 30), "the agent becomes ready")
    members, elected, ring, services = (json.loads(get(follower, f"v1/{path}")[1])
                                        for path in ("members", "leader", "ring", "services"))
    check_equal([each["status"] for each in members["members"]], ["alive"] * 2, "the members")
    check_equal(elected["leader"], leader.name, "the leader")
    check_equal(len(ring["members"]), 2, "the ring's members")
    check_equal([(each["member"], each["healthy"]) for each in services["instances"]], [(leader.name, True)],
                "the instances")
    check_equal(get(follower, "healthz/ready")[0], 200, "the status of healthz/ready")
    for command in ("members", "leader"):
        check_equal(warning_at_terminal(follower, command), "", f"the warnings of {command}")


@case(budget=90, needs="root")
def an_invited_host_behind_a_late_link_is_ready_only_with_the_view_of_its_cluster(run):
    check_late_link(run, is_invited=True)


@case(budget=90, needs="root")
def a_host_with_seeds_behind_a_late_link_is_ready_only_with_the_view_of_its_cluster(run):
    check_late_link(run, is_invited=False)


@case(budget=90, needs="root")
def the_first_host_after_a_power_cut_leads_when_it_reports_ready(run):
    _, leader, follower = form_pair(run, is_invited=True)
    succeeds(follower, "tags", "set", "saved=yes")
    follower.kill()
    leader.kill()
    check(reports_ready(start_under_manager(run, follower), 30), "the agent becomes ready")
    succeeds(follower, "leader", "--am-i", "--unfenced")
    succeeds(follower, "ring", "owners", "a")
    check("ready without joining" not in follower.log(), "the agent had its view before ready_timeout")


@case(budget=90, needs="root")
def the_last_invited_host_waits_for_its_peer_except_after_a_restart_of_its_agent(run):
    _, leader, follower = form_pair(run, is_invited=True)
    leader.terminate()
    succeeds(follower, "wait", f"--member={leader.name}=left", "--timeout=30s")
    reboot = "UPDATE service_state SET boot_id = 'an earlier boot'"
    for stop, sql in ((signal.SIGTERM, ""), (signal.SIGKILL, reboot)):
        follower.terminate(stop)
        edit_state(follower, sql)
        check_equal(get(follower.start(), "healthz/ready")[0], 503, f"readiness after {stop.name}")
        follower.terminate(signal.SIGUSR1)
        check_equal(get(follower.start(), "healthz/ready")[0], 503, "readiness after a restart during the wait")
        check_equal(follower.json("leader")["leader"], leader.name, "the leader during the wait")
        wait_until(lambda: get(follower, "healthz/ready")[0] == 200, 30, "the end of the wait")

        follower.terminate(signal.SIGUSR1)
        check_equal(get(follower.start(), "healthz/ready")[0], 200, "readiness after a restart")
        succeeds(follower, "leader", "--am-i", "--unfenced")


@case(budget=90, needs="root")
def services_are_served_at_the_moment_of_readiness_although_a_former_peer_is_down(run):
    world, cluster = run.closing(World(3)), run.cluster()
    down, running, late = (cluster.add("muster", host=host, data=True, profile="lan", config=WEB)
                           for host in world.hosts)
    form_enrolled(cluster.agents)
    succeeds(late, "wait", "--service=web", "--count=3", "--timeout=30s")
    late.terminate(signal.SIGUSR1)
    down.kill()
    world.cut(world.hosts[:1], world.hosts[1:])
    manager = start_under_manager(run, late, wait=False)
    check(reports_ready(manager, 30), "the agent becomes ready")
    for path in ("v1/services", "v1/pick?name=web", "healthz/ready"):
        check_equal(get(late, path)[0], 200, f"the status of {path}")
    running.kill()
    holds_for(lambda: get(late, "healthz/ready")[0] == get(late, "v1/services")[0] == 200, 10,
              "the agent stays ready while it loses its last peer")


@case(budget=90, needs="muster")
def a_new_agent_that_serves_its_own_services_lists_no_data_until_it_has_joined(run):
    cluster = run.cluster()
    seed = cluster.add("muster")
    new = cluster.add("muster", config=WEB, extra=[f"--join={seed.ip}"]).start()
    wait_until(lambda: new.cli("pick", "web").returncode == 0, 30, "its own service")
    check("not joined yet" in succeeds(new, "data", "list", code=1).stderr, "the error")
    succeeds(new, "data", "set", "key", "own")
    check_equal(succeeds(new, "data", "get", "key").stdout.strip(), "own", "its own value")
    succeeds(seed.start(), "join", new.ip)
    wait_until(lambda: new.cli("data", "list").returncode == 0, 30, "the list after the join")

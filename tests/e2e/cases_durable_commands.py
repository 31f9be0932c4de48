"""A command that has succeeded is on disk, and the next read shows it. A stalled disk delays it only briefly."""
import json
import socket
from concurrent.futures import ThreadPoolExecutor

from cases_deferred_writes import user_events
from harness.cases import case
from harness.machine import Syncs
from harness.waiting import check, check_equal, holds_for, wait_until

SERVICE = '[[provide]]\nname = "web"\nport = 80\ncheck = "ttl"\nttl = "10m"\n'


def succeed(agent, *arguments):
    done = agent.cli(*arguments)
    check_equal(done.returncode, 0, f"muster {arguments}: {done.stderr}")


def is_offered(agent):
    return agent.cli("pick", "web").returncode == 0


@case(budget=120)
def commands_survive_an_immediate_kill(run):
    cluster = run.cluster()
    agent = cluster.add("muster", config=SERVICE)
    syncs = Syncs(agent)
    agent.start()
    peer = cluster.add("muster").start()

    def crash_after(*commands):
        syncs.take(0.1)
        succeed(agent, "drain", "off")  # the snapshot is throttled after this write
        for command in commands:
            succeed(agent, *command.split())
        agent.kill()
        syncs.take(0)
        agent.start()

    crash_after("event a", "event b")
    check_equal(user_events(agent), ["a", "b"], "the events")
    crash_after("service pass web")
    check(is_offered(agent), "the service is still up")
    crash_after("service fail web")
    check(not is_offered(agent), "the service is still down")
    crash_after(f"join {peer.ip}")
    check(peer.name in agent.table(), "the joined member is remembered")
    peer.kill()
    wait_until(lambda: agent.table()[peer.name][2] == "failed", 30, "the failure")
    crash_after(f"force-leave {peer.name}")
    check_equal(agent.table()[peer.name][2], "left", "the status after force-leave")


@case(budget=90)
def commands_are_visible_to_the_next_read(run):
    agent = run.cluster().add("muster", config=SERVICE)
    syncs = Syncs(agent)
    agent.start()
    for verdict in ("pass", "fail") * 3:
        succeed(agent, "service", verdict, "web")
        check_equal(is_offered(agent), verdict == "pass", f"the service after {verdict}")
    for delay in (0.1, 1.5):  # the second is longer than an event waits
        syncs.take(delay)
        names = [f"first-{delay}", f"second-{delay}"]
        for name in names:
            succeed(agent, "event", name)
        check_equal(user_events(agent)[-2:], names, "the history")


@case(budget=60)
def commands_in_a_pipeline_run_after_the_client_stops_sending(run):
    agent = run.cluster().add("muster", data=True).start()
    for end in ("shutdown", "close"):
        names = [f"{end}-{number}" for number in range(10)]
        lines = [{"Command": "event", "Seq": seq, "Name": name} for seq, name in enumerate(names)]
        with socket.socket(socket.AF_UNIX) as client:
            client.connect(agent.socket)
            client.sendall("".join(json.dumps(line) + "\n" for line in lines).encode())
            client.close() if end == "close" else client.shutdown(socket.SHUT_WR)
            wait_until(lambda: user_events(agent)[-10:] == names, 10, lambda: f"all events: {user_events(agent)}")


@case(budget=120)
def commands_end_on_a_stalled_disk(run):
    cluster = run.cluster()
    agent = cluster.add("muster",
                        config=SERVICE + '[[hook]]\nname = "page"\non = "user:x"\nrun = ["false"]\nretries = 0\n')
    syncs = Syncs(agent)
    agent.start()
    peer = cluster.add("muster").start()
    succeed(agent, "event", "x")
    wait_until(lambda: "exit code 1" in agent.cli("hooks", "list", "--dead").stdout, 20, "a dead letter")
    syncs.hang()
    with ThreadPoolExecutor() as pool:
        drop = pool.submit(agent.cli, "hooks", "drop", "page", "--all", timeout=40)
        holds_for(lambda: not drop.done(), 1, "hooks drop returned before the sync")
        local = [drop, *(pool.submit(agent.cli, *command.split(), timeout=40)
                         for command in ("tags set a=b", "drain on"))]
        for command in (f"join {peer.ip}", "event deploy", "service pass web", "service fail web"):
            succeed(agent, *command.split())
        for done in (each.result() for each in local):
            check(done.returncode == 1 and "check the disk" in done.stderr, f"an unsynced change fails: {done}")
    check("deploy" in user_events(peer), "the event was gossiped")
    check_equal(peer.table()[agent.name][2], "alive", "the status of the agent")
    check("may rejoin" in agent.cli("leave").stderr, "leave reports the disk")
    agent.wait_ended(30)

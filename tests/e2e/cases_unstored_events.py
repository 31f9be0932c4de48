"""A planned restart first gossips the user events that the agent has acknowledged, but could not store."""
import signal

from harness.agents import MusterAgent
from harness.cases import Run, case
from harness.journal import history, send_until_full
from harness.machine import Disk
from harness.waiting import check, check_equal, wait_until

WARNING = "exiting with user events that are not stored"


def send_and_restart(agent: MusterAgent, count: int) -> set[str]:
    """Sends a burst that needs several packets, and ends the agent at once. Returns the events' names."""
    names = {f"deploy{i}" for i in range(count)}
    for name in names:
        agent.rpc.ask("event", {"Name": name, "Payload": b"x" * 300, "Coalesce": False})
    check_equal(agent.terminate(signal.SIGUSR1), 0, "the exit code")
    return names


def check_burst_arrives(run: Run, has_disk: bool) -> None:
    cluster = run.cluster()
    sender = cluster.add("muster", profile="lan", config="swim.broadcast_at_once = false\n")
    disk = run.closing(Disk(sender, "4m")) if has_disk else None
    sender.start()
    peer = cluster.add("muster", profile="lan").start(sender)
    cluster.converge()
    if disk:
        disk.fill()
        send_until_full(sender, [])
        wait_until(lambda: sender.rpc.stats()["serf"]["event_queue"] == "0", 60, "an empty queue")
    names = send_and_restart(sender, 8)
    wait_until(lambda: names <= {row.get("name") for row in history(peer)}, 10, "all events at the peer")


@case(budget=120, needs="root")
def a_restart_on_a_full_disk_first_sends_its_events(run: Run) -> None:
    check_burst_arrives(run, has_disk=True)


@case(budget=60, needs="muster")
def a_restart_without_a_data_directory_first_sends_its_events(run: Run) -> None:
    check_burst_arrives(run, has_disk=False)


@case(budget=120, needs="root")
def an_exit_on_a_full_disk_warns_only_while_events_are_not_stored(run: Run) -> None:
    for is_freed in False, True:
        # Nothing is left to gossip, as on an agent that is cut off.
        sender = run.cluster().add("muster", profile="lan")
        disk = run.closing(Disk(sender, "4m"))
        sender.start()
        disk.fill()
        sent: list[str] = []
        send_until_full(sender, sent)
        if is_freed:
            disk.free()
            wait_until(lambda: sent[-1] in {row.get("name") for row in history(sender)}, 70, "the stored events")
        send_and_restart(sender, 1)
        check((WARNING in sender.log()) != is_freed, f"{is_freed=}:\n{sender.log_tail()}")


def check_wait(run: Run, *, data: bool, has_peer: bool, events: int, waits: bool) -> None:
    # Gossip is too slow for the burst, so every wait ends with the warning.
    slow = '[swim]\nbroadcast_at_once = false\ngossip_interval = "1m"\n'
    cluster = run.cluster()
    sender = cluster.add("muster", profile="lan", config=slow, data=data).start()
    if has_peer:
        cluster.add("muster", profile="lan").start(sender)
    cluster.converge()
    send_and_restart(sender, events)
    check((WARNING in sender.log()) == waits, f"{data=}, {has_peer=}, {events=}:\n{sender.log_tail()}")


@case(budget=60, needs="muster")
def a_restart_gives_up_on_events_that_it_cannot_send_in_time(run: Run) -> None:
    check_wait(run, data=False, has_peer=True, events=60, waits=True)


@case(budget=90, needs="muster")
def a_restart_waits_only_for_unstored_events_that_a_peer_can_receive(run: Run) -> None:
    check_wait(run, data=True, has_peer=True, events=60, waits=False)
    check_wait(run, data=False, has_peer=False, events=60, waits=False)
    check_wait(run, data=False, has_peer=True, events=0, waits=False)

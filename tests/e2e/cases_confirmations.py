"""Who confirms a suspicion (docs/internals/detection.md, "Missed verdicts")."""
import socket

from harness import wire
from harness.agents import PORT
from harness.cases import case
from harness.journal import history
from harness.peer import observe
from harness.waiting import check, wait_until


@case(budget=120)
def peers_that_restart_during_a_suspicion_confirm_it(run):
    cluster = run.cluster()
    observer, *peers, crashed = cluster.form(*["muster"] * 5, data=True, profile="lan")
    incarnation = observe(observer)[crashed.name]["Incarnation"]
    for agent in (crashed, *peers):
        agent.kill()
    # The suspicion must begin while the peers are down, and a probe may come too late for that.
    with socket.socket(type=socket.SOCK_DGRAM) as sender:
        suspect = wire.message(wire.SUSPECT, Incarnation=incarnation, Node=crashed.name, From=observer.name)
        sender.sendto(suspect, (observer.ip, PORT))
    for peer in peers:
        peer.start(observer.ip, wait=False)
    cluster.converge(on=[observer], deadline=80)

    def failures():
        return [row for row in history(observer, f"--member={crashed.name}") if row["event"] == "member-failed"]

    [failure] = wait_until(failures, 10, "the failure in the history")
    # A peer that has since received the member's join intent answers with a verdict instead.
    reporters = {failure["cause"]["by"], *failure["cause"]["others"]}
    check(reporters & {peer.name for peer in peers}, f"a peer's confirmation in {failure}")

"""Changes that nothing waits for are written later, and a crash before that loses no user event."""
from harness.cases import case
from harness.firing import fire
from harness.journal import history
from harness.state import kept
from harness.waiting import check_equal, wait_until


def user_events(agent) -> list:
    return [change["name"] for change in history(agent) if change["event"] == "user"]


@case(budget=90)
def deferred_changes_are_recovered_after_a_kill(run):
    cluster = run.cluster()
    sender, agent = cluster.form("muster", "muster", data=True)
    # An agent that does not remember its first join starts as a new member, which skips earlier events.
    wait_until(lambda: kept(agent, sender.name, "alive"), 20, "the join in the snapshot")

    def send(*names):
        """Waits until the agent has the events. Reading its history would make it write them."""
        for name in names:
            fire(sender, name)
            wait_until(lambda: agent.rpc.stats()["serf"]["event_time"] == sender.rpc.stats()["serf"]["event_time"],
                       cluster.mended(), f"the event {name}")

    send("a", "b")
    published = history(agent)
    check_equal(user_events(agent), ["a", "b"], "a read includes the deferred events")
    sender.tags = {"version": "2"}
    sender.rpc.tags(sender.tags)
    cluster.converge()
    send("c", "d")
    agent.kill()
    agent.start(sender)

    wait_until(lambda: {"c", "d"} <= set(user_events(agent)), cluster.mended(), "the events from before the kill")
    changes = history(agent)
    check_equal(changes[:len(published)], published, "the changes that a client had seen")
    check_equal(sorted(user_events(agent)), ["a", "b", "c", "d"], "each event once")
    updates = [change for change in changes if change["event"] == "member-update" and change["member"] == sender.name]
    check_equal([change["tags"].get("version") for change in updates], ["2"], "the tag change")

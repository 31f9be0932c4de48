"""User events are delivered across a restart, or their loss is reported."""
import json

from harness.cases import case
from harness.firing import fire
from harness.waiting import check, check_equal, wait_until


def changes(agent, event):
    lines = agent.cli("history", "--format=json").stdout.splitlines()
    return [change for change in map(json.loads, lines) if change["event"] == event]


@case(budget=60)
def user_events_missed_while_down_are_reported_as_a_gap(run):
    cluster = run.cluster()
    config = "[cluster]\nevent_buffer = 16\n"
    sender = cluster.add("muster", config=config).start()
    peer = cluster.add("muster", config=config).start(sender)
    agent = cluster.add("muster", config=config, data=True).start(sender)
    cluster.converge()
    fire(sender, "before")
    wait_until(lambda: changes(agent, "user"), 20, "the first event")
    agent.leave()
    for number in range(20):
        fire(sender, "during", str(number).encode())
    wait_until(lambda: all(each.rpc.ask("stats")["serf"]["event_queue"] == "0" for each in (sender, peer)), 20,
               "the end of the gossip")
    agent.start(sender)

    gaps = wait_until(lambda: changes(agent, "gap"), 20, "a gap")
    check_equal([(gap["lost"], gap["reason"]) for gap in gaps], [(4, "missed-events")], "the gaps")
    check_equal([event["name"] for event in changes(agent, "user")], ["before"] + ["during"] * 16, "the events")
    info = agent.json("info")
    check_equal(info["events"]["missed"], 4, "the counter")
    check(any("missed at least 4 user events" in warning for warning in info["warnings"]), "info warns")
    check("missed user events" in agent.cli("doctor").stdout, "doctor reports the loss")

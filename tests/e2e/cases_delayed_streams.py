"""HTTP's event stream while the agent's disk is full."""
from cases_delayed_watches import fill
from cases_http import Events, serving
from harness.cases import case
from harness.enrolment import succeeds
from harness.machine import Disk
from harness.waiting import check, check_equal, wait_until


@case(budget=150, needs=("muster", "root"))
def an_event_stream_learns_that_a_full_disk_delays_it_and_gets_each_event_once(run):
    agent = serving(run.cluster())
    disk = run.closing(Disk(agent, "4m"))
    agent.start()

    def stream():
        events = run.closing(Events(agent, "/v1/watch?on=user:deploy"))
        events.socket.settimeout(None)
        wait_until(lambda: "id: " in events.text(), 20, "the stream's position")
        return events

    def data(events, name):
        return [each for _, event, each in events.records() if event == name]

    early = stream()
    fill(agent, disk)
    succeeds(agent, "event", "deploy", "1")
    wait_until(lambda: data(early, "gap"), 20, early.text)
    late = stream()
    wait_until(lambda: data(late, "gap"), 20, late.text)
    disk.free()
    succeeds(agent, "event", "deploy", "2")
    for events in (early, late):
        wait_until(lambda: len(events.seqs()) >= 2, 70, events.text)
        check_equal([each["payload"] for each in data(events, "user")], ["1", "2"], "the events")
        check(all(each["gap"]["to"] == each["gap"]["from"] - 1 for each in data(events, "gap")), events.text())
    check_equal(stream().records(), [], "the records of a stream that starts afterwards")

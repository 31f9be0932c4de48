"""A view of the past agrees with what the agent said at that time."""
import signal
import time
from datetime import datetime, timezone
from json import loads
from typing import NamedTuple

from browser import Browser, serving
from cases_page import VOTER, ask, history
from cases_views import activate, expect, last_change, query, time_ms
from harness.cases import case
from harness.waiting import check, check_equal, wait_until

# Returns the status that a member's lane has at a time, and whether the timeline shades that time.
LANE_AT = """
const [name, time] = arguments, slider = document.getElementById('slider');
const x = 100 * (Date.parse(time) - slider.min) / (slider.max - slider.min);
const percent = (length) => length.baseVal.valueInSpecifiedUnits;
const covers = ({x: from, width}) => x >= percent(from) && x <= percent(from) + percent(width);
const lane = [...document.querySelectorAll('.lane')].find((each) => each.firstChild.textContent === name);
return [[...lane?.querySelectorAll('.span') ?? []].find(covers)?.dataset.status ?? null,
        [...document.querySelectorAll('#grid .downtime')].some(covers)];
"""


class Sample(NamedTuple):
    title: str
    at: str
    leader: str  # in the words of the page's summary
    statuses: dict


def timestamp() -> str:
    return datetime.now(timezone.utc).isoformat(timespec="milliseconds").replace("+00:00", "Z")


def statuses_in(reply) -> dict:
    return {member["name"]: member["status"] for member in reply["members"]}


def leader_words(name, term) -> str:
    return "✕ none" if name is None else name if term is None else f"{name}, term {term}"


def answers(agent):
    """Returns what `muster leader` and `muster members` say. The first fails if there is no leader."""
    leader = loads(agent.cli("leader", "--json").stdout)
    return leader_words(leader["leader"], leader["term"]), statuses_in(agent.json("members"))


def sample(agent, title, has_leader=True, failed=(), members=3) -> Sample:
    """Waits for a state, and returns a time between two equal answers."""
    names = {each.name for each in failed}

    def take():
        leader, statuses = before = answers(agent)
        time.sleep(0.1)  # the history has a change within a few milliseconds
        at = timestamp()
        is_wanted = ((leader != "✕ none") == has_leader and leader.split(",")[0] not in names and
                     len(statuses) == members and
                     all(status == ("failed" if name in names else "alive") for name, status in statuses.items()))
        return is_wanted and answers(agent) == before and Sample(title, at, leader, statuses)

    return wait_until(take, 90, lambda: f"{title}: {answers(agent)}", every=0.3)


def show(browser, agent, at):
    browser.driver.get(f"{agent.url}?at={at}")
    wait_until(browser.in_past, 30, lambda: f"the view at {at}: {browser.text('#moment-error')}")


def compare(browser, agent, samples):
    """Opens a link to each sample's time, and asks `muster members --at` too."""
    for each in samples:
        past = agent.json("members", "--at", each.at)
        check_equal((leader_words(**past["leader"]), statuses_in(past)), (each.leader, each.statuses),
                    f"--at, {each.title}")
        show(browser, agent, each.at)
        expect(lambda: (browser.tile("Leader"), browser.statuses()), (each.leader, each.statuses),
               f"the page, {each.title}")
        none = each.leader == "✕ none"
        check_equal(browser.text("#leader p"),
                    "This agent knew of no leader at that time." if none else f"The leader was {each.leader}.",
                    f"the panel, {each.title}")
        check_equal(browser.texts('.name:has([data-badge="leader"]) .open'),
                    [] if none else [each.leader.split(",")[0]], "the badge")
        check_equal(browser.text("#connection") == "✓ Live", False, "the header of a past view says Live")


def crash_and_restart(agent, other, members=3) -> tuple[str, list[Sample]]:
    """Kills both members, and restarts `agent`. Returns a time in between, and samples from after the restart."""
    agent.kill()
    other.kill()
    gap = timestamp()
    time.sleep(0.1)
    agent.start()
    samples = [sample(agent, "just after the restart", failed=[other], members=members)]
    wait_until(lambda: [c for c in history(agent) if c["event"] == "member-failed" and c["member"] == other.name and
                        c["time"] > gap], 60, "the failure in the history")
    return gap, [*samples, sample(agent, "after the restart", failed=[other], members=members)]


def check_crash_is_noted(browser, agent, gap):
    show(browser, agent, gap)
    check("This agent may not have been running" in browser.text("#past-downtime"), browser.text("#past"))
    check("may not have been running" in agent.cli("members", "--at", gap).stderr, "the warning of muster members")


@case(budget=240, needs="muster")
def the_past_agrees_with_the_agent_without_voters(run):
    cluster = run.cluster()
    agent = serving(cluster, "c", data=True).start()
    a, b = (cluster.add("muster", name, data=True).start(agent) for name in "ab")
    samples = [sample(agent, "at first")]
    leader = {"a": a, "b": b}[samples[0].leader]
    leader.kill()
    samples.append(sample(agent, "after the leader's crash", failed=[leader]))
    check(samples[1].leader != samples[0].leader, f"another leader: {samples}")
    leader.start(agent)
    samples.append(sample(agent, "after its return"))
    other = b if leader is a else a
    elections = agent.cli("history").stdout.count("became leader")
    gap, later = crash_and_restart(agent, other)
    check_equal(agent.cli("history").stdout.count("became leader"), elections, "the elections after the restart")
    browser = run.closing(Browser())
    compare(browser, agent, samples + later)
    check_equal(browser.text("#past-downtime"), "", "the note at a time when the agent was running")
    check_crash_is_noted(browser, agent, gap)
    expect(lambda: browser.js(LANE_AT, other.name, gap), [None, True], "the timeline in the gap")
    expect(lambda: browser.js(LANE_AT, other.name, samples[1].at), ["alive", False], "the timeline before the gap")
    expect(lambda: browser.js(LANE_AT, other.name, later[0].at), ["failed", False], "the timeline after the gap")
    # The change that made another member the leader already has that leader.
    show(browser, agent, next(change["seq"] for change in history(agent) if change["event"] == "member-failed"))
    expect(lambda: browser.tile("Leader"), samples[1].leader, "the leader after the failure")


def through_a_lost_quorum(run, serves_on_voter):
    cluster = run.cluster()
    agent = serving(cluster, "page", data=True, extra=VOTER if serves_on_voter else ()).start()
    names = ("v2", "v3") if serves_on_voter else ("v1", "v2", "v3")
    voters = [cluster.add("muster", name, data=True, extra=VOTER).start(agent) for name in names]
    bystander = cluster.add("muster", "bystander").start(agent)
    count = len(voters) + 2

    def take(title, **state):
        samples.append(sample(agent, title, members=count, **state))
        return samples[-1].leader.split(",")[0]

    samples = []
    wait_until(lambda: ", term" in answers(agent)[0], 60, "an elected leader")
    if take("at first") == agent.name:
        wait_until(lambda: agent.cli("leader", "transfer", voters[0].name).returncode == 0, 30, "a transfer", every=1)
        take("after a transfer")
    first = next((each for each in voters if each.name == samples[-1].leader.split(",")[0]), voters[0])
    first.kill()
    leader = take("after the leader's crash", failed=[first])
    # If a follower goes, the leader stays alive but loses its majority.
    second = next(each for each in voters if each is not first and (serves_on_voter or each.name != leader))
    second.kill()
    take("without a quorum", has_leader=False, failed=[first, second])
    first.start(agent)
    second.start(agent)
    take("after the voters' return")
    gap, later = crash_and_restart(agent, bystander, members=count)
    browser = run.closing(Browser())
    compare(browser, agent, samples + later)
    check_crash_is_noted(browser, agent, gap)


@case(budget=300, needs="muster")
def the_past_agrees_with_the_agent_on_a_voter(run):
    through_a_lost_quorum(run, serves_on_voter=True)


@case(budget=300, needs="muster")
def the_past_agrees_with_the_agent_on_a_host_that_does_not_vote(run):
    through_a_lost_quorum(run, serves_on_voter=False)


@case(budget=120, needs="muster")
def a_time_after_a_clean_stop_is_shown_as_downtime(run):
    agent = serving(run.cluster(), "n1", data=True).start()
    before = sample(agent, "before the stop", members=1)
    agent.terminate()
    gap = timestamp()
    time.sleep(0.1)
    agent.start()
    browser = run.closing(Browser())
    show(browser, agent, gap)
    check(browser.text("#past-downtime").startswith("This agent was not running between "), browser.text("#past"))
    expect(lambda: browser.tile("Leader"), "unknown", "the leader")
    compare(browser, agent, [before])
    check_equal(browser.text("#past-downtime"), "", "the note before the stop")


@case(budget=120, needs="muster")
def the_past_agrees_with_an_agent_that_was_looking_for_its_cluster(run):
    cluster = run.cluster()
    agent = serving(cluster, "n1", data=True).start()
    peer = cluster.add("muster", "n2").start(agent)
    sample(agent, "at first", members=2)
    wait_until(lambda: len(ask(agent, "v1/ring")["members"]) == 2, 30, "a ring of two")
    agent.send_signal(signal.SIGUSR1)
    agent.wait_ended(30)
    peer.send_signal(signal.SIGSTOP)
    agent.start()
    time.sleep(0.1)
    at = timestamp()
    statuses, ring = statuses_in(ask(agent, "v1/members")), ask(agent, "v1/ring")
    peer.send_signal(signal.SIGCONT)
    check_equal((statuses, ring["members"]), ({"n1": "alive", "n2": "failed"}, []), "the live view")
    after = sample(agent, "after the peer's answer", members=2)
    check_equal(statuses_in(agent.json("members", "--at", at)), statuses, "members --at")
    past = agent.json("ring", "show", "--at", at)
    check_equal((past["fingerprint"], past.get("approximate")), (ring["fingerprint"], None), "ring show --at")
    browser = run.closing(Browser())
    show(browser, agent, at)
    expect(lambda: (browser.statuses(), browser.texts(".arc")), (statuses, []), "the page")
    compare(browser, agent, [after])


@case(budget=120, needs="muster")
def a_time_when_the_agent_was_frozen_is_shown_as_downtime(run):
    agent = serving(run.cluster(), "n1", data=True).start()
    before = sample(agent, "before the stall", members=1)
    agent.send_signal(signal.SIGSTOP)
    time.sleep(6)
    frozen = timestamp()
    time.sleep(0.1)
    agent.send_signal(signal.SIGCONT)
    after = sample(agent, "after the stall", members=1)
    check("was not running" in agent.cli("members", "--at", frozen).stderr, "the warning of muster members")
    browser = run.closing(Browser())
    show(browser, agent, frozen)
    check(browser.text("#past-downtime").startswith("This agent was not running between "), browser.text("#past"))
    for each in (before, after):
        compare(browser, agent, [each])
        check_equal(browser.text("#past-downtime"), "", f"the note {each.title}")


@case(budget=120, needs="muster")
def the_history_names_the_successor_of_a_leader_that_failed_in_a_downtime(run):
    cluster = run.cluster()
    agent = serving(cluster, "c", data=True).start()
    peers = {name: cluster.add("muster", name, data=True).start(agent) for name in "ab"}
    leader = peers[sample(agent, "at first").leader]
    agent.send_signal(signal.SIGUSR1)
    agent.wait_ended(30)
    leader.kill()
    successor = next(each for each in peers.values() if each is not leader)
    wait_until(lambda: answers(successor)[0] == successor.name, 60, "another leader")
    agent.start()
    wait_until(lambda: [c for c in history(agent) if c["event"] == "member-failed"], 60, "the failure in the history")
    check_equal([c["new_leader"] for c in history(agent) if "new_leader" in c][-1], successor.name, "the last leader")


@case(budget=180, needs="muster")
def a_restart_of_the_serving_agent_adds_no_election_and_keeps_each_time(run):
    cluster = run.cluster()
    steady = '[election]\ntiming = "steady"\n'  # a stall of the machine must not cause a real election
    voter = cluster.add("muster", "voter", data=True, config=steady, extra=("--voter", "--expect=1")).start()
    agent = serving(cluster, "page", data=True).start(voter)
    down = cluster.add("muster", "down").start(voter)
    sample(agent, "at first")
    down.kill()
    sample(agent, "with a failure", failed=[down])
    browser = run.closing(Browser()).open(agent, members=3)

    def elections():
        return [text for text in browser.texts("#changes .what > bdi") if "leader" in text]

    def times():
        return {member["name"]: time_ms({"time": member["since"]}) for member in agent.json("members")["members"]}

    listed, began, before = wait_until(elections, 30, "the election"), timestamp(), times()
    for starts in (2, 3):
        agent.send_signal(signal.SIGKILL if starts == 2 else signal.SIGUSR1)
        agent.wait_ended(30)
        agent.start()
        sample(agent, "after the restart", failed=[down])
        wait_until(lambda: [c.get("reason") for c in history(agent)].count("restart") == starts - 1, 30,
                   "the repeated event, which hooks get after each start")
        check_equal(agent.cli("event", f"marker-{starts}").returncode, 0, "the exit code of event")
        wait_until(lambda: f"user event marker-{starts}" in browser.texts("#changes .what > bdi"), 30,
                   "the page's history")
        check_equal(elections(), listed, "the elections")
        check_equal(agent.cli("history").stdout.count("became leader"), len(listed), "the elections in muster history")
        # The history and the member list read the clock at slightly different times.
        moved = {name for name, after in times().items() if abs(after - before[name]) > 500}
        suspected = {c["member"] for c in history(agent) if c["event"] == "member-suspect" and c["time"] > began}
        check_equal(moved - suspected, set(), "the members whose time has moved")
    since = next(member["since"] for member in agent.json("members")["members"] if member["name"] == "voter")
    activate(browser, '[data-id="text voter"] .open')
    wait_until(lambda: since[:19].replace("T", " ") in browser.text("#details .facts"), 30,
               lambda: browser.text("#details"))

    # Each step stops at a change that the history lists.
    listed = sorted(int(text.removeprefix("View ")) for text in browser.texts("#changes .view"))
    check(len(listed) < listed[-1], f"some changes are not listed: {listed}")
    activate(browser, f'button[data-seq="{listed[0]}"]')
    for seq in listed:
        expect(lambda: query(browser).get("at", "").split("@")[0], str(seq), "the change")
        activate(browser, "#past-later")


@case(budget=150, needs="muster")
def a_past_view_has_the_ring_that_was_in_use(run):
    cluster = run.cluster()
    agent = serving(cluster, "n1").start()
    started = time.monotonic()
    other = cluster.add("muster", "n2").start(agent)
    wait_until(lambda: len(ask(agent, "v1/ring")["members"]) == 2, 30, "a ring of two")
    before = ask(agent, "v1/ring")["fingerprint"]
    wait_until(lambda: time.monotonic() - started > 11, 20,
               "the end of the start-up period, in which a ring changes at once")
    other.kill()
    changed = wait_until(lambda: [c for c in history(agent) if c.get("removed") == ["n2"]], 60, "a ring of one")[-1]
    failed = last_change(agent, "member-failed")
    browser = run.closing(Browser())
    for change, fingerprint, arcs in ((failed, before, 2), (changed, changed["after"], 1)):
        past = agent.json("ring", "show", "--at", str(change["seq"]))
        check_equal((past["fingerprint"], past.get("approximate")), (fingerprint, None),
                    f"ring show after {change['event']}")
        show(browser, agent, change["seq"])
        expect(lambda: (browser.tile("Ring"), len(browser.texts(".arc"))), (fingerprint[:8], arcs),
               f"the page after {change['event']}")

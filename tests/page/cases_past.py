"""A view of the past agrees with what the agent said at that time."""
import contextlib
import signal
import sqlite3
import time
from datetime import datetime, timezone
from json import loads
from typing import NamedTuple

from browser import Browser, serving
from cases_page import VOTER, ask, history
from cases_views import activate, expect, last_change, query, simulate, time_ms
from harness.cases import case
from harness.state import state_of
from harness.waiting import check, check_equal, holds_for, wait_until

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

# Delays the replies to the requests that contain a text. `held` gets a function that releases each.
HOLD_REPLIES = """
const real_fetch = window.fetch, [text] = arguments;
window.held = [];
window.fetch = async (url, options) => {
    const response = await real_fetch(url, options);
    if (url.includes(text))
        await new Promise((release) => held.push(release));
    return response;
};
"""

CHOOSE_RING = """
const ring = document.getElementById('ring-name');
ring.value = arguments[0];
ring.dispatchEvent(new Event('change'));
"""


class Sample(NamedTuple):
    title: str
    at: str
    leader: str  # in the words of the page's summary
    statuses: dict
    ring: str  # its fingerprint


def timestamp() -> str:
    return datetime.now(timezone.utc).isoformat(timespec="milliseconds").replace("+00:00", "Z")


def statuses_in(reply) -> dict:
    return {member["name"]: member["status"] for member in reply["members"]}


def leader_words(name, term) -> str:
    return "✕ none" if name is None else name if term is None else f"{name}, term {term}"


def answers(agent):
    """Returns what `muster leader`, `members` and `ring show` say. The first fails if there is no leader."""
    leader = loads(agent.cli("leader", "--json").stdout)
    return (leader_words(leader["leader"], leader["term"]), statuses_in(agent.json("members")),
            agent.json("ring", "show")["fingerprint"])


def sample(agent, title, has_leader=True, failed=(), members=3) -> Sample:
    """Waits for a state, and returns a time between two equal answers."""
    names = {each.name for each in failed}

    def take():
        leader, statuses, ring = before = answers(agent)
        time.sleep(0.1)  # the history has a change within a few milliseconds
        at = timestamp()
        is_wanted = ((leader != "✕ none") == has_leader and leader.split(",")[0] not in names and
                     len(statuses) == members and
                     all(status == ("failed" if name in names else "alive") for name, status in statuses.items()))
        return is_wanted and answers(agent) == before and Sample(title, at, leader, statuses, ring)

    return wait_until(take, 90, lambda: f"{title}: {answers(agent)}", every=0.3)


def show(browser, agent, at):
    browser.driver.get(f"{agent.url}?at={at}")
    wait_until(browser.in_past, 30, lambda: f"the view at {at}: {browser.text('#moment-error')}")


def compare(browser, agent, samples):
    """Opens a link to each sample's time, and asks `muster members --at` and `ring show --at` too."""
    for each in samples:
        past = agent.json("members", "--at", each.at)
        check_equal((leader_words(**past["leader"]), statuses_in(past)), (each.leader, each.statuses),
                    f"--at, {each.title}")
        check_equal(agent.json("ring", "show", "--at", each.at)["fingerprint"], each.ring, f"the ring, {each.title}")
        show(browser, agent, each.at)
        expect(lambda: (browser.tile("Leader"), browser.statuses(), browser.tile("Ring")),
               (each.leader, each.statuses, each.ring[:8]), f"the page, {each.title}")
        none = each.leader == "✕ none"
        check_equal(browser.text("#leader p"),
                    "This agent knew of no leader at that time." if none else f"The leader was {each.leader}.",
                    f"the panel, {each.title}")
        check_equal(browser.texts('.name:has([data-badge="leader"]) .open'),
                    [] if none else [each.leader.split(",")[0]], "the badge")
        check_equal(browser.text("#connection") == "✓ Live", False, "the header of a past view says Live")


def check_one_time(agent, name):
    """Checks that all answers give the member's failure the time of its event."""
    def since(*options):
        return next(member["since"] for member in agent.json("members", *options)["members"] if member["name"] == name)

    event = [c for c in history(agent) if c["event"] == "member-failed" and c["member"] == name][-1]
    times = [since(), since("--at", str(event["seq"])), agent.json("explain", name)["since"]]
    # The history and the member list read the clock at slightly different times.
    check(all(abs(time_ms({"time": each}) - time_ms(event)) < 500 for each in times), f"{times}, not {event['time']}")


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
    check_one_time(agent, other.name)
    return gap, [*samples, sample(agent, "after the restart", failed=[other], members=members)]


def check_starting(browser, agent, at, is_starting):
    """Checks whether the CLI and the page say that the agent was starting."""
    members, ring = agent.cli("members", "--at", at), agent.cli("ring", "show", "--at", at)
    show(browser, agent, at)
    wait_until(lambda: browser.tile("Ring") != "unknown", 30, "the ring")
    texts = (members.stderr, ring.stdout, browser.text("#past-starting"), browser.text("#ring"))
    check_equal(["was starting" in text for text in texts], [is_starting] * 4, f"the notes at {at}: {texts}")
    check("no owner" not in browser.text("#ring"), browser.text("#ring"))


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
    check_starting(browser, agent, at, True)
    check_starting(browser, agent, str(last_change(agent, "start")["seq"]), True)
    check_starting(browser, agent, after.at, False)
    compare(browser, agent, [after])


@case(budget=180, needs="muster")
def the_past_agrees_with_an_agent_that_starts_after_a_leave(run):
    cluster = run.cluster()
    agent = serving(cluster, "n1", data=True).start()
    peer, down = (cluster.add("muster", name).start(agent) for name in ("n2", "n3"))
    sample(agent, "at first")
    down.kill()
    before = sample(agent, "before the leave", failed=[down])
    agent.leave()
    peer.send_signal(signal.SIGSTOP)  # it must not contact the agent
    agent.start()
    # A time from the history does not depend on the machine's load. The agent looks for its cluster for 10 s.
    at_ms = time_ms(last_change(agent, "start")) + 3000
    at = datetime.fromtimestamp(at_ms / 1000, timezone.utc).isoformat(timespec="milliseconds").replace("+00:00", "Z")
    wait_until(lambda: time.time() * 1000 > at_ms, 30, at)
    alone = {"n1": "alive"}
    check_equal(statuses_in(ask(agent, "v1/members")), alone, "the live view")
    check_equal(statuses_in(agent.json("members", "--at", at)), alone, "members --at")
    browser = run.closing(Browser())
    check_starting(browser, agent, at, True)
    expect(browser.statuses, alone, "the page")
    check_starting(browser, agent, before.at, False)
    expect(browser.statuses, before.statuses, "the page before the leave")


@case(budget=180)
def the_focus_stays_on_a_control_at_the_first_change(run):
    agent, _ = simulate(run, {f"m{i}": {} for i in range(110)})
    browser = run.closing(Browser())
    show(browser, agent, 2)

    def press_enter_on(control):
        browser.js("document.getElementById(arguments[0]).focus()", control)
        browser.press("\n")

    def position():
        browser.driver.execute_async_script("requestAnimationFrame(() => setTimeout(arguments[0]))")  # after a frame
        return (query(browser)["at"].split("@")[0], browser.focused(),
                browser.js("return document.getElementById('past-earlier').ariaDisabled"))

    press_enter_on("past-earlier")
    expect(position, ("1", "past-earlier", "true"), "the first change")
    browser.press("\n")
    expect(position, ("1", "past-earlier", "true"), "a step before the first change")
    press_enter_on("past-later")
    expect(position, ("2", "past-later", "false"), "the second change")

    def has_listed_all():
        press_enter_on("history-more")
        return browser.js("return document.getElementById('history-more').hidden")

    wait_until(lambda: browser.js("return !document.getElementById('history-more').hidden"), 30, "a long history")
    wait_until(has_listed_all, 30, "the whole history")
    check(browser.js("return document.activeElement.matches('#changes button')"), f"the focus: {browser.focused()}")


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


@case(budget=150, needs="muster")
def a_quiet_time_after_a_crash_of_the_serving_agent_has_its_ring(run):
    cluster = run.cluster()
    agent = serving(cluster, "n1", data=True).start()
    other = cluster.add("muster", "n2").start(agent)

    def sample_with_ring(title):
        wait_until(lambda: len(ask(agent, "v1/ring")["members"]) == 2, 30, "a ring of two")
        return sample(agent, title, members=2)

    samples = [sample_with_ring("at first")]
    agent.kill()
    agent.start()
    started = time.monotonic()
    samples.append(sample_with_ring("just after the restart"))
    wait_until(lambda: time.monotonic() - started > 11, 20, "the end of the start-up period")
    samples.append(sample_with_ring("before the next incident"))
    other.kill()
    samples.append(sample(agent, "after the incident", failed=[other], members=2))
    browser = run.closing(Browser())
    compare(browser, agent, [samples[-1], *samples[:-1]])
    expect(lambda: len(browser.texts(".arc")), 2, "the owners before the incident")

    named = agent.json("members", "--at", samples[2].at)["index"]
    check(f"after change {named} " in browser.text("#past-when"), browser.text("#past-when"))
    activate(browser, "#past-earlier")
    expect(lambda: query(browser)["at"].split("@")[0], str(named), "the change before that time")


@case(budget=120, needs="muster")
def a_slow_reply_for_another_ring_is_discarded(run):
    rings = '[[ring]]\nname = "default"\n[[ring]]\nname = "slow"\nfilter = {role = "none"}\n'
    agent = serving(run.cluster(), "n1", config=rings).start()
    before = sample(agent, "at first", members=1)
    browser = run.closing(Browser())
    show(browser, agent, before.at)
    expect(lambda: browser.texts("#ring-name option"), ["default", "slow"], "the rings")
    browser.js(HOLD_REPLIES, "ring=slow&at=")
    for name in ("slow", "default"):
        browser.js(CHOOSE_RING, name)
        wait_until(lambda: browser.js("return held.length"), 30, "the request for the slow ring")
    expect(lambda: browser.tile("Ring"), before.ring[:8], "the second ring")
    browser.js("held.forEach((release) => release())")
    holds_for(lambda: browser.tile("Ring") == before.ring[:8], 1, "the second ring after the first one's reply")


@case(budget=120, needs="muster")
def the_history_names_a_leader_that_returns_from_a_leave(run):
    cluster = run.cluster()
    agent = serving(cluster, "a", data=True).start()
    other = serving(cluster, "b", data=True).start(agent)
    check_equal(sample(agent, "at first", members=2).leader, "a", "the first leader")
    for each, peer in ((other, agent), (agent, other)):
        each.leave()
        each.start()
        wait_until(lambda: answers(each)[0] == each.name, 30, "the leader of an agent that has left and has no seeds")
        check_equal(each.cli("join", peer.ip).returncode, 0, "the exit code of join")
        sample(agent, f"after the return of {each.name}", members=2)
        named = [c["new_leader"] for c in history(each) if "new_leader" in c]
        check(named[-1:] in ([], ["a"]), f"the leaders in the history of {each.name}: {named}")
    browser = run.closing(Browser())
    browser.driver.get(f"{agent.url}?events=leader")
    expect(lambda: [line.rsplit(": ", 1)[-1] for line in browser.texts("#changes .what")],
           ["a became leader", "b became leader"], "the leaders, newest first")


@case(budget=240, needs="muster")
def the_history_has_one_line_for_an_outage_on_each_host(run):
    cluster = run.cluster()
    voting = {"data": True, "extra": VOTER}
    steady = '[election]\ntiming = "steady"\n'  # a stall of the machine must not cause another outage
    voter = serving(cluster, "v1", config=steady, **voting).start()
    others = [cluster.add("muster", name, config=steady, **voting).start(voter) for name in ("v2", "v3")]
    bystander = serving(cluster, "page", data=True).start(voter)
    for each in (voter, bystander):
        wait_until(lambda: ", term" in answers(each)[0], 60, "an elected leader")
    began = timestamp()

    def losses():
        return [c.get("reason") for c in history(voter) if c["event"] == "quorum-lost" and c["time"] > began]

    for each in others:
        each.kill()
    wait_until(losses, 60, "the loss of the quorum")
    sample(bystander, "without a quorum", has_leader=False, failed=others, members=4)
    voter.kill()
    voter.start()
    expect(losses, [None, "restart"], "the events, which hooks get after each start")
    others[0].start(voter)
    for each in (voter, bystander):
        wait_until(lambda: ", term" in answers(each)[0], 60, "a leader after the outage")
    browser = run.closing(Browser())
    for agent, texts in ((voter, ["lost the quorum"]), (bystander, ["too few voters", "enough voters"])):
        check("became leader" not in "".join(line for line in agent.cli("history").stdout.splitlines()
                                             if "rejoined" in line), "a leader without a term")
        browser.driver.get(f"{agent.url}?events=leader")
        for text in texts:
            expect(lambda: sum(text in line for line in browser.texts("#changes .what")), 1, f"lines with {text!r}")


@case(budget=120, needs="muster")
def a_boot_restarts_the_time_of_each_member(run):
    cluster = run.cluster()
    agent = serving(cluster, "n1", data=True).start()
    other = cluster.add("muster", "n2", data=True).start(agent)
    before = sample(agent, "at first", members=2)
    for each in (agent, other):
        each.send_signal(signal.SIGUSR1)  # saves the state, and unlike a leave it changes no status
        each.wait_ended(30)
        with contextlib.closing(sqlite3.connect(state_of(each))) as db, db:
            check_equal(db.execute("UPDATE service_state SET boot_id = x'00'").rowcount, 1, "the saved boot IDs")
    booted = timestamp()
    other.start()
    for title in ("after the boot", "after a later restart"):
        agent.start()
        after = sample(agent, title, members=2)
        times = [member["since"] for options in ((), ("--at", after.at))
                 for member in agent.json("members", *options)["members"]]
        times.append(agent.json("explain", "n2")["since"])
        check(min(times) >= booted, f"{title} at {booted}: {times}")
        check(max(each["since"] for each in agent.json("members", "--at", before.at)["members"]) < booted,
              "the times before the boot")
        agent.kill()

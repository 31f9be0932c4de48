"""The timeline, shareable URLs, tag filters, groups, roles, services and locks."""
import re
import time
from datetime import datetime
from urllib.parse import parse_qsl, urlsplit

from browser import Browser, serving
from cases_page import ask, history
from contrast import faint
from harness import services
from harness.cases import case
from harness.waiting import check, check_equal, wait_until
from simulated import PATIENT, SimulatedMembers, fleet

MEMBERS = {
    "web-1": {"role": "web", "zone": "a"},
    "web-2": {"role": "web", "zone": "b"},
    "db-1": {"role": "db", "zone": "a"},
}

# Returns {lane name: {marks: {change number: x}, spans: [status]}} and the slider's period. x is from 0 to 1.
TIMELINE = """
const lanes = [...document.querySelectorAll('.lane')].map((lane) => {
    const track = lane.querySelector('.track').getBoundingClientRect();
    const x = (mark) => {
        const box = mark.querySelector('circle').getBoundingClientRect();
        return (box.left + box.width / 2 - track.left) / track.width;
    };
    return [lane.querySelector('.lane-name').textContent, {
        marks: Object.fromEntries([...lane.querySelectorAll('.mark')].map((mark) => [mark.dataset.change, x(mark)])),
        spans: [...lane.querySelectorAll('.span')].map((span) => span.dataset.status)}];
});
const slider = document.getElementById('slider');
return {lanes, start: Number(slider.min), end: Number(slider.max)};
"""

# Returns the names with more than two lines or with hidden text, and the tags that are clipped.
UNREADABLE = """
const frame = document.getElementById('member-frame').getBoundingClientRect();
const clipped = (e) => e.scrollWidth > e.clientWidth + 1 || e.scrollHeight > e.clientHeight + 1 ||
    e.getBoundingClientRect().right > frame.right + 1;
const too_tall = (e) => e.matches('.open') && e.clientHeight > 2 * parseFloat(getComputedStyle(e).lineHeight);
return [...document.querySelectorAll('#member-rows :is(.open, .tag)')]
    .filter((e) => clipped(e) || too_tall(e)).map((e) => e.textContent);
"""


def simulate(run, members):
    """Returns an agent that serves the page, and its simulated members."""
    cluster = run.cluster()
    agent = serving(cluster, "n1", config=PATIENT).start()
    simulated = run.closing(SimulatedMembers(agent, cluster.address()))
    simulated.announce(members)
    return agent, simulated


def expect(read, wanted, what):
    wait_until(lambda: read() == wanted, 30, lambda: f"{what}: wanted {wanted!r}, saw {read()!r}")


def expect_rows(browser, *names):
    expect(lambda: list(browser.rows()), list(names), "the rows")


def query(browser) -> dict:
    return dict(parse_qsl(urlsplit(browser.driver.current_url).query))


def activate(browser, selector):
    """Clicks an element in one step, so that a redraw cannot replace it between finding and clicking."""
    script = """const element = document.querySelector(arguments[0]);
                element?.dispatchEvent(new MouseEvent('click', {bubbles: true, cancelable: true}));
                return element !== null"""
    wait_until(lambda: browser.js(script, selector), 30, selector)


def choose(browser, field, value):
    browser.js("""const field = document.getElementById(arguments[0]);
                  field.value = arguments[1];
                  field.dispatchEvent(new Event('input', {bubbles: true}))""", field, value)


def time_ms(change) -> float:
    return datetime.fromisoformat(change["time"].replace("Z", "+00:00")).timestamp() * 1000


def at_change(change) -> str:
    """Returns the value of `at` that the page puts in the URL for a change."""
    return f"{change['seq']}@{change['time']}"


def last_change(agent, event):
    """Returns the latest change of a kind. Waits for one, because the history is written asynchronously."""
    return wait_until(lambda: [each for each in history(agent) if each["event"] == event], 30, event)[-1]


@case(budget=120)
def the_timeline_places_changes_by_time_in_a_lane_for_each_member(run):
    agent, simulated = simulate(run, MEMBERS)
    # The gap makes a position by time differ from a position by change number.
    joined = last_change(agent, "member-join")
    wait_until(lambda: time.time() * 1000 > time_ms(joined) + 3000, 30, "a gap in the history")
    simulated.announce({"web-1": MEMBERS["web-1"] | {"muster": "1d"}})
    simulated.fail("db-1")
    failed = last_change(agent, "member-failed")
    browser = run.closing(Browser()).open(agent, members=4)

    def lanes():
        return dict(browser.js(TIMELINE)["lanes"])

    expect(lambda: [lanes().get(name, {}).get("spans") for name in MEMBERS],
           [["alive", "drained"], ["alive"], ["alive", "suspect", "failed"]], "the statuses in the lanes")
    check_equal(list(lanes())[:3], ["Cluster", "db-1", "web-1"], "the lanes, most important first")
    drawn = browser.js(TIMELINE)
    times = {str(change["seq"]): time_ms(change) for change in history(agent)}
    for name, lane in drawn["lanes"]:
        for seq, x in lane["marks"].items():
            wanted = (times[seq] - drawn["start"]) / (drawn["end"] - drawn["start"])
            check(abs(x - wanted) < 0.002, f"change {seq} of {name} is at {x}, but its time is at {wanted}")

    activate(browser, f'.mark[data-change="{failed["seq"]}"]')
    expect(lambda: query(browser), {"at": at_change(failed)}, "the URL after a click on a mark")
    check("db-1 failed" in browser.text("#past-when"), browser.text("#past-when"))
    choose(browser, "slider", round(time_ms(joined)) + 1500)
    expect(lambda: browser.statuses()["db-1"], "alive", "db-1 before its failure")
    check(query(browser)["at"].endswith("Z") and "@" not in query(browser)["at"],
          f"a timestamp in the URL: {query(browser)}")
    browser.click("#past-live")
    choose(browser, "timeline-range", "1h")
    drawn = browser.js(TIMELINE)
    check_equal((drawn["end"] - drawn["start"], query(browser)), (3_600_000, {"range": "1h"}), "the chosen period")
    choose(browser, "member-text", "db-1")
    check_equal(list(lanes()), ["Cluster", "db-1"], "the lanes of the members that match")
    browser.check_sound()


@case(budget=60)
def the_time_axis_has_round_ticks_and_includes_the_selected_time(run):
    browser = run.closing(Browser()).open(serving(run.cluster()).start(), members=1)

    def call(function, *arguments):
        return browser.driver.execute_async_script(
            "const [name, values, done] = arguments; import('/time-axis.js').then((m) => done(m[name](...values)))",
            function, arguments)

    minute, day = 60_000, 86_400_000
    check_equal([tick["label"] for tick in call("ticks", {"start": day - 31 * minute, "end": day + 29 * minute}, 4)],
                ["23:30", "23:45", "1970-01-02", "00:15"], "the labels around midnight")
    times = {"first": 0, "now": 30 * day}
    check_equal(call("choose_period", "", times, None), {"start": 29 * day, "end": 30 * day, "live": True},
                "the default period of a long history")
    around = call("choose_period", "1h", times | {"selected": day}, None)
    check_equal(around, {"start": day - 30 * minute, "end": day + 30 * minute, "live": False}, "an old time")
    check_equal(call("choose_period", "1h", times | {"selected": day + minute}, around), around, "a nearby time")


@case(budget=120)
def every_view_has_a_url_and_back_and_forward_restore_it(run):
    agent, simulated = simulate(run, MEMBERS)
    simulated.fail("web-2")
    failed = last_change(agent, "member-failed")["seq"]
    browser = run.closing(Browser()).open(agent, members=4)

    def shown():
        return {"url": query(browser), "rows": list(browser.statuses().items()), "groups": browser.texts(".group .tag"),
                "past": browser.in_past(), "details": browser.texts("#details:not([hidden]) h2"),
                "fields": browser.js("return [...document.querySelectorAll('#member-filter :is(input, select)')]"
                                     ".map((field) => field.value)")}

    views = [shown()]
    activate(browser, '[data-id="text web-1"] [data-tag="role"]')
    expect_rows(browser, "web-2", "web-1")
    views.append(shown())
    browser.type_into("#member-text", "web")    # three keys add one entry to the browser's history
    views.append(shown())
    choose(browser, "member-group", "zone")
    check_equal(browser.texts(".group .tag"), ["zone=a", "zone=b"], "the groups")
    views.append(shown())
    activate(browser, '[data-id="text web-2"] .open')
    views.append(shown())
    activate(browser, f'button[data-seq="{failed - 1}"]')
    expect(browser.statuses, {"web-1": "alive", "web-2": "suspect"}, "the members before the failure")
    views.append(shown())
    before = next(change for change in history(agent) if change["seq"] == failed - 1)
    check_equal(query(browser), {"tag.role": "web", "q": "web", "group": "zone", "member": "web-2",
                                 "at": at_change(before)}, "the URL")
    shared = browser.driver.current_url

    for view in reversed(views[:-1]):
        browser.driver.back()
        expect(shown, view, "the view after Back")
    for view in views[1:]:
        browser.driver.forward()
        expect(shown, view, "the view after Forward")
    browser.check_sound()
    browser.driver.get(agent.url + "icon.svg")
    browser.driver.get(shared)
    expect(shown, views[-1], "the view in a new document")
    activate(browser, "#clear-filters")
    expect_rows(browser, "db-1", "web-1", "web-2", "n1")

    # Invalid parameters leave a working page.
    browser.driver.get(agent.url + "?sort=constructor&status=x&range=x&ring=x&at=never&member=%3Cb%3E")
    expect_rows(browser, "web-2", "db-1", "n1", "web-1")
    expect(lambda: query(browser), {"member": "<b>"}, "the corrected URL")
    check(browser.text("#moment-error").startswith("Cannot show the cluster at never: "), browser.text("#moment-error"))
    check_equal((browser.text("#details-title"), browser.text("#details-body")),
                ("<b>", "This member is not in the member list."), "the details of an unknown member")


@case(budget=120)
def tags_and_names_with_special_characters_survive_the_url(run):
    from selenium.webdriver.common.keys import Keys
    key, value, name = "a=b&c", "x+y %20#<i>", "odd &?#%+"
    agent, _ = simulate(run, {name: {key: value}, "other": {"__proto__": ""}, "\udcff": {}})
    browser = run.closing(Browser()).open(agent, members=4)
    browser.js("document.querySelector(`[data-id='text ${arguments[0]}'] .open`).focus()", name)
    browser.press(Keys.TAB, Keys.ENTER)
    expect_rows(browser, name)
    check_equal(browser.js("return document.activeElement.ariaPressed"), "true", "the tag keeps the focus")
    activate(browser, "#member-rows .open")
    check_equal(query(browser), {"member": name, f"tag.{key}": value}, "the URL")
    browser.driver.refresh()
    expect_rows(browser, name)
    check_equal(browser.text("#details-title"), name, "the details")
    browser.driver.get(agent.url + "?tag.__proto__=&member_base64=%2Fw%3D%3D")
    expect_rows(browser, "other")
    wait_until(lambda: browser.texts(".sentences li"), 30, "the explanation of a member whose name is not UTF-8")
    check_equal(browser.console(), [], "the console")


@case(budget=150)
def the_table_marks_roles_and_shows_no_round_trip_for_a_failed_member(run):
    cluster = run.cluster()
    first = serving(cluster, "n1", extra=("--voter", "--expect=1"), data=True).start()
    second = cluster.add("muster", "n2").start(first)
    cluster.converge()
    wait_until(lambda: any(each["name"] == "n2" and each["rtt_ms"] is not None
                           for each in ask(first, "v1/coordinates")["members"]), 60, "a round-trip time")
    browser = run.closing(Browser()).open(first, members=2)
    check_equal(second.cli("drain", "on").returncode, 0, "the exit code of drain")
    expect(lambda: [browser.texts(f'[data-id="text {name}"] .badge') for name in ("n1", "n2")],
           [["leader", "voter", "this agent"], ["drained"]], "the badges")
    wait_until(lambda: browser.rows()["n2"]["Round trip"].endswith("ms"), 30, "the round trip in the table")
    check_equal(faint(browser)[1], [], "text that is too faint")
    second.kill()
    run.closing(SimulatedMembers(first, cluster.address())).fail("n2")
    expect(lambda: browser.statuses()["n2"], "failed", "the status of n2")
    check_equal(browser.rows()["n2"]["Round trip"], "–", "the round trip of a failed member")
    activate(browser, '[data-id="text n2"] .open')
    check("Round trip" not in browser.texts("#details dt"), "the details have no round trip")
    browser.check_sound()


@case(budget=120)
def services_are_listed_with_their_instances_and_health(run):
    agent, simulated = simulate(run, {"a": {"svc.web": "80/up", "svc.db.main": "5432/down", "muster.svc": "3"},
                                      "b": {"svc.web": "80/up", "svc.note": "an ordinary tag"}})
    browser = run.closing(Browser()).open(agent, members=3)

    def listed():
        return browser.js("""return [...document.querySelectorAll('#services .item')].map((item) =>
            [...item.querySelectorAll('.item-name, .item-count, .who, .health')].map((e) => e.textContent))""")

    db = ["db", "0 of 1 healthy", "a main", "down"]
    expect(listed, [db, ["web", "2 of 2 healthy", "a", "healthy", "b", "healthy"]], "the services")
    check_equal(browser.texts("#member-rows .tag"), ["svc.note=an ordinary tag"], "the tags in the table")
    expect(lambda: browser.tile("Services"), "✕ db unavailable", "the summary")
    simulated.fail("b")
    expect(listed, [db, ["web", "1 of 2 healthy", "b", "failed", "a", "healthy"]], "the services after a failure")
    for scheme in ("light", "dark"):
        browser.prefer(scheme)
        check_equal(faint(browser)[1], [], f"text that is too faint in the {scheme} theme")
    activate(browser, '[data-filter="db"]')
    expect_rows(browser, "a")
    check_equal(query(browser), {"service": "db"}, "the URL")
    expect(lambda: browser.text("#lock-list"), "Locks need voters, and this agent knows of none.", "the locks")
    check_equal(browser.requests("/v1/locks"), 0, "requests for locks in a cluster without voters")
    activate(browser, "#changes button")
    expect(lambda: browser.text("#service-list"), "Services are shown only in the live view.", "a past view")
    browser.check_sound()


@case(budget=120)
def the_summary_counts_healthy_instances(run):
    agent, simulated = simulate(run, {"a": {"svc.web": "80/up"}, "b": {"svc.web": "80/up"}})
    browser = run.closing(Browser()).open(agent, members=3)
    expect(lambda: browser.tile("Services"), "✓ 2 of 2 healthy", "the summary")
    simulated.fail("b")
    expect(lambda: browser.tile("Services"), "! 1 of 2 healthy", "the summary after a failure")
    activate(browser, "#changes button")
    expect(lambda: browser.tile("Services"), "unknown", "the summary of a past view")
    browser.check_sound()


@case(budget=180)
def locks_are_listed_with_their_holders_and_waiters(run):
    cluster = run.cluster()
    steady = '[election]\ntiming = "steady"\n'  # a new term on a busy machine would change the tokens
    first = serving(cluster, "n1", config=steady, extra=("--voter", "--expect=1"), data=True).start()
    second = cluster.add("muster", "n2").start(first)
    cluster.converge()
    browser = run.closing(Browser()).open(first, members=2)
    expect(lambda: browser.text("#lock-list"), "No lock is held.", "the locks")
    name = "<b>deploy</b>"

    def hold(agent, number):
        return services.call(agent, "lock-hold", Name=name, ID=str(number), Ttl=60 * 10**9)

    def listed(*clients):
        for agent, number in clients:    # a holder must renew its lease, and a waiter its place
            hold(agent, number)
        texts = browser.texts("#locks :is(.item-name, .item-count, .holders li, .waiters li)")
        return [re.sub(r"for \d+ (s|min),", "for AGE,", text) for text in texts]

    def acquire(agent, number):
        wait_until(lambda: hold(agent, number).get("State") == "held", 60, "a grant")
        return wait_until(lambda: int(hold(agent, number)["Token"]), 60, "the token")

    token = acquire(first, 1)
    expect(lambda: listed((first, 1), (second, 2)), [name, "held, 1 waiting", f"n1 for AGE, token {token}", "n2"],
           "the queue")
    check_equal(faint(browser)[1], [], "text that is too faint")
    services.call(first, "lock-release", Name=name, ID="1")
    token = acquire(second, 2)
    expect(lambda: listed((second, 2)), [name, "held", f"n2 for AGE, token {token}"], "the next holder")
    activate(browser, ".holders .open")
    wait_until(lambda: f"holds {name}" in browser.texts("#details dd"), 30, "the lock in the holder's details")
    wait_until(lambda: f'released lock "{name}"' in browser.text("#changes"), 30, "the release in the history")
    starts = browser.js("""return performance.getEntriesByType('resource')
        .filter((entry) => entry.name.endsWith('/v1/locks')).map((entry) => entry.startTime)""")
    check(all(b - a > 4000 for a, b in zip(starts, starts[1:])), f"the page polls the leader slowly: {starts}")
    browser.check_sound()


@case(budget=180)
def a_thousand_members_with_long_names_stay_readable_at_every_width(run):
    members = fleet(1000)
    name = list(members)[500]
    members[name] |= {"image": "registry.example.net/platform/web@sha256:" + "0123456789abcdef" * 4}
    agent, simulated = simulate(run, members)
    simulated.fail(name)
    browser = run.closing(Browser()).open(agent, members=200)
    expect(lambda: browser.texts(".lane-name")[1:2], [name], "the failed member's lane comes first")
    check(len(browser.texts(".lane")) <= 8, "the other members share a lane")
    expect(lambda: browser.text("#services .item-count"), "199 of 200 healthy", "the service")
    for width in (1920, 1280, 800, 390, 320):
        browser.resize(width)
        check_equal(browser.js(UNREADABLE), [], f"names and tags that are cut off at {width} px")
        check(browser.js("return document.documentElement.scrollWidth") <= width, f"the page fits into {width} px")

    choose(browser, "member-group", "zone")
    check_equal(browser.texts(".group .hint"), ["334 members", "333 members", "333 members", "1 member"], "the groups")
    check_equal(browser.texts(".group [data-status]"), ["1 failed"], "the problems in the groups")
    check_equal(len(browser.rows()), 16, "each group starts with five rows")
    activate(browser, ".group .text-button")
    check_equal(len(browser.rows()), 41, "the rows after one group was extended")
    check(browser.js("return document.querySelectorAll('*').length") < 10_000, "a page of bounded size")
    browser.check_sound()

"""The page while its agent does not respond, and in a narrow window."""
import signal
import time

from browser import Browser, serving
from cases_page import ask
from cases_past import show, timestamp
from cases_views import MEMBERS, activate, choose, expect, last_change, simulate, time_ms, TIMELINE
from harness import wire
from harness.cases import case
from harness.peer import Peer
from harness.waiting import check, check_equal, holds_for, wait_until
from simulated import PATIENT, SimulatedMembers
from starvation import Starvation

# Returns true if the element is inside the window, and nothing covers its top left corner.
IN_VIEW = """
const element = document.querySelector(arguments[0]), box = element?.getBoundingClientRect();
return Boolean(box?.height) && box.top >= 0 && box.bottom <= innerHeight + 1 &&
    element.contains(document.elementFromPoint(box.left + 2, box.top + 2));
"""

PLACEHOLDER_FITS = """
const field = document.getElementById('member-text');
field.value = field.placeholder;
const fits = field.scrollWidth <= field.clientWidth;
field.value = '';
return fits;
"""

# Records each later text of the header's status in `statuses`.
RECORD_STATUSES = """
window.statuses = [];
const status = document.getElementById('connection');
new MutationObserver(() => statuses.push(status.textContent))
    .observe(status, {childList: true, characterData: true, subtree: true});
"""


def in_view(browser, selector) -> bool:
    return browser.js(IN_VIEW, selector)


def redraw(browser):
    """Changes the view, which draws the whole page."""
    choose(browser, "member-status", "alive")
    choose(browser, "member-status", "")


@case(budget=180)
def a_page_whose_agent_is_gone_warns_at_any_position_and_stops_counting(run):
    agent = serving(run.cluster(), "n1", data=True, extra=("--voter", "--expect=1")).start()
    browser = run.closing(Browser()).open(agent, members=1)
    activate(browser, "#member-rows .open")
    wait_until(lambda: browser.texts(".sentences li") and "No lock" in browser.text("#lock-list"), 60, "the panels")
    agent.kill()
    expect(lambda: browser.driver.title, "NO RESPONSE, muster on n1", "the title")
    for width in (1280, 360):
        browser.resize(width, 640)
        browser.js("scrollTo(0, document.documentElement.scrollHeight)")
        wait_until(lambda: browser.js("return scrollY") > 0 and in_view(browser, "#stale"), 10,
                   f"the warning at {width} px")

    def durations():
        redraw(browser)
        return browser.rows()["n1"]["In status"], browser.text("#details .facts dd:nth-of-type(2)")

    before = durations()
    check(" UTC (" in before[1], f"the member's time in its status: {before}")
    holds_for(lambda: durations() == before, 3, lambda: f"that the durations stand still: {before}, {durations()}")
    browser.click("#changes li:first-child button")
    expect(lambda: browser.text("#changes li:first-child .error"), "Cannot show the past: the agent does not respond",
           "the error")
    check(in_view(browser, "#changes .error"), "the error is in view")
    wait_until(lambda: "the agent does not respond" in browser.text("#lock-list"), 30,
               lambda: browser.text("#lock-list"))
    check("fetch" not in browser.text("body"), browser.text("body"))

    agent.start()
    expect(lambda: (browser.text("#connection"), browser.driver.title), ("✓ Live", "muster on n1"),
           "the header and the title")
    wait_until(lambda: "not respond" not in browser.text("body") and not in_view(browser, "#stale"), 30,
               lambda: browser.text("body"))
    wait_until(lambda: durations() != before, 10, "durations that count again")


@case(budget=120)
def a_frozen_agent_makes_the_page_stale_and_a_hidden_page_claims_nothing(run):
    agent, simulated = simulate(run, MEMBERS)
    simulated.fail("db-1")
    browser = run.closing(Browser()).open(agent, members=4)
    expect(lambda: browser.driver.title, "1 failed, muster on n1", "the title")
    browser.look_away(True)
    expect(lambda: browser.driver.title, "paused, muster on n1", "the title of a hidden page")
    agent.send_signal(signal.SIGSTOP)
    browser.look_away(False)
    check(browser.text("#connection") != "✓ Live", "the page is live before it has an answer")
    wait_until(lambda: in_view(browser, "#stale"), 30, "the warning")
    agent.send_signal(signal.SIGCONT)
    expect(lambda: (browser.text("#connection"), browser.driver.title), ("✓ Live", "1 failed, muster on n1"),
           "the header and the title")


@case(budget=120, needs="muster")
def the_details_of_a_suspect_have_the_time_of_the_suspicion(run):
    cluster = run.cluster()
    agent = serving(cluster, "n1", config=PATIENT).start()
    run.closing(SimulatedMembers(agent, cluster.address())).announce({"web-1": {}})
    joined = last_change(agent, "member-join")
    browser = run.closing(Browser()).open(agent, members=2)
    activate(browser, '[data-id="text web-1"] .open')
    wait_until(lambda: time.time() * 1000 > time_ms(joined) + 3000, 30, "a later second")
    peer = run.closing(Peer(cluster.address()))

    def suspect():
        peer.send(agent, wire.message(wire.SUSPECT, Incarnation=1, Node="web-1", From="n1"))
        return ask(agent, "v1/members?status=suspect")["members"]

    since = wait_until(suspect, 30, "a suspicion")[0]["since"]
    check(abs(time_ms({"time": since}) - time_ms(last_change(agent, "member-suspect"))) < 500, f"since {since}")
    wanted = f"Status? suspectSince{since[:19].replace('T', ' ')} UTC"
    wait_until(lambda: browser.text("#details .facts").startswith(wanted), 30, lambda: browser.text("#details .facts"))


@case(budget=120)
def a_member_that_failed_before_the_period_has_a_lane(run):
    agent, simulated = simulate(run, MEMBERS)
    simulated.fail("db-1")
    last_change(agent, "member-failed")
    browser = run.closing(Browser()).open(agent, members=4)
    # The page takes the time from the agent's responses, so this moves it two minutes ahead.
    browser.js("""const real_fetch = window.fetch;
                  window.fetch = async (...request) => {
                      const response = await real_fetch(...request);
                      const headers = {Date: new Date(Date.now() + 120000).toUTCString()};
                      return new Response(response.body, {status: response.status, headers});
                  }""")
    choose(browser, "timeline-range", "1m")
    expect(lambda: {name: lane["spans"] for name, lane in browser.js(TIMELINE)["lanes"]},
           {"Cluster": [], "db-1": ["failed"]}, "the lanes")
    check_equal(browser.text("#timeline-count"), "0 members changed, 1 down throughout", "the count")


@case(budget=120)
def the_banner_of_the_past_covers_no_heading_and_a_future_time_gets_a_plain_error(run):
    agent, _ = simulate(run, MEMBERS)
    browser = run.closing(Browser()).open(agent, members=4)
    check(browser.js(PLACEHOLDER_FITS), "the placeholder of Find is cut off")
    browser.js("document.getElementById('moment').value = '2199-01-01T00:00:00'")
    browser.click("#moment-form button")
    expect(lambda: browser.text("#moment-error"), "Cannot show the past: That time is in the future.", "the error")
    browser.resize(360, 640)
    activate(browser, "#changes .view")
    wait_until(browser.in_past, 30, "the past view")
    expect(lambda: browser.text("#connection"), "Connected", "the header")
    for link, heading in (("#members", "#members-title"), ("#ring-title", "#ring-title")):
        activate(browser, f'.sections [href="{link}"]')
        wait_until(lambda: in_view(browser, heading), 10, f"{heading} below the banner")


@case(budget=120)
def a_small_window_shows_the_whole_time_and_the_banners_leave_most_of_it_free(run):
    agent = serving(run.cluster(), "n1", data=True).start()
    last_change(agent, "member-join")
    agent.kill()
    gap = timestamp()
    time.sleep(0.1)
    agent.start()
    browser = run.closing(Browser())
    show(browser, agent, gap)
    field_width = "return document.getElementById('moment').offsetWidth"
    whole = browser.js(field_width)
    browser.resize(320, 568)
    check(browser.js(field_width) >= whole, f"the time field has {browser.js(field_width)} of {whole} px")
    check(browser.js("return document.documentElement.scrollWidth <= innerWidth"), "the page is too wide")
    for selector in ("#past-live", "#past-downtime"):
        check(in_view(browser, selector), f"{selector} is in view")
    agent.kill()
    wait_until(lambda: in_view(browser, "#stale"), 30, "the warning")
    check(browser.js("return document.getElementById('banners').offsetHeight") < 568 / 2, "the banners are too high")


def open_six_windows(run, agent):
    browser = run.closing(Browser())
    browser.open(agent, members=1)
    for _ in range(5):
        browser.driver.switch_to.new_window("window")
        browser.open(agent, members=1)
    return browser


@case(budget=240, needs="muster")
def six_windows_of_one_browser_stay_live(run):
    cluster = run.cluster()
    agent = serving(cluster, "n1").start()
    browser = open_six_windows(run, agent)
    cluster.add("muster", "late").start(agent)

    def all_are_live():
        for window in browser.driver.window_handles:
            browser.driver.switch_to.window(window)
            if browser.js("return document.hidden") or browser.text("#connection") != "✓ Live":
                return False
        return True

    holds_for(all_are_live, 7, "that all windows are live for longer than the timeout of a request")
    for window in browser.driver.window_handles:
        browser.driver.switch_to.window(window)
        wait_until(lambda: "late" in browser.rows() and "late joined" in browser.texts("#changes .what > bdi"), 30,
                   "the new member")


@case(budget=360)
def six_windows_stay_live_while_the_browser_is_short_of_cpu(run):
    cluster = run.cluster()
    agent = serving(cluster, "n1", config=PATIENT).start()
    browser = open_six_windows(run, agent)

    def in_each_window(read):
        results = []
        for window in browser.driver.window_handles:
            browser.driver.switch_to.window(window)
            results.append(read())
        return results

    in_each_window(lambda: browser.js(RECORD_STATUSES))
    starvation = run.closing(Starvation(browser))
    run.closing(SimulatedMembers(agent, cluster.address())).announce({"late": {}})
    wait_until(lambda: starvation.pauses >= 15, 90, "a shortage that outlasts the timeout of a request")
    starvation.close()
    wait_until(lambda: all(in_each_window(lambda: "late" in browser.rows())), 60, "the new member")
    check_equal(in_each_window(lambda: browser.js("return statuses")), [[]] * 6, "the changes of the status")
    check_equal(in_each_window(lambda: browser.text("#connection")), ["✓ Live"] * 6, "the status")

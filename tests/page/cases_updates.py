"""What the page shows, and where the keyboard focus is, after its data or its URL has changed."""
import time
from datetime import datetime, timezone
from urllib.parse import quote

from browser import Browser, serving
from cases_page import ask
from cases_views import MEMBERS, activate, choose, expect, expect_rows, last_change, query, simulate, time_ms
from harness.cases import case
from harness.waiting import check, check_equal, wait_until

# Lists the members at one point of the map, focuses "b" and redraws with "c" failed. Returns the list and the focus.
MAP_REFRESH = """
const done = arguments[0];
Promise.all([import('/state.js'), import('/map.js')]).then(([{state}, map]) => {
    state.members = ['a', 'b', 'c'].map((name) => ({...state.members[0], name}));
    state.places = new Map(state.members.map(({name}) => [`text ${name}`, [0, 0]]));
    map.draw();
    document.querySelector('.place').dispatchEvent(new MouseEvent('click', {bubbles: true}));
    document.querySelector('#map-here [data-id="text b"]').focus();
    state.members[2].status = 'failed';
    map.draw();
    const names = [...document.querySelectorAll('#map-here button')].map((button) => button.textContent);
    done([names, document.activeElement.dataset.id ?? null]);
});
"""


def stub(browser, path, body, status=200):
    """Makes the page's requests for `path` return `body`, whatever their parameters are."""
    browser.js("""
        if (!window.stubs) {
            window.stubs = new Map();
            const real_fetch = window.fetch;
            window.fetch = async (url, options) => {
                const reply = stubs.get(url.split('?')[0]);
                return reply ? Response.json(reply.body, {status: reply.status}) : real_fetch(url, options);
            };
        }
        stubs.set(arguments[0], {body: arguments[1], status: arguments[2]})""", path, body, status)


def open_with_leader(run):
    """Returns a page whose leader never changes, so that it keeps polling the locks."""
    agent = serving(run.cluster(), "n1", extra=("--voter", "--expect=1"), data=True).start()
    leader = wait_until(lambda: (reply := ask(agent, "v1/leader"))["leader"] and reply, 60, "a leader")
    browser = run.closing(Browser()).open(agent, members=1)
    stub(browser, "v1/leader", leader)
    return browser


def show_locks(browser, *locks):
    """Waits until the page lists `locks`. Each is a name, a list of holders and a list of waiters."""
    stub(browser, "v1/locks", {"locks": [
        {"name": name, "limit": len(holders), "waiters": [{"member": each} for each in waiters],
         "holders": [{"member": each, "token": "1", "kept": False} for each in holders]}
        for name, holders, waiters in locks]})
    expect(lambda: browser.texts("#locks .item-name"), [lock[0] for lock in locks], "the locks")


def focus(browser, selector, index=0):
    script = """const element = document.querySelectorAll(arguments[0])[arguments[1]];
                element?.focus();
                return element === document.activeElement"""
    wait_until(lambda: browser.js(script, selector, index), 30, f"the focus on {selector}")


def focused_index(browser, selector) -> int:
    """Returns which of the elements that match `selector` has the focus, or -1."""
    return browser.js("return [...document.querySelectorAll(arguments[0])].indexOf(document.activeElement)", selector)


@case(budget=120)
def a_refresh_keeps_the_focus_on_a_member_that_offers_two_services(run):
    agent, simulated = simulate(run, {"a": {"svc.db": "5432/up", "svc.web": "80/up"}})
    browser = run.closing(Browser()).open(agent, members=2)
    focus(browser, "#services .open", 1)
    simulated.announce({"a": {"svc.api": "81/up", "svc.db": "5432/up", "svc.web": "80/up"}})
    expect(lambda: browser.texts("#services .item-name"), ["api", "db", "web"], "the services")
    check_equal(focused_index(browser, "#services .open"), 2, "the focused link")
    browser.check_sound()


@case(budget=150)
def a_refresh_keeps_the_focus_on_a_member_that_is_listed_under_two_locks(run):
    browser = open_with_leader(run)
    locks = [("backup", ["a"], []), ("deploy", ["a"], ["a"])]
    show_locks(browser, *locks)
    focus(browser, "#locks .open", 2)
    show_locks(browser, ("audit", ["a"], []), *locks)
    check_equal(focused_index(browser, "#locks .open"), 3, "the focused link")
    browser.check_sound()


@case(budget=150)
def filters_match_the_lane_of_a_reaped_member(run):
    agent, simulated = simulate(run, MEMBERS)
    simulated.fail("web-2")
    check_equal(agent.cli("force-leave", "--prune", "web-2").returncode, 0, "the exit code of force-leave")
    reaped = last_change(agent, "member-reap")
    browser = run.closing(Browser())
    for parameters, rows, lanes in (("q=web-2", [], ["web-2"]),
                                    (f"q={reaped['addr']}:{reaped['port']}&tag.zone=b", [], ["web-2"]),
                                    (f"status={reaped['from']}", [], ["web-2"]),
                                    ("tag.role=web", ["web-1"], ["web-1", "web-2"]),
                                    ("tag.role=db", ["db-1"], ["db-1"])):
        browser.driver.get(f"{agent.url}?{parameters}")
        expect(lambda: browser.text("#member-count"), f"{len(rows)} of 3 members", "the count")
        expect_rows(browser, *rows)
        expect(lambda: sorted(browser.texts(".lane .open")), lanes, f"the lanes for {parameters}")
    check_equal(browser.console(), [], "the console")


@case(budget=150)
def the_explanation_is_retried_after_an_error_and_is_refreshed(run):
    browser = run.closing(Browser()).open(serving(run.cluster()).start(), members=1)
    stub(browser, "v1/explain", {"error": "the agent is busy"}, status=503)
    activate(browser, "#member-rows .open")
    expect(lambda: browser.texts("#details .error"), ["Cannot explain this member: the agent is busy"], "the error")
    for sentence in ("It joined 1 minute ago.", "It joined 2 minutes ago."):
        stub(browser, "v1/explain", {"sentences": [sentence]})
        expect(lambda: browser.texts("#details .sentences li"), [sentence], "the explanation")
    browser.check_sound()


@case(budget=180)
def a_past_view_of_a_previous_journal_is_rejected(run):
    agent = serving(run.cluster(), "n1").start()    # without a data directory, each start has a new journal
    seq = last_change(agent, "member-join")["seq"]
    browser = run.closing(Browser()).open(agent, members=1)
    activate(browser, f'button[data-seq="{seq}"]')
    wait_until(browser.in_past, 30, "the past view")
    shared = browser.driver.current_url

    def check_rejected(what):
        wait_until(lambda: "belongs to a different history" in browser.text("#moment-error"), 60, what)
        check_equal((browser.in_past(), query(browser)), (False, {}), "the live view")

    agent.kill()
    agent.start()
    check_rejected("the error on the open page")
    check_equal(last_change(agent, "member-join")["seq"], seq, "the number is in use again")
    browser.driver.get(shared)
    check_rejected("the error for the shared URL")

    browser.driver.get(f"{agent.url}?at={seq}")
    wait_until(browser.in_past, 30, "the past view for a number alone")
    check(query(browser)["at"].startswith(f"{seq}@"), f"the change's time in the URL: {query(browser)}")


@case(budget=150)
def show_history_lists_only_the_changes_of_that_member(run):
    agent, _ = simulate(run, {"web-1": {}, "web-10": {}, "\udcff": {}})
    browser = run.closing(Browser()).open(agent, members=4)

    def joins():
        return sorted(text for text in browser.texts("#changes .what > bdi") if text.endswith(" joined"))

    expect(lambda: len(joins()), 4, "the joins of all members")
    activate(browser, '[data-id="text web-1"] .open')
    activate(browser, '#details [data-key^="history"]')
    expect(joins, ["web-1 joined"], "the history of web-1")
    check_equal(query(browser), {"member": "web-1", "about": "web-1"}, "the URL")
    browser.check_sound()
    browser.driver.refresh()
    expect(joins, ["web-1 joined"], "the history after a reload")
    check_equal(browser.text("#history-member"), "member web-1", "the active filter")
    activate(browser, "#history-member")
    expect(lambda: len(joins()), 4, "the joins without the filter")

    browser.driver.get(agent.url + "?about_base64=%2Fw%3D%3D")
    expect(lambda: len(joins()), 1, "the history of a member whose name is not UTF-8")
    browser.driver.get(agent.url + "?find=web-1")
    expect(joins, ["web-1 joined", "web-10 joined"], "the substring search")


@case(budget=120)
def all_holders_and_waiters_of_a_lock_can_be_shown(run):
    browser = open_with_leader(run)
    holders, waiters = [f"h{i}" for i in range(10)], [f"w{i}" for i in range(60)]
    show_locks(browser, ("<b>deploy</b>", holders, waiters))

    def listed():
        return [browser.texts(selector) for selector in (".holders .open", ".waiters .open", "#lock-list button")]

    check_equal(listed(), [holders[:8], waiters[:8], ["Show 2 more", "Show 50 more"]], "the short lists")
    activate(browser, ".holders + button")
    activate(browser, ".waiters + button")
    check_equal(listed(), [holders, waiters[:58], ["Show 2 more"]], "the lists after one click each")
    activate(browser, ".waiters + button")
    check_equal(listed(), [holders, waiters, []], "the full lists")
    browser.check_sound()


@case(budget=90)
def a_refresh_keeps_the_focus_in_the_list_under_the_map(run):
    browser = run.closing(Browser()).open(serving(run.cluster()).start(), members=1)
    check_equal(browser.driver.execute_async_script(MAP_REFRESH), [["c", "a", "b"], "text b"], "the list and the focus")


@case(budget=180)
def the_last_show_more_moves_the_focus_to_the_first_new_entry(run):
    from selenium.webdriver.common.keys import Keys
    members = {f"m{i:02}": {"zone": "ab"[i % 2], "svc.web": "80/up"} for i in range(52)}
    agent, _ = simulate(run, members)
    browser = run.closing(Browser()).open(agent, members=53)

    def check_expansion(button, entries, first_new):
        focus(browser, button)
        browser.press(Keys.ENTER)
        check_equal(focused_index(browser, entries), first_new, f"the focused entry after {button}")

    expect(lambda: browser.text("#services .item-count"), "52 of 52 healthy", "the service")
    check_expansion("#services [data-more]", "#services .open", 4)
    expect(lambda: browser.text("#timeline-count"), "53 members changed", "the lanes")
    check_expansion("#lanes-more", "#lanes .open", 6)
    choose(browser, "member-group", "zone")
    check_expansion(".group .text-button", "#member-rows .open", 5)
    browser.resize(800)     # a narrow table has 25 rows per page
    choose(browser, "member-group", "")
    activate(browser, "#member-more")
    check_expansion("#member-more", "#member-rows .open", 50)
    browser.check_sound()


@case(budget=180)
def a_relative_or_zoneless_time_is_replaced_with_a_timestamp(run):
    agent = serving(run.cluster(), "n1").start()
    wanted = int(time_ms(last_change(agent, "member-join")) / 1000) + 3
    browser = run.closing(Browser())
    browser.driver.execute_cdp_cmd("Emulation.setTimezoneOverride", {"timezoneId": "Asia/Tokyo"})
    wait_until(lambda: time.time() > wanted + 5, 30, "a gap after the last change")

    def load(at):
        browser.driver.get(f"{agent.url}?at={at}")
        wait_until(browser.in_past, 30, lambda: f"the past view at {at}: {browser.text('#moment-error')}")
        url_time = query(browser)["at"]
        check(url_time.endswith("Z"), f"a timestamp in the URL: {url_time}")
        check(browser.text("#past-when").startswith(url_time[:19].replace("T", " ")), browser.text("#past-when"))
        return url_time

    zoneless = datetime.fromtimestamp(wanted, timezone.utc).strftime("%Y-%m-%dT%H:%M:%S")
    check_equal(load(zoneless), zoneless + "Z", "a time without a zone")
    load("1s")

    # The agent accepts times up to a minute ahead. The stub makes it accept this one, however slow the test is.
    stub(browser, "v1/members", ask(agent, "v1/members"))
    browser.js("history.pushState(null, '', '?at=2199-01-01'); dispatchEvent(new PopStateEvent('popstate'))")
    expect(lambda: browser.text("#moment-error"), "Cannot show the cluster at 2199-01-01: That time is in the future.",
           "the error")


@case(budget=90)
def the_page_parses_every_form_of_time_that_the_agent_accepts(run):
    agent = serving(run.cluster()).start()
    browser = run.closing(Browser()).open(agent, members=1)
    times = {    # at 2026-11-27T23:00:00Z
        "now": "27T23:00:00.000", "10m": "27T22:50:00.000", "1h30m": "27T21:30:00.000", "1.5s": "27T22:59:58.500",
        "2 Days 1 hr ago": "25T22:00:00.000", "1w": "20T23:00:00.000", "250ms": "27T22:59:59.750",
        "2026-11-26": "26T00:00:00.000", "today": "27T00:00:00.000", "yesterday 9:03": "26T09:03:00.000",
        "03:12": "27T03:12:00.000", "00:30+02": "27T22:30:00.000", "2026-11-26T03:12:07": "26T03:12:07.000",
        "2026-11-26 03:12:07,25 UTC": "26T03:12:07.250", "2026-11-26t03:12-0130": "26T04:42:00.000",
    }
    parsed = browser.driver.execute_async_script("""
        const [texts, done] = arguments, now = Date.parse('2026-11-27T23:00:00Z');
        import('/time-spec.js').then(
            ({parse_time}) => done(texts.map((text) => new Date(parse_time(text, now)).toJSON())), () => done([]))""",
                                                 list(times))
    check_equal(parsed, [f"2026-11-{each}Z" for each in times.values()], "the times")
    for text in times:
        ask(agent, f"v1/history?until={quote(text)}")    # raises if the agent rejects the form

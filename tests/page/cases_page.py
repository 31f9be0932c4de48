"""The page: live, back in time, by keyboard, in both themes, and with names that would be markup."""
import json
import signal
import socket
import time
import urllib.parse
import urllib.request

from browser import Browser, serving
from contrast import faint
from harness import packing, wire
from harness.cases import case
from harness.peer import Peer
from harness.waiting import check, check_equal, wait_until

VOTER = ("--voter", "--expect=3")


def ask(agent, path):
    with urllib.request.urlopen(agent.url + path, timeout=10) as reply:
        return json.load(reply)


def history(agent) -> list:
    return ask(agent, "v1/history?limit=1000")["changes"]


def three(run, **options):
    """Three agents that agree, the first of which serves the page."""
    cluster = run.cluster()
    first = serving(cluster, **options).start()
    others = [cluster.add("muster", **options).start(first) for _ in range(2)]
    cluster.converge()
    return cluster, first, *others


def crowd(count, meta) -> bytes:
    """A push/pull with so many members that are nowhere."""
    return joining([(f"m{i:05}", socket.inet_aton(f"127.77.{i >> 8}.{i & 255}"), meta) for i in range(count)])


def joining(members) -> bytes:
    states = [wire.node_state(name, address, meta=meta) for name, address, meta in members]
    clocks = {"LTime": 1, "EventLTime": 1, "QueryLTime": 1, "StatusLTimes": {}, "LeftMembers": [], "Events": []}
    return wire.push_pull(states, b"\x02" + packing.encode(clocks, old=True))


def encoded(tags) -> bytes:
    return b"\xff" + packing.encode(tags, old=True)


# ---- live ----

@case(budget=120)
def a_member_that_is_killed_is_shown_suspect_then_failed_without_a_reload(run):
    cluster, first, second, third = three(run)
    browser = run.closing(Browser()).open(first, members=3)
    check_equal(browser.tile("Alive"), "● 3", "the summary")
    trip = wait_until(lambda: browser.rows()[second.name]["Round trip"].endswith("ms"), 30, lambda: f"a round trip: {browser.rows()}")
    check(trip, "a round trip")
    check_equal(browser.rows()[first.name]["Round trip"], "–", "to itself")
    # A member that hangs is suspected for a while, and comes back by itself.
    third.send_signal(signal.SIGSTOP)
    suspicion = wait_until(lambda: [text for text in browser.texts(".suspicions li") if "is suspected" in text], 40,
                           lambda: f"a suspicion: {browser.texts('#suspicions')}")[0]
    check(third.name in suspicion, suspicion)
    third.send_signal(signal.SIGCONT)
    wait_until(lambda: browser.statuses()[third.name] == "alive", 60, lambda: f"alive again: {browser.statuses()}")
    second.kill()
    wait_until(lambda: browser.statuses()[second.name] == "failed", 60, lambda: f"failed: {browser.statuses()}")
    check_equal(browser.tile("Failed"), "✕ 1", "the summary")
    check_equal(browser.rows()[second.name]["shown"], "✕ failed", "a sign beside the colour")
    check_equal(next(iter(browser.rows())), second.name, "what is wrong comes first")
    wait_until(lambda: browser.rows()[second.name]["Failures, 24 h"] == "1", 10, "the failure, counted")
    wait_until(lambda: f"{second.name} failed" in browser.text("#announcer"), 10, "the failure, announced")
    check("1 failed" in browser.driver.title, browser.driver.title)
    by = [change["cause"].get("by") for change in history(first) if change["event"] == "member-failed"][-1]
    check(any(f"{second.name} failed" in text and (not by or by in text) for text in browser.texts("#changes li")), "why it failed")
    browser.check_sound()


@case(budget=90)
def a_page_whose_agent_is_gone_says_since_when_and_goes_on_once_it_is_back(run):
    cluster = run.cluster()
    first = serving(cluster, data=True).start()
    browser = run.closing(Browser()).open(first, members=1)
    first.kill()
    said = wait_until(lambda: [t for t in [browser.text("#stale")] if "No response" in t], 20, "that nobody answers")[0]
    check("since" in said and "UTC" in said and "out of date" in said, said)
    check_equal(faint(browser)[1], [], "text that is too faint")
    check_equal(len(browser.rows()), 1, "what was known stays")
    before = len(browser.texts("#changes li"))
    first.start()
    wait_until(lambda: browser.text("#connection") == "✓ Live", 30, lambda: browser.text("#connection"))
    wait_until(lambda: len(browser.texts("#changes li")) > before, 30, "what has happened since")
    check(browser.js("return window.sameDocument === true"), "the page was loaded again")


@case(budget=90)
def a_page_that_nobody_looks_at_asks_for_nothing_and_catches_up_afterwards(run):
    cluster = run.cluster()
    first = serving(cluster).start()
    browser = run.closing(Browser()).open(first, members=1)
    before = browser.requests()
    wait_until(lambda: browser.requests() > before, 20, "requests, while somebody looks")
    browser.look_away(True)
    # What was asked for before is answered, or given up.
    settled = [browser.requests(), time.monotonic()]

    def is_quiet():
        if browser.requests() != settled[0]:
            settled[:] = [browser.requests(), time.monotonic()]
        return time.monotonic() - settled[1] > 4

    wait_until(is_quiet, 30, "four seconds without a request")
    late = cluster.add("muster").start(first)
    wait_until(lambda: len(ask(first, "v1/members")["members"]) == 2, 20, "one more")
    check_equal((list(browser.rows()), browser.requests()), ([first.name], settled[0]), "rows and requests, unseen")
    browser.look_away(False)
    wait_until(lambda: late.name in browser.rows() and any(late.name in text for text in browser.texts("#changes li")), 20, "one more, on the page")
    browser.check_sound()


@case(budget=90)
def the_leader_is_shown_with_its_term_and_a_lease_that_runs_down_and_is_renewed(run):
    cluster, first, second, third = three(run, extra=VOTER, data=True)
    browser = run.closing(Browser(calm=False)).open(first, members=3)
    wait_until(lambda: (browser.tile("Leader") or "").split(",")[0] in (first.name, second.name, third.name), 40,
               lambda: f"a leader: {browser.tile('Leader')}")
    leader = ask(first, "v1/leader")
    check_equal(browser.tile("Leader"), f"{leader['leader']}, term {leader['term']}", "the leader")
    wait_until(lambda: browser.tile("Quorum") == "✓ 3 of 3, 2 needed", 20, lambda: browser.tile("Quorum"))
    values = []

    def falls_and_rises():
        values.append(browser.js("""return [document.getElementById('lease')?.value ?? 0,
            performance.getEntriesByType('resource').filter(e => e.name.endsWith('/v1/leader')).length]"""))
        steps = list(zip(values, values[1:]))
        # Also between two answers of the agent.
        return any(0 < b[0] < a[0] and a[1] == b[1] for a, b in steps) and any(a[0] < b[0] for a, b in steps)

    wait_until(falls_and_rises, 30, lambda: f"a lease that falls and rises: {values}")
    check_equal(sorted(browser.texts(".voters bdi")), sorted([first.name, second.name, third.name]), "the voters")
    for agent in (second, third):
        agent.kill()
    wait_until(lambda: browser.tile("Leader") == "✕ none", 60, lambda: f"no leader: {browser.tile('Leader')}")
    wait_until(lambda: (browser.tile("Quorum") or "").startswith("✕ "), 30, lambda: browser.tile("Quorum"))
    browser.check_sound()


@case(budget=90)
def the_ring_is_drawn_by_zones_and_says_who_is_drained(run):
    cluster = run.cluster()
    first = serving(cluster, tags={"zone": "a"}).start()
    born = time.monotonic()
    others = [cluster.add("muster", tags={"zone": zone}).start(first) for zone in "ab"]
    cluster.converge()
    browser = run.closing(Browser()).open(first, members=3)
    wait_until(lambda: browser.js("return document.querySelectorAll('svg.ring .arc').length") == 3, 40, "three arcs")
    check_equal(browser.js("return new Set([...document.querySelectorAll('.arc')].map(a => a.getAttribute('fill'))).size"), 2,
                "a pattern for each zone")
    check_equal([text.split(":")[0] for text in browser.texts(".legend li")], ["zone a", "zone b"], "the legend")
    browser.click("#ring-more summary")
    wait_until(lambda: browser.texts("#ring-table td"), 10, "the table")
    shares = {member["name"]: f"{100 * member['share']:.1f} %" for member in ask(first, "v1/ring")["members"]}
    table = browser.js("""return Object.fromEntries([...document.querySelectorAll('#ring-table tbody tr')].map(
        tr => [tr.children[0].textContent, tr.children[3].textContent]))""")
    check_equal(table, shares, "the shares, as a table")
    label = browser.js("return document.querySelector('svg.ring').getAttribute('aria-label')")
    check("3 members own all keys" in label and "2 zones" in label, label)
    check_equal(others[1].cli("drain", "on").returncode, 0, "the exit status of drain")
    wait_until(lambda: any(f"{others[1].name}: drained" in text for text in browser.texts(".marked li")), 30,
               lambda: f"the mark: {browser.texts('.marked li')}")
    wait_until(lambda: browser.js("return document.querySelectorAll('svg.ring .arc').length") == 2, 30, "two arcs")
    check("drained" in browser.rows()[others[1].name]["shown"], "the mark in the table")
    # Who fails keeps its keys for a while, once the agent is older than ten seconds (agent/core/ring/view.h): what is about to move is said before.
    wait_until(lambda: time.monotonic() - born > 11, 20, "an agent of that age")
    others[0].kill()
    note = wait_until(lambda: browser.text(".moving-note"), 60, lambda: f"what is about to move: {ask(first, 'v1/ring')}")
    check("About to change in " in note and "of the keys will move" in note and f"Leaving: {others[0].name}." in note, note)
    wait_until(lambda: browser.js("return document.querySelectorAll('svg.ring .arc').length") == 1, 60, "the arc of who is left")
    wait_until(lambda: (browser.tile("Ring") or "").startswith("✓ settled"), 20, lambda: browser.tile("Ring"))
    browser.check_sound()


# ---- back in time ----

@case(budget=120)
def time_travel_shows_the_former_view_and_comes_back(run):
    cluster, first, second, third = three(run)
    browser = run.closing(Browser()).open(first, members=3)
    third.kill()
    wait_until(lambda: browser.statuses()[third.name] == "failed", 60, lambda: f"failed: {browser.statuses()}")
    joined = next(change["seq"] for change in history(first) if change["event"] == "member-join" and change["member"] == third.name)
    failed = next(change["seq"] for change in history(first) if change["event"] == "member-failed")
    # By the list: just before it joined, and just after.
    browser.click(f'button[data-seq="{joined}"]')
    wait_until(browser.in_past, 10, "that this is the past")
    wait_until(lambda: browser.statuses().get(third.name) == "alive", 10, lambda: f"as it was: {browser.statuses()}")
    check(f"after change {joined}" in browser.text("#past-when"), browser.text("#past-when"))
    check("PAST" in browser.driver.title, browser.driver.title)
    check_equal(browser.tile("Failed"), "✕ 0", "the summary, of then")
    check_equal(browser.rows()[third.name]["Failures, 24 h"], "0", "failures, until then")
    browser.click("#past-earlier")
    wait_until(lambda: third.name not in browser.statuses(), 10, lambda: f"before it joined: {browser.statuses()}")
    # What happens meanwhile does not show through.
    late = cluster.add("muster").start(first)
    wait_until(lambda: any(change.get("member") == late.name for change in history(first)), 30, "one more, in the history")
    wait_until(lambda: any(late.name in text for text in browser.texts("#changes li")), 20, "one more, in the list")
    check(late.name not in browser.statuses() and browser.in_past(), "the past, undisturbed")
    browser.click("#past-live")
    wait_until(lambda: browser.statuses().get(late.name) == "alive" and browser.statuses()[third.name] == "failed", 20,
               lambda: f"live: {browser.statuses()}")
    check(not browser.in_past(), "no banner")
    # By the slider, and by a time.
    moment = next(change["time"] for change in history(first) if change["seq"] == failed)
    browser.js("const s = document.getElementById('slider'); s.value = arguments[0]; s.dispatchEvent(new Event('input'))",
               browser.js("return Date.parse(arguments[0]) + 1", moment))
    wait_until(lambda: browser.in_past() and browser.statuses().get(third.name) == "failed", 10, lambda: f"{browser.statuses()}")
    wanted = ask(first, "v1/members?at=" + urllib.parse.quote(moment[:19] + "Z"))
    browser.js("document.getElementById('moment').value = arguments[0]", moment[:19])
    browser.click("#moment-form button")
    wait_until(lambda: browser.statuses() == {m["name"]: m["status"] for m in wanted["members"]}, 10,
               lambda: f"as it was at {moment[:19]}: {browser.statuses()}, wanted {wanted}")
    browser.js("document.getElementById('moment').value = '1999-01-01T00:00:00'")
    browser.click("#moment-form button")
    wait_until(lambda: browser.text("#moment-error"), 10, "that nothing is known of then")
    check(browser.in_past(), "still there")
    browser.click("#past-live")
    wait_until(lambda: not browser.in_past() and browser.statuses().get(late.name) == "alive", 10, "live again")
    refused = [line for line in browser.console() if "status of 4" not in line]
    check_equal(refused, [], "the console, beside the refused time")
    browser.check_sound()


# ---- names that would be markup ----

HOSTILE = ["<img src=x onerror=window.pwned=1>", "\"><script>window.pwned=1</script>", "</script><svg onload=window.pwned=1>",
           "'\"`;window.pwned=1//", "&lt;b&gt;&amp;", "\u202egpj.exe\u202c", "a\u200bb", "\udcff\udcfe<b>", "${window.pwned=1}",
           "javascript:window.pwned=1", "__proto__", "constructor", "line\nbreak\ttab", "<iframe srcdoc='<script>parent.pwned=1</script>'>"]


@case(budget=120)
def no_name_and_no_tag_is_ever_markup(run):
    cluster = run.cluster()
    first = serving(cluster, tags={"<b>k</b>": "<i>v</i>"}).start()
    peer = run.closing(Peer(cluster.address()))
    peer.join(first)
    crowd_of = [(name, socket.inet_aton(f"127.77.7.{i + 1}"), encoded({name: HOSTILE[-1 - i], "zone": name, "role": name}))
                for i, name in enumerate(HOSTILE)]
    check(peer.ask(first, joining(crowd_of)) is not None, "they were let in")
    known = wait_until(lambda: [names for names in [[m["name"] for m in ask(first, "v1/members")["members"]]] if len(names) == len(HOSTILE) + 2],
                       20, lambda: f"all of them: {ask(first, 'v1/members')}")[0]
    for name in ("<img src=x onerror=window.pwned=1>", "__proto__"):
        first.rpc.ask("event", {"Name": name, "Payload": b"<b>x</b>", "Coalesce": False})
    browser = run.closing(Browser()).open(first, members=len(known))
    shown = list(browser.rows())
    for name in HOSTILE:
        if name.isascii() and name.isprintable():
            check(name in shown, f"{name!r} among {shown}")
    check("\\u202egpj.exe\\u202c" in shown and "line\\u000abreak\\u0009tab" in shown, f"signs that are written out: {shown}")
    check_equal([n for n in shown if any(c in n for c in "\u202e\u202c\u200b\n\t")], [], "signs that turn or hide text")
    check_equal(len([n for n in shown if "\ufffd" in n]), 1, "what is not UTF-8, replaced")
    # Each way in which a name comes to the page: details, explanations, rings, history, suspicions, the past, announcements.
    for i in range(len(known)):
        browser.js("document.querySelectorAll('#member-rows .open')[arguments[0]].click()", i)
        wait_until(lambda: browser.texts(".sentences li"), 20, lambda: f"an explanation of {shown[i]!r}: {browser.text('#details-body')}")
    browser.click("#ring-more summary")
    wait_until(lambda: browser.texts("#suspicions li") or "failed" in browser.statuses().values(), 60, "suspicions")
    browser.type_into("#history-text", "<img")
    wait_until(lambda: any("<img src=x" in text for text in browser.texts("#changes li")), 20, "a name in the history")
    browser.click("#changes li button")
    wait_until(browser.in_past, 10, "the past")
    browser.click("#past-live")
    wait_until(lambda: not browser.in_past(), 10, "live")
    wait_until(lambda: "failed" in browser.statuses().values(), 60, "failures")
    check(browser.js("return window.pwned === undefined && ({}).pwned === undefined"), "nothing of it ran")
    check_equal(browser.js("return document.querySelectorAll('img, b, i, iframe, object, embed, base').length"), 0, "injected elements")
    browser.check_sound()


# ---- for everybody ----

def tab_to(browser, wanted, most=60):
    """Presses Tab until something of this id or class has the focus."""
    from selenium.webdriver.common.keys import Keys
    seen = []
    for _ in range(most):
        browser.press(Keys.TAB)
        seen.append(browser.focused())
        if wanted in seen[-1].split():
            return
    raise AssertionError(f"Tab never came to {wanted}: {seen}")


@case(budget=120)
def everything_can_be_done_by_keyboard(run):
    from selenium.webdriver.common.keys import Keys
    cluster, first, second, third = three(run)
    browser = run.closing(Browser()).open(first, members=3)
    browser.press(Keys.TAB)
    check_equal(browser.focused(), "skip", "the first stop")
    browser.press(Keys.ENTER)
    check_equal(browser.focused(), "members", "the skip link leads to the members")
    # Sorting.
    tab_to(browser, "sort")
    browser.press(Keys.ENTER)
    order = "return document.querySelector('th.name').getAttribute('aria-sort')"
    check_equal(browser.js(order), "ascending", "sorted by name")
    browser.press(Keys.SPACE)
    check_equal(browser.js(order), "descending", "the other way round")
    check_equal(list(browser.rows()), sorted((a.name for a in (first, second, third)), reverse=True), "the rows")
    # From row to row, into one, and out.
    tab_to(browser, "open")
    focused = "return document.activeElement.textContent"
    names = list(browser.rows())
    check_equal(browser.js(focused), names[0], "the first row")
    browser.press(Keys.ARROW_DOWN)
    check_equal(browser.js(focused), names[1], "the next row")
    browser.press(Keys.END, Keys.ARROW_UP)
    check_equal(browser.js(focused), names[1], "the last but one")
    browser.press(Keys.ENTER)
    wait_until(lambda: browser.focused() == "details-title" and browser.text("#details-title") == names[1], 10, "its details, with the focus")
    wait_until(lambda: browser.texts(".sentences li"), 20, "why it is as it is")
    browser.press(Keys.ESCAPE)
    check_equal((browser.js(focused), browser.js("return document.getElementById('details').hidden")), (names[1], True), "back at its row")
    # To the past and back.
    browser.js("document.activeElement.blur(); document.body.focus()")
    browser.click("h1")
    tab_to(browser, "slider")
    browser.press(Keys.ARROW_LEFT)
    wait_until(browser.in_past, 10, "the past")
    check(" UTC, after change " in browser.js("return document.getElementById('slider').getAttribute('aria-valuetext')"), "the slider says where it is")
    tab_to(browser, "past-live", most=150)
    browser.press(Keys.ENTER)
    wait_until(lambda: not browser.in_past(), 10, "live again")
    check_equal(browser.focused(), "slider", "the focus, when its button is gone")
    browser.check_sound()


@case(budget=90)
def what_a_screen_reader_is_told_has_names_an_order_and_headings(run):
    cluster, first, second, third = three(run)
    browser = run.closing(Browser()).open(first, members=3)
    browser.js("document.querySelector('#member-rows .open').click()")
    wait_until(lambda: browser.texts(".sentences li"), 20, "details")
    nodes = browser.driver.execute_cdp_cmd("Accessibility.getFullAXTree", {})["nodes"]
    told = [(node["role"]["value"], node.get("name", {}).get("value", "")) for node in nodes if not node.get("ignored")]
    named = {"button", "combobox", "searchbox", "textbox", "slider", "link", "table", "region", "image", "img", "progressbar", "DateTime", "Date",
             "columnheader", "rowheader", "search", "form"}
    check_equal([(role, name) for role, name in told if role in named and not name.strip()], [], "roles without a name")
    roles = {role for role, _ in told}
    check({"banner", "main", "table", "row", "rowheader", "columnheader", "cell", "slider", "searchbox", "combobox", "status", "log"} <= roles,
          f"roles: {sorted(roles)}")
    levels = [int(level) for level in browser.js("""return [...document.querySelectorAll('h1, h2, h3, h4')]
        .filter(h => h.getClientRects().length).map(h => h.localName[1])""")]
    check_equal((levels[0], levels.count(1)), (1, 1), "one heading of the first level, at the beginning")
    check(all(b - a <= 1 for a, b in zip(levels, levels[1:])), f"headings that skip none: {levels}")
    for title in ("Timeline", "Members", "Services", "Locks", "Jobs", "Suspicions", "Leader", "Ring", "History"):
        check(("heading", title) in told, f"the heading {title}")
    check_equal(browser.js("return document.documentElement.lang"), "en", "the language")
    ids = browser.js("return [...document.querySelectorAll('[id]')].map(e => e.id)")
    check_equal(len(ids), len(set(ids)), f"ids that are there once: {ids}")


@case(budget=120)
def text_can_be_read_in_both_themes_and_on_a_narrow_screen(run):
    cluster, first, second, third = three(run, extra=VOTER, data=True)
    second.kill()
    wait_until(lambda: any(change["event"] == "member-failed" for change in history(first)), 60, "a failure")
    browser = run.closing(Browser()).open(first, members=3)
    browser.js("document.querySelector('#member-rows .open').click()")
    browser.click("#ring-more summary")
    wait_until(lambda: browser.texts(".sentences li") and browser.texts("#ring-table td"), 20, "details")
    seq = history(first)[1]["seq"]
    grounds = set()
    for scheme, chosen in (("light", "system"), ("dark", "system"), ("dark", "light"), ("light", "dark")):
        browser.prefer(scheme)
        while browser.text("#theme") != f"Theme: {chosen}":
            browser.click("#theme")
        grounds.add((scheme if chosen == "system" else chosen, browser.js("return getComputedStyle(document.body).backgroundColor")))
        for past in (False, True):
            if past:
                browser.js("document.querySelector(`button[data-seq='${arguments[0]}']`).click()", seq)
            wait_until(lambda: browser.in_past() == past, 10, "the moment")
            texts, found = faint(browser)
            check(texts > 60, f"only {texts} texts were looked at")
            check_equal(found, [], f"text that is too faint, {scheme} and {chosen}, past: {past}")
            if past:
                browser.click("#past-live")
                wait_until(lambda: not browser.in_past(), 10, "live")
    check_equal(len(grounds), 2, f"two themes, whoever chooses: {grounds}")
    browser.driver.refresh()
    browser.js("window.sameDocument = true")
    wait_until(lambda: browser.text("#theme") == "Theme: dark", 20, "what was chosen, remembered")
    browser.resize(390, 844)
    wait_until(lambda: len(browser.rows()) == 3, 20, "the members")
    check(browser.js("return document.documentElement.scrollWidth") <= 390, "nothing is wider than the screen")
    _, found = faint(browser)
    check_equal(found, [], "text that is too faint on a narrow screen")
    browser.check_sound()


# ---- many ----

@case(budget=150)
def a_thousand_members_are_shown_sorted_and_found(run):
    count = 1000
    cluster = run.cluster()
    first = serving(cluster, profile="lan").start()
    peer = run.closing(Peer(cluster.address()))
    peer.join(first)
    check(peer.ask(first, crowd(count, encoded({"role": "crowd"}))) is not None, "the crowd was let in")
    browser = run.closing(Browser()).open(first, members=200)
    everybody = count + 2
    wait_until(lambda: browser.text("#member-count") == f"Showing the first 200 of {everybody:,} members", 30, lambda: browser.text("#member-count"))
    check_equal(browser.js("return document.getElementById('member-table').getAttribute('aria-rowcount')"), str(everybody + 1), "rows, as they are told")
    browser.click("#member-more")
    wait_until(lambda: len(browser.rows()) == 400, 20, "more rows")
    browser.type_into("#member-text", "M00999")
    wait_until(lambda: list(browser.rows()) == ["m00999"], 20, lambda: f"the one: {list(browser.rows())[:5]}")
    check_equal(browser.text("#member-count"), f"1 of {everybody:,} members", "the count")
    browser.type_into("#member-text", "role=peer")
    wait_until(lambda: list(browser.rows()) == [peer.name], 20, "by a tag")
    browser.type_into("#member-text", "127.77.3.231 crowd")
    wait_until(lambda: list(browser.rows()) == ["m00999"], 20, "by an address and a word of a tag")
    browser.type_into("#member-text", "nobody-is-called-so")
    wait_until(lambda: browser.rows() == {} and browser.text("#member-count") == f"0 of {everybody:,} members", 20, "nobody")
    browser.js("const f = document.getElementById('member-text'); f.value = ''; f.dispatchEvent(new Event('input'))")
    browser.click("th.name .sort")
    wait_until(lambda: list(browser.rows())[:2] == ["m00000", "m00001"], 20, lambda: f"by name: {list(browser.rows())[:3]}")
    # One of them fails: it is found by its status, while all the others are there. The peer reports the failure, because
    # the agent alone takes 72 s, or twice that if it receives any packet and so waits for a second opinion.
    failure = wire.message(wire.DEAD, Incarnation=1, Node="m00500", From=peer.name)
    wait_until(lambda: peer.send(first, failure) or ask(first, "v1/members?status=failed")["members"], 30, "a failure")
    browser.js("const f = document.getElementById('member-status'); f.value = 'failed'; f.dispatchEvent(new Event('input'))")
    wait_until(lambda: set(browser.statuses().values()) == {"failed"}, 30, lambda: f"only those that failed: {browser.statuses()}")
    check(browser.js("return document.querySelectorAll('*').length") < 40_000, "a page of bounded size")
    browser.check_sound()

"""The map of members, and the ring: who agrees on it, and how it was."""
from browser import Browser, serving
from cases_page import ask, history, three
from harness.cases import case
from harness.waiting import check, check_equal, wait_until

# Puts 1,000 members on the map, in three crowds; every hundredth has failed. The page asks for nothing meanwhile.
CROWD = """
const done = arguments[arguments.length - 1];
Promise.all([import('/state.js'), import('/map.js')]).then(([{state}, map]) => {
    let seed = 7;
    const chance = () => (seed = (seed * 16807) % 2147483647) / 2147483647;
    const own = state.members[0];
    state.members = [own, ...Array.from({length: 999}, (_, i) => ({...own, name: `m${i}`, status: i % 100 ? 'alive' : 'failed'}))];
    state.places = new Map(state.members.map((member, i) => [`text ${member.name}`, [[0, 9, 70][i % 3] + 5 * chance(), [0, 6, 30][i % 3] + 5 * chance()]]));
    map.draw();
    done();
}, done);
"""

PLACES = """return [...document.querySelectorAll('.place')].map(place => {
    const circle = place.querySelector('.many, .one').getBoundingClientRect();
    return {label: place.getAttribute('aria-label'), x: circle.x + circle.width / 2, y: circle.y + circle.height / 2, r: circle.width / 2,
            count: place.querySelector('.many') ? Number(place.querySelector('text').textContent) : 1};
})"""


@case(budget=60)
def a_thousand_members_on_the_map_hide_nobody_and_are_reached_by_keys(run):
    from selenium.webdriver.common.keys import Keys
    cluster = run.cluster()
    first = serving(cluster).start()
    browser = run.closing(Browser()).open(first, members=1)
    check("No map yet" in browser.text("#map-words"), browser.text("#map-words"))
    browser.look_away(True)
    check_equal(browser.driver.execute_async_script(CROWD), None, "the crowd")
    places = browser.js(PLACES)
    check_equal(sum(place["count"] for place in places), 1000, "members on the map")
    for i, a in enumerate(places):
        for b in places[:i]:
            check((a["x"] - b["x"]) ** 2 + (a["y"] - b["y"]) ** 2 > (a["r"] + b["r"]) ** 2, f"two places lie on each other: {a} {b}")
    check(any("failed" in place["label"] for place in places), f"what is wrong, in words: {[place['label'] for place in places]}")
    check_equal(len(browser.js("return [...document.querySelectorAll('.place[tabindex=\"0\"]')]")), 1, "stops of the Tab key")
    # From place to place by the arrow keys: each can be reached.
    browser.js("document.querySelector('.place[tabindex=\"0\"]').focus()")
    here = "return document.activeElement.dataset.key"
    found, stack = {browser.js(here)}, [browser.js(here)]
    while stack:
        start = stack.pop()
        for key in (Keys.ARROW_RIGHT, Keys.ARROW_DOWN, Keys.ARROW_LEFT, Keys.ARROW_UP):
            browser.js("[...document.querySelectorAll('.place')].find(place => place.dataset.key === arguments[0]).focus()", start)
            browser.press(key)
            if browser.js(here) not in found:
                found.add(browser.js(here))
                stack.append(browser.js(here))
    check_equal(len(found), len(places), "places that the arrow keys reach")
    # One with several members lists them, and each of them can be opened.
    browser.js("""const place = [...document.querySelectorAll('.place')].find(place => place.querySelector('.many')); place.focus();""")
    browser.press(Keys.ENTER)
    names = browser.texts("#map-here button")
    check(len(names) > 1, f"who is there: {names}")
    browser.click("#map-here button")
    wait_until(lambda: browser.text("#details-title") == names[0], 10, lambda: f"{names[0]}: {browser.text('#details-title')}")
    wait_until(lambda: browser.texts("#details-body .error"), 20, "that the agent knows nobody of that name")
    check_equal([line for line in browser.console() if "status of 404" not in line], [], "the console, beside that")
    browser.check_sound()


@case(budget=90)
def members_come_to_the_map_and_all_agents_are_asked_for_their_ring(run):
    cluster, first, second, third = three(run)
    browser = run.closing(Browser()).open(first, members=3)
    wait_until(lambda: sum(place["count"] for place in browser.js(PLACES)) == 3, 60, lambda: f"all three: {browser.js(PLACES)}")
    wait_until(lambda: ask(first, "v1/ring")["pending"] is None and len(ask(first, "v1/ring")["members"]) == 3, 40, "a ring that has settled")
    wait_until(lambda: (browser.click("#ring-agree"), "✓ All agents use this ring: 3 agents." in browser.text("#ring-agreement"))[1], 40,
               lambda: f"that all agree: {browser.text('#ring-agreement')}", every=1)
    adopted = next(change for change in history(first) if third.name in change.get("added", ()))
    summary = "return document.querySelector('svg.ring')?.getAttribute('aria-label') ?? ''"
    browser.click(f'button[data-seq="{adopted["seq"]}"]')
    wait_until(lambda: browser.in_past() and "3 members own all keys" in browser.js(summary), 20, lambda: f"the ring of then: {browser.js(summary)}")
    browser.click("#past-earlier")
    wait_until(lambda: f": {3 - len(adopted['added'])} member" in browser.js(summary), 20, lambda: f"the ring before it joined: {browser.js(summary)}")
    check_equal((browser.text("#map-words"), browser.text("#ring-agreement")), ("The map is shown only in the live view.", ""), "what is only of now")
    browser.click("#past-live")
    wait_until(lambda: "3 members own all keys" in browser.js(summary), 20, "the ring of now")
    browser.check_sound()

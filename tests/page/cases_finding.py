"""Finding members by a tag, rings by their name and the owners of a key."""
from browser import Browser, serving
from cases_page import ask
from cases_views import activate, choose, expect, expect_rows, simulate
from harness.cases import case
from harness.waiting import check, check_equal, wait_until
from simulated import PATIENT, SimulatedMembers


@case(budget=120)
def a_typed_tag_selects_the_same_members_as_a_click(run):
    agent, _ = simulate(run, {"a": {"role": "db", "dc": "New York"}, "b": {"role": "dbproxy", "dc": "New"},
                              "c": {"old_role": "db"}, "d": {"role": "DB"}})
    browser = run.closing(Browser()).open(agent, members=5)
    for key, value, name in (("role", "db", "a"), ("role", "DB", "d"), ("dc", "New York", "a"), ("dc", "New", "b")):
        activate(browser, f'#member-rows [data-tag="{key}"][data-value="{value}"]')
        expect_rows(browser, name)
        activate(browser, "#clear-filters")
        choose(browser, "member-text", f"{key}={value}")
        expect_rows(browser, name)
        activate(browser, "#clear-filters")
    choose(browser, "member-text", "db")
    expect_rows(browser, "a", "b", "c", "d")
    for text, names in (("dc=New York role=db", "a"), ("role=db dc=New York", "a"), ("dc=New role=dbproxy", "b"),
                        ("dc=New York role=DB", ""), ("dc=New Y", "a"),
                        ("alive role=DB", "d"), ("failed", "")):
        choose(browser, "member-text", text)
        expect_rows(browser, *names)
    agent.json("drain", "on")
    choose(browser, "member-text", "drained")
    expect_rows(browser, agent.name)


@case(budget=150)
def a_search_finds_the_members_that_show_its_words(run):
    cluster = run.cluster()
    agent = serving(cluster, "n1", config=PATIENT, data=True, extra=("--voter", "--expect=1")).start()
    run.closing(SimulatedMembers(agent, cluster.address())).announce(
        {"a": {"dc": "New York", "role": "db"}, "b": {"dc": "Newark"}, "c": {"old_dc": "New York"}})
    browser = run.closing(Browser()).open(agent, members=4)
    for text, names in (("dc=new york", ["a"]), ("dc=New", ["a", "b"]), ("DC=new yo role=db", ["a"]),
                        ("dc=York", []), ("leader", ["n1"]), ("lead", []), ("Voter", ["n1"]), ("voter role=db", []),
                        ("this agent", ["n1"]), ("new york", ["a", "c"])):
        choose(browser, "member-text", text)
        expect_rows(browser, *names)


@case(budget=150, needs="muster")
def the_ring_panel_offers_each_ring_and_names_the_owners_of_a_key(run):
    rings = '[[ring]]\nname = "default"\nreplicas = 2\n[[ring]]\nname = "empty"\nfilter = {role = "none"}\n'
    cluster = run.cluster()
    agent = serving(cluster, "n1", config=rings).start()
    others = [cluster.add("muster", name).start(agent) for name in ("n2", "n3")]
    wait_until(lambda: len(ask(agent, "v1/ring")["members"]) == 3, 60, "a ring of three")
    browser = run.closing(Browser()).open(agent, members=3)
    expect(lambda: browser.texts("#ring-name option"), ["default", "empty"], "the rings")

    def check_owners(key):
        owners = agent.json("ring", "owners", key)["owners"]
        expect(lambda: browser.texts("#ring-owners .owner"), owners, f"the owners of {key!r}")
        return owners

    for key in ("user:42", "a b+c&ring=empty", "<b>é</b>", *map(str, range(5))):
        choose(browser, "ring-key", "")
        check_equal(browser.text("#ring-owners"), "", "the answer without a key")
        choose(browser, "ring-key", key)
        owners = check_owners(key)
    leaver = next(each for each in others if each.name in owners)
    leaver.leave()
    wait_until(lambda: len(ask(agent, "v1/ring")["members"]) == 2, 60, "a ring of two")
    check(leaver.name not in check_owners(key), "the member that has left still owns the key")
    browser.js("""const ring = document.getElementById('ring-name');
                  ring.value = 'empty';
                  ring.dispatchEvent(new Event('change'))""")
    expect(lambda: browser.text("#ring-owners"), "This key has no owner.", "the owners in the empty ring")
    browser.check_sound()

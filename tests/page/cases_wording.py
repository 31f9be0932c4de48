"""The history says what changed, and the page never shows the encoded `muster` tag."""
import re

from browser import Browser, serving
from cases_page import ask
from harness.cases import case
from harness.waiting import check, check_equal, wait_until

VOTER_TAG = "1v00000000000000a1c0000000000000000n3p100"
BOOTSTRAPPED_TAG = "1v00000000000000a1c00000000000000b2n3p100"

DESCRIBE = """
const [changes, done] = arguments;
import('/words.js').then(({sentence}) => done(changes.map(sentence)), (error) => done(String(error)));
"""


def wait_for_change(browser, text):
    def shown():
        return browser.texts("#changes .what > bdi")

    wait_until(lambda: any(text in line for line in shown()), 40, lambda: f"{text!r} in the history: {shown()}")


def check_tag_is_hidden(browser):
    html = browser.js("return document.body.innerHTML")
    check_equal(re.findall(r"muster=\w*|1v[0-9a-f]{16}", html), [], "encoded tags on the page")


@case(budget=150)
def the_history_describes_a_drain_a_tag_change_and_a_new_voter(run):
    cluster = run.cluster()
    first = serving(cluster).start()
    web = cluster.add("muster", "web-1", tags={"role": "web"}).start(first)
    cluster.converge()
    browser = run.closing(Browser()).open(first, members=2)
    wait_until(lambda: len(ask(first, "v1/ring")["members"]) == 2, 40, "a ring with both members")

    check_equal(web.cli("drain", "on").returncode, 0, "the exit code of drain on")
    wait_for_change(browser, "web-1 was drained")
    wait_for_change(browser, 'ring "default" changed: web-1 changed weight or zone')
    check_tag_is_hidden(browser)
    check_equal(web.cli("drain", "off").returncode, 0, "the exit code of drain off")
    wait_for_change(browser, "web-1 is no longer drained")

    check_equal(web.cli("tags", "set", "role=db").returncode, 0, "the exit code of tags")
    wait_for_change(browser, "web-1 changed tags: role=db (was web)")

    check_equal(web.cli("leave").returncode, 0, "the exit code of leave")
    wait_for_change(browser, "web-1 left")
    wait_for_change(browser, 'ring "default" changed: web-1 removed')
    cluster.add("muster", "web-1", tags={"role": "db"}, extra=("--voter", "--expect=3"), data=True).start(first)
    wait_for_change(browser, "web-1 rejoined (previous status: left)")
    wait_for_change(browser, "became a voter")

    browser.js("[...document.querySelectorAll('#member-rows .open')].find(b => b.textContent === 'web-1').click()")
    wait_until(lambda: browser.texts(".sentences li"), 20, "the details of web-1")
    check("muster" in next(m for m in ask(first, "v1/members")["members"] if m["name"] == "web-1")["tags"],
          "the API returns the tag")
    check_equal(browser.texts("#details .tags li"), ["role=db"], "the tags in the details")
    check_tag_is_hidden(browser)
    browser.check_sound()


@case(budget=60)
def every_change_of_the_muster_tag_has_a_description(run):
    expected = [
        ({"muster": "1"}, {"muster": "1d"}, "was drained"),
        ({"muster": VOTER_TAG + "d"}, {"muster": VOTER_TAG}, "is no longer drained"),
        ({"muster": "1"}, {"muster": VOTER_TAG}, "became a voter"),
        ({"muster": VOTER_TAG}, {"muster": "1d"}, "was drained and is no longer a voter"),
        ({"muster": VOTER_TAG}, {"muster": BOOTSTRAPPED_TAG}, "joined an election cluster"),
        ({"muster": VOTER_TAG}, {"muster": VOTER_TAG[:-3] + "50"}, "changed its election priority to 50 (was 100)"),
        ({}, {"muster": "1"}, "now runs musterd"),
        ({"a": "1"}, {"constructor": "x\n"}, "changed tags: a removed (was 1), constructor=x\\u000a (new)"),
        ({"muster": "1"}, {"muster": "2future"}, "was updated (address 10.0.0.4, port 7946)"),
    ]
    changes = [{"event": "member-update", "member": "web-1", "addr": "10.0.0.4", "port": 7946,
                "tags_before": before, "tags": after} for before, after, _ in expected]
    browser = run.closing(Browser()).open(serving(run.cluster()).start(), members=1)
    check_equal(browser.driver.execute_async_script(DESCRIBE, changes),
                [f"web-1 {text}" for _, _, text in expected], "the descriptions")


@case(budget=60)
def a_change_of_an_instance_s_tags_has_a_description(run):
    change = {"event": "service-tags", "member": "n2", "service": "db", "id": "", "change": "+primary -replica"}
    browser = run.closing(Browser()).open(serving(run.cluster()).start(), members=1)
    check_equal(browser.driver.execute_async_script(DESCRIBE, [change, change | {"id": "a", "change": "+x\n"}]),
                ["service db on n2 changed its tags: +primary -replica",
                 "service db.a on n2 changed its tags: +x\\u000a"], "the descriptions")


@case(budget=120)
def the_history_describes_a_setting_and_omits_the_leaders_announcement(run):
    cluster = run.cluster()
    first = serving(cluster).start()
    voter = cluster.add("muster", "web-1", extra=("--voter", "--expect=1"), data=True).start(first)
    cluster.converge()
    browser = run.closing(Browser()).open(first, members=2)
    wait_until(lambda: "muster:new-leader" in str(ask(first, "v1/history")), 40, "the announcement in the API")
    check_equal(voter.cli("event", "deploy").returncode, 0, "the exit code of event")
    wait_for_change(browser, "user event deploy")
    check_equal(voter.cli("kv", "put", "release", "v7").returncode, 0, "the exit code of kv put")
    wait_for_change(browser, "shared settings changed: release")
    wait_for_change(browser, "web-1 wrote a shared setting")
    wait_for_change(browser, "web-1 became leader")
    lines = browser.texts("#changes .what > bdi")
    check(not re.search("kv-changed|was updated|muster:new-leader|announced itself", str(lines)), str(lines))
    browser.check_sound()

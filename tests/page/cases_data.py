"""Member data, and the tags and meta of instances."""
from browser import Browser, serving
from cases_views import activate, expect, expect_rows
from harness.cases import case
from harness.services import call, provide
from harness.waiting import check


@case(budget=90)
def member_data_and_instance_tags_are_shown_as_text_and_follow_changes(run):
    config = provide("web", 80, check="none", tags=["primary", "<b>x</b>", "long" * 50], **{"meta.version": "2"})
    agent = serving(run.cluster(), "n1", config=config).start()
    for key, value in (("blob", "\udcff\udcfe"), ("long", "x" * 5000), ("markup", "<img src=x>\nline 2")):
        agent.cli("data", "set", key, value)
    browser = run.closing(Browser()).open(agent, 1)
    expect(lambda: browser.texts(".description bdi"), ["primary", "<b>x</b>", "long" * 50, "version=2"], "the labels")
    activate(browser, "#member-rows .open")
    expect(lambda: browser.texts(".member-data dd"),
           ["binary, 2 bytes", "x" * 200 + "… 5,000 bytes", "<img src=x>\nline 2"], "the values")
    agent.cli("data", "delete", "long")
    expect(lambda: browser.texts(".member-data dt"), ["blob", "markup"], "the keys")
    expect(lambda: "changed its data" in browser.text("#changes"), True, "the history")
    check("muster.data" not in browser.text("body"), "the internal tag is shown")
    browser.check_sound()


@case(budget=90)
def the_service_filter_finds_a_member_with_an_extra_instance(run):
    cluster = run.cluster()
    config = "extra_instances = true\n" + "".join(
        provide(letter * 32, 80, id="i" * 16, check="none") for letter in "abcdefgh")
    agent = serving(cluster, "n1", config=config).start()
    cluster.add("muster").start(agent)
    browser = run.closing(Browser()).open(agent, 2)
    extra = next(each["Service"] for each in call(agent, "services")["Instances"] if each.get("Extra"))
    expect(lambda: extra in browser.text("#service-list"), True, "the service")
    activate(browser, f"[data-filter={extra}]")
    expect_rows(browser, "n1")

"""How the member table shows failing instances and long tags."""
from browser import Browser, serving
from cases_page import ask
from cases_views import activate, choose, expect, expect_rows, query, simulate
from contrast import faint
from harness import services
from harness.cases import Run, case
from harness.waiting import check, check_equal


def statuses(browser: Browser) -> dict[str, str]:
    return {name: " ".join(row["shown"].split()) for name, row in browser.rows().items()}


@case(budget=150)
def a_member_with_a_failing_instance_stands_out_and_one_with_a_drained_instance_does_not(run: Run) -> None:
    cluster = run.cluster()
    first = serving(cluster, "n1").start()
    config = "".join(services.provide(name, port, check="ttl", ttl="1h") for name, port in (("db", 5432), ("web", 80)))
    host = cluster.add("muster", "n2", config=config, data=True).start(first)
    browser = run.closing(Browser()).open(first, members=2)

    def expect_status(db: str, web: str, status: str) -> None:
        expect(lambda: browser.js("""return ['db', 'web'].map((name) => document.querySelector(
            `.item:has([data-filter=${name}]) .health`)?.textContent)"""), [db, web], "the instances' health")
        expect(lambda: statuses(browser), {"n1": "● alive", "n2": status}, "the statuses")

    services.report(host, "db", False)
    services.report(host, "web", True)
    expect_status("down", "healthy", "! alive db failing")
    expect_rows(browser, "n2", "n1")
    for scheme in ("light", "dark"):
        browser.prefer(scheme)
        check_equal(faint(browser)[1], [], f"text that is too faint in the {scheme} theme")

    check_equal(host.cli("service", "drain", "web").returncode, 0, "the exit code of service drain")
    expect_status("down", "drained", "! alive db failing")
    check_equal(browser.texts('.instances [data-mood="bad"] .health'), ["down"], "the instances in red")
    check_equal([(each["reason"], each.get("drained")) for each in ask(first, "v1/services")["instances"]],
                [("down", None), ("down", True)], "the agent's reply")
    choose(browser, "member-text", "failing")
    expect_rows(browser, "n2")
    choose(browser, "member-text", "")
    services.report(host, "db", True)
    expect_status("healthy", "drained", "● alive")
    expect_rows(browser, "n1", "n2")
    services.report(host, "web", False)
    check_equal(host.cli("service", "undrain", "web").returncode, 0, "the exit code of service undrain")
    expect_status("healthy", "down", "! alive web failing")
    check_equal(host.cli("drain", "on").returncode, 0, "the exit code of drain on")
    expect_status("drained", "drained", "● alive drained")
    browser.check_sound()


@case(budget=120)
def members_with_a_failing_instance_can_be_filtered_and_are_counted_in_groups(run: Run) -> None:
    agent, simulated = simulate(run, {"a": {"svc.db": "5432/up"},
                                      "b": {"svc.db": "5432/down", "svc.web": "80/down", "zone": "x"},
                                      "c": {"svc.db": "5432/down", "zone": "x"}})
    simulated.fail("c")
    browser = run.closing(Browser()).open(agent, members=4)
    expect(lambda: statuses(browser),
           {"c": "✕ failed", "b": "! alive 2 instances failing", "a": "● alive", "n1": "● alive"}, "the statuses")
    browser.resize(320)
    check(browser.js("return document.documentElement.scrollWidth") <= 320, "the page fits into 320 px")
    choose(browser, "member-group", "zone")
    check_equal(browser.texts(".group [data-failing]"), ["1 with a failing instance"], "the problems in the groups")
    choose(browser, "member-status", "failing")
    expect_rows(browser, "b")
    check_equal(query(browser), {"group": "zone", "status": "failing"}, "the URL")
    activate(browser, "#changes button")
    expect_rows(browser)  # the instances are known only in the live view
    browser.check_sound()


@case(budget=120)
def a_long_tag_is_shortened_and_its_tooltip_and_the_details_have_all_of_it(run: Run) -> None:
    image = "registry.example.net/platform/web@sha256:" + "0123456789abcdef" * 4
    agent, _ = simulate(run, {"a": {"image": image, "k" * 40: "\N{ROCKET}" * 33, "role": "web"}})
    browser = run.closing(Browser()).open(agent, members=2)
    whole = [f"image={image}", "k" * 40 + "=" + "\N{ROCKET}" * 33, "role=web"]
    check_equal(browser.texts("#member-rows .tag"),
                ["image=registry.examp…9abcdef",
                 "k" * 14 + "…" + "k" * 7 + "=" + "\N{ROCKET}" * 14 + "…" + "\N{ROCKET}" * 7, "role=web"], "the tags")
    check_equal(browser.js("return [...document.querySelectorAll('#member-rows .tag')].map((tag) => tag.title)"),
                [*whole[:2], ""], "the tooltips")
    activate(browser, "#member-rows .tag")
    expect_rows(browser, "a")
    check_equal(query(browser), {"tag.image": image}, "the URL")
    activate(browser, "#member-rows .open")
    expect(lambda: browser.texts("#details .tag"), whole, "the tags in the details")
    browser.check_sound()

"""The page counts the invited hosts that are absent."""
from browser import Browser, serving
from harness.cases import Run, case
from harness.enrolment import form_enrolled
from harness.waiting import wait_until


@case(budget=120)
def the_page_shows_an_absent_host_until_it_joins(run: Run) -> None:
    cluster = run.cluster()
    first = serving(cluster, data=True)
    late = form_enrolled([first]).enrol(first, cluster.add("muster", "late", data=True))
    browser = run.closing(Browser()).open(first, members=1)

    def notice() -> str:
        return "".join(browser.texts("#host-notice"))

    wait_until(lambda: "1 invited host absent: late." in notice(), 30, notice)
    late.start()
    wait_until(lambda: not notice(), 30, notice)

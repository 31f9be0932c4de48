"""The jobs panel."""
from browser import Browser, serving
from cases_page import ask
from cases_updates import open_with_leader, stub
from cases_views import activate, expect
from contrast import faint
from harness.cases import Run, case
from harness.waiting import check, check_equal


@case(budget=150)
def jobs_are_listed_with_their_period_and_the_member_that_claimed_it(run: Run) -> None:
    cluster = run.cluster()
    steady = '[election]\ntiming = "steady"\n'  # a new leader would not know who claimed the job
    first = serving(cluster, "n1", config=steady, extra=("--voter", "--expect=1"), data=True).start()
    second = cluster.add("muster", "n2").start(first)
    cluster.converge()
    browser = run.closing(Browser()).open(first, members=2)
    expect(lambda: browser.text("#job-list"), "No job has been claimed.", "the jobs")

    done = second.cli("once", "<b>backup</b>", "--every=365d", "--", "true")
    check_equal(done.returncode, 0, f"the exit code of once: {done.stderr}")
    expect(lambda: browser.texts("#jobs .item-name"), ["<b>backup</b>"], "the jobs")
    job, = ask(first, "v1/jobs")["jobs"]
    check_equal(browser.texts("#jobs dd"), ["n2", f"{job['start'][:10]} 00:00:00 to {job['end'][:10]} 00:00:00 UTC"],
                "the claim")
    check(browser.text("#jobs .item-count").startswith("period ends in "), browser.text("#jobs .item-count"))
    check_equal(faint(browser)[1], [], "text that is too faint")
    activate(browser, "#jobs .open")
    expect(lambda: browser.text("#details-title"), "n2", "the details")
    activate(browser, "#changes button")
    expect(lambda: browser.text("#job-list"), "Jobs are shown only in the live view.", "a past view")
    browser.check_sound()


@case(budget=150)
def the_jobs_panel_shows_unnamed_jobs_long_lists_and_errors(run: Run) -> None:
    browser = open_with_leader(run)
    period = {"start": "2020-01-01T00:00:00Z", "end": "2020-01-02T00:00:00Z"}
    jobs = [{"id": f"{number:016x}", "name": None, "member": None, **period} for number in range(8)]
    stub(browser, "v1/jobs", {"jobs": jobs})
    expect(lambda: browser.text("#job-count"), "8 jobs", "the count")
    check_equal(browser.texts("#jobs .item-name"), [f"unnamed job {job['id']}" for job in jobs[:6]], "the first jobs")
    check_equal(browser.text("#jobs dd"), "unknown", "the member")
    check(browser.text("#jobs .item-count").startswith("period ended "), browser.text("#jobs .item-count"))
    activate(browser, "#job-more")
    check_equal(len(browser.texts("#jobs .item")), 8, "the number of jobs after Show more")

    stub(browser, "v1/jobs", {"error": "no leader responded"}, status=503)
    expect(lambda: browser.text("#job-list"), "Cannot list the jobs: no leader responded", "the error")
    browser.check_sound()


@case(budget=60)
def the_page_does_not_request_jobs_in_a_cluster_without_voters(run: Run) -> None:
    browser = run.closing(Browser()).open(serving(run.cluster()).start(), members=1)
    expect(lambda: browser.text("#job-list"), "Jobs need voters, and this agent knows of none.", "the jobs")
    check_equal(browser.requests("/v1/jobs"), 0, "the number of requests")

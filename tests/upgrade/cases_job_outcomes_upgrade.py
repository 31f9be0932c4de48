"""The outcomes of jobs under a leader of a released version."""
from cases_upgrade import TODAY, asked, leader_of, use
from harness.agents import BINARIES
from harness.enrolment import succeeds
from harness.waiting import check_equal
from releases import case_for_each_release


@case_for_each_release(budget=240, needs="muster")
def an_outcome_survives_a_downgrade_and_a_released_leader_delays_no_job(run, previous):
    cluster = run.cluster()
    voter = use(cluster.add("muster", data=True, config='[election]\ntiming = "steady"\n',
                            extra=["--voter", "--expect=1"]), TODAY).start()
    worker = use(cluster.add("muster"), TODAY).start(voter)

    def once(agent, name, code):
        return succeeds(agent, "once", name, "--every=366d", "--wait=60s", "--", "sh", "-c", "exit 7", code=code)

    def restart(programs):
        voter.kill()
        leader_of([use(voter, programs).start(worker)])

    once(worker, "early", 7)
    restart(previous)
    once(voter, "early", 0)
    check_equal(once(worker, "late", 7).stderr, "", "the output under the released leader")
    succeeds(worker, "once", "removed", "--every=366d", "--",
             BINARIES["muster"], f"--api={worker.socket}", "jobs", "remove", "removed")
    restart(TODAY)
    once(worker, "early", 7)
    check_equal({job["name"]: job["exit_code"] for job in asked(worker, "jobs")[1]["jobs"]},
                {"early": 7, "late": None}, "the outcomes")

"""`muster doctor --all` in a cluster that mixes a release with the current build."""
from cases_upgrade import TODAY, use
from harness.enrolment import form_enrolled, succeeds
from harness.waiting import wait_until
from releases import case_for_each_release


@case_for_each_release(budget=120, needs="muster")
def doctor_prints_each_note_once_beside_a_released_agent(run, release):
    cluster = run.cluster()
    first, second, old, gone = (use(cluster.add("muster", data=True, rpc=False, profile="lan"), programs)
                                for programs in (TODAY, TODAY, release, TODAY))
    form_enrolled([old, first, second, gone])
    gone.terminate()
    succeeds(old, "drain", "on")
    notes = (f"drained hosts: {old.name}", f"absent invited hosts: {gone.name}", "no problems found")

    def report():
        return first.cli("doctor", "--all").stdout

    wait_until(lambda: list(map(report().count, notes)) == [1, 1, 1], 30, lambda: f"one of each note: {report()}",
               every=0.5)
    wait_until(lambda: old.cli("doctor", "--all").returncode == 0, 30, "no finding on the released agent", every=0.5)

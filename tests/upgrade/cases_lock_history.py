"""A journal with lock events under the first release."""
from cases_upgrade import TODAY, history, use
from harness.cases import case
from harness.lock_api import LockApi
from harness.waiting import check, check_equal
from releases import FIRST


@case(budget=120)
def the_first_release_skips_lock_events_and_leaves_them_in_the_journal(run):
    agent = run.cluster().add("muster", data=True, config='[election]\ntiming = "steady"\n',
                              extra=["--voter", "--expect=1"]).start()
    with LockApi(agent) as api:
        api.acquire("backup", 1)
        api.release("backup", 1)

    def events():
        return [change["event"] for change in history(agent)]

    agent.terminate()
    use(agent, FIRST).start()
    check_equal(events().count("start"), 2, "the starts before and after the lock events")
    check("lock-acquired" not in events(), "the release does not show them")
    agent.terminate()
    use(agent, TODAY).start()
    check_equal([event for event in events() if event.startswith("lock-")], ["lock-acquired", "lock-released"],
                "the lock events after the next upgrade")

"""Service state in a cluster with the first release."""
from cases_upgrade import history, use
from harness.cases import case
from harness.services import provide, report, wait_for_states
from harness.waiting import check, wait_until
from releases import FIRST


@case(budget=120)
def the_first_release_relays_service_state_and_reads_a_journal_with_service_events(run):
    cluster = run.cluster()
    old = use(cluster.add("muster"), FIRST).start()
    owner = cluster.add("muster", config=provide("web", 80, check="ttl", ttl="1h")).start(old)
    report(owner, "web", True)
    wait_until(lambda: old.table().get(owner.name, [{}])[-1].get("svc.web") == "80/up", cluster.mended(),
               "the instance in the release's member list")
    observer = cluster.add("muster", data=True).start(old)
    wait_for_states(observer, {f"web@{owner.name}": "healthy"})
    report(owner, "web", False)
    wait_for_states(observer, {f"web@{owner.name}": "down"})
    wait_until(lambda: "service-down" in [change["event"] for change in history(observer)], 20, "the event")

    observer.terminate()
    use(observer, FIRST).start(old)
    check("member-update" in [change["event"] for change in history(observer)], "the history after a downgrade")

"""Service state in a cluster with Serf agents."""
from harness.cases import case
from harness.services import provide, report, wait_for_states
from harness.waiting import wait_until


@case(budget=120, needs="muster")
def serf_agents_relay_service_state_and_offer_services_by_tag(run):
    cluster = run.cluster()
    serf = cluster.add("serf", tags={"svc.db": "5432/up", "svc.other": "an ordinary tag"}).start()
    owner = cluster.add("muster", config=provide("web", 80, check="ttl", ttl="1h")).start(serf)
    report(owner, "web", True)
    wait_until(lambda: serf.table().get(owner.name, [{}])[-1].get("svc.web") == "80/up", cluster.mended(),
               "the instance in Serf's member list")
    observer = cluster.add("muster").start(serf)
    web, db = f"web@{owner.name}", f"db@{serf.name}"
    wait_for_states(observer, {web: "healthy", db: "healthy"})

    report(owner, "web", False)
    serf.cli("tags", "-set", "svc.db=5432/down")
    wait_for_states(observer, {web: "down", db: "down"})
    wait_until(lambda: serf.table()[owner.name][3]["svc.web"] == "80/down", cluster.mended(), "Serf seeing the change")

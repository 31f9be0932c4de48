"""Hosts of a release that drops the ring `default` when another ring is configured."""
from cases_upgrade import TODAY, use
from harness.waiting import check, wait_until
from releases import case_for_each_release


@case_for_each_release(budget=120, needs="muster")
def doctor_names_a_host_without_the_default_ring_until_it_is_upgraded(run, previous):
    cluster = run.cluster()
    config = '[[ring]]\nname = "cache"\n'
    new = use(cluster.add("muster", config=config), TODAY).start()
    old = use(cluster.add("muster", config=config), previous).start(new)
    cluster.converge()
    wait_until(lambda: f"no such ring on {old.name}" in new.cli("doctor").stdout, 30, "the finding")
    check("name the ring" in new.cli("doctor", "--all").stdout, "the remedy")
    old.terminate()
    use(old, TODAY).start(new)
    cluster.converge()
    wait_until(lambda: "disagree" not in new.cli("doctor").stdout, 30, "the end of the finding")

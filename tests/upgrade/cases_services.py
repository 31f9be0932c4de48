"""Services in a cluster with a release and Serf. All agents have default settings."""
from cases_upgrade import TODAY, use
from harness.cases import Run
from harness.services import provide, report, wait_for_states
from harness.waiting import check_equal
from releases import Programs, case_for_each_release


@case_for_each_release(budget=180)
def services_are_shared_in_a_cluster_of_serf_and_both_versions(run: Run, previous: Programs) -> None:
    cluster = run.cluster()
    seed = cluster.add("serf", profile="lan").start()
    config = provide("web", 80, check="ttl", ttl="1h")
    owners = [use(cluster.add("muster", data=True, profile="lan", config=config), programs).start(seed)
              for programs in (previous, TODAY)]

    def report_all(passing: bool) -> None:
        for owner in owners:
            report(owner, "web", passing)
        for observer in owners:
            wait_for_states(observer, {f"web@{owner.name}": "healthy" if passing else "down" for owner in owners},
                            cluster.mended())

    report_all(True)
    for owner, programs in zip(owners, (TODAY, previous)):
        picked = owner.cli("pick", "web", "-n", "2", by=programs).stdout.split()
        check_equal(sorted(picked), sorted(f"{each.ip}:80" for each in owners), "the other version's `muster pick`")
    # Each version now opens the other's data directory.
    for owner, programs in zip(owners, (TODAY, previous)):
        owner.kill()
        use(owner, programs).start(seed)
    report_all(True)
    report_all(False)

"""Locks, jobs and services in clusters that include the second release. All agents have default settings."""
import copy
import time

from cases_upgrade import TODAY, asked, leader_of, use
from harness.cases import Run, case
from harness.lock_api import SECOND as ONE_SECOND, LockApi
from harness.services import provide, report, wait_for_states
from harness.waiting import check, check_equal
from releases import FIRST, SECOND

YEAR = 365 * 86400


@case(budget=180)
def holds_and_claims_survive_the_upgrade_and_downgrade_of_their_voter(run: Run) -> None:
    cluster = run.cluster()
    voter = use(cluster.add("muster", data=True, profile="lan", extra=["--voter", "--expect=1"]), SECOND).start()
    workers = [use(cluster.add("muster", profile="lan"), programs).start(voter) for programs in (SECOND, TODAY)]
    cluster.converge()
    leader_of([voter])
    job = {"Name": "report", "Start": int(time.time()) // YEAR * YEAR, "Every": YEAR * ONE_SECOND}
    with LockApi(workers[0]) as old, LockApi(workers[1]) as new:
        old.until("kept", "lock-keep", **old.acquire("reboot", 1))
        old.until("claimed", "job-claim", ID=1, **job)
        holds = [(old, old.acquire("old", 2)), (new, new.acquire("new", 3))]
        kept = asked(voter, "locks", "reboot")
        check(kept[1]["locks"][0]["holders"][0]["kept"], kept)
        extended = copy.deepcopy(kept)
        extended[1]["locks"][0]["holders"][0].update(age_ms=None, revoked=False)
        for programs in (TODAY, SECOND):
            voter.kill()
            use(voter, programs).start(*workers)
            leader_of([voter])
            for client, hold in holds:
                check_equal(client.until("held", "lock-hold", **hold)["Token"], hold["Token"], "the renewed token")
                client.until("taken", "job-claim", ID=2, **job)
            for worker, listing in zip(workers, (kept, extended)):
                check_equal(asked(worker, "locks", "reboot"), listing, f"the kept hold, as {worker} lists it")


@case(budget=180)
def services_are_shared_in_a_cluster_of_serf_and_all_versions(run: Run) -> None:
    cluster = run.cluster()
    seed = use(cluster.add("muster", profile="lan"), FIRST).start()
    cluster.add("serf", profile="lan").start(seed)
    config = provide("web", 80, check="ttl", ttl="1h")
    owners = [use(cluster.add("muster", data=True, profile="lan", config=config), programs).start(seed)
              for programs in (SECOND, TODAY)]

    def report_all(passing: bool) -> None:
        for owner in owners:
            report(owner, "web", passing)
        for observer in owners:
            wait_for_states(observer, {f"web@{owner.name}": "healthy" if passing else "down" for owner in owners},
                            cluster.mended())

    report_all(True)
    for owner, programs in zip(owners, (TODAY, SECOND)):
        picked = owner.cli("pick", "web", "-n", "2", by=programs).stdout.split()
        check_equal(sorted(picked), sorted(f"{each.ip}:80" for each in owners), "the other version's `muster pick`")
    # Each version now opens the other's data directory.
    for owner, programs in zip(owners, (TODAY, SECOND)):
        owner.kill()
        use(owner, programs).start(seed)
    report_all(True)
    report_all(False)

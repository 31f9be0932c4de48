"""The annex in a cluster that is upgraded from the second release and downgraded again."""
import time

from cases_upgrade import TODAY, asked, leader_of, use
from harness.cases import Run, case
from harness.lock_api import SECOND as ONE_SECOND, LockApi
from harness.waiting import check, check_equal, wait_until
from releases import SECOND


@case(budget=180)
def the_annex_waits_for_the_last_upgrade_and_is_disabled_for_a_downgrade(run: Run) -> None:
    cluster = run.cluster()
    voters = [use(cluster.add("muster", data=True, profile="lan", extra=["--voter", "--expect=3"]), SECOND)
              for _ in range(3)]
    for index, voter in enumerate(voters):
        voter.start(*voters[:index])
    period = {"Start": int(time.time()), "Every": 86400 * ONE_SECOND}

    def restart(voter, programs):
        voter.kill()
        use(voter, programs).start(*(other for other in voters if other is not voter))

    def add_rows(name, identity):
        with LockApi(leader_of(voters)) as client:
            client.until("kept", "lock-keep", **client.acquire(name, identity, ttl=5))
            client.until("claimed", "job-claim", Name=name, ID=1, **period)

    add_rows("before", 1)
    last = voters[2]
    last.kill()
    for voter in voters[:2]:
        restart(voter, TODAY)
    leader = leader_of(voters)
    last.start(leader)
    wait_until(lambda: asked(leader, "leader")[1]["reachable"] == 3, 20, "three reachable voters")
    refused = leader.cli("voters", "enable-annex")
    check(refused.returncode == 1 and f"{last.name} is down or cannot store" in refused.stderr, refused)
    restart(last, TODAY)
    wait_until(lambda: asked(leader, "voters", "enable-annex")[0] == 0, 20, "the annex")
    add_rows("during", 2)

    # The release must not start with a state whose rows it cannot see.
    leader.kill()
    use(leader, SECOND).start(wait=False)
    check(leader.wait_ended(20) != 0 and "its format is version 2" in leader.log(), leader.log_tail())
    use(leader, TODAY).start(last)

    check_equal(asked(leader_of(voters), "voters", "disable-annex"), (0, {"annex": False}), "disabling the annex")
    for voter in voters:
        restart(voter, SECOND)
    leader = leader_of(voters)
    with LockApi(leader) as client:
        for name in ("before", "during"):
            client.until("taken", "job-claim", Name=name, ID=2, **period)
            check(asked(leader, "locks", name)[1]["locks"][0]["holders"][0]["kept"], f"the kept hold {name}")

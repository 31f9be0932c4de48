"""The rotation of a shared key while a host is shut down."""
from cases_hosts import names
from harness.cases import case
from harness.enrolment import succeeds
from harness.waiting import check, check_equal, wait_until
from lockouts import new_key, with_variables


@case(budget=240, needs="muster")
def a_rotation_waits_for_a_host_that_has_just_left_unless_it_is_pruned_or_forced(run):
    cluster, key = run.cluster(), new_key()
    first, second, third = (with_variables(cluster.add("muster", data=True, rpc=False), MUSTER_ENCRYPT_KEY=key)
                            for _ in range(3))
    for agent in first.start(), second.start(first), third.start(first):
        succeeds(agent, "wait", "--members=3", "--timeout=60s")

    def stop(agent):
        agent.terminate()
        wait_until(lambda: agent.name in names(first, "left"), 30, "the leave")

    stop(third)
    before = first.json("keys", "list")["keys"]
    refused = succeeds(first, "keys", "rotate", code=3).stdout
    check(f"{third.name} left" in refused and "--prune" in refused, refused)
    check_equal(first.json("keys", "list")["keys"], before, "the keys")
    succeeds(third.start(first), "wait", "--members=3", "--timeout=60s")

    stop(third)
    succeeds(first, "force-leave", "--prune", third.name)
    succeeds(first, "keys", "rotate")
    stop(second)
    check(f"{second.name} " in succeeds(first, "keys", "rotate", "--force").stdout, "the host that is locked out")

"""New voters in a cluster that mixes a release with the current build."""
from cases_upgrade import TODAY, leader_of, use
from harness.cases import Run
from harness.enrolment import succeeds
from harness.waiting import check, holds_for, wait_until
from releases import Programs, case_for_each_release


@case_for_each_release(budget=120)
def voters_of_both_versions_bootstrap_with_either_as_the_coordinator(run: Run, release: Programs) -> None:
    cluster = run.cluster()
    for lowest, others in ((release, TODAY), (TODAY, release)):
        member = use(cluster.add("muster"), others).start()
        voters = [cluster.add("muster", data=True, extra=["--voter", "--expect=3"]) for _ in range(3)]
        for voter in voters:
            use(voter, lowest if voter.name == min(each.name for each in voters) else others).start(member)
        succeeds(member, "wait", "--leader", "--voters=3", "--timeout=40s")


@case_for_each_release(budget=150)
def a_new_voter_waits_for_a_released_voter_that_a_current_member_lists(run: Run, release: Programs) -> None:
    cluster = run.cluster()
    released = use(cluster.add("muster"), release).start()
    current = cluster.add("muster").start(released)
    old, new = (cluster.add("muster", data=True, extra=["--voter", "--expect=1"]) for _ in range(2))
    use(old, release).start(released)
    for member in (released, current):
        succeeds(member, "wait", "--leader", "--voters=1", "--timeout=30s")
    old.kill()
    cluster.converge()
    new.start(released)
    wait_until(lambda: f"lists: {old.name}" in new.cli("leader").stdout, 30, "the name of the old voter")
    holds_for(lambda: new.cli("leader").returncode != 0, 6, "the new voter has created a second set")
    succeeds(released, "force-leave", "--prune", old.name)
    leader_of([new])


@case_for_each_release(budget=120)
def a_released_voter_reads_the_last_term_beside_the_voters_that_a_member_lists(run: Run, release: Programs) -> None:
    cluster = run.cluster()
    member = cluster.add("muster").start()
    old, new = (cluster.add("muster", data=True, extra=["--voter", "--expect=1"]) for _ in range(2))
    old.start(member)
    succeeds(member, "wait", "--leader", "--voters=1", "--timeout=30s")
    before = member.json("leader")["term"]
    old.kill()
    cluster.converge()
    use(new, release).start(member)
    wait_until(lambda: f"lists: {old.name}" in new.cli("leader").stdout, 30, "the name of the old voter")
    succeeds(member, "force-leave", "--prune", old.name)
    succeeds(new, "wait", "--leader", "--voters=1", "--timeout=30s")
    after = new.json("leader")["term"]
    check(after > before, f"the term went from {before} to {after}")

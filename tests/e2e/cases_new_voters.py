"""Voters with an empty data directory: new ones while the old ones are down, and one that is rebuilt."""
import shutil
import signal

from cases_doctor import diagnosed
from harness.cases import case
from harness.enrolment import data_of, form_enrolled, succeeds
from harness.waiting import check_equal, wait_until


def add_voter(cluster, expect):
    return cluster.add("muster", data=True, extra=["--voter", f"--expect={expect}"])


def wait_for_voters(agent, count):
    succeeds(agent, "wait", "--leader", f"--voters={count}", "--timeout=60s")


def voter_ids(agent):
    return {voter["name"]: voter["id"] for voter in agent.json("voters", "list")["voters"]}


def gossips_id(agent, voter_id):
    return any(voter_id in member["Tags"]["muster"] for member in agent.rpc.members())


@case(needs="muster", budget=180)
def a_new_voter_names_the_stopped_voter_and_waits_until_it_is_evicted(run):
    cluster = run.cluster()
    member, old, new = cluster.add("muster", data=True), add_voter(cluster, 1), add_voter(cluster, 1)
    admin = form_enrolled([member, old])
    wait_for_voters(member, 1)
    old.terminate()
    succeeds(member, "wait", f"--member={old.name}=left", "--timeout=30s")
    admin.enrol(member, new).start()
    remedy = f"`muster force-leave --prune {old.name}` on {member.name}"
    diagnosed(new, "no voter of the earlier voter set responds", remedy)
    wait_until(lambda: remedy in succeeds(new, "leader", code=4).stdout, 10, "the remedy in `muster leader`")
    admin.run(member, "evict", old.name, "--yes")
    wait_for_voters(new, 1)
    check_equal(list(voter_ids(new)), [new.name], "the voters")


@case(needs="muster", budget=180)
def a_new_voter_still_waits_after_a_restart_while_the_member_that_listed_the_voter_is_down(run):
    cluster = run.cluster()
    member = cluster.add("muster").start()
    old = add_voter(cluster, 1).start(member)
    wait_for_voters(member, 1)
    old.terminate()
    succeeds(member, "wait", f"--member={old.name}=left", "--timeout=30s")
    newcomer = cluster.add("muster").start(member)
    new = add_voter(cluster, 1).start(member)
    wait_until(lambda: f"lists: {old.name}" in succeeds(new, "leader", code=4).stdout, 30, "the wait")
    member.terminate()
    succeeds(new, "wait", f"--member={member.name}=left", "--timeout=30s")
    new.terminate(signal.SIGUSR1)
    new.start(newcomer)
    remedy = f"`muster force-leave {member.name} --prune`"
    wait_until(lambda: remedy in succeeds(new, "leader", code=4).stdout, 30, "the wait after the restart")
    succeeds(new, "force-leave", member.name, "--prune")
    wait_for_voters(new, 1)


@case(needs="muster", budget=180)
def wait_on_another_host_ends_only_when_an_emptied_voter_votes_again(run):
    cluster = run.cluster()
    observer = cluster.add("muster").start()
    voters = [add_voter(cluster, 3).start(observer) for _ in range(3)]
    for stop in (signal.SIGTERM, signal.SIGKILL):
        for agent in (*voters, observer):
            wait_for_voters(agent, 3)
        leader = next(each for each in voters if each.name == observer.json("leader")["leader"])
        emptied = next(each for each in voters if each is not leader)
        before = voter_ids(leader)[emptied.name]
        wait_until(lambda: gossips_id(observer, before), 30, "the voter's id in its tag")
        emptied.terminate(stop)
        shutil.rmtree(data_of(emptied))
        emptied.start(observer)
        # Until then, nothing can tell the observer of a crash that is milliseconds old.
        wait_until(lambda: not gossips_id(observer, before), 30, "the emptied voter's rejoin")
        wait_for_voters(observer, 3)
        check_equal(voter_ids(leader)[emptied.name] == before, False, f"the lost id still votes after {stop.name}")

    emptied.terminate(signal.SIGUSR1)
    emptied.start(observer)
    wait_for_voters(observer, 3)

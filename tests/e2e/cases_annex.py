"""Many jobs and kept holds, and the loss of the file that stores them."""
import os
import time

from cases_leader import asked, leader_of, term_of
from harness.cases import case
from harness.lock_api import SECOND, LockApi
from harness.machine import Disk
from harness.waiting import check, check_equal, wait_until

YEAR = 365 * 86400
PERIOD = {"Start": int(time.time()) - 60, "Every": YEAR * SECOND}


def start_voters(run, count):
    cluster = run.cluster()
    voters = [cluster.add("muster", data=True, profile="lan", extra=["--voter", f"--expect={count}"])
              for _ in range(count)]
    for index, voter in enumerate(voters):
        voter.start(*voters[:index])
    return voters


def annex_of(agent):
    return f"{agent.directory}/{agent.name}.data/election.annex"


def request_all(client, state, command, requests):
    """Sends the requests in batches, so that they share commits, and checks that each reaches the state."""
    for first in range(0, len(requests), 16):
        batch = requests[first:first + 16]
        for request in batch:
            client.send(command, **request)
        if {client.receive().get("State") for _ in batch} != {state}:
            for request in batch:
                client.until(state, command, **request)


@case(budget=240)
def the_annex_keeps_1000_jobs_and_256_holds_through_crashes_and_a_lost_copy(run):
    voters = start_voters(run, 3)
    leader = leader_of(voters)
    term = term_of(leader)
    damaged, intact = (voter for voter in voters if voter is not leader)
    names = [f"{number:064}" for number in range(1000)]
    with LockApi(intact) as client:
        holds = [client.acquire(name, number + 1) for number, name in enumerate(names[:257])]
        request_all(client, "kept", "lock-keep", holds[:256])
        refusal = client.call("lock-keep", **holds[256])
        check("limit of 256 kept holds" in refusal["Error"], refusal)
        request_all(client, "claimed", "job-claim", [dict(PERIOD, Name=name, ID=1) for name in names])
    refused = intact.cli("once", "newcomer", "--every=1d", "--", "true")
    check(refused.returncode == 1 and "limit of 1000 jobs" in refused.stderr, refused)
    check_equal(term_of(leader), term, "the term")
    check(leader.json("info")["locks"]["annex_bytes"] > 1000 * 64, "the size of the annex")
    for voter in voters:
        voter.kill()
    os.remove(annex_of(damaged))
    leader.start()
    damaged.start(leader).wait_for_log("election.annex is missing or damaged")
    leader_of(voters)
    leader.kill()
    intact.start(damaged)
    leader_of(voters)
    with LockApi(damaged) as client:
        request_all(client, "taken", "job-claim", [dict(PERIOD, Name=name, ID=2) for name in names])
    listed = asked(damaged, "locks")[1]["locks"]
    check_equal([lock["name"] for lock in listed if lock["holders"][0]["kept"]], names[:256], "the kept holds")


@case(budget=60)
def the_loss_of_the_only_annex_must_be_accepted(run):
    voter = leader_of(start_voters(run, 1))
    check_equal(asked(voter, "voters", "enable-annex"), (0, {"annex": True}), "enabling the annex")
    with LockApi(voter) as client:
        client.until("claimed", "job-claim", Name="report", ID=1, **PERIOD)
    voter.kill()
    os.truncate(annex_of(voter), 1)
    voter.start()
    wait_until(lambda: "--accept-annex-loss" in voter.cli("voters", "recover", voter.name).stderr, 20, "a refusal")
    check("lacks the annex" in asked(voter, "leader")[1]["reason"], "the reason why there is no leader")
    wait_until(lambda: asked(voter, "voters", "recover", "--accept-annex-loss", voter.name)[0] == 0, 20, "the recovery")
    with LockApi(voter) as client:
        client.until("claimed", "job-claim", Name="report", ID=2, **PERIOD)


@case(budget=60, needs="root")
def a_voter_without_room_for_the_annex_costs_a_new_job_but_not_the_leader(run):
    cluster = run.cluster()
    full, healthy = voters = [cluster.add("muster", data=True, profile="lan", extra=["--voter", "--expect=2"])
                              for _ in range(2)]
    disk = run.closing(Disk(full, "1m"))
    healthy.start(full.start())
    with LockApi(leader_of(voters)) as client:
        disk.fill()
        request_all(client, "claimed", "job-claim", [dict(PERIOD, Name=f"job{n}", ID=1) for n in range(32)])
    for leader in voters:
        wait_until(lambda: "already the leader" in leader_of(voters).cli("leader", "transfer", leader.name).stderr,
                   20, "the transfer")
        check("record is full" in leader.cli("once", "newcomer", "--every=1d", "--", "true").stderr, "the refusal")
        check(f"{full.name} is down or cannot store" in leader.cli("voters", "enable-annex").stderr, "the cause")
        check(leader_of(voters) is leader, "the leader stays")

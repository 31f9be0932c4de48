"""Ages, `muster revoke` and `muster jobs`."""
import json
import time

from cases_http import answer, serving
from cases_leader import leader_of
from cases_lock_api import STEADY, VOTER
from cases_locks import TIMEOUT, expect, start_cluster, wait_for_lock
from harness.background import Background
from harness.cases import case
from harness.lock_api import LockApi
from harness.waiting import check, check_equal, wait_until


@case(needs="muster", budget=240)
def a_stuck_holder_shows_its_age_and_can_be_revoked(run):
    (voter,), first, second = start_cluster(run, 1)
    expect(voter, "revoke db", 1, "is not held")
    stuck = Background.muster(run, first, "lock", "db", "--", "sleep", "600")
    wait_until(lambda: wait_for_lock(voter, "db", [first])[0]["age_ms"] >= 1000, TIMEOUT, "a growing age")
    waiter = Background.muster(run, second, "lock", "db", "--", "true")
    wait_for_lock(voter, "db", [first], [second])
    expect(second, "top --once", 0, f"db: held by {first.name} for ")
    expect(second, f"revoke db --member {second.name}", 1, "no such holder")
    expect(second, "revoke db", 0, f'revoked lock "db" on {first.name}')
    check_equal((stuck.wait(), waiter.wait()), (4, 0), "the exit codes")
    check("lost locks" not in first.cli("doctor").stdout, "a revocation is not a finding")

    with LockApi(first) as api:
        tokens = [api.until("held", "lock-hold", Name="pool", ID=i, Limit=2, Ttl=60 * 10**9)["Token"] for i in (1, 2)]
        expect(voter, "revoke pool", 1, "2 holders")
        check(voter.json("revoke", "pool", "--token", tokens[1], "--no-wait")["revoked"], "the revocation")
        check_equal([each["revoked"] for each in wait_for_lock(voter, "pool", [first, first])], [False, True],
                    "revoked")
        expect(second, "lock pool --limit 2 --no-wait -- true", 4, "is busy")
        api.release("pool", 2)
        expect(second, "lock pool --limit 2 -- true", 0)

    expect(first, "lock reboot --keep -- true", 0)
    expect(voter, "revoke reboot", 1, "muster unlock")


@case(needs="muster", budget=120)
def a_revocation_is_repeated_after_the_leader_has_forgotten_it(run):
    (voter,), first, second = start_cluster(run, 1)
    with LockApi(first) as api:
        hold = api.acquire("db", 1, ttl=20)
        revoke = Background.muster(run, second, "revoke", "db")
        wait_until(lambda: wait_for_lock(voter, "db", [first])[0]["revoked"], TIMEOUT, "the revocation")
        voter.kill()
        voter.start(first)
        wait_until(lambda: api.call("lock-hold", **hold).get("Reason") == "revoked", TIMEOUT, "the second revocation")
        api.release("db", 1)
        check_equal(revoke.wait(), 0, "the exit code")
    check_equal(voter.json("locks")["locks"], [], "the locks after the command has succeeded")


@case(needs="muster", budget=240)
def jobs_keep_their_names_through_a_failover_and_can_be_removed(run):
    voters, first, second = start_cluster(run, 3)
    claim = {"Name": "report", "Start": int(time.time()), "Every": 3600 * 10**9}

    def attempt(agent, state, identity):
        with LockApi(agent) as api:
            api.until(state, "job-claim", ID=identity, **claim)

    def listed(agent):
        done = agent.cli("--format=json", "jobs")
        return done.returncode == 0 and json.loads(done.stdout)["jobs"]

    attempt(first, "claimed", 1)
    attempt(first, "claimed", 1)
    attempt(second, "taken", 2)
    leader_of(voters, TIMEOUT).kill()
    first.terminate()
    first.start(second)
    job, = wait_until(lambda: listed(first), TIMEOUT, "the job")
    check_equal((job["name"], job["member"]), ("report", first.name), "the job")
    check_equal(wait_until(lambda: listed(second), TIMEOUT, "the job")[0]["name"], "report",
                "the name where it was skipped")
    check_equal(first.cli("history").stdout.count("claimed job report"), 1, "the claims in the history")
    expect(second, "history", 0, "skipped job report")
    expect(first, "jobs list", 0, time.strftime("report  %Y-%m-%dT%H:%M:%SZ  1h", time.gmtime(claim["Start"])))

    expect(second, "jobs remove", 2, "name or its ID")
    expect(second, "jobs remove report", 0, "removed job")
    expect(second, "jobs remove report", 0, "there is no job")
    attempt(second, "claimed", 3)
    expect(first, f"jobs remove --id {job['id']}", 0, "removed job")
    wait_until(lambda: listed(first) == [], TIMEOUT, "an empty list")


@case(needs="muster", budget=120)
def a_job_is_listed_over_http_and_its_name_stays_text(run):
    agent = serving(run.cluster(), data=True, config=STEADY, extra=list(VOTER)).start()
    expect(agent, ["once", "a\x1b[2J", "--every=1h", "--", "true"], 0)
    wait_until(lambda: "claimed job a\\x1b[2J" in agent.cli("history").stdout, TIMEOUT, "the claim in the history")
    expect(agent, "jobs", 0, "a\\x1b[2J")
    check_equal(answer(agent, "/v1/jobs").without_index, agent.json("jobs"), "the list over HTTP")

"""The current build must open the kept holds, jobs and services that fb553bee stored. See lock_service_data.py."""
import json

from cases_data import check_history, check_includes, pick, wait_for_leadership
from harness.cases import Run, case
from harness.lock_api import LockApi
from harness.services import states
from harness.waiting import check, check_equal, wait_until
from lock_service_data import FIXTURE, JOBS, may_test_db, voter_on_copy
from stored_data import DEAD_HOOK, TIMEOUT, checksum, data_directory, hook_calls, members, muster

FIXTURE_SHA256 = "b4dc840fcb7c4b427c33916cca702edd8a720c9719dead3624e9dc8550287d0e"
EXPECTED = json.loads((FIXTURE / "expected.json").read_text())


@case()
def stored_data_of_fb553bee_is_the_one_that_the_release_wrote(run: Run) -> None:
    check_equal(checksum(FIXTURE), FIXTURE_SHA256, "checksum of the fixture; restore tests/compat/data from Git")


@case()
def stored_data_of_fb553bee_keeps_history_holds_and_claims_across_two_starts(run: Run) -> None:
    agent = voter_on_copy(run)
    for start in range(2):
        if start:  # The second start reads what the current build made of the files.
            agent.kill()
            agent.start()
        check_history(agent, EXPECTED["history"])
        wait_for_leadership(agent)
        with LockApi(agent) as api:
            for job in JOBS:
                api.until("taken", "job-claim", ID=2, **job)
            api.until("claimed", "job-claim", ID=2, **JOBS[0] | {"Name": f"new{start}"})
        check_includes(muster(agent, "locks")[0], EXPECTED["locks"], "locks")
        check_equal([file.name for file in data_directory(agent).glob("*damaged*")], [], "files set aside as damaged")


@case()
def stored_data_of_fb553bee_excludes_others_until_a_kept_hold_is_released(run: Run) -> None:
    agent = voter_on_copy(run)
    wait_for_leadership(agent)
    with LockApi(agent) as api:
        wait_until(lambda: api.call("lock-hold", Name="migrate", ID=1)["Reason"] == "full", TIMEOUT, "a full lock")
        api.release("migrate", 1)
        muster(agent, "unlock", "migrate", "--member=failed-peer")
        token = int(api.acquire("migrate", 2)["Token"])
    stored = max(int(holder["token"]) for lock in EXPECTED["locks"]["locks"] for holder in lock["holders"])
    check(token > stored, f"the new token {token} is not above the stored token {stored}")


@case()
def stored_data_of_fb553bee_keeps_services(run: Run) -> None:
    agent = voter_on_copy(run)
    check_includes(members(agent)["failed-peer"], pick(EXPECTED["members"]["failed-peer"], "status", "tags"), "peer")
    wait_until(lambda: states(agent).get("manual@voter") == states(agent).get("web@voter") == "healthy", TIMEOUT,
               lambda: f"the voter's instances: {states(agent)}")

    def db():
        return muster(agent, "services", "db")[0]["instances"]

    # The agent is isolated, so the only instance of db is a reserve until a connection to it has failed.
    expected = EXPECTED["db"]
    if may_test_db():
        wait_until(lambda: not db()[0]["healthy"], TIMEOUT, "a failed connection test")
    else:
        expected = [expected[0] | {"healthy": True, "reason": None}]
    check_includes(db(), expected, "the failed member's instances")


@case()
def stored_data_of_fb553bee_replays_service_and_lock_events(run: Run) -> None:
    agent, last_seq = voter_on_copy(run), EXPECTED["history"][-1]["seq"]
    check_includes(muster(agent, "hooks", "list", "--dead"), EXPECTED["dead"], "dead deliveries")
    for count, letter in enumerate(EXPECTED["dead"], 1):  # One at a time, because waiting deliveries are batched.
        muster(agent, "hooks", "replay", DEAD_HOOK, str(letter["seq"]))
        wait_until(lambda: len(hook_calls(agent, DEAD_HOOK, last_seq)) == count, TIMEOUT, f"the call for {letter}")
    for call, recorded in zip(hook_calls(agent, DEAD_HOOK, last_seq), EXPECTED["hook_calls"], strict=True):
        # The variables about tags describe the agent at the time of the call.
        variables = {key: value for key, value in recorded["variables"].items() if "_TAG_" not in key}
        check_includes(call, recorded | {"variables": variables}, "the replayed call")

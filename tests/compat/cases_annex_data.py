"""The current build must open the annex, member data and registrations that b63fd831 stored. See annex_data.py."""
import contextlib
import json
import sqlite3
from pathlib import Path

from annex_data import FAILED_PEERS, FIXTURE, HOLDS, JOBS, local_instances, uptime, voter_on_copy
from cases_data import check_history, check_includes, pick, wait_for_leadership
from harness.agents import MusterAgent
from harness.cases import Run, case
from harness.lock_api import LockApi
from harness.services import call
from harness.waiting import check, check_equal, wait_until
from stored_data import TIMEOUT, checksum, data_directory, members, muster

FIXTURE_SHA256 = "87d23bce6e2bc125f3e88bc0ca12a762095ee394db1d81174b0cc12c3e9861f1"
EXPECTED = json.loads((FIXTURE / "expected.json").read_text())
DEFINITION = ("Addr", "Port", "Weight", "InstanceTags", "Meta", "RegisteredName", "RegisteredID", "Extra")


def set_boot(agent: MusterAgent, boot_id: str) -> None:
    """Dates the saved checks to the last minute of the boot `boot_id`. They count only in the boot that saved them."""
    shift = uptime() - EXPECTED["uptime"]
    with contextlib.closing(sqlite3.connect(data_directory(agent) / "state.db")) as database, database:
        database.execute("UPDATE service_state SET boot_id = ?", (boot_id.encode(),))
        for table, column in (("service_state", "stopped_at"), ("service_checks", "checked_at"),
                              ("service_checks", "failed_at"), ("service_checks", "up_since")):
            database.execute(f"UPDATE {table} SET {column} = max({column} + ?, 0) WHERE {column} > 0", (shift,))


def check_definitions(agent: MusterAgent) -> None:
    seen = local_instances(agent)
    check_equal(sorted(seen), sorted(EXPECTED["instances"]), "the voter's instances")
    for name, recorded in EXPECTED["instances"].items():
        check_includes(seen[name], pick(recorded, *recorded.keys() & DEFINITION), name)


@case()
def stored_data_of_b63fd831_is_the_one_that_the_release_wrote(run: Run) -> None:
    check_equal(checksum(FIXTURE), FIXTURE_SHA256, "checksum of the fixture; restore tests/compat/data from Git")


@case()
def stored_data_of_b63fd831_keeps_history_annex_data_and_registrations_across_two_starts(run: Run) -> None:
    agent = voter_on_copy(run)
    set_boot(agent, "an earlier boot")
    for _ in range(2):  # The second start reads what the current build made of the files.
        agent.start()
        check_history(agent, EXPECTED["history"])
        wait_for_leadership(agent)
        with LockApi(agent) as api:
            for job in JOBS:
                api.until("taken", "job-claim", ID=2, **job)
        check_includes(muster(agent, "jobs")[0], EXPECTED["jobs"], "jobs")
        for seen, recorded in zip(muster(agent, "locks")[0]["locks"], EXPECTED["locks"]["locks"], strict=True):
            holders = [pick(holder, "member", "slot", "token", "kept") for holder in recorded["holders"]]
            check_includes(seen, recorded | {"holders": holders}, f"lock {recorded['name']}")
        check_includes(call(agent, "data", Local=True)["Members"], EXPECTED["data"], "member data")
        check_definitions(agent)
        for name in FAILED_PEERS:
            check_includes(members(agent)[name], pick(EXPECTED["members"][name], "status", "tags"), name)
        for pattern in ("*damaged*", "data-loss"):
            check_equal([file.name for file in data_directory(agent).glob(pattern)], [], "signs of lost data")
        agent.kill()


@case()
def stored_data_of_b63fd831_excludes_others_until_a_hold_in_the_annex_is_released(run: Run) -> None:
    agent = voter_on_copy(run).start()
    wait_for_leadership(agent)
    with LockApi(agent) as api:
        wait_until(lambda: api.call("lock-hold", Name=HOLDS[-1], ID=1)["Reason"] == "full", TIMEOUT, "a full lock")
        api.release(HOLDS[-1], 1)
        muster(agent, "unlock", HOLDS[-1], "--member=failed-peer")
        token = int(api.acquire(HOLDS[-1], 2)["Token"])
    stored = max(int(holder["token"]) for lock in EXPECTED["locks"]["locks"] for holder in lock["holders"])
    check(token > stored, f"the new token {token} is not above the stored token {stored}")


@case()
def stored_data_of_b63fd831_keeps_check_results_and_drains_within_one_boot(run: Run) -> None:
    agent = voter_on_copy(run)
    set_boot(agent, Path("/proc/sys/kernel/random/boot_id").read_text().strip())
    check_definitions(agent.start())
    for name, seen in local_instances(agent).items():
        recorded = EXPECTED["instances"][name]
        checks = [pick(each, "ID", "Kind", "Passing", "Output") for each in recorded["Check"].get("All", [])]
        wanted = pick(recorded["Check"], *recorded["Check"].keys() & {"Kind", "Passing", "Output", "Drained"})
        check_includes(seen, pick(recorded, "Healthy", "Reason") | {"Check": wanted}, name)
        check_includes(seen["Check"].get("All", []), checks, f"the checks of {name}")


@case()
def stored_data_of_b63fd831_counts_its_settled_failures_as_one_member(run: Run) -> None:
    agent = voter_on_copy(run).start()
    missing = wait_until(lambda: [change for change in muster(agent, "history")[len(EXPECTED["history"]):]
                                  if change["event"] == "members-missing"], TIMEOUT, "the event members-missing")
    check_equal(pick(missing[0], "alive", "known"), {"alive": 1, "known": 3}, "the count of four members")

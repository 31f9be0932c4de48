"""openapi.yaml describes every key of every kind of event, and the keys that responses have only in rare states."""
import json
import re
import sys
from collections.abc import Iterable
from pathlib import Path
from typing import Any

from cases_http import answer, get, serving
from cases_http_freshness import read
from cases_http_socket import with_socket
from cases_lock_api import STEADY, VOTER
from harness.agents import ROOT, MusterAgent, run_in
from harness.cases import Run, case
from harness.enrolment import Admin, succeeds
from harness.lock_api import LockApi
from harness.services import call, provide
from harness.waiting import check, check_equal, wait_until

sys.path.append(f"{ROOT}/tests/compat")
from surface.scenario import NOT_UTF8, Scenario  # noqa: E402

DESCRIPTION = Path(ROOT, "agent/frontends/http/page/openapi.yaml")
TIMEOUT = 60
HISTORY = "/v1/history?limit=1000"
ROUTES = (HISTORY, "/v1/members", "/v1/members?at=2", "/v1/leader", "/v1/coordinates", "/v1/trace", "/v1/ring",
          "/v1/ring?ring=slow", "/v1/ring/owners?key=%FF&addresses=true", "/v1/info", "/v1/doctor?notes=true",
          "/v1/hosts", "/v1/services", "/v1/data", "/v1/explain?member=c%FF", "/v1/members?%FF=1")

Responses = list[tuple[str, int, Any]]


def fetch(agent: MusterAgent, routes: Iterable[str]) -> Responses:
    replies = ((route, get(agent, route)) for route in routes)
    return [(route.partition("?")[0], reply.status, reply.json) for route, reply in replies]


def differences(responses: Responses) -> list[str]:
    """Returns the checker's complaints, except those about routes that were not requested."""
    rows = [(path, status, "application/json", body) for path, status, body in responses]
    done = run_in(None, "/usr/bin/python3", f"{ROOT}/tests/e2e/openapi_check.py", str(DESCRIPTION),
                  input=json.dumps(rows), timeout=TIMEOUT)
    check_equal(done.returncode, 0, f"the checker's exit code: {done.stderr}")
    return [line for line in done.stdout.splitlines() if not line.startswith("missing ")]


def wait_for_events(agent: MusterAgent, *events: str) -> None:
    def missing() -> set[str]:
        return set(events) - {change["event"] for change in answer(agent, HISTORY).json["changes"]}

    wait_until(lambda: not missing(), TIMEOUT, lambda: f"the events {missing()}", every=0.2)


def history_of(changes: list[dict[str, Any]]) -> tuple[str, int, Any]:
    common = {"seq": 1, "time": "2026-01-01T00:00:00Z", "event": "start", "health": 0}
    return "/v1/history", 200, {"oldest": 1, "newest": 1, "next": 2, "more": False,
                                "changes": [common | change for change in changes]}


@case(budget=180)
def openapi_describes_a_cluster_through_failures_and_elections(run: Run) -> None:
    scenario = Scenario(run)
    responses = []
    for stage in scenario.stages():
        responses += fetch(scenario.a, ROUTES)
        if stage == "healthy":
            responses += fetch(scenario.a, ["/v1/ring/status?ring=slow"])
    wait_for_events(scenario.a, "start", "member-join", "member-leave", "member-failed", "member-update", "member-reap",
                    "member-suspect", "member-cleared", "conflict", "user", "leader-acquired", "leader-lost",
                    "new-leader", "quorum-lost", "quorum-regained", "ring-changed", "members-missing", "members-back")
    check_equal(differences(responses + fetch(scenario.a, ROUTES)), [], "the differences")


@case(budget=180)
def openapi_describes_the_events_of_services_locks_jobs_settings_and_hosts(run: Run) -> None:
    agent = serving(run.cluster(), data=True, config=STEADY + provide("web", 80, check="none"), extra=list(VOTER))
    admin = Admin(agent)
    with_socket(agent).start()
    wait_for_events(agent, "leader-acquired", "service-up")
    check_equal(call(agent, "service-tags", Name="web", Add=["primary"])["Error"], "", "the error of service-tags")
    with LockApi(agent) as locks:
        locks.until("kept", "lock-keep", **locks.acquire("kept", 1))
        locks.acquire("expiring", 2, ttl=2)
    succeeds(agent, "lock", NOT_UTF8, "--", "true")
    # A new period can begin between two runs, but not twice.
    for _ in range(3):
        succeeds(agent, "once", NOT_UTF8, "--every=1h", "--", "true")
    succeeds(agent, "event", "without-payload")
    succeeds(agent, "kv", "put", "release", "v1")
    admin.invite(agent, "spare")
    admin.run(agent, "evict", "spare", "--yes")
    admin.invite(agent, "spare")
    succeeds(agent, "drain", "on")
    wait_for_events(agent, "service-tags", "service-down", "lock-acquired", "lock-kept", "lock-released", "lock-lost",
                    "job-claimed", "job-skipped", "kv-changed", "host-readmitted")
    succeeds(agent, "kv", "put", "binary", NOT_UTF8)
    check_equal(differences([("/v1/kv", 200, read(agent, "/v1/kv"))]), [], "the differences of the settings")
    check_equal(differences(fetch(agent, [*ROUTES, "/v1/locks", "/v1/jobs"])), [], "the differences")


@case(budget=120)
def openapi_describes_an_unfenced_leader_whose_name_is_not_utf8(run: Run) -> None:
    config = '[[hook]]\nname = "h"\non = "unfenced-leader"\nrun = ["true"]\n'
    agent = serving(run.cluster(), data=True, config=config, extra=[f"--node={NOT_UTF8}"]).start()
    wait_for_events(agent, "unfenced-leader")
    check_equal(differences(fetch(agent, [*ROUTES, "/v1/locks", "/v1/jobs"])), [], "the differences")


@case(budget=120)
def openapi_names_every_event_and_key_in_the_table_of_events(run: Run) -> None:
    """Covers `gap`, and any new kind of event that the other cases do not provoke."""
    source = Path(ROOT, "agent/features/history/change.cpp").read_text()
    events = re.findall(r'\{Kind::\w+,\s+"([^"]+)"', source)
    keys = re.findall(r'\{Source::\w+,\s+"([^"]+)"', source)
    check("gap" in events and "lost" in keys, f"the tables in change.cpp: {events}, {keys}")
    check_equal(differences([history_of([{"event": event} for event in events])]), [], "the unknown events")
    # The values are placeholders, so complaints about their types do not count.
    found = differences([history_of([dict.fromkeys(keys)])])
    check_equal([line for line in found if "unexpected" in line], [], "the unknown keys")


@case(budget=120)
def openapi_allows_unknown_keys_but_its_checker_reports_them(run: Run) -> None:
    check("additionalProperties: false" not in DESCRIPTION.read_text(), "the file allows unknown keys")
    changes = [{"added_later": 1}, {"cause": {"kind": "alive", "others": [], "added_later": 1}}, {"tags": {"any": "x"}}]
    found = differences([("/v1/leader", 400, {"error": "", "added_later": 1}), history_of(changes)])
    check_equal(found, [f"{place}: Additional properties are not allowed ('added_later' was unexpected)"
                        for place in ("/v1/leader: ", "/v1/history: changes/0", "/v1/history: changes/1/cause")],
                "the differences")

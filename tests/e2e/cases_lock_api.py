"""Locks in the history, hooks, HTTP, metrics and doctor."""
import json
import os
import signal
from unittest.mock import ANY

from cases_http import answer, serving
from harness.cases import case
from harness.lock_api import LockApi
from harness.waiting import check, check_equal, wait_until

STEADY = '[election]\ntiming = "steady"\n'  # the long lease keeps the leader on a busy machine
VOTER = ["--voter", "--expect=1"]


def lock_events(agent, name):
    changes = map(json.loads, agent.cli("history", "--format", "json").stdout.splitlines())
    return [(change["event"], change.get("reason")) for change in changes if change.get("lock") == name]


def written_lock_events(agent, name, count):
    """Waits for `count` events, because the history lacks those that queue behind a write in progress."""
    wait_until(lambda: len(lock_events(agent, name)) >= count, 30, f"{count} events of the lock {name}")
    return lock_events(agent, name)


def findings(agent):
    return json.dumps(json.loads(agent.cli("doctor", "--format", "json").stdout)["findings"])


@case(needs="muster", budget=90)
def a_busy_lock_is_sampled_in_the_history_and_a_lost_lock_is_reported(run):
    lost = os.path.join(run.directory, "lost")
    hook = f'[[hook]]\nname = "lost"\non = "lock-lost"\nrun = ["sh", "-c", "env > {lost}.new; mv {lost}.new {lost}"]\n'
    agent = serving(run.cluster(), data=True, config=STEADY + hook, extra=list(VOTER)).start()
    with LockApi(agent) as api:
        for identity in range(1, 101):
            api.acquire("busy", identity)
            api.release("busy", identity)
        abandoned = api.acquire("abandoned", 101, ttl=2)
    wait_until(lambda: os.path.exists(lost), 30, "the hook")
    with open(lost) as file:
        variables = set(file.read().splitlines())
    check({"MUSTER_LOCK=abandoned", f"MUSTER_LOCK_TOKEN={abandoned['Token']}", "MUSTER_REASON=expired"} <= variables,
          f"the hook's variables: {variables}")

    check_equal(lock_events(agent, "abandoned"), [("lock-acquired", None), ("lock-lost", "expired")], "its events")
    busy = lock_events(agent, "busy")
    check(60 <= len(busy) < 70, f"{len(busy)} of 200 events are recorded")
    check("lost lock abandoned" in agent.cli("history").stdout, "the line in the history")
    check("lost lock abandoned" in findings(agent), "the finding")
    metrics = answer(agent, "/metrics").body.decode().splitlines()
    for line in ('muster_lock_events_total{event="acquired"} 101', 'muster_lock_events_total{event="lost"} 1',
                 f"muster_lock_events_omitted_total {200 - len(busy)}", "muster_locks_held 0"):
        check(line in metrics, f"the metric {line}")


@case(needs="muster", budget=90)
def a_kept_hold_is_listed_over_http_and_reported_when_its_member_fails(run):
    cluster = run.cluster()
    voter = serving(cluster, data=True, config=STEADY, extra=list(VOTER)).start()
    worker = serving(cluster).start(voter)
    cluster.converge()
    with LockApi(worker) as api:
        token = api.until("kept", "lock-keep", **api.acquire("reboot", 1))["Token"]
    check_equal([event for event, _ in written_lock_events(worker, "reboot", 2)], ["lock-acquired", "lock-kept"],
                "the events")
    holder = {"member": worker.name, "slot": 0, "token": token, "ttl_ms": 0, "kept": True, "age_ms": ANY,
              "revoked": False}
    check_equal(answer(worker, "/v1/locks").without_index,
                {"locks": [{"name": "reboot", "limit": 1, "holders": [holder], "waiters": []}]}, "the list")

    worker.kill()
    remedy = f"muster unlock reboot --member {worker.name}"
    wait_until(lambda: remedy in findings(voter), 40, "the finding", every=0.5)
    with LockApi(voter) as api:
        api.until("released", "lock-unkeep", Name="reboot", Member=worker.name)
    check_equal(written_lock_events(voter, "reboot", 1), [("lock-released", "unlocked")], "the event")
    check(remedy not in findings(voter), "the finding is gone")


@case(needs="muster", budget=90)
def a_renewal_that_is_answered_after_the_release_holds_nothing(run):
    cluster = run.cluster()
    voter = cluster.add("muster", data=True, config=STEADY, extra=list(VOTER)).start()
    worker = cluster.add("muster").start(voter)
    cluster.converge()

    def counter(name):
        return int(worker.json("info")["locks"][name])

    with LockApi(worker) as renewing, LockApi(worker) as releasing:
        hold = renewing.acquire("job", 1)
        requests = counter("requests")
        voter.process.send_signal(signal.SIGSTOP)
        renewing.send("lock-hold", **hold)
        wait_until(lambda: counter("requests") > requests, 30, "the renewal")
        releasing.send("lock-release", Name="job", ID=1)
        wait_until(lambda: counter("released"), 30, "the release")
        voter.process.send_signal(signal.SIGCONT)
        renewing.receive()
        releasing.receive()
    check_equal([counter("held"), counter("lost")], [0, 0], "the held and lost locks")


@case(needs="muster", budget=90)
def a_waiter_that_disconnects_is_not_counted_as_a_failure(run):
    agent = run.cluster().add("muster", data=True, config=STEADY, extra=list(VOTER)).start()

    def counter(name):
        return int(agent.json("info")["locks"][name])

    with LockApi(agent) as holder:
        holder.acquire("job", 1)
        failures = counter("unavailable")
        with LockApi(agent) as waiter:
            waiter.send("lock-hold", Name="job", ID=2, Wait=True)
            wait_until(lambda: counter("leader_waiters") == 1, 30, "the waiter")
        wait_until(lambda: counter("leader_waiters") == 0, 30, "the end of the waiter's place")
    check_equal(counter("unavailable"), failures, "the unavailable requests")


@case(needs="muster")
def without_voters_the_lock_api_says_what_to_do(run):
    agent = serving(run.cluster()).start()
    listing = answer(agent, "/v1/locks").json
    check_equal((listing["locks"], listing["code"]), ([], "no-voters"), "the list")
    check("locks" not in findings(agent), "a listing causes no finding")
    with LockApi(agent) as api:
        reply = api.call("lock-hold", Name="a", ID=1)
    check(reply["Code"] == "no-voters" and "--voter" in reply["Error"], f"the error: {reply}")
    check("locks" not in findings(agent), "a refused lock causes no finding")

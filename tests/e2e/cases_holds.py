"""Held-out members with real processes: pauses, readiness, `muster doctor` and `muster release`."""
import signal

from cases_http import get, serving
from harness.cases import case
from harness.waiting import check, check_equal, wait_until


@case(budget=120)
def a_member_that_keeps_pausing_is_held_out_until_it_is_released(run):
    cluster = run.cluster()
    config = '[cluster]\nhold_time = "10m"\n'  # no hold expires during this case
    first = cluster.add("muster", config=config).start()
    second = cluster.add("muster", config=config).start(first)
    paused = serving(cluster, config=config).start(first)
    cluster.converge(30)

    def wait_for(status):
        wait_until(lambda: all(agent.table()[paused.name][2] == status for agent in (first, second)), 30,
                   f"the status {status}")

    def pause():
        paused.send_signal(signal.SIGSTOP)
        try:
            wait_for("failed")
        finally:
            paused.send_signal(signal.SIGCONT)

    def owns_keys():
        return paused.name in [member["name"] for member in paused.json("ring", "show")["members"]]

    pause()
    wait_for("alive")
    pause()
    wait_until(lambda: get(paused, "/healthz/ready").status == 503, 20, "that it is not ready")
    check("this agent is held out" in paused.cli("doctor").stdout, "doctor reports the hold")
    wait_until(lambda: not owns_keys(), 20, "that it leaves its own ring")

    unknown = first.cli("release", "unknown")
    check_equal(unknown.returncode, 1, "the exit code for an unknown member")
    check("no member is named unknown" in unknown.stderr, unknown.stderr)
    check_equal(first.json("release", paused.name), {"released": True}, "the output of release")
    wait_for("alive")
    wait_until(lambda: get(paused, "/healthz/ready").status == 200, 20, "that it is ready again")
    wait_until(owns_keys, 20, "that it returns to its own ring")


@case(budget=120)
def planned_restarts_are_not_a_crash_loop(run):
    cluster = run.cluster()
    first = cluster.add("muster").start()
    cluster.add("muster").start(first)
    restarted = cluster.add("muster").start(first)
    for _ in range(12):
        cluster.converge(30)
        restarted.terminate(signal.SIGUSR1)
        restarted.start(first)
    cluster.converge(30)
    check("crash loop" not in first.log(), "no crash loop is logged")

"""The alert about dead letters, with a real agent and a real Prometheus."""
from pathlib import Path

from harness.cases import case
from harness.journal import history
from harness.recorder import hook
from harness.waiting import check_equal, wait_until
from prometheus import HTTP_PORT, Prometheus

ALERT = "MusterHookDeadLetters"


@case(budget=120)
def the_dead_letter_alert_outlasts_a_restart_and_ends_with_the_last_letter(run):
    repaired = Path(run.directory, "repaired")
    cluster = run.cluster()
    agent = cluster.add("muster", data=True, config=hook("page", "user", retries=0, shell=f"test -e {repaired}"))
    agent.extra.append(f"--http-addr={agent.ip}:{HTTP_PORT}")
    agent.start()
    server = run.closing(Prometheus(str(Path(run.directory, "prometheus")), cluster.address(), [agent]))

    def wait_for_letters(count):
        wait_until(lambda: server.value("muster_hook_dead_letters") == count, 30, f"{count} letters in Prometheus")
        wait_until(lambda: (ALERT in server.firing()) == (count > 0), 30, f"the alert's state with {count} letters")

    def firing_since():
        return [alert["activeAt"] for alert in server.api("alerts")["alerts"] if alert["labels"]["alertname"] == ALERT]

    wait_for_letters(0)
    for name in ("first", "second"):
        check_equal(agent.cli("event", name).returncode, 0, "the exit code of muster event")
    wait_for_letters(2)
    since = firing_since()

    agent.kill()
    wait_until(lambda: "MusterAgentDown" in server.firing(), 30, "the alert about the stopped agent")
    agent.start()
    wait_for_letters(2)
    check_equal(server.value('muster_hook_events_total{fate="dead"}'), 0, "the counter after the restart")

    first = str(next(row["seq"] for row in history(agent) if row["event"] == "user"))
    check_equal(agent.cli("hooks", "remove", "page", first).returncode, 0, "the exit code of the removal")
    wait_for_letters(1)
    check_equal(firing_since(), since, "the start of the alert, which must not have been interrupted")

    repaired.touch()
    agent.json("hooks", "replay", "page", "--all")
    wait_for_letters(0)

"""A hook that waits for a retry."""
from pathlib import Path

from harness.cases import case
from harness.recorder import hook
from harness.waiting import check_equal, wait_until


@case(budget=90, needs="muster")
def a_reload_retries_a_waiting_run_and_uses_up_no_retry(run):
    ready = Path(run.directory, "ready")
    agent = run.cluster().add("muster", data=True, config=hook("deploy", "user", shell=f"test -e {ready}")).start()
    agent.json("event", "deploy")
    # The second failure is the first regular retry. The hook has six attempts.
    for failures in range(2, 7):
        wait_until(lambda: agent.json("hooks", "status")["failed"] >= failures, 20, f"failure {failures}")
        if failures == 6:
            check_equal(agent.json("hooks", "status")["dead"], 0, "the dead letters")
            ready.touch()
        agent.json("reload")
    wait_until(lambda: agent.json("hooks", "status")["done"] == 1, 20, "the success")

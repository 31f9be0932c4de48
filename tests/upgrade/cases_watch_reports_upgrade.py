"""A failing `muster watch` beside an agent of another version."""
import subprocess
from pathlib import Path

from cases_upgrade import TODAY, use
from harness.agents import ENVIRONMENT
from harness.enrolment import succeeds
from harness.waiting import check, check_equal, wait_until
from releases import case_for_each_release


@case_for_each_release(budget=90, needs="muster")
def a_watch_retries_and_delivers_once_with_an_agent_of_another_version(run, release):
    for agent_programs, watch_programs in ((release, TODAY), (TODAY, release)):
        agent = use(run.cluster().add("muster", data=True), agent_programs).start()
        log = Path(agent.directory, "runs")
        log.touch()
        for name in ("first", "second"):
            succeeds(agent, "event", name, name)
        script = f'echo "$(cat) $MUSTER_ATTEMPT" >>{log}; test $MUSTER_ATTEMPT = 2'
        with subprocess.Popen([watch_programs["muster"], f"--api={agent.socket}", "watch", "--on=user", "--from=0",
                               "--name=deploy", f"--cursor={log}.cursor", "--", "sh", "-c", script],
                              stderr=subprocess.PIPE, text=True, env=ENVIRONMENT) as watch:
            try:
                wait_until(lambda: "second 2" in log.read_text(), 30, "both deliveries")
            finally:
                watch.terminate()
            errors = watch.communicate(timeout=20)[1]
        check_equal(log.read_text().splitlines(), ["first 1", "first 2", "second 1", "second 2"], "the runs")
        check(watch.returncode == 0 and errors.count("\n") == 2, f"only the two failures are logged: {errors}")
        succeeds(agent, "doctor")

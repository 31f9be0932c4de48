"""The room for tags, which services and the voter's state share."""
import os
import re

from harness.agents import run_in
from harness.cases import case
from harness.waiting import check, check_equal, wait_until


@case(needs="muster", budget=60)
def a_stored_voter_whose_services_do_not_fit_exits_with_an_error(run):
    agent = run.cluster().add("muster", data=True, extra=["--voter", "--expect=1"]).start()
    wait_until(lambda: agent.cli("leader", "--am-i").returncode == 0, 30, "the only voter leading")
    agent.terminate()
    config = os.path.join(run.directory, "services.toml")
    agent.extra = [f"--config={config}"]

    def musterd(services, *arguments):
        with open(config, "w") as file:
            file.writelines(f'[[provide]]\nname = "app{i}"\nport = 80\ncheck = "attached"\n' for i in range(services))
        return run_in(None, *agent.command([]), *arguments)

    done = musterd(next(count for count in range(40, 0, -1) if musterd(count, "--validate").returncode == 0))
    check_equal(done.returncode, 1, f"the exit code: {done.stderr}")
    check("this host is still a voter" in done.stderr and "services" in done.stderr, done.stderr)


@case(needs="muster")
def an_error_about_large_tags_states_the_whole_excess(run):
    agent, = run.cluster().form("muster")

    def set_tag(size):
        return agent.cli("tags", "set", "big=" + "x" * size)

    for publishes_data in (False, True):
        if publishes_data:
            set_tag(1)
            check_equal(agent.cli("data", "set", "key", "value").returncode, 0, "the write of member data")
        excess = int(re.search(r"bytes by (\d+)", set_tag(600).stderr)[1])
        check_equal([set_tag(600 - excess + extra).returncode for extra in (1, 0)], [1, 0], "the exit codes")

"""The room for tags, which services and the voter's state share."""
import os
import re
import signal
from pathlib import Path

from harness.agents import run_in
from harness.cases import case
from harness.enrolment import succeeds
from harness.services import provide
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


def start_with_full_tags(run):
    """Returns an agent with 20 instances, whose other tags leave no room for those of a voter."""
    config = "".join(provide(f"web{number:02}", 8080, check="none") for number in range(20))
    agent = run.cluster().add("muster", data=True, config=config).start()
    agent.json("tags", "set", "role=db", "notes=" + "x" * 50)
    return agent


def configure_as_voter(agent, more=""):
    config = Path(agent.config)
    config.write_text(f"voter = true\nexpect = 1\n{more}{config.read_text()}")


def restart_as_voter(agent):
    """Returns the names of the tags that were set at runtime and have survived."""
    agent.terminate(signal.SIGUSR1)
    succeeds(agent.start(), "wait", "--leader", "--voters=1", "--timeout=30s")
    return {"role", "notes"} & set(agent.table()[agent.name][3])


@case(needs="muster", budget=90)
def a_reload_refuses_to_make_a_voter_until_its_runtime_tags_fit(run):
    agent = start_with_full_tags(run)
    configure_as_voter(agent)
    refused = succeeds(agent, "reload", code=1).stderr
    check("`voter = true` needs more room" in refused and "'notes', 'role'" in refused, refused)
    agent.json("tags", "remove", "notes")
    succeeds(agent, "reload")
    check_equal(restart_as_voter(agent), {"role"}, "the tags")


@case(needs="muster", budget=90)
def a_voter_keeps_its_runtime_tags_if_extra_instances_make_room(run):
    agent = start_with_full_tags(run)
    configure_as_voter(agent, "extra_instances = true\n")
    succeeds(agent, "reload")
    check_equal(restart_as_voter(agent), {"role", "notes"}, "the tags")


@case(needs="muster", budget=90)
def a_voter_whose_runtime_tags_do_not_fit_still_starts_and_names_them(run):
    agent = start_with_full_tags(run)
    configure_as_voter(agent)
    check_equal(restart_as_voter(agent), set(), "the tags")
    agent.wait_for_log("tags set at runtime were dropped: 'notes', 'role'")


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

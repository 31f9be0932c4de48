"""The current build must honour the call log that 234ac6db stored. See call_log_data.py."""
import json
import shutil

from call_log_data import FIXTURE, hook_config
from cases_data import check_includes
from harness.agents import MusterAgent
from harness.cases import Run, case
from harness.enrolment import Admin, identity_of
from harness.machine import Clock
from harness.recorder import Recorder
from harness.waiting import check, check_equal, wait_until
from record_data import CLOCK_OFFSET
from stored_data import TIMEOUT, checksum, copy_data, data_directory, hook_status, muster

FIXTURE_SHA256 = "e0cdb008dbeb19164309c04cb4e7c905ce9723b855466c6eed859232ec76c6d0"
EXPECTED = json.loads((FIXTURE / "expected.json").read_text())


def hosts_on_copies(run: Run) -> list[MusterAgent]:
    """Returns the leader and the standby, ten minutes later. They have new addresses, at which they can meet."""
    cluster = run.cluster()
    config = hook_config(Recorder(run.directory).shell)
    agents = [cluster.add("muster", name, config=config, data=True, profile="lan") for name in EXPECTED]
    for agent in agents:
        copy_data(FIXTURE / agent.name, agent)
        shutil.copyfile(FIXTURE / identity_of(agent).name, identity_of(agent))
        identity_of(agent).chmod(0o600)
        Admin.use_identity(agent)
        Clock(agent).step(CLOCK_OFFSET + 600)
    return agents


@case()
def stored_data_of_234ac6db_is_the_one_that_the_release_wrote(run: Run) -> None:
    check_equal(checksum(FIXTURE), FIXTURE_SHA256, "checksum of the fixture; restore tests/compat/data from Git")


@case()
def stored_data_of_234ac6db_keeps_the_history_and_settings_across_two_starts(run: Run) -> None:
    for agent in hosts_on_copies(run) * 2:
        expected = EXPECTED[agent.start().name]
        check_includes(muster(agent, "history")[:len(expected["history"])], expected["history"], "history")
        check_includes(agent.json("kv", "list")["entries"], expected["settings"], "settings")
        for pattern in ("*damaged*", "data-loss"):
            check_equal([file.name for file in data_directory(agent).glob(pattern)], [], "signs of lost data")
        agent.kill()


@case(budget=150)
def stored_data_of_234ac6db_has_a_call_log_that_leaves_only_the_interrupted_call_to_run(run: Run) -> None:
    leader, standby = agents = hosts_on_copies(run)

    def has_caught_up() -> bool:
        events = [change["event"] for change in muster(leader, "history")]
        return events.count("user") == 3 and "member-failed" in events

    def inputs() -> list[str]:
        return [call.input.decode().split()[0] for call in Recorder(run.directory).calls("page")]

    def is_idle(agent: MusterAgent) -> bool:
        return not any(map(hook_status(agent, "page").get, ("waiting", "running")))

    standby.start()
    wait_until(lambda: inputs() and is_idle(standby), 2 * TIMEOUT, "the interrupted call", every=0.25)
    leader.start(standby)
    wait_until(has_caught_up, TIMEOUT, "the events that the leader has missed", every=0.25)
    wait_until(lambda: all(map(is_idle, agents)), 3 * TIMEOUT,
               lambda: f"empty queues: {[hook_status(agent, 'page') for agent in agents]}", every=0.25)
    check_equal(inputs(), ["v3"], "the calls")
    # The history also has the finished events, but only the call log says which host ran the hook.
    skipped = hook_status(leader, "page")["last_skipped"]
    check("failed-peer" in skipped and standby.name in skipped, f"the reason for the last skip: {skipped}")

"""Invited clusters with settings that mix the fourth release, or a later one, with the current build."""
import signal
import time

from cases_upgrade import TODAY, leader_of, use
from harness.agents import MusterAgent
from harness.cases import Run
from harness.enrolment import data_of, form_enrolled, succeeds
from harness.waiting import check, check_equal, wait_until
from releases import Programs, case_for_each_release

TIMEOUT = 60


class InvitedCluster:
    """Running hosts, and the settings that they should have. The first host creates the cluster."""

    def __init__(self, run: Run, *versions: Programs, flags: tuple[str, ...] = ()) -> None:
        cluster = run.cluster()
        self.agents = [use(cluster.add("muster", data=True, profile="lan", extra=flags), each) for each in versions]
        self.admin = form_enrolled(self.agents)
        self.settings: dict[str, str] = {}
        for agent in self.agents:
            self.write(agent, f"from/{agent.name}", "first")

    def write(self, agent: MusterAgent, key: str, value: str) -> None:
        succeeds(agent, "kv", "put", key, value, "--wait", f"--timeout={TIMEOUT}s")
        self.settings[key] = value

    def remove(self, agent: MusterAgent, key: str) -> None:
        succeeds(agent, "kv", "remove", key, "--wait", f"--timeout={TIMEOUT}s")
        del self.settings[key]

    def wait_for_agreement(self, key_changes: int) -> None:
        """Waits until every host lists exactly these hosts as alive and current, and has the settings."""
        names = {agent.name for agent in self.agents}
        wanted = {"alive": names, "current": names, "key_changes": key_changes, "settings": self.settings}
        for agent in self.agents:
            wait_until(lambda: view(agent) == wanted, TIMEOUT, lambda: f"{wanted} on {agent}, but {view(agent)}",
                       every=0.25)


def view(agent: MusterAgent) -> dict[str, object]:
    hosts = agent.json("hosts")
    return {"alive": {name for name, member in agent.table().items() if member[2] == "alive"},
            "current": {host["name"] for host in hosts["hosts"] if host["state"] == "current"},
            "key_changes": hosts["key_changes"],
            "settings": {entry["key"]: entry["value"] for entry in agent.json("kv", "list")["entries"]}}


@case_for_each_release(budget=240)
def invited_voters_keep_their_settings_through_a_rolling_upgrade_and_downgrade(run: Run, previous: Programs) -> None:
    cluster = InvitedCluster(run, previous, previous, previous, flags=("--voter", "--expect=3"))
    leader_of(cluster.agents)
    for step, programs in (("upgraded", TODAY), ("downgraded", previous)):
        for agent in cluster.agents:
            check_equal(agent.terminate(signal.SIGUSR1), 0, f"the exit code of {agent}")
            use(agent, programs).start()
            cluster.wait_for_agreement(key_changes=0)
            cluster.write(agent, f"from/{agent.name}", step)
            leader_of(cluster.agents)
    cluster.wait_for_agreement(key_changes=0)


@case_for_each_release(budget=240)
def either_version_rotates_the_key_and_evicts_in_an_invited_cluster(run: Run, previous: Programs) -> None:
    cluster = InvitedCluster(run, TODAY, previous, previous, TODAY)
    new, old, other_old, other_new = cluster.agents
    for step, (via, evicted) in enumerate(((new, other_old), (old, other_new))):
        cluster.admin.run(via, "keys", "rotate")
        cluster.wait_for_agreement(key_changes=2 * step + 1)
        cluster.admin.run(via, "evict", evicted.name)
        cluster.agents.remove(evicted)
        cluster.write(via, "evicted", evicted.name)
        for agent in (new, old):
            succeeds(evicted, "join", agent.ip, code=1)
        cluster.wait_for_agreement(key_changes=2 * step + 2)
        check(evicted.cli("kv", "get", "evicted").stdout != evicted.name, f"{evicted} received a later write")


@case_for_each_release(budget=120)
def an_evicted_agent_of_the_previous_release_keeps_running_and_is_shut_out(run: Run, previous: Programs) -> None:
    cluster = InvitedCluster(run, TODAY, TODAY, previous)
    first, second, evicted = cluster.agents
    cluster.admin.run(first, "evict", evicted.name)
    cluster.agents.remove(evicted)
    succeeds(evicted, "join", second.ip, code=1)
    succeeds(evicted, "kv", "put", "forged", "yes")
    wait_until(lambda: "not in the cluster's host list" in evicted.cli("doctor").stdout, TIMEOUT, "the finding")
    cluster.write(second, "evicted", evicted.name)
    cluster.wait_for_agreement(key_changes=1)
    evicted.terminate(signal.SIGUSR1)
    check_equal(use(evicted, TODAY).start(wait=False).wait_ended(TIMEOUT), 3, "the exit code after its upgrade")


@case_for_each_release(budget=240)
def an_invited_host_of_either_version_catches_up_after_a_shutdown(run: Run, previous: Programs) -> None:
    cluster = InvitedCluster(run, previous, TODAY)
    old, new = cluster.agents
    for key_changes, (absent, present) in enumerate(((new, old), (old, new)), 1):
        check_equal(absent.terminate(), 0, f"the exit code of {absent}")
        succeeds(present, "wait", f"--member={absent.name}=left", f"--timeout={TIMEOUT}s")
        cluster.admin.run(present, "keys", "rotate", code=3)  # The absent host cannot confirm the new key.
        cluster.write(present, "absent", absent.name)
        cluster.remove(present, f"from/{absent.name}")
        absent.start()
        cluster.wait_for_agreement(key_changes)


@case_for_each_release(budget=120)
def an_invited_host_is_downgraded_with_only_its_own_data_directory(run: Run, previous: Programs) -> None:
    cluster = InvitedCluster(run, TODAY, previous)
    agent, evicted = cluster.agents
    cluster.admin.run(agent, "evict", evicted.name)
    cluster.agents.remove(evicted)
    for step, programs in (("downgraded", previous), ("upgraded", TODAY)):
        agent.kill()
        use(agent, programs).start()
        succeeds(evicted, "join", agent.ip, code=1)
        cluster.wait_for_agreement(key_changes=1)
        check(not (data_of(agent) / "data-loss").exists(), f"the {step} host reports lost data")
        cluster.write(agent, step, "yes")


@case_for_each_release(budget=120)
def an_eviction_during_a_downgrade_reaches_the_spare_host_list(run: Run, previous: Programs) -> None:
    cluster = InvitedCluster(run, TODAY, TODAY)
    agent, evicted = cluster.agents
    agent.terminate(signal.SIGUSR1)
    use(agent, previous).start()
    cluster.wait_for_agreement(key_changes=0)
    cluster.admin.run(agent, "evict", evicted.name)
    cluster.agents.remove(evicted)
    for is_overwritten in False, True:
        agent.terminate(signal.SIGUSR1)
        if is_overwritten:
            (data_of(agent) / "hosts").write_text("a hook's output")
        use(agent, TODAY).start()
        cluster.wait_for_agreement(key_changes=1)


@case_for_each_release(budget=120)
def the_spare_list_of_an_evicted_host_does_not_undo_its_eviction(run: Run, previous: Programs) -> None:
    cluster = InvitedCluster(run, TODAY, TODAY)
    agent, evicted = cluster.agents
    agent.terminate(signal.SIGUSR1)
    use(agent, previous).start()
    cluster.wait_for_agreement(key_changes=0)
    evicted.kill()
    spare = data_of(agent) / "hosts.spare"
    before_eviction = spare.read_bytes()
    cluster.admin.run(agent, "evict", evicted.name, "--yes")
    agent.kill()
    spare.write_bytes(before_eviction)  # as if its last write had failed
    for each in evicted, agent:
        (data_of(each) / "hosts").write_text("a hook's output")
    evicted.start()
    use(agent, TODAY).start(evicted)
    time.sleep(15)  # Each host asks for the other's list within this time.
    check_equal(set(agent.table()) & {evicted.name}, set(), "the evicted host among the members")
    check("no host list" in agent.cli("doctor").stdout, "doctor reports the missing list")


@case_for_each_release(budget=120)
def a_host_that_was_enrolled_with_its_history_is_downgraded_and_upgraded(run: Run, previous: Programs) -> None:
    cluster = InvitedCluster(run, TODAY)
    host = run.cluster().add("muster", "used", data=True, profile="lan").start()
    succeeds(host, "event", "while-alone")
    host.terminate()
    cluster.agents.append(cluster.admin.enrol(cluster.agents[0], host, "--force"))
    for programs in TODAY, previous, TODAY:
        succeeds(use(host, programs).start(), "wait", "--members=2", f"--timeout={TIMEOUT}s")
        cluster.wait_for_agreement(key_changes=0)
        check("while-alone" in succeeds(host, "history").stdout, "the history")
        host.terminate(signal.SIGUSR1)
    check(not (data_of(host) / "data-loss").exists(), "the host reports lost data")


@case_for_each_release(budget=90)
def invited_hosts_of_both_versions_run_each_others_commands(run: Run, previous: Programs) -> None:
    old, new = InvitedCluster(run, previous, TODAY).agents
    for via, target in ((old, new), (new, old)):
        for action, status in (("on", 0), ("off", 4)):
            succeeds(via, "drain", action, f"--member={target.name}")
            succeeds(target, "drain", "status", code=status)

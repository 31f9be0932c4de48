"""What a stop, a new label, a new name, another cluster and damage do to each stored file."""
import json
import os
import shutil
import signal
import time

from cases_backup import back_up, restore, runs_job
from harness.cases import Run, case
from harness.enrolment import Admin, data_of, form_enrolled, succeeds
from harness.waiting import check, check_equal, wait_until

VOTER = ["--voter", "--expect=1"]


def findings(agent):
    return json.dumps(json.loads(agent.cli("--format=json", "doctor").stdout)["findings"])


def output(agent, *arguments):
    return agent.cli(*arguments).stdout


# Shows whether the agent still uses what fill() has put into each file.
IS_IN_USE = {
    "state.db": lambda agent: "blue" in output(agent, "members"),
    "journal.db": lambda agent: "deployed" in output(agent, "history"),
    "member-data": lambda agent: output(agent, "data", "get", "route") == "r1",
    "election.state": lambda agent: "billing" in output(agent, "jobs"),
    "kv": lambda agent: output(agent, "kv", "get", "release") == "v1",
    "hosts": lambda agent: "invited-earlier" in output(agent, "hosts"),
}


def fill(cluster):
    agent = cluster.add("muster", data=True, rpc=False, config="", extra=VOTER)
    admin = Admin(agent)
    agent.start()
    check(runs_job(agent), "the first run of the job")
    admin.invite(agent, "invited-earlier")
    for command in ("tags set colour=blue", "event deployed", "data set route r1", "kv put release v1"):
        succeeds(agent, *command.split())
    return admin, agent


def stop(cluster, admin, agent):
    agent.terminate()


def set_label(cluster, admin, agent):
    agent.terminate()
    with open(agent.config, "w") as file:
        file.write('label = "production"\n')


def rename(cluster, admin, agent):
    directory = data_of(agent)
    agent.name += "-new"
    admin.enrol(agent, agent, "--force")
    agent.terminate()
    shutil.move(directory, data_of(agent))


def move(cluster, admin, agent):
    agent.terminate()
    other = cluster.add("muster", data=True, rpc=False)
    other_admin = form_enrolled([other])
    succeeds(other, "kv", "put", "other", "value")
    other_admin.enrol(other, agent, "--force").start()
    wait_until(lambda: output(agent, "kv", "get", "other") == "value", 30, "the new cluster's settings")
    succeeds(agent, "kv", "put", "marker", "1", "--wait")
    succeeds(other, "kv", "get", "release", code=4)
    agent.terminate()


def damage(*names):
    def event(cluster, admin, agent):
        agent.terminate()
        for name in names:
            (data_of(agent) / name).write_bytes(b"damage" * 2000)
        agent.start().terminate()   # the report must survive a restart
    return event


# The files that each event sets aside, and part of what `muster doctor` then says. All others stay in use.
POLICY = {
    "a_stop": (stop, set(), ""),
    "a_new_label": (set_label, set(), ""),
    "a_new_name": (rename, {"election.state"}, "lost their election state"),
    "another_cluster": (move, {"kv", "hosts", "election.state"}, "former settings"),
    "damage_to_state_db": (damage("state.db"), {"state.db"}, "state.db"),
    "damage_to_journal_db": (damage("journal.db"), {"journal.db"}, "journal.db"),
    "damage_to_member_data": (damage("member-data"), {"member-data"}, "member-data"),
    "damage_to_election_state": (damage("election.state"), {"election.state"}, "election.state"),
    "damage_to_kv": (damage("kv"), {"kv"}, "lost the shared settings"),
    "damage_to_hosts": (damage("hosts"), set(), ""),
    "damage_to_the_spare_hosts": (damage("hosts.spare"), set(), ""),
    "damage_to_both_host_lists": (damage("hosts", "hosts.spare"), {"hosts"}, "no host list"),
}


def add_policy_case(title, event, set_aside, report):
    def follows_policy(run):
        cluster = run.cluster()
        admin, agent = fill(cluster)
        event(cluster, admin, agent)
        agent.start()
        succeeds(agent, "wait", "--leader", "--timeout=60s")
        check_equal({name for name, is_in_use in IS_IN_USE.items() if not is_in_use(agent)}, set_aside, "lost files")
        for name in set_aside:
            check(list(data_of(agent).glob(f"{name}.*")), f"a copy of {name}")
        said = findings(agent)
        check(report in said if report else "lost" not in said, said)

    follows_policy.__name__ = f"stored_files_follow_their_policy_after_{title}"
    case(budget=120, needs="muster")(follows_policy)


for title, row in POLICY.items():
    add_policy_case(title, *row)


@case(budget=90, needs="muster")
def a_voter_returns_with_its_jobs_after_running_under_the_host_name(run):
    agent = run.cluster().add("muster", data=True, extra=VOTER).start()
    check(runs_job(agent), "the first run of the job")
    agent.terminate(signal.SIGUSR1)
    named = agent.command
    agent.command = lambda seeds: [word for word in named(seeds) if not word.startswith("--node")]
    for _ in range(2):
        agent.start()
        waited = succeeds(agent, "wait", "--leader", "--timeout=5s", code=3)
        check("host name" in waited.stdout + waited.stderr, waited.stdout + waited.stderr)
        check("host name has changed" in findings(agent), findings(agent))
        agent.terminate(signal.SIGUSR1)
    agent.command = named
    check(not runs_job(agent.start()), "the job is still claimed")
    check("host name" not in findings(agent), findings(agent))


@case(budget=90, needs="muster")
def a_clone_that_has_found_its_original_never_becomes_that_voter(run):
    cluster = run.cluster()
    original = cluster.add("muster", data=True, extra=VOTER).start()
    succeeds(original, "wait", "--leader", "--timeout=60s")
    original.terminate(signal.SIGUSR1)
    clone = cluster.add("muster", data=True, extra=VOTER)
    shutil.copytree(data_of(original), data_of(clone), dirs_exist_ok=True)
    clone.start(original.start())
    wait_until(lambda: list(data_of(clone).glob("election.state.former-*")), 30, "the retired copy")
    check(not (data_of(clone) / "election.state.former").exists(), "the state that the old name would restore")


@case(budget=90, needs="muster")
def a_cluster_that_gets_a_label_keeps_the_settings_of_both_sides(run):
    cluster = run.cluster()
    agents = [cluster.add("muster", data=True, rpc=False, config="") for _ in range(2)]
    admin = form_enrolled(agents)
    succeeds(agents[0], "kv", "put", "release", "v1", "--wait")
    for agent in agents:
        succeeds(agent, "kv", "put", agent.name, "written")
        set_label(cluster, admin, agent)
        agent.start()
    for agent in agents:
        wait_until(lambda: len(agent.json("kv", "list")["entries"]) == 3, 60, f"all settings on {agent}")
        check("lost" not in findings(agent), findings(agent))


@case(budget=120, needs="muster")
def two_hosts_that_move_in_turn_bring_no_settings_to_a_new_cluster(run):
    cluster = run.cluster()
    production, *staging = [cluster.add("muster", data=True, rpc=False) for _ in range(3)]
    form_enrolled(staging)
    succeeds(staging[0], "kv", "put", "debug", "on", "--wait")
    admin = form_enrolled([production])
    for agent in staging:
        agent.terminate()
        admin.enrol(production, agent, "--force").start()
        wait_until(lambda: "former settings" in findings(agent), 30, f"the report of {agent}")
    for agent in (production, *staging):
        succeeds(agent, "kv", "get", "debug", code=4)


@case(budget=120, needs="muster")
def a_readmitted_host_brings_no_settings_from_its_absence(run):
    cluster = run.cluster()
    first, second = [cluster.add("muster", data=True, rpc=False) for _ in range(2)]
    admin = form_enrolled([first, second])
    succeeds(first, "kv", "put", "release", "good", "--wait")
    second.terminate(signal.SIGUSR1)
    admin.run(first, "evict", second.name, "--yes")
    first.terminate(signal.SIGUSR1)  # It would show the second host the proof of its eviction.
    second.start()
    wait_until(lambda: second.cli("kv", "put", "release", "bad").returncode == 0, 60, "the write")
    second.terminate(signal.SIGUSR1)
    admin.enrol(first.start(), second, "--force").start()
    wait_until(lambda: output(second, "kv", "get", "release") == "good", 30, "the cluster's value")


@case(budget=90, needs="muster")
def a_backup_has_the_values_of_damaged_files_or_fails(run):
    _, agent = fill(run.cluster())
    for name in ("kv", "member-data"):
        (data_of(agent) / name).write_text("damage")
    backup = back_up(agent)
    agent.terminate()
    check("lost the shared settings" in succeeds(agent.start(), "backup", backup, code=1).stderr, "the refusal")
    agent.terminate()
    check_equal(restore(agent, backup).returncode, 0, "the restore")
    agent.start()
    check(IS_IN_USE["kv"](agent) and IS_IN_USE["member-data"](agent), "the restored values")


@case(needs="muster")
def a_damaged_file_that_cannot_be_copied_is_reported(run: Run) -> None:
    _, agent = fill(run.cluster())
    agent.terminate()
    copies = {"election.state": "election.state.damaged", "hosts": "hosts.former"}
    (data_of(agent) / "hosts.spare").unlink()
    now = int(time.time())
    for name, copy in copies.items():
        (data_of(agent) / name).write_bytes(b"damage" * 2000)
        for second in range(now - 1, now + 120):  # a file cannot replace a directory
            (data_of(agent) / f"{copy}-{second}").mkdir()
    report = findings(agent.start())
    for copy in copies.values():
        check("no copy of the file was kept" in report and copy in report, report)


@case(budget=90, needs="muster")
def an_overwritten_host_list_is_reported_and_never_saved(run: Run) -> None:
    check_changed_host_list(run, lambda _: (b"", b"n1 10.0.0.1 alive\n"))


@case(budget=90, needs="muster")
def a_host_list_with_an_appended_line_is_reported_and_never_saved(run: Run) -> None:
    check_changed_host_list(run, lambda intact: (intact + b"n1 10.0.0.1 alive\n",))


def check_changed_host_list(run: Run, contents_of) -> None:
    _, agent = fill(run.cluster())
    path = data_of(agent) / "hosts"
    check(str(path) not in findings(agent), findings(agent))
    (data_of(agent) / "hosts.spare").unlink()
    for content in contents_of(path.read_bytes()):
        path.write_bytes(content)
        check(all(text in findings(agent) for text in (str(path), "subdirectory", "muster backup")), findings(agent))
    backup = back_up(agent)
    agent.terminate()
    agent.start().wait_for_log(str(path), "subdirectory")
    report = findings(agent)
    check("muster backup" not in report and "lost the list, restore a backup" in report, report)
    check(str(path) in succeeds(agent, "backup", backup, code=1).stderr, "the refusal of a backup without the list")
    agent.terminate()
    check_equal(restore(agent, backup).returncode, 0, "the restore")
    check(IS_IN_USE["hosts"](agent.start()) and str(path) not in findings(agent), findings(agent))


PEERS = b"n1 10.0.0.1 alive\n"


def listed(agent) -> set[str]:
    return {host["name"] for host in agent.json("hosts")["hosts"]} - {agent.name}


def host_that_has_invited(run: Run, *names: str):
    agent = run.cluster().add("muster", data=True, rpc=False)
    admin = form_enrolled([agent])
    for name in names:
        admin.invite(agent, name)
    return admin, agent


@case(budget=120, needs="muster")
def the_spare_host_list_replaces_an_overwritten_or_deleted_one(run: Run) -> None:
    admin, agent = host_that_has_invited(run, "kept", "evicted")
    admin.run(agent, "evict", "evicted", "--yes", code=3)  # The absent host cannot confirm the new key.
    path = data_of(agent) / "hosts"
    intact = path.read_bytes()
    for content in PEERS, intact + PEERS, b"", None:
        if content is None:
            path.unlink()
        else:
            path.write_bytes(content)
            check("only its spare copy" in findings(agent), findings(agent))
        agent.terminate()
        check_equal((listed(agent.start()), path.read_bytes()), ({"kept"}, intact), "the list")
        check(all(text not in findings(agent) for text in ("lost", "host list")), findings(agent))
    agent.wait_for_log("subdirectory", "its spare copy is used")
    admin.invite(agent, "later")


@case(budget=90, needs="muster")
def an_outdated_spare_host_list_does_not_undo_an_eviction(run: Run) -> None:
    admin, agent = host_that_has_invited(run, "evicted")
    path, spare = data_of(agent) / "hosts", data_of(agent) / "hosts.spare"
    outdated = spare.read_bytes()
    admin.run(agent, "evict", "evicted", "--yes")
    agent.terminate()
    spare.write_bytes(outdated)  # as after an eviction under 0.6.0
    check_equal((listed(agent.start()), spare.read_bytes()), (set(), path.read_bytes()), "the lists after a start")
    agent.terminate()
    spare.write_bytes(outdated)
    path.write_bytes(PEERS)
    check("no host list" in findings(agent.start()), findings(agent))


@case(budget=90, needs="muster")
def the_spare_host_list_keeps_an_eviction_through_a_restore(run: Run) -> None:
    admin, agent = host_that_has_invited(run, "kept", "evicted")
    backup = back_up(agent)
    admin.run(agent, "evict", "evicted", "--yes", code=3)
    agent.terminate()
    (data_of(agent) / "hosts").write_bytes(PEERS)
    check_equal(restore(agent, backup).returncode, 0, "the restore")
    check_equal(listed(agent.start()), {"kept"}, "the hosts")


@case(budget=90, needs="muster")
def the_spare_host_list_does_not_undo_a_move_to_another_cluster(run: Run) -> None:
    cluster = run.cluster()
    agent, other = (cluster.add("muster", data=True, rpc=False) for _ in range(2))
    form_enrolled([agent]).invite(agent, "former")
    form_enrolled([other]).enrol(other, agent, "--force")
    for is_alone in False, True:
        agent.terminate()
        (data_of(agent) / "hosts").write_bytes(PEERS)
        if is_alone:
            other.terminate()
        agent.start()
        wait_until(lambda: listed(agent) == {other.name}, 30, lambda: f"the new list, but {listed(agent)}")


@case(budget=120, needs="muster")
def doctor_reports_a_deleted_keyring_only_if_the_next_start_needs_it(run: Run) -> None:
    cluster = run.cluster()
    shared, invited = (cluster.add("muster", data=True, rpc=False) for _ in range(2))
    configured = cluster.add("muster", data=True, rpc=False, config=f'encrypt_key = "{"A" * 43}="\n')
    os.chmod(configured.config, 0o600)
    check("keyring" not in findings(configured.start()), "a finding before the first rotation")
    succeeds(configured, "keys", "rotate")
    data_of(shared).mkdir()
    succeeds(shared, "keygen", f"--keyring={data_of(shared)}/keyring")
    shared.start()
    form_enrolled([invited]).run(invited, "keys", "rotate")
    for agent in shared, configured, invited:
        check("keyring" not in findings(agent), findings(agent))
        (path,) = data_of(agent).glob("keyring*")
        path.unlink()
        check_equal(str(path) in findings(agent), agent is not invited, f"the finding of {agent}")
    invited.terminate()
    invited.start()

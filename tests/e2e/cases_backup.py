"""`muster backup`, `musterd restore`, and voters whose disks go back in time."""
import concurrent.futures
import os
import shutil
import signal
import time

from cases_annex import start_voters
from cases_data_loss import losses
from cases_leader import leader_of, term_of
from harness.agents import run_in
from harness.cases import case
from harness.recorder import Recorder, hook
from harness.state import state_of
from harness.waiting import check, check_equal, wait_until


def directory_of(agent):
    return os.path.dirname(state_of(agent))


def back_up(agent):
    path = f"{directory_of(agent)}.backup"
    saved = agent.cli("backup", path)
    check_equal((saved.returncode, saved.stderr), (0, ""), "the backup, which warns about any file that is not listed")
    return path


def restore(agent, path):
    return run_in(None, agent.command([])[0], "restore", path, "--data-dir", directory_of(agent))


def runs_job(agent):
    ran = agent.cli("once", "billing", "--every=366d", "--", "echo", "ran", timeout=60)
    check_equal(ran.returncode, 0, f"the job: {ran.stderr}")
    return "ran" in ran.stdout


@case(budget=90)
def a_restored_host_has_its_data_and_resyncs_its_hooks(run):
    recorder = Recorder(run.directory)
    config = hook("table", "member-failed,gap", run=recorder.words)
    agent = run.cluster().add("muster", data=True, config=config).start()
    for number in range(400):
        agent.rpc.ask("event", {"Name": f"event-{number}", "Payload": os.urandom(400), "Coalesce": False})
        time.sleep(0.005)   # the agent accepts 200 events a second
    agent.cli("data", "set", "route", "10.1.0.0/16")
    agent.cli("tags", "set", "role=db")
    path = back_up(agent)
    check(os.path.getsize(path) > 256 * 1024, "the archive needs several pages")
    check_equal(os.stat(path).st_mode & 0o777, 0o600, "the archive's mode")
    check_equal(agent.cli("backup", "/dev/null").returncode, 1, "a backup to a device")
    refused = restore(agent, path)
    check(refused.returncode == 1 and "is in use" in refused.stderr, refused)

    agent.kill()
    shutil.rmtree(directory_of(agent))
    shutil.copy(path, path + ".cut")
    os.truncate(path + ".cut", os.path.getsize(path) - 1)
    refused = restore(agent, path + ".cut")
    check(refused.returncode == 1 and "is damaged" in refused.stderr, refused)
    check(not os.path.exists(directory_of(agent)), "a refused restore creates nothing")

    restored = restore(agent, path)
    check(restored.returncode == 0 and "has lost its changes since" in restored.stdout, restored)
    agent.start()
    check_equal(agent.cli("data", "get", "route").stdout.strip(), "10.1.0.0/16", "the member data")
    check("role=db" in agent.cli("members").stdout, "the run-time tag")
    check("event-399" in agent.cli("history").stdout, "the history")
    check_equal(wait_until(recorder.calls, 30, "the resync")[0]["MUSTER_EVENT"], b"resync", "the hook's event")
    check_equal(losses(agent), [], "the losses")


@case(budget=120)
def restored_voters_recover_with_their_jobs_and_kept_holds(run):
    voters = start_voters(run, 3)
    leader = leader_of(voters)
    check_equal(leader.cli("voters", "enable-annex", timeout=60).returncode, 0, "enabling the annex")
    check(runs_job(leader), "the first run")
    check_equal(leader.cli("lock", "reboot", "--keep", "--", "true").returncode, 0, "the kept hold")
    paths = [back_up(voter) for voter in voters]
    term = term_of(leader)
    for voter, path in zip(voters, paths):
        voter.kill()
        check("new voter id" in restore(voter, path).stdout, "the restore over the old files")
    for voter in voters:
        voter.start()
    leader = leader_of(voters, 60)
    check(int(term_of(leader)) > int(term) + 16_000_000, "the term")
    check(not runs_job(leader), "the job must not run again")
    check_equal([lock["name"] for lock in leader.json("locks")["locks"]], ["reboot"], "the kept holds")
    back_up(leader)
    state = f"{directory_of(leader)}/election.state"
    check("is not a backup" in leader.cli("backup", state).stderr, "the agent's own file as the target")


@case(budget=180)
def a_second_restore_starts_above_a_recovery_that_followed_the_first(run):
    voters = start_voters(run, 3)
    leader_of(voters)
    paths, highest = [back_up(voter) for voter in voters], 0
    for _ in range(2):
        for voter, path in zip(voters, paths):
            voter.kill()
            restore(voter, path)
        for voter in voters:
            voter.start()
        check(int(term_of(leader_of(voters, 60))) > highest, "the term after the restore")
        for voter in voters[1:]:
            voter.kill()
        wait_until(lambda: voters[0].cli("voters", "recover", voters[0].name).returncode == 0, 60, "the recovery")
        highest = int(term_of(leader_of(voters[:1], 60)))


@case(budget=60)
def concurrent_requests_for_a_new_kept_hold_all_succeed(run):
    leader = leader_of(start_voters(run, 1))
    with concurrent.futures.ThreadPoolExecutor(4) as pool:
        outcomes = list(pool.map(
            lambda _: leader.cli("lock", "new", "--keep", "--", "printenv", "MUSTER_LOCK_TOKEN", timeout=40), range(4)))
    check_equal(len({done.stdout for done in outcomes if done.returncode == 0}), 4, f"the tokens of {outcomes}")


@case(budget=90)
def doctor_reports_a_reverted_voter(run):
    voters = start_voters(run, 3)
    leader = leader_of(voters)
    follower, other = (voter for voter in voters if voter is not leader)
    state = f"{directory_of(follower)}/election.state"
    shutil.copy(state, f"{run.directory}/snapshot")
    other.send_signal(signal.SIGSTOP)  # The claim then needs the follower's acknowledgement.
    check(runs_job(leader), "the first run")
    other.send_signal(signal.SIGCONT)
    wait_until(lambda: leader.json("leader")["reachable"] == 3, 20, "all voters")
    follower.kill()
    shutil.copy(f"{run.directory}/snapshot", state)
    follower.start()
    found = wait_until(lambda: losses(leader), 20, "the report")
    check(f"voter {follower.name} has lost changes" in found[0]["evidence"], found)

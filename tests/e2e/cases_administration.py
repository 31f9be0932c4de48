"""Routine commands report what they have done, and undo no decision silently."""
import os
import pathlib
import signal
import subprocess

from cases_backup import back_up, restore
from cases_hosts import names, new_agents, restart, states
from cases_stored_files import findings
from harness.agents import BINARIES
from harness.cases import case
from harness.enrolment import Admin, data_of, form_enrolled, succeeds
from harness.machine import Clock
from harness.services import call
from harness.waiting import check, check_equal, holds_for, wait_until


@case(budget=120, needs="muster")
def an_eviction_survives_a_restore_and_is_undone_only_on_request(run):
    first, second = new_agents(run.cluster(), 2, rpc=False)
    admin = form_enrolled([first, second])
    backup = back_up(first)
    admin.run(first, "evict", second.name, "--yes")
    check("was evicted" in succeeds(first, "explain", second.name).stdout, "the explanation")
    check_equal(second.wait_ended(60), 3, "the exit code of the evicted agent")

    first.kill()
    for _ in range(2):
        check("repeat those evictions" in restore(first, backup).stdout, "the advice of the restore")
    check_equal(list(states(restart(first.start()))), [first.name], "the hosts after the restore")

    check_equal(admin.run(first, "invite", second.name, "--unless-evicted", code=1).stdout, "", "the refused identity")
    check_equal(admin.run(first, "invite", "new", "--unless-evicted").stderr, "", "the invitation of a new host")
    refused = admin.run(first, "invite", second.name, code=1)
    check(not refused.stdout and "add --readmit" in refused.stderr, f"the refusal: {refused}")
    check(second.name not in states(first), "the refused invitation has listed the host")
    identity = admin.run(first, "invite", second.name, "--readmit").stdout
    check_equal(admin.run(first, "invite", second.name).stdout, identity, "a repeated invitation")
    check("host-readmitted" in succeeds(first, "history", "--format=json").stdout, "the history")


@case(budget=120, needs="muster")
def a_host_that_was_left_out_of_a_new_list_can_be_evicted(run):
    stolen, other = new_agents(run.cluster(), 2, rpc=False)
    form_enrolled([stolen, other])
    wait_until((data_of(other) / "keyring").exists, 30, "the stored key, which init reads")
    admin = Admin(other, "--force")
    succeeds(restart(other), "wait", "--members=2", "--timeout=60s")
    admin.run(other, "evict", "misspelled", code=1)
    admin.run(other, "evict", stolen.name)
    wait_until(lambda: list(other.table()) == [other.name], 30, "the removal")
    admin = Admin(other, "--force")
    refused = admin.run(restart(other), "invite", stolen.name, "--unless-evicted", code=1)
    check("was evicted" in refused.stderr, refused.stderr)


@case(budget=90, needs="muster")
def a_write_names_stopped_hosts_and_counts_its_copies(run):
    first, second = new_agents(run.cluster(), 2, rpc=False)
    form_enrolled([first, second])
    written = first.json("kv", "put", "release", "-", "--wait", input="v1\n")
    check_equal((written["stopped"], written["copies"]), ([], 2), "with both hosts")
    check_equal(succeeds(second, "render", "-", input="<{{kv.release}}>").stdout, "<v1>", "the piped value")
    second.terminate()
    wait_until(lambda: names(first, "left") == [second.name], 30, "the leave")
    written = first.json("kv", "put", "release", "v2", "--wait")
    check_equal((written["stopped"], written["copies"]), ([second.name], 1), "with one host")


@case(budget=90, needs="muster")
def doctor_says_how_to_apply_a_new_election_timing(run):
    agent = run.cluster().add("muster", data=True, config="", extra=["--voter", "--expect=1"]).start()
    succeeds(agent, "wait", "--leader", "--timeout=60s")
    pathlib.Path(agent.config).write_text('election.timing = "steady"\n')
    succeeds(restart(agent), "wait", "--leader", "--timeout=60s")
    check("muster voters lease 5s --forward" in findings(agent), findings(agent))
    check("150ms to 15s" in succeeds(agent, "voters", "lease", "1m", code=1).stderr, "the limit")
    succeeds(agent, "voters", "lease", "5s", "--forward")
    wait_until(lambda: agent.json("leader")["lease_ms"] > 800, 30, "the longer lease")
    check("election.timing" not in findings(agent), findings(agent))


@case(budget=90, needs="muster")
def heartbeats_are_not_written_but_survive_a_planned_restart(run):
    config = '[[provide]]\nname = "web"\nport = 80\ncheck = "ttl"\nttl = "1m"\n'
    agent = run.cluster().add("muster", data=True, config=config).start()
    writes = []

    def last_heartbeats_wrote_nothing():
        succeeds(agent, "service", "pass", "web")
        holds_for(agent.answers, 1, "the agent")
        writes.append((data_of(agent) / "state.db-wal").stat().st_mtime_ns)
        return writes[-5:] == [writes[-1]] * 5

    wait_until(last_heartbeats_wrote_nothing, 40, "five heartbeats without a write")
    succeeds(restart(agent), "wait", "--service=web", "--timeout=15s")


@case(needs="muster")
def a_closed_standard_error_does_not_kill_the_command(run):
    reader, writer = os.pipe()
    os.close(reader)
    done = subprocess.run([BINARIES["muster"], f"--api={run.directory}/none", "members"], stderr=writer, timeout=30)
    os.close(writer)
    check(done.returncode not in (0, -signal.SIGPIPE), f"the exit code {done.returncode}")


@case(budget=90, needs="muster")
def a_restart_keeps_the_versions_of_settings(run):
    first, second = run.cluster().form("muster", "muster", data=True)
    for agent in (first, second):
        succeeds(agent, "kv", "put", agent.name, "value", "--wait")
    before = call(first, "kv-list")["Entries"]
    check_equal(call(restart(first), "kv-list")["Entries"], before, "the entries")
    succeeds(first, "kv", "put", first.name, "changed")
    check(call(first, "kv-list")["Entries"][0]["Version"] > before[0]["Version"], "the version after a write")


@case(budget=60, needs="muster")
def doctor_reports_a_setting_that_is_dated_in_the_future(run):
    agent = run.cluster().add("muster", data=True)
    clock = Clock(agent)
    clock.step(86400)
    succeeds(agent.start(), "kv", "put", "release", "v1")
    check("future" not in findings(agent), findings(agent))
    clock.step(0)
    check("dated in the future: release" in findings(restart(agent)), findings(agent))

"""Commands, hooks and doctor report what really happened."""
import re
import socket
import subprocess
from pathlib import Path

from cases_leader import asked, leader_of, voters_of
from harness.agents import BINARIES, run_in
from harness.cases import case
from harness.recorder import Recorder, hook
from harness.waiting import check, check_equal, holds_for, wait_until


def add_encrypted(cluster):
    agent = cluster.add("muster")
    keyring = Path(cluster.directory, f"{agent.name}.keyring")
    keyring.touch(0o600)
    keyring.write_text('["AAECAwQFBgcICQoLDA0ODw=="]')
    agent.extra.append(f"--keyring={keyring}")
    return agent


@case()
def a_port_check_is_no_evidence_about_keys_but_a_host_without_a_key_is(run):
    cluster = run.cluster()
    agent = add_encrypted(cluster).start()
    with socket.socket(type=socket.SOCK_DGRAM) as sender:
        for size in (1, 28):
            sender.sendto(b"X" * size, (agent.ip, 7946))
        wait_until(lambda: agent.rejected()["decrypt"] == 2, 10, "two rejected datagrams")
        agent.wait_for_log("too short to be encrypted gossip")
        check("decrypted" not in agent.cli("doctor").stdout + agent.log(), "a port check was blamed on a key")
        sender.sendto(b"X" * 29, (agent.ip, 7946))
        wait_until(lambda: "cannot be decrypted" in agent.cli("doctor").stdout, 10, "a finding for a longer datagram")
    stranger = cluster.add("muster").start()
    check(stranger.cli("join", agent.ip).returncode != 0, "a host without a key has joined")
    wait_until(lambda: f"packets from {stranger.ip} " in agent.cli("doctor").stdout, 10, "a finding for that host")


@case()
def commands_that_follow_events_do_not_hold_up_a_query(run):
    cluster = run.cluster()
    agent = cluster.add("muster", data=True).start()
    commands = (["wait", "--members=2", "--timeout=1m"], ["members", "--watch"], ["history", "--watch"])
    muster = [BINARIES["muster"], f"--api={agent.socket}"]
    followers = [subprocess.Popen([*muster, *words], stdout=subprocess.PIPE, text=True) for words in commands]
    try:
        for follower in followers[1:]:
            follower.stdout.readline()  # each subscribes before it prints
        # A query that waited for one of them would outlast the command's own time limit.
        done = agent.cli("query", "load", "--timeout=10m", timeout=20)
        check("subscribed client" not in done.stdout + done.stderr, f"the result: {done}")
        other = cluster.add("muster").start(agent)
        check_equal(followers[0].wait(20), 0, "the exit code of wait")
        for follower in followers[1:]:
            check(any(other.name in line for line in follower.stdout), f"{follower.args} missed the join")
    finally:
        for follower in followers:
            follower.kill()
            follower.communicate()


@case()
def wait_follows_a_serf_agent(run):
    cluster = run.cluster()
    serf = cluster.add("serf").start()
    done = run_in(None, BINARIES["muster"], f"--rpc-addr={serf.rpc_ip}:7373", "wait", "--members=2", "--timeout=600ms")
    check(done.returncode == 3 and "1 of 2 members" in done.stdout, f"the result: {done}")


@case()
def the_command_that_drain_suggests_works_for_any_name(run):
    cluster = run.cluster()
    here = cluster.add("muster").start()
    for name in ("it's $(echo web) 1", "-x"):
        there = cluster.add("muster")
        there.name = name
        there.start(here)
        wait_until(lambda: name in here.table(), 20, "the join")
        suggested = re.search("`muster (.*)`", here.cli("drain", "on", f"--member={name}").stdout)[1]
        done = run_in(None, "bash", "-c", f'"$0" "$1" {suggested}', BINARIES["muster"], f"--api={here.socket}")
        check_equal(done.returncode, 0, f"the exit code of {suggested}: {done.stderr}")
        check_equal(there.cli("drain", "status").returncode, 4, "the exit code of drain status")


@case()
def render_warns_of_a_repeated_tag_key(run):
    agent = run.cluster().add("muster", tags={"role": "web"}).start()
    template = Path(run.directory, "names.mustache")
    template.write_text("{{#members}}{{name}}{{/members}}")
    done = agent.cli("render", str(template), "--tag", "role=web", "--tag", "role=db")
    check_equal((done.returncode, done.stdout), (0, agent.name), "the result")
    check("--tag 'role=web|db'" in done.stderr, f"the warning: {done.stderr}")


@case(budget=180, needs="root")
def leave_for_good_warns_unless_a_spare_has_taken_over(run):
    _, _, agents = voters_of(run, 3, others=1)
    leader = leader_of(agents[:3])
    spare = agents[3]
    spare.leave()
    spare.extra += ["--voter", "--expect=3"]
    spare.start(leader)
    first, second = (agent for agent in agents[:3] if agent is not leader)

    def leave(agent):
        done = agent.cli("leave", "--for-good", timeout=30)
        check_equal((done.returncode, done.stdout), (0, "left the cluster; the agent is exiting\n"), "the result")
        agent.status = "left"
        return done.stderr

    # A spare is ready when the leader has seen it for 30 s.
    holds_for(lambda: len(asked(leader, "leader")[1]["voters"]) == 3, 35, "three voters")
    check_equal(leave(first), "", "the warning of a voter that was replaced")
    check_equal(leader.cli("wait", "--voters=3", "--timeout=15s").returncode, 0, "wait after the replacement")
    warning = leave(second)
    check(f"{second.name} is still a voter" in warning and "muster wait --voters 3" in warning, warning)
    check_equal(leader.cli("wait", "--voters=3", "--timeout=0s").returncode, 3, "wait without a spare")


@case(budget=120)
def a_quorum_hook_on_a_non_voter_runs_while_a_majority_is_up(run):
    cluster = run.cluster()
    recorder = Recorder(run.directory)
    voters = [cluster.add("muster", data=True, extra=["--voter", "--expect=3"]) for _ in range(3)]
    config = hook("record", "member-leave, user:deploy", run=recorder.words, only="quorum")
    worker = cluster.add("muster", data=True, config=config)
    for agent in (*voters, worker):
        agent.start(*(() if agent is voters[0] else voters[:1]))
    leader = leader_of(voters)
    first, second = (agent for agent in voters if agent is not leader)

    def await_voters():
        check_equal(leader.cli("wait", "--members=4", "--voters=3", "--timeout=15s").returncode, 0, "wait")

    await_voters()
    first.leave()
    wait_until(lambda: len(recorder.calls()) == 1, 20, "the call for the first leave")
    wait_until(lambda: asked(worker, "leader")[1]["reachable"] == 2, 20, "a lookup that lacks that voter")
    first.start(leader)
    await_voters()
    second.leave()
    wait_until(lambda: len(recorder.calls()) == 2, 20, "the call for the second leave")
    wait_until(lambda: asked(worker, "leader")[1]["reachable"] == 2, 20, "a lookup that lacks that voter")
    first.kill()
    wait_until(lambda: asked(worker, "leader")[1]["reachable"] < 2, 20, "a lookup without a majority")
    leader.cli("event", "deploy")
    wait_until(lambda: worker.json("hooks", "status")["skipped"] == 1, 20, "a skip without a majority")
    check_equal(len(recorder.calls()), 2, "the number of calls")

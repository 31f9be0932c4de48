"""A host acts only while its cluster counts it, and a reboot never takes it out (docs/internals/start.md)."""
import signal
import time
from pathlib import Path

from cases_clients import muster
from cases_hosts import new_agents, wait_for_members
from cases_service_restarts import edit_state
from cases_starts import muster_mine
from harness.agents import run_in
from harness.background import Background
from harness.cases import case
from harness.enrolment import data_of, form_enrolled, succeeds
from harness.journal import history
from harness.recorder import hook
from harness.services import provide, report, states, wait_for_states
from harness.waiting import check, check_equal, holds_for, wait_until
from harness.world import World


@case(budget=120, needs="muster")
def an_evicted_agent_exits_with_3_until_it_is_readmitted(run):
    pages = Path(run.directory, "pages")
    config = hook("page", "member-failed", shell=f"echo $MUSTER_MEMBER >>{pages}")
    first, evicted = agents = new_agents(run.cluster(), 2, profile="lan", config=config)
    admin = form_enrolled(agents)
    admin.run(first, "evict", evicted.name)
    check_equal(evicted.wait_ended(60), 3, "the exit code")
    check(not pages.exists() or first.name not in pages.read_text(), "the evicted host has paged")
    first.terminate(signal.SIGUSR1)
    done = run_in(None, *evicted.command([]))
    check_equal(done.returncode, 3, "the exit code of a start without any peer")
    check("Readmit a host" in done.stderr, done.stderr)
    admin.enrol(first.start(), evicted, "--force").start()
    wait_for_members(agents)


@case(budget=150, needs="muster")
def a_former_voter_sets_its_votes_aside_and_grants_no_held_lock(run):
    cluster = run.cluster()
    leader, host = new_agents(cluster, 2, extra=["--voter", "--expect=1"])
    admin = form_enrolled([leader])
    form_enrolled([host])
    succeeds(host, "lock", "trial", "--", "true")
    holder = Background.muster(run, leader, "lock", "db", "--", "sleep", "600")
    wait_until(lambda: '"db"' in leader.cli("locks", "--json").stdout, 60, "the lock")
    host.terminate(signal.SIGUSR1)
    votes = (data_of(host) / "election.state").read_bytes()
    host.extra = []
    admin.enrol(leader, host, "--force")
    for _ in range(2):
        succeeds(host.start(), "wait", "--members=2", "--leader", "--timeout=60s")
        check(host.cli("lock", "db", "--wait=3s", "--", "true").returncode != 0, "the held lock was granted")
        succeeds(host, "lock", "free", "--", "true")
        host.terminate(signal.SIGUSR1)
    check_equal(holder.process.poll(), None, "the holder's exit code")
    copies = [path.read_bytes() for path in data_of(host).glob("election.state.former-*")]
    check(copies == [votes], "the copy of the votes")
    check("has lost its voter id" not in host.log(), "the votes are reported as lost")


@case(budget=120, needs="muster")
def a_joined_host_returns_after_a_stop_but_not_after_a_leave(run):
    first, joined = agents = [agent.start() for agent in new_agents(run.cluster(), 2)]
    succeeds(joined, "join", first.ip)
    joined.terminate()
    joined.start()
    wait_for_members(agents)
    joined.leave()
    for _ in range(2):
        joined.start()
        holds_for(lambda: list(joined.table()) == [joined.name], 2, "the host has rejoined")
        joined.terminate()


@case(budget=120, needs="muster")
def a_new_container_keeps_the_results_of_checks_only_after_a_planned_restart(run):
    agent = run.cluster().add("muster", data=True, config=provide("web", 80, check="ttl", ttl="1h")).start()
    instance = f"web@{agent.name}"
    stops = ((signal.SIGUSR1, 0, "healthy"), (signal.SIGUSR1, 11, "down"), (signal.SIGKILL, 0, "down"),
             (signal.SIGTERM, 0, "down"))
    for starts, (stop, absence, state) in enumerate(stops, 1):
        # A run that is killed before it has recorded its start leaves the planned restart in force.
        wait_until(lambda: [row["event"] for row in history(agent)].count("start") == starts, 20, "the recorded start")
        report(agent, "web", True)
        wait_for_states(agent, {instance: "healthy"})
        agent.terminate(stop)
        edit_state(agent, "REPLACE INTO network_id SELECT 1, incarnation, 'another' FROM seeds")
        time.sleep(absence)
        agent.start()
        wait_until(lambda: instance in states(agent), 20, "the instance")
        check_equal(states(agent)[instance], state, f"the state {absence} s after {stop.name}")


@case(budget=90, needs="root")
def a_first_host_whose_only_seed_is_its_address_behind_nat_leads(run):
    host = run.closing(World(1)).hosts[0]
    agent = run.cluster().add("muster", host=host)
    public = agent.ip.rpartition(".")[0] + ".101"
    rules = ("add table ip nat; add chain ip nat out { type nat hook output priority 0; }; "
             f"add rule ip nat out ip daddr {public} dnat to {agent.ip}")
    check_equal(run_in(agent.namespace, "nft", rules).returncode, 0, "the exit code of nft")
    succeeds(agent.start(public), "wait", "--leader", "--ring-agreed", "--timeout=60s")


@case(budget=150, needs="muster")
def the_clients_keep_their_keys_through_a_restart_and_drop_them_without_the_agent(run):
    agent, other = run.cluster().form("muster", "muster", data=True, profile="lan")
    succeeds(agent, "wait", "--members=2", "--ring-agreed", "--timeout=60s")
    keys = [f"user:{number}" for number in range(50)]
    with muster.LiveRing(path=agent.socket) as live:
        wait_until(lambda: {live.now().owner(key) for key in keys} == {agent.name, other.name}, 30, "two owners")
        both = live.now()
        agent.terminate(signal.SIGUSR1)
        agent.start()
        check_equal(live.changed(both, 8), None, "the ring after a quick restart")
        agent.kill()
        alone = live.changed(both, 30)
        check_equal({alone.owner(key) for key in keys}, {other.name}, "the owners without the agent")
        wait_until(lambda: other.json("ring", "show")["fingerprint"] == alone.fingerprint, 60, "the peer's ring")
        check_equal(muster_mine(agent), 4, "the answer of muster_mine")
        agent.start()
        wait_until(lambda: live.now().fingerprint == both.fingerprint, 60, "the ring after the agent's return")


@case(budget=90, needs="muster")
def a_live_ring_finds_an_agent_that_returns_shortly_before_the_limit(run):
    agent = run.cluster().add("muster").start()
    with muster.LiveRing(path=agent.socket) as live:
        wait_until(lambda: live.now().is_mine("key"), 30, "the ring")
        before, stopped_at = live.now(), time.monotonic()
        agent.kill()
        time.sleep(3.3)  # a backoff that kept doubling would next try after 5 s
        agent.start()
        was_in_time = time.monotonic() - stopped_at < 4
        changed = live.changed(before, 3)
        check(changed is None or not was_in_time, "the ring has dropped this host")

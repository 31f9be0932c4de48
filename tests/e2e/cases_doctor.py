"""`muster doctor` names each job that an agent cannot do and each loss of redundancy, with the real reason."""
from pathlib import Path

from cases_leader import asked, host_of, leader_of, voters_of
from cases_story import findings, finds
from harness.cases import case
from harness.journal import warned
from harness.machine import Clock, Disk, Syncs
from harness.waiting import check, check_equal, holds_for, wait_until


def diagnosed(agent, finding, evidence=""):
    wait_until(lambda: any(evidence in each["evidence"] for each in finds(agent, finding)), 60,
               lambda: f"'{finding}' with '{evidence}' on {agent}: {findings(agent)}", every=0.5)


def election_findings(*agents):
    return [each for agent in agents for each in findings(agent)
            if "vote" in each["finding"] or "leader" in each["finding"]]


def wait_until_cleared(*agents):
    wait_until(lambda: not election_findings(*agents), 60,
               lambda: f"the end of {election_findings(*agents)}", every=0.5)


def wait_for_three_voters(agent):
    check_equal(agent.cli("wait", "--leader", "--voters=3", "--timeout=30s", timeout=40).returncode, 0, "all voters")


def add_voter(cluster, expect, **options):
    return cluster.add("muster", data=True, extra=["--voter", f"--expect={expect}"], **options)


@case(budget=240, needs="root")
def doctor_names_a_dead_voter_and_a_lost_majority_on_every_member(run):
    world, _, agents = voters_of(run, 3, others=1)
    leader = leader_of(agents[:3])
    follower, dead, plain = (agent for agent in agents if agent is not leader)
    dead.kill()
    wait_until(lambda: leader.table()[dead.name][2] == "failed", 60, "the failure")
    check(finds(leader, "one more failure loses the quorum"), "the leader reports a failed voter at once")
    for agent in (leader, follower, plain):
        diagnosed(agent, "1 voter is unreachable", f"{dead.name} (failed)")
    world.cut([host_of(world, follower)], [host_of(world, agent) for agent in (leader, plain)])
    for agent in (leader, plain):
        diagnosed(agent, "too many voters are unreachable", f"{follower.name} (failed)")
    world.heal()
    dead.start(leader)
    wait_until_cleared(*agents)


@case(budget=180, needs="root")
def doctor_is_silent_through_a_rolling_restart_and_reports_voters_that_do_not_respond(run):
    world, _, agents = voters_of(run, 3, others=1)
    for agent in agents[:3]:
        wait_for_three_voters(agent)
        agent.kill()
        agent.start()
        holds_for(lambda: not election_findings(*agents), 9,
                  lambda: f"a false alarm: {election_findings(*agents)}", every=1)
    host_of(world, agents[3]).run("nft", "add", "rule", "inet", "faults", "arriving", "meta", "l4proto", "udp", "drop")
    diagnosed(agents[3], "finds no leader", "no voter responds")


@case(budget=150)
def doctor_says_why_the_voters_do_not_bootstrap(run):
    cluster = run.cluster()
    seed = cluster.add("muster")
    single = add_voter(cluster, 1).start(seed)
    early = add_voter(cluster, 3).start()
    witness = add_voter(cluster, 2, config="election.priority = 0\n").start()
    add_voter(cluster, 2, config="election.priority = 0\n").start(witness)
    check("join a seed" in asked(single, "leader")[1]["reason"], "muster leader gives the reason")
    diagnosed(single, "a seed could not be joined", seed.ip)
    diagnosed(single, "not bootstrapped", "join a seed")
    diagnosed(early, "not bootstrapped", "1 of 3 voters are present")
    diagnosed(witness, "not bootstrapped", "priority 0")
    seed.start(single)
    leader_of([single])
    check_equal(election_findings(single), [], "the findings of a single voter")
    check_equal(single.cli("voters", "target", "3", timeout=40).returncode, 0, "voters target")
    diagnosed(single, "fewer voters than configured", "1 voter, but its target is 3")


@case(budget=120)
def doctor_says_that_only_witnesses_are_left(run):
    cluster = run.cluster()
    leader = add_voter(cluster, 3).start()
    witnesses = [add_voter(cluster, 3, config="election.priority = 0\n").start(leader) for _ in range(2)]
    wait_for_three_voters(witnesses[0])
    leader.kill()
    diagnosed(witnesses[0], "no reachable voter may lead", leader.name)


@case(budget=150, needs="root")
def doctor_reports_a_voter_whose_disk_is_stalled_or_full(run):
    cluster = run.cluster()
    full, stalled = add_voter(cluster, 1), add_voter(cluster, 1)
    run.closing(Disk(full)).fill()
    diagnosed(full.start(), "does not vote", "election.state")
    syncs = Syncs(stalled)
    leader_of([stalled.start()])
    syncs.hang()
    check(stalled.cli("voters", "target", "3", timeout=60).returncode != 0, "a change that is not stored fails")
    diagnosed(stalled, "cannot store its votes", "stalled")
    reset = stalled.cli("leader", "reset", "--force", timeout=40)
    check("check the disk" in reset.stderr, f"a reset that is not stored fails: {reset}")
    syncs.take(0)
    wait_until(lambda: not finds(stalled, "cannot store"), 30, "the end of the stall")


@case(budget=90)
def doctor_reports_rings_hooks_and_settings_that_cannot_work(run):
    ring = '[[ring]]\nname = "cache"\nreplicas = 2\n'
    hook = '[[hook]]\nname = "page"\non = "user"\nrun = ["true"]\nonly = "quorum"\n'
    cluster = run.cluster()
    path = Path(run.directory, "doctor.toml")
    path.write_text(ring + hook)
    agent = cluster.add("muster", extra=[f"--config={path}"]).start()
    diagnosed(agent, "hook page can never run", "no voters")
    diagnosed(agent, "ring cache has fewer owners than replicas", "1 live member")
    agent.json("drain", "on")
    diagnosed(agent, "ring cache has no owner", "1 of them drained")
    agent.json("drain", "off")
    cluster.add("muster").start(agent)
    cluster.converge()

    def reload(text):
        path.write_text(text)
        agent.cli("reload")
    reload("nonsense = 1\n")
    diagnosed(agent, "the last reload failed", "nonsense")
    reload('label = "other"\n' + ring)
    diagnosed(agent, "not in effect", "label")
    reload(ring)
    check_equal([each for word in ("ring", "hook", "reload", "settings") for each in finds(agent, word)], [],
                "after the repairs")


@case(budget=120)
def doctor_reports_a_stopped_hook_a_name_conflict_and_a_clock_step(run):
    cluster = run.cluster()
    agent = cluster.add("muster",
                        config='[[hook]]\nname = "page"\non = "user"\nrun = ["false"]\nretries = 0\nqueue = 20\n')
    clock = Clock(agent)
    agent.start()
    for number in range(40):
        agent.rpc.ask("event", {"Name": f"e{number}", "Payload": b"", "Coalesce": False})
    diagnosed(agent, "hook page is stopped", "exit code 1")
    diagnosed(agent, "hook page has missed events", "queue was full")
    peer = cluster.add("muster").start(agent)
    cluster.converge()
    clone = cluster.add("muster", extra=[f"--node={peer.name}"]).start(agent, wait=False)
    diagnosed(agent, f"two hosts use the name {peer.name}", clone.ip)
    clock.step(3600)
    diagnosed(agent, "clock was stepped", "forward")


@case(budget=120)
def doctor_drops_a_name_conflict_when_the_member_moves(run):
    cluster = run.cluster()
    agent, peer = cluster.form("muster", "muster")
    clone = cluster.add("muster", extra=[f"--node={peer.name}"]).start(agent, wait=False)
    diagnosed(agent, "two hosts use the name", clone.ip)
    check("rename one" in agent.cli("explain", peer.name).stdout, "explain reports the conflict too")
    clone.kill()
    clone.status = "forgotten"
    peer.leave()
    peer.move_to(cluster.address())
    peer.start(agent)
    cluster.converge()
    check_equal(finds(agent, "two hosts use the name"), [], "name conflicts")
    check("rename one" not in agent.cli("explain", peer.name).stdout, "explain drops the conflict too")


@case(budget=240)
def doctor_on_a_replacement_reports_the_wait_for_its_name_until_it_is_accepted(run):
    cluster = run.cluster()
    agent, old = cluster.form("muster", "muster")
    old.kill()
    old.status = "forgotten"
    new = cluster.add("muster", extra=[f"--node={old.name}"]).start(agent)
    diagnosed(new, "have not accepted this agent", old.ip)
    check(old.ip in new.cli("explain", old.name).stdout.partition("have not accepted it")[2],
          "explain names the host that holds the name")

    def is_accepted():
        return new.ip in agent.cli("members").stdout

    wait_until(is_accepted, 150, "the replacement's address in the member list", every=0.5)
    wait_until(lambda: not finds(new, "have not accepted this agent"), 30, "the end of the finding", every=0.5)
    check_equal(finds(new, "this agent's name"), [], "name conflicts")
    check("rename one" not in new.cli("explain", old.name).stdout, "explain no longer advises renaming")


@case(budget=60, needs="root")
def a_lack_of_inodes_is_named_only_on_a_disk_that_counts_them(run):
    cluster = run.cluster()
    # The directory and the lock take two inodes. Without a limit, tmpfs reports a total of 0.
    for options, lacks_inodes in (("nr_inodes=2", True), ("nr_inodes=0,ro", False)):
        agent = cluster.add("muster")
        disk = run.closing(Disk(agent))
        Path(disk.directory, "lock").touch()
        disk.remount(options)
        agent.start()
        warning = wait_until(lambda a=agent: warned(a), 20, "a warning about the journal")[0]
        check_equal("no free inodes" in warning, lacks_inodes, f"the cause with {options}: {warning}")

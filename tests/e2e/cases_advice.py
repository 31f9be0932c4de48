"""Messages name the real cause, and their advice is safe to follow."""
from concurrent.futures import ThreadPoolExecutor

from cases_departed_voters import leader_first
from cases_hosts import new_agents
from harness.cases import case
from harness.enrolment import data_of, form_enrolled, identity_of, succeeds
from harness.machine import Disk, Syncs
from harness.waiting import check, check_equal, wait_until
from harness.world import World

VOTER = ["--voter", "--expect=3"]


@case(budget=180, needs="muster")
def the_advice_to_start_a_host_warns_only_about_a_voter_that_a_recovery_may_have_left_out(run):
    cluster = run.cluster()
    survivor, failed, left = voters = new_agents(cluster, 3, rpc=False, extra=VOTER)
    plain, = new_agents(cluster, 1, rpc=False)
    form_enrolled([*voters, plain])
    leader_first(voters)
    left.terminate()
    plain.terminate()
    failed.kill()
    succeeds(survivor, "wait", f"--member={failed.name}=failed", "--timeout=60s")

    def warnings(*command):
        return [line for line in survivor.cli(*command).stdout.splitlines() if "erase its votes" in line]

    for command in ("doctor",), ("doctor", "--all"), ("explain", failed.name):
        check_equal(warnings(*command), [], f"the warnings of {command} before the recovery")
    wait_until(lambda: survivor.cli("voters", "recover", survivor.name).returncode == 0, 60, "the recovery", every=0.5)
    succeeds(survivor, "leader", "--wait", "--timeout=60s")

    names = ", ".join(sorted([failed.name, left.name]))
    check(any(f"if one of {names} was a voter" in line for line in warnings("doctor")), str(warnings("doctor")))
    remedies = warnings("doctor", "--all")
    for agent in failed, left, plain:
        expected = 0 if agent is plain else 1
        count = sum(f"if {agent.name} was a voter" in line for line in remedies)
        check_equal(count, expected, f"the warnings about {agent} in {remedies}")
        check_equal(len(warnings("explain", agent.name)), expected, f"the warnings of explain about {agent}")


@case(budget=120, needs="muster")
def only_a_spare_that_waits_to_lead_is_told_that_it_is_a_spare(run):
    def refusal(agent):
        return succeeds(agent, "run", "--as-leader", "--wait=1s", "--", "true", code=4).stderr

    first, *others, spare = new_agents(run.cluster(), 4, rpc=False, extra=VOTER)
    text = refusal(first.start())
    check("not bootstrapped" in text and "spare" not in text, text)
    for agent in others:
        succeeds(agent.start(), "join", first.ip)
    leader_first([first, *others])
    succeeds(spare.start(), "join", first.ip)
    succeeds(spare, "wait", "--leader", "--timeout=60s")
    text = succeeds(spare, "run", "--as-leader", "--wait=8s", "--", "true", code=4).stderr  # outlasts that lookup
    check("is a spare" in text and "no leader" not in text, text)
    for agent in others:
        agent.kill()
    wait_until(lambda: first.cli("leader").returncode == 4, 30, "the loss of the leader")
    text = refusal(first)
    check("there is no leader" in text and "spare" not in text, text)


@case(budget=120, needs="root")
def the_commands_for_hosts_name_a_closed_tcp_port(run):
    world, cluster = run.closing(World(2)), run.cluster()
    first, second = agents = [cluster.add("muster", host=host, data=True, rpc=False) for host in world.hosts]
    admin = form_enrolled(agents)
    check("TCP" not in succeeds(first, "hosts").stdout + admin.run(first, "keys", "rotate").stdout, "an open port")
    world.hosts[1].run("nft", "add table inet closed; add chain inet closed in { type filter hook input priority 0; };"
                              "add rule inet closed in tcp dport 7946 reject with tcp reset")
    first.terminate()   # It forgets the answers that it has.
    succeeds(first.start(), "wait", f"--member={second.name}=alive", "--timeout=60s")
    admin.invite(first, "unused")
    for text in (succeeds(first, "hosts").stdout, admin.run(first, "evict", "unused", code=1).stderr,
                 admin.run(first, "keys", "rotate", code=1).stderr):
        check("TCP port" in text and "muster doctor --all" in text, text)


@case(budget=90, needs="muster")
def evict_says_to_stop_only_an_agent_that_still_has_the_name(run):
    first, second = agents = new_agents(run.cluster(), 2, rpc=False)
    text = form_enrolled(agents).run(first, "evict", second.name).stdout
    check(f"If an agent still runs as {second.name}, stop it" in text, text)


@case(needs="muster")
def a_lock_without_an_election_advises_removing_the_mode(run):
    cluster = run.cluster()
    for config, is_advised in ('election.mode = "view"\n', True), ("", False):
        text = cluster.add("muster", config=config).start().cli("lock", "x", "--no-wait", "--", "true").stderr
        check("need voters" in text and ("remove the setting election.mode" in text) == is_advised, text)


@case(needs="root")
def the_warning_about_an_open_http_address_names_member_data_and_event_payloads(run):
    world, cluster = run.closing(World(2)), run.cluster()
    for host, is_open in zip(world.hosts, (True, False)):
        agent = cluster.add("muster", host=host, extra=[f"--http-addr={host.ip if is_open else '127.0.0.1'}"]).start()
        agent.wait_for_log("serving HTTP")
        agent.terminate()
        check_equal("member data and event payloads" in agent.log(), is_open, f"the warning in {agent.log()}")


@case(budget=60, needs=("muster", "root"))
def invite_fails_while_no_host_can_store_the_list(run):
    agent = run.cluster().add("muster")
    disk = run.closing(Disk(agent, "2m"))
    invite = ("invite", "newcomer", f"--admin-key={form_enrolled([agent]).key}")
    disk.fill()
    refused = succeeds(agent, *invite, code=1)
    check(not refused.stdout and "no host has stored" in refused.stderr, f"the refusal: {refused}")
    disk.free()
    wait_until(lambda: agent.cli(*invite).returncode == 0, 40, "an invitation once there is room")


@case(budget=60, needs="muster")
def a_repeated_invitation_waits_while_another_one_is_stored(run):
    agent = run.cluster().add("muster")
    syncs = Syncs(agent)
    admin = form_enrolled([agent])
    identity = admin.invite(agent, "listed")
    syncs.take(1)
    with ThreadPoolExecutor() as pool:
        other = pool.submit(admin.invite, agent, "newcomer")
        wait_until(lambda: "saving" in agent.cli("hosts").stdout, 10, "the write of the list")
        check_equal(admin.invite(agent, "listed"), identity, "the repeated invitation")
        other.result()
    syncs.take(0)


@case(budget=60, needs=("muster", "root"))
def init_on_a_full_disk_replaces_no_file_and_its_repeat_keeps_the_evictions(run):
    agent = run.cluster().add("muster")
    disk = run.closing(Disk(agent, "2m"))
    admin = form_enrolled([agent])
    admin.invite(agent, "stolen")
    admin.run(agent, "evict", "stolen")
    files = (admin.key, identity_of(agent), data_of(agent) / "hosts")
    init = ("init", "--force", f"--admin-key={files[0]}", f"--identity={files[1]}", f"--data-dir={data_of(agent)}")

    def contents():
        return {each: each.read_bytes() for file in files for each in file.parent.glob(file.name + "*")}

    before = contents()
    disk.fill()
    check("No space" in succeeds(agent, *init, code=1).stderr, "the reason")
    check_equal(contents(), before, "the files after the failure")
    disk.free()
    succeeds(agent, *init)
    check(all(file.read_bytes() != before[file] for file in files), "the repeat replaces all three files")
    agent.terminate()
    refused = admin.run(agent.start(), "invite", "stolen", "--unless-evicted", code=1)
    check("was evicted" in refused.stderr, f"the refusal: {refused}")


@case(needs="muster")
def the_refusal_of_a_large_query_names_its_setting(run):
    agent = run.cluster().add("muster").start()
    refused = succeeds(agent, "query", "size", "x" * 1100, code=1)
    check("1024 bytes (see cluster.query_size_limit)" in refused.stderr, f"the refusal: {refused}")

"""Inviting and evicting hosts: `muster init`, `invite`, `enrol`, `hosts` and `evict`."""
import base64
import concurrent.futures
import json
import os
import shutil
import signal

from cases_http import answer
from cases_member_data import wait_for_finding
from harness.agents import run_in
from harness.background import Background
from harness.cases import case
from harness.enrolment import Admin, data_of, form_enrolled, identity_of, succeeds
from harness.waiting import check, check_equal, holds_for, wait_until
from harness.world import World


def new_agents(cluster, count, **options):
    return [cluster.add("muster", data=True, **options) for _ in range(count)]


def states(agent):
    return {host["name"]: host["state"] for host in agent.json("hosts")["hosts"]}


def names(agent, status="alive"):
    return sorted(name for name, member in agent.table().items() if member[2] == status)


def wait_for_members(agents):
    expected = sorted(agent.name for agent in agents)
    for agent in agents:
        wait_until(lambda: names(agent) == expected, 40, lambda: f"{expected} on {agent}, not {agent.table()}")


def check_no_failures(agents):
    for agent in agents:
        for other in agents:
            history = agent.cli("history", f"--member={other.name}", "--format=json").stdout
            check("member-failed" not in history, f"{agent} saw {other} fail: {history}")


def restart(agent):
    check_equal(agent.terminate(signal.SIGUSR1), 0, f"the exit code of {agent}")
    return agent.start()


@case(budget=120, needs="muster")
def an_evicted_host_is_shut_out_and_the_others_keep_their_leader_and_lock(run):
    cluster = run.cluster()
    agents = new_agents(cluster, 3, profile="lan", rpc=False, extra=["--voter", "--expect=3"])
    agents += new_agents(cluster, 1, profile="lan", rpc=False)
    admin = form_enrolled(agents)
    *rest, evicted = agents
    first = rest[0]
    succeeds(first, "wait", "--leader", "--timeout=60s")
    term = first.json("leader")["term"]
    holder = Background.muster(run, rest[1], "lock", "work", "--", "sleep", "600")
    wait_until(lambda: first.json("locks")["locks"], 30, "the lock")
    check_equal(set(states(first).values()), {"current"}, "the hosts' states")
    check_equal(first.cli("doctor").returncode, 0, "the exit code of doctor")
    old_key = (data_of(evicted) / "keyring").read_text()

    result = json.loads(admin.run(rest[2], "evict", evicted.name, "--format=json").stdout)
    check_equal((result["waiting"], result["from"] != result["to"]), ([], True), "the outcome")
    for agent in rest:
        wait_until(lambda: evicted.name not in agent.table(), 10, f"the prune on {agent}")
        check(json.loads(old_key)[0] not in (data_of(agent) / "keyring").read_text(), "the old key is stored")
    check_equal((first.json("leader")["term"], holder.process.poll()), (term, None), "the term and the holder")
    check_no_failures(rest)
    check_equal(first.json("keys", "status")["agree"], True, "keys status")

    check_equal(evicted.wait_ended(60), 3, "the exit code of the evicted agent")
    check("already evicted" in admin.run(first, "evict", evicted.name).stdout, "a repeated eviction")
    before = identity_of(evicted).read_text()
    error = succeeds(evicted, "enrol", "--force", f"--identity={identity_of(evicted)}", input=before, code=1).stderr
    check("was evicted" in error, error)
    admin.enrol(first, evicted, "--force").start()
    wait_for_members(agents)
    secrets = [admin.key.read_text().strip(), before.strip(), json.loads(old_key)[0]]
    for agent in agents:
        text = agent.log() + agent.cli("history").stdout + agent.cli("config").stdout
        check(not any(secret in text for secret in secrets), f"a secret is visible on {agent}")


@case(budget=120, needs="muster")
def a_host_that_missed_key_changes_catches_up_even_without_its_disk(run):
    first, second, absent = agents = new_agents(run.cluster(), 3)
    admin = form_enrolled(agents)
    absent.kill()
    succeeds(first, "wait", f"--member={absent.name}=failed", "--timeout=60s")
    for via in (second, first):
        check(f"not confirmed by {absent.name}" in admin.run(via, "keys", "rotate", code=3).stdout, "the report")
    wait_for_finding(first, f"hosts lack the current key: {absent.name}")
    check(f"without the current key: {absent.name}" in first.cli("top", "--once").stdout, "top")
    succeeds(first, "keys", "status", code=4)
    absent.start()
    wait_for_members(agents)
    absent.kill()
    absent.data = False
    absent.start()
    wait_until(lambda: set(states(absent).values()) == {"current"}, 30, "the list on a host without a disk")
    check_equal(absent.json("hosts")["key_changes"], 2, "the number of key changes")


@case(needs="muster")
def bad_identities_and_keys_are_refused_and_nothing_is_overwritten(run):
    cluster = run.cluster()
    first, second, other = new_agents(cluster, 3)
    admin = form_enrolled([first, second])
    other_admin = form_enrolled([other])
    line, path = identity_of(second).read_text(), identity_of(second)
    for text, error in (("", "empty"), (line[:-9], "truncated"), (admin.key.read_text(), "not an identity"),
                        (admin.invite(first, "third"), "--force"), ("x" * 5000, "more than")):
        stderr = succeeds(second, "enroll", f"--identity={path}", input=text, code=1).stderr
        check(error in stderr and line[20:60] not in stderr, stderr)
    check_equal((path.read_text(), path.stat().st_mode & 0o777), (line, 0o600), "the identity")
    repeated = second.json("enrol", f"--identity={path}", input=admin.invite(first, second.name).replace("\n", "\r\n"))
    check_equal(repeated["changed"], False, "a repeated enrolment")

    key = admin.key.read_text()
    succeeds(first, "init", f"--admin-key={admin.key}", f"--identity={identity_of(first)}",
             f"--data-dir={data_of(first)}", code=1)
    check_equal(admin.key.read_text(), key, "the admin key after a second init")
    check("not this cluster's" in other_admin.run(first, "invite", "n9", code=1).stderr, "another admin key")
    succeeds(second, "invite", "from-stdin", "--admin-key=-", input=key)
    check("another member" in admin.run(first, "evict", first.name, code=1).stderr, "evicting itself")
    check("ever invited" in admin.run(first, "evict", "typo", code=1).stderr, "an unknown name")
    for arguments in (("list",), ("install", base64.b64encode(os.urandom(32)).decode())):
        check("host list" in succeeds(first, "keys", *arguments, code=1).stderr, "Serf's key commands")

    second.terminate()
    second.extra = []
    done = run_in(None, *second.command([]))
    check(done.returncode == 1 and "identity is missing" in done.stderr, done.stderr)
    remedies = ["systemctl start musterd", "--identity", "muster invite", "delete"]
    check_equal(sorted(remedies, key=done.stderr.index), remedies, "the order of the remedies")
    (data_of(second) / "keyring").unlink()  # The first host has none until it invites another.
    done = run_in(None, *second.command([]))
    check(done.returncode == 2 and remedies[0] in done.stderr and "unencrypted" not in done.stderr, done.stderr)
    admin.use_identity(second)
    second.start()


@case(needs="muster")
def simultaneous_invitations_on_two_hosts_are_all_listed(run):
    agents = new_agents(run.cluster(), 2)
    admin = form_enrolled(agents)
    invited = [f"host-{number}" for number in range(6)]
    with concurrent.futures.ThreadPoolExecutor(len(invited)) as pool:
        list(pool.map(admin.invite, agents * 3, invited))
    for agent in agents:
        check_equal(sorted(set(states(agent)) & set(invited)), invited, f"the list on {agent}")


@case(budget=120, needs="muster")
def simultaneous_evictions_on_two_hosts_both_hold(run):
    agents = new_agents(run.cluster(), 4)
    admin = form_enrolled(agents)

    def evict(via, evicted):
        return via.cli("evict", evicted.name, "--yes", f"--admin-key={admin.key}", timeout=90)

    with concurrent.futures.ThreadPoolExecutor(2) as pool:
        outcomes = list(pool.map(evict, agents[:2], agents[2:]))
    check_equal([each.returncode for each in outcomes], [0, 0], f"the exit codes: {outcomes}")
    wait_for_members(agents[:2])
    check_equal(states(agents[0]), {agent.name: "current" for agent in agents[:2]}, "the list")


@case(budget=150, needs="muster")
def an_encrypted_cluster_enrols_one_host_at_a_time_and_replaces_a_lost_admin_key(run):
    key = base64.b64encode(os.urandom(32)).decode()
    first, *rest = agents = run.cluster().form(*["muster"] * 3, data=True, profile="lan", rpc=False,
                                               config=f'encrypt_key = "{key}"\n')
    admin = Admin(first)
    first.extra.append(f"--http-addr={first.ip}")
    restart(first)
    wait_for_members(agents)
    wait_for_finding(first, "not in the host list", rest[0].name)
    check_equal([host["state"] for host in answer(first, "/v1/hosts").json["hosts"]],
                ["current", "unlisted", "unlisted"], "the states over HTTP")
    check("will cut off" in admin.run(first, "keys", "rotate", code=1).stderr, "a rotation that is too early")
    for agent in rest:
        restart(admin.enrol(first, agent))
        wait_for_members(agents)
    admin.run(first, "keys", "rotate")

    admin = Admin(first, "--force")
    restart(first)
    for agent in rest:
        restart(admin.enrol(first, agent, "--force"))
        wait_for_members(agents)
    admin.run(first, "keys", "rotate")
    check_no_failures(agents)
    check_equal(first.cli("doctor").returncode, 0, f"the exit code of doctor: {first.cli('doctor').stdout}")


@case(budget=90, needs="muster")
def init_on_a_cloned_disk_warns_and_its_advice_gives_a_separate_cluster(run):
    first, second, clone = new_agents(run.cluster(), 3, rpc=False)
    check_equal(form_enrolled([first, second]).warnings, "", "the warnings for a new cluster")
    succeeds(first, "kv", "put", "release", "v1", "--wait")
    second.kill()
    shutil.copytree(data_of(second), data_of(clone), dirs_exist_ok=True)
    shutil.copy(identity_of(second), identity_of(clone))
    warning = Admin(clone, "--force").warnings
    check("will join that cluster" in warning and f"delete everything in {data_of(clone)}" in warning, warning)

    shutil.rmtree(data_of(clone))
    check_equal(Admin(clone, "--force").warnings, "", "the warnings after following the advice")
    succeeds(clone.start(), "kv", "put", "release", "v2")
    succeeds(clone, "join", first.ip, code=1)
    check_equal(list(clone.table()), [clone.name], "the clone's members")
    check_equal(succeeds(first, "kv", "get", "release").stdout.strip(), "v1", "the original setting")


@case(needs="muster")
def init_refuses_a_running_cluster_that_is_not_encrypted(run):
    first, _ = run.cluster().form("muster", "muster", data=True)
    path = identity_of(first)
    error = succeeds(first, "init", f"--admin-key={path}.key", f"--identity={path}", f"--data-dir={data_of(first)}",
                     code=1).stderr
    check("encrypt it first" in error and not path.exists(), error)


@case(budget=150, needs="root")
def a_host_that_is_cut_off_during_an_eviction_keeps_running_and_catches_up(run):
    world, cluster = run.closing(World(4)), run.cluster()
    first, second, cut, evicted = agents = [cluster.add("muster", data=True, host=host) for host in world.hosts]
    admin = Admin(first)
    first.start()
    for agent in agents[1:]:  # `muster enrol` runs outside the hosts' network, where it reaches no seed
        identity_of(agent).write_text(admin.invite(first, agent.name))
        admin.use_identity(agent)
        agent.start()
    wait_for_members(agents)
    world.cut(world.hosts[2:], world.hosts[:2])
    admin.run(first, "evict", evicted.name, "--yes", code=3)
    wait_for_members([cut, evicted])
    world.heal()
    wait_for_members([first, second, cut])
    holds_for(lambda: all(evicted.name not in agent.table() for agent in (first, second)), 3, "the eviction")
    check_equal(states(cut), {agent.name: "current" for agent in agents[:3]}, "the list")

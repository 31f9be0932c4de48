"""The manual's procedures for a lost key, voter or host. Each scene checks the cluster's state at the end.

A procedure with an absent host runs twice, because the members treat a host that has left unlike one that has failed.
"""
import json
import re

from harness.waiting import check, check_equal, holds_for
from recipes import block, paste, scene, text_after

KEYRING = "/var/lib/muster/keyring"
VOTER_FILE = "/etc/muster/conf.d/voter.toml"


def take_down(hosts, name, status):
    hosts.perform(f"{'kill' if status == 'failed' else 'stop'} {name}")
    for other in hosts.names:
        if other != name:
            hosts.until(other, f"muster wait --member {name}={status} --timeout 1s")


def follow(hosts, name, text):
    """Pastes a block that must succeed. The command after `| ssh HOST` runs on that host."""
    if remote := re.fullmatch(r"(.*) \| ssh (\w+) '(.*)'\n", text, re.DOTALL):
        hosts.must(name, f"{remote[1]} > /mnt/piped")
        name, text = remote[2], f"({remote[3]}) < /mnt/piped"
    status, output = paste(hosts, name, text)
    check(status == 0, f"on {name}, this block exited with {status} and printed {output!r}:\n{text}")


def ask(hosts, name, command):
    return json.loads(hosts.must(name, f"muster {command} --json 2> /dev/null"))


def statuses(hosts, name):
    return {member["name"]: member["status"] for member in ask(hosts, name, "members")["members"]}


def keys(hosts, name):
    return json.loads(hosts.must(name, f"cat {KEYRING}"))


def wait_until_all_are_alive(hosts):
    for name in hosts.names:
        hosts.until(name, f"muster wait --members {len(hosts.names)} --timeout 1s")


def check_locked_out(hosts, name):
    """Starts the host's agent, which must be unable to join n1."""
    hosts.perform(f"start {name}")
    check(hosts.run(name, "muster join 10.0.0.1")[0] != 0, f"{name} has joined")
    check(statuses(hosts, "n1").get(name) != "alive", f"n1 lists {name} as alive")


def share_a_keyring(hosts):
    hosts.must("n1", "muster keygen --keyring /mnt/first")
    for name in hosts.names:
        hosts.write(name, "/etc/muster/musterd.toml", 'join = ["10.0.0.1"]\n')
        hosts.must(name, f"install -m 600 /mnt/first {KEYRING}; systemctl start musterd")
    wait_until_all_are_alive(hosts)


def give_the_current_keyring(hosts, name):
    hosts.must("n1", f"cp {KEYRING} /root/keyring")
    hosts.perform(f"copy n1 {name} /root/keyring")
    follow(hosts, name, block("security.md", "Give a host the current keyring"))
    wait_until_all_are_alive(hosts)
    check_equal(keys(hosts, name), keys(hosts, "n1"), f"the keys of {name}")


# ---- A stolen admin key ----

def replace_the_admin_key(hosts, status):
    heading = "If the admin key is lost or stolen"
    hosts.must("n1", "cp muster-admin.key stolen.key")
    take_down(hosts, "n3", status)
    follow(hosts, "n1", block("security.md", heading, "muster init"))
    follow(hosts, "n1", block("security.md", heading, "muster invite"))
    follow(hosts, "n1", block("security.md", heading, "muster evict"))
    check_locked_out(hosts, "n3")
    check_equal(statuses(hosts, "n1"), {"n1": "alive", "n2": "alive"}, "the members")
    check(not set(keys(hosts, "n3")) & set(keys(hosts, "n1")), "n3 has the cluster's key")
    check(hosts.run("n1", "muster invite n9 --admin-key stolen.key")[0] != 0, "the stolen admin key still works")


@scene("place 3 invited")
def a_new_admin_key_locks_out_a_host_that_has_failed(hosts):
    replace_the_admin_key(hosts, "failed")


@scene("place 3 invited")
def a_new_admin_key_locks_out_a_host_that_has_left(hosts):
    replace_the_admin_key(hosts, "left")


# ---- An evicted host whose agent still runs ----

GOSSIP_SECONDS = 5  # A shared setting reaches every member well within this time.


def ignore_eviction(hosts, name):
    """An agent gets the proof of its eviction only by asking for the host list. It can still answer requests."""
    hosts.must(name, "nft 'add table inet deaf; add chain inet deaf out { type filter hook output priority 0; };"
                     " add rule inet deaf out tcp dport 7946 reject with tcp reset'")


def release(hosts, name):
    return hosts.must(name, "muster kv get release").strip()


def check_the_setting_is_kept(hosts, names):
    for name in names:
        hosts.until(name, "muster kv get release")
    holds_for(lambda: all(release(hosts, name) == "v7" for name in names), GOSSIP_SECONDS,
              lambda: f"the hosts have the values {[release(hosts, name) for name in names]}")


@scene("place 3 invited")
def a_host_that_missed_a_new_admin_key_brings_no_setting_of_the_evicted_host(hosts):
    heading = "If the admin key is lost or stolen"
    hosts.must("n1", "muster kv put release v7 --wait")
    take_down(hosts, "n2", "left")
    follow(hosts, "n1", block("security.md", heading, "muster init"))
    follow(hosts, "n1", block("security.md", heading, "muster evict"))
    hosts.must("n3", "muster kv put release forged")
    hosts.perform("start n2")
    hosts.until("n2", "muster kv get release | grep forged")

    # The page either refers to the steps that readmit a host, or leaves the reader with its own.
    readmits = "(#readmit-a-host)" in text_after("security.md", heading).split("\n#")[0]
    steps = block("security.md", "Readmit a host" if readmits else heading, "muster invite")
    follow(hosts, "n1", steps.replace("n3", "n2"))
    for name in ("n1", "n2"):
        hosts.until(name, "muster wait --member n1=alive --member n2=alive --timeout 1s")
    check_the_setting_is_kept(hosts, ("n1", "n2"))
    check_locked_out(hosts, "n3")


@scene("place 3 invited voters")
def a_needed_voter_that_is_readmitted_keeps_its_vote_and_brings_no_setting_of_the_evicted_host(hosts):
    hosts.must("n1", "muster kv put release v7 --wait")
    take_down(hosts, "n2", "left")
    follow(hosts, "n1", block("security.md", "If the admin key is lost or stolen", "muster init"))
    hosts.must("n1", "muster evict n3 --yes")
    hosts.must("n3", "muster kv put release forged")
    hosts.perform("start n2")
    hosts.until("n2", "muster kv get release | grep forged")
    hosts.until("n1", "(muster doctor || true) | grep -A3 'packets from 10.0.0.2' | grep 'Readmit a host'")
    warning = hosts.must("n1", "muster invite n2 > /mnt/n2") + hosts.must("n2", "muster enrol --force < /mnt/n2 2>&1")
    check("admin key" in warning and "Readmit a host" in warning, f"the advice of enrol: {warning}")

    follow(hosts, "n1", block("security.md", "Readmit a host", "/kv").replace("n3", "n2"))
    for name in ("n1", "n2"):
        hosts.until(name, "muster wait --member n1=alive --member n2=alive --leader --timeout 1s")
    check_the_setting_is_kept(hosts, ("n1", "n2"))


@scene("place 3 invited voters")
def a_readmitted_voter_that_reaches_only_the_evicted_host_does_not_fetch_its_settings_again(hosts):
    hosts.write("n2", "/etc/muster/conf.d/encrypt.toml", f'keyring = "{KEYRING}"\n')
    hosts.must("n1", "muster kv put release v7 --wait")
    take_down(hosts, "n2", "left")
    hosts.must("n1", "muster init --force")
    status, error = hosts.run("n1", "muster invite n2")
    check(status == 1 and "restart musterd" in error, f"the advice before the restart: {error}")
    hosts.must("n1", "systemctl restart musterd; muster evict n3 --yes")
    hosts.must("n3", "muster kv put release forged")
    hosts.perform("start n2")
    hosts.until("n2", "muster kv get release | grep forged")

    # The link fails after the enrolment, so n2 starts while it can reach only n3.
    steps = block("security.md", "Readmit a host", "/kv").replace("n3", "n2")
    start = " && systemctl enable --now musterd"
    check(start in steps, f"the steps do not start the agent: {steps}")
    follow(hosts, "n1", steps.replace(start, ""))
    hosts.perform("cut n1")
    hosts.perform("start n2")
    holds_for(lambda: "forged" not in hosts.run("n2", "muster kv get release")[1], GOSSIP_SECONDS,
              "n2 has fetched the evicted host's setting")
    hosts.perform("heal")
    for name in ("n1", "n2"):
        hosts.until(name, "muster wait --member n1=alive --member n2=alive --leader --timeout 1s")
    check_the_setting_is_kept(hosts, ("n1", "n2"))


@scene("place 3 invited")
def a_downgrade_does_not_let_an_evicted_host_back_in(hosts):
    """The evicted n1 is the only seed in n2's identity."""
    hosts.must("n3", "muster kv put release v7 --wait")
    hosts.perform("copy n1 n3 muster-admin.key")
    hosts.until("n3", """muster hosts --json | jq -e 'all(.hosts[]; .state == "current")'""")
    ignore_eviction(hosts, "n1")
    hosts.must("n3", "muster evict n1")
    hosts.must("n1", "muster kv put release forged")

    # At first n2 reaches only n1. Otherwise n3 could be the first to give it a host list.
    hosts.perform("cut n3")
    agent = hosts.must("n2", "cat /run/musterd.pid").strip()
    steps = block("upgrade.md", "Downgrade", "find").replace("--members 3 --leader --voters 3", "--members 2")
    pasted, _ = hosts.begin("n2", steps)
    hosts.until("n2", f"test $(cat /run/musterd.pid) != {agent} && muster info")
    holds_for(lambda: statuses(hosts, "n2").get("n1") != "alive", GOSSIP_SECONDS, "the evicted n1 has joined n2")

    hosts.perform("heal")
    check_equal(pasted.wait(60), 0, "the exit code of the steps")
    check_equal(statuses(hosts, "n2"), {"n2": "alive", "n3": "alive"}, "the members")
    check_the_setting_is_kept(hosts, ("n2", "n3"))


# ---- Two hosts with one name ----

@scene("place 4 invited voters")
def renaming_a_clone_leaves_the_original_its_name_and_vote(hosts):
    heading = "Two hosts have the same name"
    hosts.until("n1", "muster wait --leader --voters 3 --timeout 1s")
    voters = {voter["name"]: voter["id"] for voter in ask(hosts, "n1", "voters list")["voters"]}
    agent = hosts.must("n3", "muster data set owner n3; pgrep -x musterd")

    # The fourth machine becomes a copy of n3's disk.
    hosts.perform("stop n4")
    hosts.must("n1", "muster force-leave --prune n4")
    hosts.perform("pause n3")
    hosts.must("n3", "tar -C / -cf /mnt/disk etc/muster etc/credstore var/lib/muster")
    hosts.perform("go-on n3")
    hosts.must("n4", "rm -r /var/lib/muster/*; tar -C / -xf /mnt/disk; systemctl start musterd")
    hosts.until("n4", "! systemctl is-active musterd && journalctl -u musterd | grep 'name conflict.*exiting'")

    follow(hosts, "n1", block("troubleshoot.md", heading, "muster invite"))
    hosts.perform("copy n1 n4 n4.identity")
    follow(hosts, "n4", block("troubleshoot.md", heading, "muster enrol"))
    wait_until_all_are_alive(hosts)
    hosts.until("n1", "muster wait --leader --voters 3 --timeout 1s")
    listed = {voter["name"]: voter["id"] for voter in ask(hosts, "n1", "voters list")["voters"]}
    check_equal(listed, voters, "the voters")
    check_equal(hosts.must("n3", "pgrep -x musterd"), agent, "the process of n3's agent")
    hosts.must("n1", "muster members --member n3 | grep 10.0.0.3; muster members --member n4 | grep 10.0.0.4")
    check_equal(hosts.run("n4", "muster data get owner")[0], 4, "the exit code of a read of n3's data on the clone")


# ---- A renamed host ----

@scene("place 3 invited")
def hooks_see_the_old_name_leave_before_the_new_one_joins(hosts):
    """In the other order, a hook that keeps a list of addresses would drop the renamed host."""
    heading = "Rename a host"
    hook = '[[hook]]\nname = "log"\non = "member-join, member-leave, member-failed"\n' \
           'shell = "echo $MUSTER_EVENT $MUSTER_MEMBER >> /root/events"\n'
    for name in ("n1", "n2"):
        hosts.write(name, "/etc/muster/conf.d/log.toml", hook)
        hosts.must(name, "muster reload")
    follow(hosts, "n1", block("maintain.md", heading, "muster invite"))
    hosts.perform("copy n1 n3 n4.identity")
    follow(hosts, "n3", block("maintain.md", heading, "muster enrol"))
    follow(hosts, "n1", block("maintain.md", heading, "n4=alive"))
    follow(hosts, "n1", block("maintain.md", heading, "muster evict").replace(" --leader --voters 3", ""))
    for name in ("n1", "n2"):
        hosts.until(name, "grep n3 events && grep n4 events")
        check_equal(hosts.must(name, "cat events").splitlines(), ["member-leave n3", "member-join n4"],
                    f"the events on {name}")


# ---- Old voters return after a recovery ----

OLD_VOTERS = ("n2", "n3")
AFTER_RECOVERY = "Add voters after a recovery"
ELECTION_SECONDS = 15  # Two connected voters elect a leader, or create a set of voters, well within this time.


def recover_on_n1(hosts):
    hosts.until("n1", "muster wait --leader --voters 3 --timeout 1s")
    for name in OLD_VOTERS:
        hosts.perform(f"kill {name}")
    hosts.until("n1", "muster wait --member n2=failed --member n3=failed --timeout 1s")
    follow(hosts, "n1", block("maintain.md", "If the voters are lost permanently", "voters recover"))


def return_without_the_leader(hosts):
    """Prepares the old voters as the page says, and starts both while they can reach only each other."""
    for name in OLD_VOTERS:
        hosts.perform(f"cut {name}")
        hosts.perform(f"start {name}")  # The agent starts at boot.
        follow(hosts, name, block("maintain.md", AFTER_RECOVERY, "systemctl stop"))
    hosts.perform("heal")
    hosts.perform("cut n1")
    for name in OLD_VOTERS:
        follow(hosts, name, block("maintain.md", AFTER_RECOVERY, "systemctl start"))
    for name in OLD_VOTERS:
        hosts.until(name, "muster wait --member n2=alive --member n3=alive --timeout 1s")


def an_old_voter_leads(hosts):
    return any(hosts.run(name, "muster leader --am-i")[0] == 0 for name in OLD_VOTERS)


def add_the_old_voters(hosts):
    hosts.perform("heal")
    hosts.until("n1", """muster voters --json | jq -e '[.spares[] | select(.reachable)] | length == 2'""")
    follow(hosts, "n1", block("maintain.md", AFTER_RECOVERY, "voters add"))


@scene("place 3 invited voters")
def old_voters_that_return_together_elect_no_leader_and_grant_no_lock(hosts):
    work = "exec muster lock work --ttl 60s -- sh -c 'hostname >> /mnt/holders; exec sleep infinity'"
    recover_on_n1(hosts)
    holder, _ = hosts.begin("n1", work)
    hosts.until("n1", "test -s /mnt/holders", 90)  # No lock is granted for a minute.
    for name in OLD_VOTERS:
        hosts.begin(name, work)

    def holders():
        return hosts.must("n1", "cat /mnt/holders").split()

    return_without_the_leader(hosts)
    holds_for(lambda: holders() == ["n1"], ELECTION_SECONDS, lambda: f"the lock was granted to {holders()}")
    check(not an_old_voter_leads(hosts), "there is a second leader")
    add_the_old_voters(hosts)
    hosts.until("n1", "test $(muster locks work | grep -c waiting) = 2")
    check_equal((holders(), holder.poll()), (["n1"], None), "the lock's holders, and the exit code of the first")


@scene("place 3 empty")
def emptied_voters_that_return_together_create_no_second_set(hosts):
    """Their `expect` is as low as their number, as in a cluster that has gained voters since it was formed.

    The hosts use seeds, because emptied hosts with invitations need another member before they can reach each other.
    """
    for name in hosts.names:
        hosts.write(name, "/etc/muster/musterd.toml", 'join = ["10.0.0.1", "10.0.0.2", "10.0.0.3"]\n')
        hosts.write(name, VOTER_FILE, block("leader.md", "Add voters", "voter = true"))
        hosts.perform(f"open {name}")
        hosts.perform(f"start {name}")
    recover_on_n1(hosts)
    for name in OLD_VOTERS:
        hosts.must(name, f"rm -r /var/lib/muster/*; sed -i 's/expect = 3/expect = 2/' {VOTER_FILE}")
    return_without_the_leader(hosts)
    holds_for(lambda: not an_old_voter_leads(hosts), ELECTION_SECONDS, "there is a second leader")
    add_the_old_voters(hosts)


# ---- No voter survives ----

def lose_the_only_voter(hosts, status):
    """Makes n1 the voter, and takes it down. Returns what `muster leader` said on n2 before that."""
    hosts.must("n1", block("maintain.md", "If no voter survives", "voter = true"))
    hosts.until("n2", "muster wait --leader --voters 1 --timeout 1s")
    old = ask(hosts, "n2", "leader")
    take_down(hosts, "n1", status)
    return old


def create_new_voters(hosts, status):
    """n2 was no spare, so it needs no reset. The page's own scene has a spare."""
    heading = "If no voter survives"
    old = lose_the_only_voter(hosts, status)
    follow(hosts, "n2", block("maintain.md", heading, "voter = true"))
    follow(hosts, "n2", block("maintain.md", heading, "force-leave"))
    new = ask(hosts, "n2", "leader")
    check_equal(new["leader"], "n2", "the leader")
    check(new["cluster_id"] != old["cluster_id"] and new["term"] > old["term"], f"the leader was {old}, and is {new}")
    check_equal(statuses(hosts, "n2"), {"n2": "alive"}, "the members")


@scene("place 2 invited")
def a_member_replaces_a_voter_that_has_failed(hosts):
    create_new_voters(hosts, "failed")


@scene("place 2 invited")
def a_member_replaces_a_voter_that_has_left(hosts):
    create_new_voters(hosts, "left")


def start_a_new_voter(hosts, status):
    """With an empty data directory, n3 is a host that never knew the old voter. Returns the old cluster's id."""
    old = lose_the_only_voter(hosts, status)
    hosts.must("n3", "systemctl stop musterd; rm -r /var/lib/muster/*")
    hosts.write("n3", VOTER_FILE, 'voter = true\nexpect = 1\njoin = ["10.0.0.2"]\n')
    hosts.perform("start n3")
    hosts.until("n3", "(muster leader || true) | grep 'voters or spares that n2 lists: n1'")
    holds_for(lambda: hosts.run("n3", "muster leader")[0] != 0, GOSSIP_SECONDS, "n3 has created a second set")
    return old["cluster_id"]


@scene("place 3 invited")
def a_new_voter_waits_for_one_that_has_left_until_it_returns(hosts):
    cluster = start_a_new_voter(hosts, "left")
    hosts.perform("start n1")
    hosts.until("n3", "muster wait --leader --voters 1 --timeout 1s")
    status = ask(hosts, "n3", "leader")
    check_equal((status["leader"], status["cluster_id"]), ("n1", cluster), "the leader and the cluster")


@scene("place 3 invited")
def a_new_voter_waits_for_one_that_has_failed_until_it_is_pruned(hosts):
    """Also checks the page's warning about an old voter that returns afterwards."""
    cluster = start_a_new_voter(hosts, "failed")
    follow(hosts, "n2", block("maintain.md", "If no voter survives", "force-leave"))
    check(ask(hosts, "n3", "leader")["cluster_id"] != cluster, "n3 has the old cluster id")
    hosts.perform("start n1")
    hosts.until("n2", "(muster leader || true) | grep 'conflict with another voter set'")


# ---- The rotation of a shared key ----

def rotate_while_a_host_is_down(hosts, status):
    """Returns the exit code of the page's block. It may install a key for a later --resume, but must not use it."""
    share_a_keyring(hosts)
    first = keys(hosts, "n1")
    take_down(hosts, "n3", status)
    code = paste(hosts, "n1", block("security.md", "Rotate a shared key"))[0]
    now = keys(hosts, "n1")
    check_equal(now if status == "left" else now[:1], first, "the keys")
    return code


@scene("place 3 empty")
def a_rotation_stops_for_a_host_that_has_failed(hosts):
    check_equal(rotate_while_a_host_is_down(hosts, "failed"), 3, "the exit code of the rotation")
    hosts.perform("start n3")
    wait_until_all_are_alive(hosts)
    follow(hosts, "n1", block("security.md", "Rotate a shared key", "--resume"))
    new = keys(hosts, "n1")
    check(len(new) == 1 and new != json.loads(hosts.must("n1", "cat /mnt/first")), "the key was not replaced")
    check_equal([keys(hosts, "n2"), keys(hosts, "n3")], [new, new], "the other hosts' keys")


@scene("place 3 empty")
def a_forced_rotation_locks_out_a_host_that_has_left_until_it_gets_the_keyring(hosts):
    check_equal(rotate_while_a_host_is_down(hosts, "left"), 3, "the exit code of the rotation")
    follow(hosts, "n1", block("security.md", "Rotate a shared key", "--force"))
    check_locked_out(hosts, "n3")
    hosts.until("n1", "(muster doctor || true) | grep 'cannot be decrypted'")
    give_the_current_keyring(hosts, "n3")


# ---- An evicted host returns ----

def readmit_a_host(hosts, status):
    take_down(hosts, "n3", status)
    hosts.must("n1", "muster evict n3")
    hosts.must("n1", f"cp {KEYRING} /mnt/current")
    hosts.must("n3", f"install -m 600 /mnt/current {KEYRING}")  # The page says that this does not help.
    hosts.run("n3", "systemctl start musterd")
    hosts.until("n3", "! pgrep -x musterd")
    check("n3" not in statuses(hosts, "n1"), "n1 lists n3")
    hosts.must("n3", "systemctl disable musterd")  # "Remove a host" does that.
    follow(hosts, "n1", block("security.md", "Readmit a host"))
    hosts.must("n3", "systemctl is-enabled musterd")
    wait_until_all_are_alive(hosts)
    hosts.until("n1", "muster keys status")


@scene("place 3 invited")
def only_an_invitation_readmits_a_host_that_had_failed(hosts):
    readmit_a_host(hosts, "failed")


@scene("place 3 invited")
def only_an_invitation_readmits_a_host_that_had_left(hosts):
    readmit_a_host(hosts, "left")


# ---- A backup from before the rotation of a shared key ----

def restore_an_old_key(hosts, status):
    share_a_keyring(hosts)
    hosts.must("n2", "muster data set route 10.1.0.0/16")
    follow(hosts, "n2", block("maintain.md", "Back up").replace(" etc/credstore/musterd.identity", ""))
    hosts.must("n1", "muster keys rotate")
    take_down(hosts, "n2", status)
    hosts.must("n2", "rm -r /etc/muster /var/lib/muster/*")
    follow(hosts, "n2", block("maintain.md", "Restore one host"))
    check_locked_out(hosts, "n2")
    give_the_current_keyring(hosts, "n2")
    hosts.until("n1", "muster data get route --member n2")


@scene("place 2 empty")
def a_restored_host_that_had_failed_rejoins_with_the_current_keyring(hosts):
    restore_an_old_key(hosts, "failed")


@scene("place 2 empty")
def a_restored_host_that_had_left_rejoins_with_the_current_keyring(hosts):
    restore_an_old_key(hosts, "left")

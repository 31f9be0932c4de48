"""The current build must open the host list, identities, settings and backup of 14c4a109. See invited_data.py."""
import json

from annex_data import local_instances
from cases_data import check_includes, pick, wait_for_leadership
from harness.agents import BINARIES, MusterAgent, run_in
from harness.cases import Run, case
from harness.cluster import Cluster
from harness.enrolment import identity_of, succeeds
from harness.lock_api import LockApi
from harness.waiting import check, check_equal, wait_until
from invited_data import FIXTURE, JOB, copy_secret, recorded_host
from stored_data import ADDRESSES, PORT, TIMEOUT, checksum, copy_data, data_directory, members, muster

FIXTURE_SHA256 = "49fcc5c1f0ed52f24403370c1612fab7499dc414d94f7f2e8ad7e74b5d5a2549"
EXPECTED = json.loads((FIXTURE / "expected.json").read_text())
VOTER = EXPECTED["voter"]


def host_on_copy(cluster: Cluster, name: str) -> MusterAgent:
    agent = recorded_host(cluster, name)
    copy_data(FIXTURE / name, agent)
    return agent


def check_shared_data(agent: MusterAgent, source: str) -> None:
    """Checks that the agent has the host list and the settings that the host `source` had."""
    hosts, recorded = agent.json("hosts"), EXPECTED[source]["hosts"]
    check_includes(hosts, pick(recorded, "enrolled", "key", "key_changes"), f"the host list of {agent}")
    check_equal([host["name"] for host in hosts["hosts"]], [host["name"] for host in recorded["hosts"]],
                f"the listed hosts of {agent}")
    check_includes(agent.json("kv", "list")["entries"], EXPECTED[source]["settings"], f"the settings of {agent}")


def check_voter(agent: MusterAgent) -> None:
    check_equal(agent.cli("data", "get", "routes").stdout.strip(), "10.1.0.0/16", "the member data")
    check_equal(members(agent)["left-peer"]["status"], "left", "the status of left-peer")
    check("evicted-peer" not in members(agent), "the evicted host is a member again")
    instances = local_instances(agent)
    for name, recorded in VOTER["instances"].items():
        check_equal(instances[name].get("InstanceTags"), recorded.get("InstanceTags"), f"the tags of {name}")
        check_equal(instances[name]["Check"].get("Drained"), recorded["Check"].get("Drained"), f"the drain of {name}")
    wait_for_leadership(agent)
    with LockApi(agent) as api:
        api.until("taken", "job-claim", ID=2, **JOB)
    locks = [lock | {"holders": [pick(holder, "member", "token", "kept") for holder in lock["holders"]]}
             for lock in VOTER["locks"]]
    check_includes(agent.json("locks")["locks"], locks, "locks")


def check_two_starts(agent: MusterAgent) -> None:
    """Starts the host alone. The second start reads what the current build made of the files."""
    agent.extra.append(f"--advertise={ADDRESSES[agent.name]}:{PORT}")
    history = EXPECTED[agent.name]["history"]
    for _ in range(2):
        check_shared_data(agent.start(), agent.name)
        check_includes(muster(agent, "history")[:len(history)], history, "history")
        if agent.name == "voter":
            check_voter(agent)
        for pattern in ("*damaged*", "data-loss"):
            check_equal([file.name for file in data_directory(agent).glob(pattern)], [], "signs of lost data")
        agent.kill()


@case()
def stored_data_of_14c4a109_is_the_one_that_the_release_wrote(run: Run) -> None:
    check_equal(checksum(FIXTURE), FIXTURE_SHA256, "checksum of the fixture; restore tests/compat/data from Git")


@case()
def stored_data_of_14c4a109_keeps_the_host_list_and_settings_across_two_starts(run: Run) -> None:
    cluster = run.cluster()
    for name in ("voter", "left-peer"):
        check_two_starts(host_on_copy(cluster, name))


@case()
def stored_data_of_14c4a109_is_restored_whole_from_its_backup(run: Run) -> None:
    agent = recorded_host(run.cluster(), "voter")
    archive = copy_secret("voter.backup", agent.directory)
    done = run_in(None, *agent.under, BINARIES["musterd"], "restore", str(archive),
                  f"--data-dir={data_directory(agent)}")
    check_equal(done.returncode, 0, f"the exit code of the restore: {done.stderr}")
    check_two_starts(agent)


@case()
def stored_data_of_14c4a109_admits_its_listed_hosts_but_not_the_evicted_one(run: Run) -> None:
    cluster = run.cluster()
    voter = host_on_copy(cluster, "voter").start()
    evicted = recorded_host(cluster, "evicted-peer").start(voter)
    left = host_on_copy(cluster, "left-peer").start(voter)
    wait_until(lambda: left.cli("kv", "get", "release").stdout == "v43", TIMEOUT, "the write that left-peer missed")
    # A write makes the voter merge the settings of left-peer, which must not bring back the removed key.
    muster(left, "kv", "put", "returned", "yes")
    muster(left, "kv", "remove", "returned", "--wait")
    for agent in (voter, left):
        check_shared_data(agent, "voter")
    succeeds(evicted, "join", voter.ip, code=1)
    check(evicted.name not in members(voter), "the evicted host has joined")


@case()
def stored_data_of_14c4a109_accepts_its_admin_key(run: Run) -> None:
    cluster = run.cluster()
    voter = host_on_copy(cluster, "voter").start()
    key = copy_secret("admin-key", voter.directory)
    peer = recorded_host(cluster, "alive-peer")
    invitation = succeeds(voter, "invite", peer.name, f"--admin-key={key}").stdout
    enrolment = peer.json("enrol", f"--identity={identity_of(peer)}", input=invitation)
    check_equal(enrolment["changed"], False, "whether a repeated invitation changes the identity")

    # The recorded identity must also open a list that the current build has written.
    succeeds(voter, "invite", "new-peer", f"--admin-key={key}")
    copy_secret(identity_of(peer).name, peer.directory)
    peer.start(voter)
    wait_until(lambda: "new-peer" in peer.cli("hosts").stdout, TIMEOUT, "the new list on alive-peer")

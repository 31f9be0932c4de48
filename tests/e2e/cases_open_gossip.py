"""An agent without a key starts only on loopback, or if the operator allows it."""
import os
import socket
from pathlib import Path

from cases_backup import restore
from cases_silent_faults import first_status
from harness.agents import BINARIES, run_in
from harness.cases import case
from harness.enrolment import data_of, form_enrolled, identity_of, succeeds
from harness.waiting import check, check_equal
from harness.world import World
from lockouts import is_encrypted, new_key, refusal_beyond_loopback, with_variables

PEERS = "n1 10.0.0.1 alive\n"


@case(needs="muster")
def an_agent_without_a_key_refuses_before_it_stores_anything(run):
    agent = run.cluster().add("muster", data=True, config='keyring = ""\n')
    error = refusal_beyond_loopback(with_variables(agent, MUSTER_ENCRYPT_KEY_FILE="/key"))
    for text in "MUSTER_ENCRYPT_KEY_FILE is ignored", "muster init", "muster enrol", "keyring", "allow_unencrypted":
        check(text in error, error)
    check(not data_of(agent).exists() and not os.path.exists(agent.socket), "the agent has created a file")
    done = run_in(None, *agent.command([]), "--bind=0.0.0.0", "--validate")
    check(done.returncode == 0 and "no encryption key" in done.stderr, done)


@case(needs="muster")
def the_service_manager_learns_why_the_start_was_refused(run):
    agent = run.cluster().add("muster")
    manager = run.closing(socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM))
    manager.bind(f"{agent.socket}.notify")
    error = refusal_beyond_loopback(with_variables(agent, NOTIFY_SOCKET=manager.getsockname()))
    check_equal(first_status(manager), error.replace("musterd: ", "STATUS=").strip(), "the status")


@case(needs=("root", "muster"), budget=90)
def only_loopback_a_key_or_the_setting_lets_an_agent_start(run):
    host, cluster = run.closing(World(1)).hosts[0], run.cluster()
    host.resolve({"outside": host.ip, "inside": "127.0.1.1"})

    def command(*flags):
        return [BINARIES["musterd"], "--ephemeral", f"--api={agent.socket}", *flags]

    agent = cluster.add("muster", host=host, rpc=False)
    for flags in (), ("--bind=:7946",), (f"--bind={host.ip}",), ("--bind=outside",), ("--interface=eth0",):
        done = run_in(host.namespace, *command(*flags))
        check(done.returncode == 2 and "no encryption key" in done.stderr, done)
    keyring = Path(run.directory, "keyring")
    succeeds(agent, "keygen", f"--keyring={keyring}")
    for flag in ("--bind=localhost", "--bind=inside", "--bind=127.0.0.5", "--bind=[::1]:7946", "--interface=lo",
                 "--allow-unencrypted", f"--keyring={keyring}"):
        # The harness's permission would hide a refusal.
        agent.command = lambda seeds, flag=flag: ["env", "MUSTER_ALLOW_UNENCRYPTED=false", *command(flag)]
        check_equal(is_encrypted(agent.start()), "keyring=" in flag, f"encryption with {flag}")
        agent.kill()


@case(needs="muster")
def validate_warns_about_a_lost_identity(run):
    agent = run.cluster().add("muster", data=True, rpc=False)
    form_enrolled([agent]).invite(agent, "absent")  # A change of the list also writes the keyring.
    agent.terminate()
    check("warning" not in run_in(None, *agent.command([]), "--validate").stderr, "a warning with the identity")
    agent.extra.remove(f"--identity={identity_of(agent)}")
    done = run_in(None, *agent.command([]), "--validate")
    check(done.returncode == 0 and "warning: this host was enrolled, but its identity is missing" in done.stderr, done)


@case(needs="muster")
def the_hosts_file_of_a_hook_is_no_sign_of_an_enrolment(run):
    agent = run.cluster().add("muster", data=True)
    data_of(agent).mkdir()
    succeeds(agent, "keygen", f"--keyring={data_of(agent)}/keyring")
    agent.start()
    path, backup = data_of(agent) / "hosts", f"{run.directory}/backup"
    path.write_text(PEERS)
    check("identity" not in agent.cli("doctor").stdout, "a finding about an identity")
    check("left out 'hosts'" in succeeds(agent, "backup", backup).stderr, "the warning of the backup")
    agent.terminate()
    check("identity" not in run_in(None, *agent.command([]), "--validate").stderr, "a warning about an identity")
    check(is_encrypted(agent.start()) and path.read_text() == PEERS, "the key and the hook's file after a restart")
    agent.terminate()
    check_equal(restore(agent, backup).returncode, 0, "the restore")
    check(is_encrypted(agent.start()), "the key after the restore")


@case(needs="muster")
def an_overwritten_host_list_does_not_hide_a_lost_identity(run):
    agent = run.cluster().add("muster", data=True, rpc=False)
    form_enrolled([agent]).invite(agent, "absent")  # A change of the list also writes the keyring.
    agent.terminate()
    agent.extra.remove(f"--identity={identity_of(agent)}")
    keyring = data_of(agent) / "keyring"
    for content in PEERS, "":  # first with the keyring, then without
        (data_of(agent) / "hosts").write_text(content)
        done = run_in(None, *agent.command([]), "--allow-unencrypted")
        check(done.returncode == 1 and "identity is missing" in done.stderr, done)
        keyring.unlink(missing_ok=True)


@case(needs="muster", budget=90)
def a_host_that_has_used_a_shared_keyring_meanwhile_can_rejoin_with_its_identity(run):
    cluster = run.cluster()
    first, agent = (cluster.add("muster", data=True, rpc=False) for _ in range(2))
    form_enrolled([first, agent])
    agent.terminate()
    identity = f"--identity={identity_of(agent)}"
    agent.extra.remove(identity)
    (data_of(agent) / "hosts").unlink()
    (data_of(agent) / "keyring").unlink(missing_ok=True)
    succeeds(agent, "keygen", f"--keyring={data_of(agent)}/keyring")
    agent.start().terminate()
    agent.extra.append(identity)
    succeeds(agent.start(), "wait", "--members=2", "--timeout=30s")


@case(needs="muster")
def doctor_reports_a_keyring_that_other_users_can_read(run):
    cluster = run.cluster()
    invited, shared = (cluster.add("muster", data=True, rpc=False) for _ in range(2))
    form_enrolled([invited]).run(invited, "keys", "rotate")
    data_of(shared).mkdir()
    (data_of(shared) / "keyring").touch(0o600)
    (data_of(shared) / "keyring").write_text(new_key())
    for agent in invited, shared.start():
        keyring = data_of(agent) / "keyring"
        keyring.chmod(0o644)
        if agent is invited:  # It needs only its host list, so it starts.
            agent.terminate()
            agent.start()
        check(str(keyring) in succeeds(agent, "doctor", code=4).stdout, f"the finding on {agent}")
        keyring.chmod(0o600)
        check(str(keyring) not in agent.cli("doctor").stdout, f"the finding on {agent} after the remedy")

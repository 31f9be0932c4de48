"""A Serf agent's configuration becomes a musterd's: the same name, tags and key, in the same cluster."""
import base64
import json
import os
import subprocess

from harness.agents import BINARIES, ENVIRONMENT, PORT, RPC_PORT
from harness.cases import case
from harness.waiting import check, check_equal, wait_until

KEY = base64.b64encode(b"k" * 32).decode()


def imported(*files) -> subprocess.CompletedProcess:
    return subprocess.run([BINARIES["musterd"], "import-serf", *files], capture_output=True, text=True, timeout=20,
                          env=ENVIRONMENT)


def configured(agent, *options):
    """From its next start on it is given nothing but these."""
    command = [BINARIES["musterd"]] if agent.kind == "muster" else [BINARIES["serf"], "agent"]
    agent.command = lambda seeds: [*command, *options]


@case(budget=90, needs="muster")
def a_serf_is_replaced_by_a_musterd_with_its_configuration(run):
    cluster = run.cluster()
    stays = cluster.add("serf", tags={"role": "db"})
    stays.extra.append(f"-encrypt={KEY}")
    stays.start()
    moves = cluster.add("serf", name="moving", tags={"role": "web", "zone": "z 1"})
    marks = os.path.join(cluster.directory, "marks")
    settings = {
        "node_name": "moving", "bind": f"{moves.ip}:{PORT}", "rpc_addr": f"{moves.ip}:{RPC_PORT}",
        "role": "web", "tags": {"zone": "z 1"}, "encrypt_key": KEY, "retry_join": [f"{stays.ip}:{PORT}"],
        "retry_interval": "1s", "profile": "local", "log_level": "debug", "protocol": 5,
        "event_handlers": [f"user:deploy=echo $SERF_SELF_NAME >>{marks}"],
        "snapshot_path": os.path.join(cluster.directory, "moving.snapshot"), "reconnect_timeout": "1h",
        "tombstone_timeout": "1h", "leave_on_terminate": True, "enable_compression": True, "query_size_limit": 1024,
        "broadcast_timeout": "5s", "rejoin_after_leave": True}
    first, second = os.path.join(cluster.directory, "1.json"), os.path.join(cluster.directory, "2.json")
    for path, keys in ((first, list(settings)[:8]), (second, list(settings)[8:])):
        with open(path, "w") as file:
            json.dump({key: settings[key] for key in keys}, file)
    configured(moves, f"-config-file={first}", f"-config-file={second}")
    moves.start()
    cluster.converge()
    check_equal(moves.terminate(), 0, "the serf's end")

    done = imported(first, second)
    check_equal(done.returncode, 0, f"the import: {done.stderr}")
    for key in ("snapshot_path", "protocol"):
        check(f"musterd: {key}: " in done.stderr, f"{key} on standard error:\n{done.stderr}")
    config = os.path.join(cluster.directory, "imported.toml")
    with open(os.open(config, os.O_WRONLY | os.O_CREAT, 0o600), "w") as file:
        file.write(done.stdout)
    valid = subprocess.run([BINARIES["musterd"], "--config", "-", "--validate"], input=done.stdout, capture_output=True,
                           text=True, timeout=20, env=ENVIRONMENT)
    warning = f"musterd: warning: rpc_addr {settings['rpc_addr']} has no token: every local user can read the " \
              "cluster key (set rpc_auth)\n"
    check_equal((valid.returncode, valid.stderr), (0, warning + "read standard input\n"), "what musterd says of it")

    comes = cluster.add("muster", name="moving", ip=moves.ip, tags=moves.tags)
    cluster.agents.remove(moves)        # it has ended
    configured(comes, f"--config={config}", f"--api={comes.socket}", "--ephemeral")
    comes.start()
    cluster.converge()
    check_equal(stays.cli("event", "deploy").returncode, 0, "an event")

    def marked():
        return os.path.exists(marks) and open(marks).read() == "moving\n"
    wait_until(marked, 20, "the handler that came along")

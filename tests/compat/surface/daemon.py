"""Exit codes of musterd, its JSON log, and the JSON report of `musterd rehearse`."""
import json
import re
import signal

from harness.agents import BINARIES, ENVIRONMENT, run_in
from harness.cases import Run
from harness.cluster import Cluster
from harness.open_gossip import beyond_loopback

from .items import Surface
from .programs import DEADLINE, KEY, json_lines, write_file

SCENARIOS = ("rolling-restart", "partition", "lossy", "overload", "mass-crash")
CONSUL_SERVICE = '{"service": {"name": "a", "port": 80}}'
TOKENS: list[tuple[str, list[str], dict[str, str]]] = [
    ("--rpc-auth", ["--rpc-auth=token"], {}), ("$MUSTER_RPC_AUTH", [], {"MUSTER_RPC_AUTH": "token"}),
    ("no token", [], {})]


def collect_commands(run: Run, surface: Surface) -> None:
    musterd = [BINARIES["musterd"], f"--api={run.directory}/unused.sock", f"--bind={run.cluster().address()}",
               f"--data-dir={run.directory}/unused"]
    commands = {
        "with a valid configuration": ["--validate"],
        "with an invalid configuration": [f"--config={write_file(run, 'invalid.toml', 'unknown = 1')}"],
        "without its keyring file": [f"--keyring={run.directory}/missing"],
        "import-serf with valid input": ["import-serf", write_file(run, "valid.json", '{"node_name": "a"}')],
        "import-serf with invalid input": ["import-serf", write_file(run, "invalid.json", "{")],
        "import-consul with valid input": ["import-consul", write_file(run, "consul.json", CONSUL_SERVICE)],
        "import-consul with invalid input": ["import-consul", write_file(run, "invalid.json", "{")],
        "rehearse with an unknown scenario": ["rehearse", "--scenario=unknown"],
    }
    for name, arguments in commands.items():
        surface.add(f"musterd {name}", f"exit {run_in(None, *musterd, *arguments).returncode}")
    write_file(run, "keyring", "not a keyring")
    done = run_in(None, *musterd, "--validate", env=ENVIRONMENT | {"MUSTER_CREDENTIAL_COPIES": run.directory})
    surface.add("musterd with an invalid keyring in $MUSTER_CREDENTIAL_COPIES", f"exit {done.returncode}")
    done = run_in(None, BINARIES["muster"], f"--api={run.directory}/unused.sock", "watch", "--shutdown-grace=1s",
                  "--shutdown-grace=2s", "--", "true")
    surface.add("muster watch with a repeated --shutdown-grace and no agent", f"exit {done.returncode}")
    for program in ("musterd", "muster"):
        output = run_in(None, BINARIES[program], "--version").stdout
        surface.add(f"output of {program} --version", repr(re.sub(r"\d+", "N", output)))
    for scenario in SCENARIOS:
        done = run_in(None, *musterd, "rehearse", f"--scenario={scenario}", "--nodes=5", "--voter", "--expect=3",
                      "--format=json")
        surface.add(f"musterd rehearse --scenario {scenario}", f"exit {done.returncode}")
        if done.stdout:
            surface.add_value("musterd rehearse: ", json.loads(done.stdout))


def collect_agents(cluster: Cluster, surface: Surface) -> None:
    a = cluster.add("muster", "a", config='rpc_auth = "token"\n', extra=["--log-format=json"]).start()
    b = cluster.add("muster", "b").start(a)
    a.json("wait", "--members=2", "--timeout=15s")
    surface.add("sections of stats for a plain Serf client", " ".join(sorted(b.rpc.stats())))
    for name, flags, variables in TOKENS:
        done = run_in(None, BINARIES["muster"], f"--rpc-addr={a.ip}:7373", "members", *flags,
                      env=ENVIRONMENT | variables)
        surface.add(f"muster with {name} where rpc_auth is set", f"exit {done.returncode}")

    same_address = cluster.add("muster", "same-address", ip=a.ip).start(wait=False)
    surface.add("musterd with its address in use", f"exit {same_address.wait_ended(DEADLINE)}")
    same_name = cluster.add("muster", "same-name", extra=["--node=b"]).start(a, wait=False)
    surface.add("musterd after losing a name conflict", f"exit {same_name.wait_ended(DEADLINE)}")
    surface.add("musterd after SIGTERM", f"exit {b.terminate(signal.SIGTERM)}")
    surface.add("musterd after SIGUSR1", f"exit {a.terminate(signal.SIGUSR1)}")
    for line in json_lines(a.log()):
        surface.add_value("musterd --log-format json: ", line)


def collect_key_variable(cluster: Cluster, surface: Surface) -> None:
    agent = cluster.add("muster", data=True, under=["env", f"MUSTER_ENCRYPT_KEY={KEY}"]).start()
    agent.terminate(signal.SIGUSR1)
    agent.under = []
    with beyond_loopback(agent.ip) as bind:
        done = run_in(None, *agent.command([]), bind)
    surface.add("musterd without the variable that held its key", f"exit {done.returncode}")


def collect(run: Run, surface: Surface) -> None:
    collect_commands(run, surface)
    cluster = run.cluster()
    collect_agents(cluster, surface)
    collect_key_variable(cluster, surface)

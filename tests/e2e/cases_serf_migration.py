"""What a host that was migrated from Serf relies on: its key, its handlers' environment and its RPC clients."""
import base64
import json
import os

from harness.agents import BINARIES, run_in
from harness.cases import case
from harness.waiting import check, check_equal, wait_until


def random_key():
    return base64.b64encode(os.urandom(32)).decode()


@case(budget=60)
def encrypt_key_is_rotated_and_a_changed_one_still_takes_effect(run):
    old, new, other = random_key(), random_key(), random_key()
    agent = run.cluster().add("muster", data=True, config=f'encrypt_key = "{old}"\n').start()

    def keys():
        return list(agent.rpc.ask("list-keys")["Keys"])
    for command, key in (("install-key", new), ("use-key", new), ("remove-key", old)):
        agent.rpc.ask(command, {"Key": key})
    agent.terminate()
    agent.start()
    check_equal(keys(), [new], "the keys after a restart with the same configuration")
    agent.terminate()
    with open(agent.config, "w") as file:
        file.write(f'encrypt_key = "{other}"\n')
    agent.start()
    check_equal(keys(), [other], "the keys after encrypt_key was changed")


@case(budget=60)
def an_imported_agent_serves_serfs_handlers_and_clients(run):
    cluster = run.cluster()
    seen = os.path.join(cluster.directory, "seen")
    directory = os.path.join(cluster.directory, "serf")
    os.mkdir(directory)

    def recorder(name):
        return f"echo {name} ${{SERF_SITE-none}} ${{MUSTER_SITE-none}} $SERF_EVENT >>{seen}"
    with open(os.path.join(directory, "handlers.json"), "w") as file:
        json.dump({"event_handlers": ["user=" + recorder("handler")]}, file)
    imported = run_in(None, BINARIES["musterd"], "import-serf", "--", "-config-dir", directory, "-tag=expect=3")
    check(imported.returncode == 0, f"the import failed: {imported.stderr}")
    agent = cluster.add("muster", under=["env", "SERF_SITE=north", "SERF_EVENT=stale", "MUSTER_SITE=south"],
                        config=f'{imported.stdout}[[hook]]\nname = "h"\non = "user"\nshell = "{recorder("hook")}"\n')
    agent.start()
    stats = agent.rpc.stats()
    check_equal(sorted(stats), ["agent", "event_handlers", "runtime", "serf", "tags"], "the sections for Serf's client")
    check_equal(stats["tags"]["expect"], "3", "the imported tag")
    check("loop" in agent.json("info"), "muster info has all sections")
    check_equal(agent.cli("event", "deploy").returncode, 0, "the exit code of muster event")

    def lines():
        with open(seen, "a+") as file:
            file.seek(0)
            return sorted(file.read().splitlines())
    wait_until(lambda: len(lines()) == 2, 30, "both commands")
    check_equal(lines(), ["handler north none user", "hook none none user"], "the inherited variables")

"""What is configured, where, and what of it is in effect: musterd's files, `muster config` and `muster reload`."""
import json
import os
import signal
import subprocess

from harness.agents import BINARIES, ENVIRONMENT
from harness.cases import case
from harness.waiting import check, check_equal, wait_until

HOOK = '[[hook]]\nname = "{name}"\non = "user:{name}"\nrun = ["/bin/true"]\n'


def in_effect(agent) -> dict:
    done = agent.cli("config", "--format=json")
    check_equal(done.returncode, 0, f"muster config: {done.stderr}")
    return {entry["key"]: entry for entry in map(json.loads, done.stdout.splitlines())}


def write(path, text):
    with open(path, "w") as file:
        file.write(text)


@case(budget=60)
def the_files_of_conf_d_add_to_the_one_beside_them_and_a_reload_reads_them_all(run):
    agent = run.cluster().add("muster", config="label = 'a'\n[tag]\nrole = 'web'\n" + HOOK.format(name="one"))
    folder = os.path.join(agent.directory, "conf.d")
    os.mkdir(folder)
    write(f"{folder}/10-label.toml", "label = 'b'\n[tag]\nzone = '1'\n")
    write(f"{folder}/20-label.toml", "label = 'c'\n" + HOOK.format(name="two"))
    write(f"{folder}/note.txt", "this is no TOML")
    agent.start()
    shown = in_effect(agent)
    check_equal(shown["label"], {"key": "label", "value": "c", "source": "file", "where": f"{folder}/20-label.toml:1"},
                "the last file's value")
    check_equal((shown["tag.role"]["where"], shown["tag.zone"]["where"]),
                (f"{agent.config}:2", f"{folder}/10-label.toml:2"), "the table that each tag is from")
    check_equal((shown["bind"]["source"], shown["bind"]["where"]), ("flag", "--bind"), "a flag")
    check_equal(shown["journal.keep"]["source"], "default", "what nobody set")
    check("hook.one" in shown and "hook.two" in shown, f"both hooks: {sorted(shown)}")

    write(f"{folder}/20-label.toml", "label = 'd'\n")
    write(f"{folder}/30-hook.toml", HOOK.format(name="three"))
    reloaded = agent.json("reload")
    check_equal(sorted(reloaded["changed"]), ['hook "three" added', 'hook "two" removed'], "what has changed")
    check_equal(reloaded["needs_restart"], ["label"], "what waits for a restart")
    shown = in_effect(agent)
    check_equal(shown["label"]["value"], "c", "what is still in effect")
    check("hook.three" in shown and "hook.two" not in shown, f"the hooks of now: {sorted(shown)}")

    write(f"{folder}/30-hook.toml", "nod = 'x'\n")
    refused = agent.cli("reload")
    check_equal(refused.returncode, 1, "a mistake in one of the files")
    check(f"{folder}/30-hook.toml:1: unknown key 'nod' (did you mean 'node'?)" in refused.stderr, refused.stderr)
    os.remove(f"{folder}/30-hook.toml")
    agent.send_signal(signal.SIGHUP)
    wait_until(lambda: "hook.three" not in in_effect(agent), 20, "SIGHUP reading them too")
    agent.wait_for_log("label changed, but needs a restart to take effect")


@case(budget=60)
def a_reload_takes_over_tags_and_the_level_of_the_log(run):
    agent = run.cluster().add("muster", config="[tag]\nrole = 'web'\nzone = 'a'\n")
    command = agent.command
    agent.command = lambda seeds: [word for word in command(seeds) if not word.startswith("--log-level")]
    agent.start()
    agent.cli("tags", "set", "role=db", "build=7")
    write(agent.config, "log_level = 'debug'\n[tag]\nrole = 'web'\nzone = 'b'\nrack = '1'\n")
    check_equal(agent.json("reload"),
                {"changed": ['tag "rack" added', 'tag "zone" changed', "log_level changed to debug"], "needs_restart": []}, "a reload")
    check_equal(agent.table()[agent.name][3], {"role": "db", "zone": "b", "rack": "1", "build": "7"}, "the tags")
    shown = in_effect(agent)
    check_equal((shown["log_level"]["value"], shown["tag.zone"]["value"]), ("debug", "b"), "what is in effect")
    write(agent.config, "[tag]\nrole = 'cache'\n")
    agent.send_signal(signal.SIGHUP)
    wait_until(lambda: agent.table()[agent.name][3] == {"role": "cache", "build": "7"}, 20, "the tags after SIGHUP")
    # One that cannot be taken over is not, and says why.
    agent.cli("tags", "set", f"live={'x' * 100}")
    write(agent.config, f"[tag]\nrole = 'cache'\nbig = '{'x' * 400}'\n")
    agent.send_signal(signal.SIGHUP)
    wait_until(lambda: "nothing was applied: the configured tags and services do not fit" in agent.log(), 20, "the log of a reload that was refused")


@case(budget=60)
def a_configuration_from_standard_input_is_taken_once(run):
    agent = run.cluster().add("muster", rpc=False)
    command = [part for part in agent.command(()) if not part.startswith("--node")] + ["--config=-"]
    with open(agent.log_path, "ab") as log:
        agent.process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=log, stderr=log, env=ENVIRONMENT,
                                         start_new_session=True, cwd=agent.directory)
    agent.process.stdin.write(b"node = 'piped'\n")
    agent.process.stdin.close()
    wait_until(lambda: agent.cli("info").returncode == 0, 20, "an answer")
    check_equal(in_effect(agent)["node"], {"key": "node", "value": "piped", "source": "file", "where": "-:1"}, "the name")
    refused = agent.cli("reload")
    check_equal((refused.returncode, refused.stderr),
                (1, "muster: the configuration was read from standard input, and cannot be read again\n"), "a reload")


@case(budget=30)
def an_import_that_is_no_configuration_of_serfs_is_refused(run):
    def imported(text):
        return subprocess.run([BINARIES["musterd"], "import-serf", "-"], input=text, capture_output=True, text=True,
                              timeout=20, env=ENVIRONMENT)
    done = imported('{"node_nam": "a"}')
    check_equal((done.returncode, done.stdout), (2, ""), "a key that Serf has not")
    check("unknown Serf key 'node_nam' (did you mean 'node_name'?)" in done.stderr, done.stderr)
    done = imported('{"profile": "moon"}')
    check_equal((done.returncode, done.stdout), (2, ""), "a value that Serf rejects too")
    check("error: the imported configuration is invalid: profile: " in done.stderr, done.stderr)
    check_equal(subprocess.run([BINARIES["musterd"], "import-serf"], capture_output=True, env=ENVIRONMENT).returncode, 2,
                "no file at all")

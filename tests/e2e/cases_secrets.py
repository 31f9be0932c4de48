"""What must not be seen: keys, tokens, and a hook's environment, in all that an agent says or leaves behind."""
import base64
import glob
import json
import os
import signal
import subprocess
import urllib.request

from harness.agents import BINARIES, ENVIRONMENT, run_in
from harness.cases import Skipped, case
from harness.waiting import check, check_equal, wait_until

TOKEN, HOOK_SECRET = "token-5c1b7e", "hook-9d2f40"
CONFIG = f"""keyring = "KEYRING"
rpc_auth = "{TOKEN}"
http_addr = "ADDRESS:7374"

[[hook]]
name = "secretive"
on = "all"
run = ["/bin/true"]
environment = {{ PASSWORD = "{HOOK_SECRET}" }}
"""


def forms(key):
    """How a key may be written: base64, its raw bytes, hexadecimal digits; not the fingerprint, which is shown."""
    raw = base64.b64decode(key)
    return [key.encode(), raw, raw.hex().encode(), raw.hex().upper().encode()]


def keyring_of(agent):
    with open(f"{agent.directory}/{agent.name}.keyring") as file:
        return json.load(file)


@case(budget=120)
def no_secret_is_in_a_log_a_list_of_processes_an_answer_or_the_history(run):
    cluster = run.cluster()
    agents = []
    first_key = base64.b64encode(os.urandom(32)).decode()
    for number in range(3):
        agent = cluster.add("muster", data=True, log_level="trace", profile="lan")
        keyring = f"{agent.directory}/{agent.name}.keyring"
        with open(os.open(keyring, os.O_WRONLY | os.O_CREAT, 0o600), "w") as file:
            json.dump([first_key], file)
        agent.config = f"{agent.directory}/{agent.name}.toml"
        with open(agent.config, "w") as file:
            file.write(CONFIG.replace("KEYRING", keyring).replace("ADDRESS", agent.ip))
        agents.append(agent)
        agent.start(*agents[:1], wait=False)
        wait_until(lambda: agent.cli("info").returncode == 0, 20, f"{agent} answering")
    one = agents[0]
    wait_until(lambda: one.cli("wait", "--members=3", "--timeout=1s").returncode == 0, 30, "three members")
    # Keys that come and go, in every way in which they do.
    given = base64.b64encode(os.urandom(32)).decode()
    for step in ("install", "use", "remove"):
        done = one.cli("keys", step, "-", input=given if step != "remove" else first_key)
        check_equal(done.returncode, 0, f"keys {step}: {done.stdout}{done.stderr}")
    check_equal(one.cli("keys", "rotate", timeout=60).returncode, 0, "keys rotate")
    rotated = keyring_of(one)
    check(rotated != [given] and len(rotated) == 1, "another key after the rotation")
    wait_until(lambda: all(keyring_of(agent) == rotated for agent in agents), 20, "the same keyring everywhere")
    wrong = one.cli("keys", "install", "-", input=given[:-4])
    check_equal(wrong.returncode, 1, f"a key that is none: {wrong.stdout}")
    # Tokens, wrong and right.
    refused = run_in(None, BINARIES["muster"], f"--rpc-addr={one.rpc_ip}:7373", "--rpc-auth=wrong", "members")
    check_equal(refused.returncode, 1, "a wrong token")
    allowed = run_in(None, BINARIES["muster"], f"--rpc-addr={one.rpc_ip}:7373", "members",
                     env={**os.environ, "MUSTER_RPC_AUTH": TOKEN})
    check_equal(allowed.returncode, 0, f"the right token: {allowed.stderr}")

    said = {"its errors": (wrong.stdout + wrong.stderr + refused.stdout + refused.stderr).encode()}
    for agent in agents:
        for command in ("info --all", "members", "history", "doctor", "reload", "hooks list", "hooks status", "keys status",
                        "config", "explain " + one.name, "leader", "ring show"):
            for form in ("text", "json"):
                done = agent.cli(f"--format={form}", *command.split())
                said[f"muster {command}, {form}, on {agent}"] = (done.stdout + done.stderr).encode()
        for path in ("metrics", "v1/info", "v1/members", "v1/history", "v1/leader", "healthz/ready"):
            with urllib.request.urlopen(f"http://{agent.ip}:7374/{path}", timeout=10) as answer:
                said[f"/{path} of {agent}"] = answer.read()
        said[f"the log of {agent}"] = agent.log().encode()
        for name in ("cmdline", "status"):
            with open(f"/proc/{agent.process.pid}/{name}", "rb") as file:
                said[f"/proc/.../{name} of {agent}"] = file.read()
    for agent in agents:
        check_equal(agent.terminate(), 0, f"the end of {agent}")
        for path in glob.glob(f"{agent.directory}/{agent.name}.data/*"):
            with open(path, "rb") as file:
                said[path] = file.read()
    secrets = {"the first key": forms(first_key), "the key that was given": forms(given),
               "the key of the rotation": forms(rotated[0]), "the RPC's token": [TOKEN.encode()],
               "the environment of a hook": [HOOK_SECRET.encode()]}
    for what, written in secrets.items():
        for place, text in said.items():
            check(not any(form in text for form in written), f"{what} is in {place}")
    # The search finds what is there.
    with open(one.config, "rb") as file:
        check(HOOK_SECRET.encode() in file.read(), "the search itself")
    check(len(said) > 60 and all(said[f"the log of {agent}"] for agent in agents), f"{len(said)} places were looked at")


@case(budget=60, needs=("root", "lean"))
def an_agent_that_crashes_leaves_no_core_with_its_key(run):
    key = base64.b64encode(os.urandom(32)).decode()
    agent = run.cluster().add("muster", under=["prlimit", "--core=unlimited"])
    keyring = f"{agent.directory}/keyring"
    with open(os.open(keyring, os.O_WRONLY | os.O_CREAT, 0o600), "w") as file:
        json.dump([key], file)
    agent.extra.append(f"--keyring={keyring}")

    def cores():
        return glob.glob(f"{agent.directory}/core*")

    # A program that does not care, with the same limit in the same place: its core is there, and the key in it is found.
    careless = subprocess.Popen(["prlimit", "--core=unlimited", "python3", "-c", "import os; key = input(); os.abort()"],
                                stdin=subprocess.PIPE, cwd=agent.directory)
    careless.communicate(key.encode() + b"\n", timeout=20)
    if not cores():
        with open("/proc/sys/kernel/core_pattern") as pattern:
            raise Skipped(f"no program's core is put where it ran here (kernel.core_pattern is {pattern.read().strip()})")
    for path in cores():
        with open(path, "rb") as file:
            check(key.encode() in file.read(), "the search finds the key in a core")
        os.remove(path)

    agent.start()
    with open(f"/proc/{agent.process.pid}/limits") as limits:
        check(any(line.split()[4:6] == ["unlimited", "unlimited"] for line in limits if line.startswith("Max core")),
              "it may write a core")
    check_equal(agent.terminate(signal.SIGABRT), -signal.SIGABRT, "how it ended")
    check_equal(cores(), [], "what it left behind")


def memory_with(pid, bytes_sought) -> list:
    """Where a process holds these bytes, and whether that memory is locked: [(address, is locked)]."""
    found, areas = [], []
    with open(f"/proc/{pid}/smaps") as smaps:
        for line in smaps:
            first, *words = line.split()
            if "-" in first:
                areas.append([*(int(end, 16) for end in first.split("-")), words[0], False])
            elif first == "VmFlags:":
                areas[-1][3] = "lo" in words
    with open(f"/proc/{pid}/mem", "rb") as memory:
        for start, end, rights, locked in areas:
            if not rights.startswith("rw"):
                continue
            memory.seek(start)
            content = memory.read(end - start)
            at = content.find(bytes_sought)
            while at >= 0:
                found.append((hex(start + at), locked))
                at = content.find(bytes_sought, at + 1)
    return found


@case(budget=60, needs=("root", "lean"))
def an_agent_has_its_key_in_locked_memory_alone(run):
    key = os.urandom(32)
    agent = run.cluster().add("muster")
    keyring = f"{agent.directory}/keyring"
    with open(os.open(keyring, os.O_WRONLY | os.O_CREAT, 0o600), "w") as file:
        json.dump([base64.b64encode(key).decode()], file)
    agent.extra.append(f"--keyring={keyring}")
    agent.start()
    found = memory_with(agent.process.pid, key)
    check(found, "the search finds the key")
    check(all(locked for _, locked in found), f"the key, and whether it is locked there: {found}")


@case(budget=60)
def a_hook_is_given_no_secret_of_the_agents_own(run):
    key = base64.b64encode(os.urandom(32)).decode()
    seen = f"{run.directory}/seen"
    program = f"{run.directory}/look"
    with open(os.open(program, os.O_WRONLY | os.O_CREAT, 0o755), "w") as file:
        # What it has, and what anybody may read of it and of the agent that started it.
        file.write(f"""#!/bin/sh
{{ cat /proc/self/environ /proc/self/cmdline /proc/$PPID/cmdline; ls -l /proc/self/fd; cat; }} >{seen}.new
mv {seen}.new {seen}
""")
    # Given by variables, which are of the agent's own environment.
    secrets = {"MUSTER_RPC_AUTH": TOKEN, "MUSTER_ENCRYPT_KEY": key}
    agent = run.cluster().add("muster", under=["env", *(f"{name}={value}" for name, value in secrets.items())],
                              config=f'[[hook]]\nname = "look"\non = "user:look"\nrun = ["{program}"]\n')
    agent.start(wait=False)
    wait_until(lambda: agent.cli("info").returncode == 0, 20, "an answer")
    shown = {entry["key"]: entry for entry in map(json.loads, agent.cli("config", "--format=json").stdout.splitlines())}
    check_equal([(shown[name]["value"], shown[name]["where"]) for name in ("rpc_auth", "encrypt_key")],
                [("(secret)", "MUSTER_RPC_AUTH"), ("(secret)", "MUSTER_ENCRYPT_KEY")], "the secrets, as they are shown")
    check_equal(agent.cli("event", "look").returncode, 0, "an event")
    wait_until(lambda: os.path.exists(seen), 20, "the hook's run")
    with open(seen, "rb") as file:
        text = file.read()
    check(b"MUSTER_HOOK=look" in text and b"musterd" in text, f"what the hook saw: {text}")
    for what, written in {"the token": [TOKEN.encode()], "the key": forms(key)}.items():
        check(not any(form in text for form in written), f"{what} is given to a hook")
    check(b"MUSTER_RPC_AUTH" not in text and b"MUSTER_ENCRYPT_KEY" not in text, "the variables are given to a hook")


@case(budget=60, needs="root")
def another_user_reads_what_a_reader_may_and_no_key(run):
    agent = run.cluster().add("muster", data=True)
    key = base64.b64encode(os.urandom(32)).decode()
    keyring = f"{agent.directory}/keyring"
    with open(os.open(keyring, os.O_WRONLY | os.O_CREAT, 0o600), "w") as file:
        json.dump([key], file)
    agent.extra.append(f"--keyring={keyring}")
    agent.start()
    os.chmod(run.directory, 0o755)
    os.chmod(agent.directory, 0o755)
    os.chown(agent.socket, 0, 65534)        # as the group that may read has it

    def as_nobody(*command):
        return subprocess.run(["setpriv", "--reuid=65534", "--regid=65534", "--clear-groups", *command],
                              capture_output=True, text=True, timeout=15, env=ENVIRONMENT)

    def asked(*arguments):
        return as_nobody(BINARIES["muster"], f"--api={agent.socket}", *arguments)

    for reads in (("members",), ("info",), ("config",), ("history",), ("hooks", "list")):
        done = asked(*reads)
        check_equal(done.returncode, 0, f"{reads}, by one who may read: {done.stderr}")
        check(not any(form.decode("latin-1") in done.stdout for form in forms(key)), f"the key is in {reads}")
    for changes in (("keys", "list"), ("keys", "status"), ("keys", "install", key), ("keys", "use", key), ("keys", "rotate"),
                    ("reload",), ("tags", "set", "a=b"), ("event", "e"), ("query", "q"), ("join", "127.0.0.1"),
                    ("force-leave", "x"), ("drain", "on"), ("leave",)):
        done = asked(*changes)
        check(done.returncode == 1 and "ermission" in done.stderr, f"{changes}, by one who may read only: {done}")
        check(not any(form.decode("latin-1") in done.stdout + done.stderr for form in forms(key)), f"the key is in {changes}")
    data = f"{agent.directory}/{agent.name}.data"
    for path in (keyring, data, *glob.glob(f"{data}/*"), f"/proc/{agent.process.pid}/environ", f"/proc/{agent.process.pid}/mem"):
        done = as_nobody("head", "-c", "1", path)
        check(done.returncode != 0 and "Permission denied" in done.stderr, f"{path}, by another user: {done}")
    os.chown(agent.socket, 0, 0)
    check_equal(asked("members").returncode, 1, "one who is not in the group")
    check(agent.running, "and nothing was changed")
    check_equal(agent.cli("keys", "list").returncode, 0, "root sees the keys")

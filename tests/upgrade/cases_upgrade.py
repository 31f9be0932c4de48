"""The previous release beside today's: in one cluster, one after the other on a host, and on a newer's data."""
import base64
import json
import os
import socket
import sqlite3
import subprocess
import zlib

from harness.agents import BINARIES, ENVIRONMENT, PORT, command_in, run_in
from harness.cases import case
from harness.waiting import check, check_equal, wait_until
from harness.world import World
from releases import case_for_each_release

TODAY = {name: BINARIES[name] for name in ("musterd", "muster")}
KEY = base64.b64encode(b"u" * 32).decode()


def use(agent, programs):
    """From its next start on the agent is of these programs."""
    def command(seeds):
        return [programs["musterd"] if part == BINARIES["musterd"] else part for part in type(agent).command(agent, seeds)]

    def cli(*arguments, by=None, **options):
        return run_in(None, (by or programs)["muster"], f"--api={agent.socket}", *arguments, **options)
    agent.command, agent.cli = command, cli
    return agent


def asked(agent, *arguments, **options):
    done = agent.cli("--format=json", *arguments, **options)
    return done.returncode, json.loads(done.stdout) if done.stdout.startswith("{") else None


def leader_of(agents):
    def leading():
        return [a for a in agents if a.running and asked(a, "leader", "--am-i")[0] == 0]
    return wait_until(leading, 60, "a leader")[0]


def history(agent) -> list:
    done = agent.cli("history", "--format=json")
    check_equal(done.returncode, 0, f"the history of {agent}: {done.stderr}")
    return [json.loads(line) for line in done.stdout.splitlines()]


@case_for_each_release(budget=150)
def both_are_one_cluster_and_understand_each_others_events_queries_rings_and_keys(run, previous):
    cluster = run.cluster()
    agents = [use(cluster.add("muster", tags={"of": of}), programs)
              for of, programs in (("then", previous), ("now", TODAY), ("then", previous), ("now", TODAY))]
    for agent in agents:
        ring = os.path.join(cluster.directory, f"{agent.name}.keyring")
        with open(os.open(ring, os.O_WRONLY | os.O_CREAT, 0o600), "w") as file:
            file.write(f'["{KEY}"]')
        agent.keyring = ring
        agent.extra.append(f"--keyring={ring}")
        agent.start(*(() if agent is agents[0] else (agents[0],)))
    cluster.converge()
    for sender in agents[:2]:
        streams = [agent.events("user") for agent in agents]
        check_equal(sender.cli("event", f"of-{sender.name}", "payload").returncode, 0, f"an event of {sender}")
        for agent, stream in zip(agents, streams):
            wait_until(lambda: [r for _, r in list(stream.records) if r["Name"] == f"of-{sender.name}"], 20,
                       f"{agent} hearing the event of {sender}")
            stream.close()
    for agent in agents[:2]:
        # Each is a query, of which an answer may be lost on a busy machine: it is asked again.
        wait_until(lambda: sorted((asked(agent, "ring", "status")[1] or {"agree": []})["agree"]) ==
                   sorted(a.name for a in agents), 30, f"all agreeing, as {agent} is told")
        wait_until(lambda: agent.cli("reachability", timeout=40).returncode == 0, 30, f"everybody answering {agent}")
    # A message that is traced passes through both, whether the release of then answers or not.
    def traced():
        lines = [json.loads(line) for line in agents[1].cli("--format=json", "trace", timeout=40).stdout.splitlines()]
        check_equal(sorted(line["member"] for line in lines), sorted(a.name for a in agents), "whom the trace names")
        return {a.name for a in agents if a.tags["of"] == "now"} <= {line["member"] for line in lines if line["after_ms"] is not None}
    wait_until(traced, 30, "today's in the trace")
    # A rotation by today's changes the key of all; the command of then reads it with today's agent, and the other way round.
    if agents[1].cli("keys", "rotate", timeout=60).returncode != 0:
        wait_until(lambda: agents[1].cli("keys", "rotate", "--resume", timeout=60).returncode == 0, 60, "a rotation's end")
    keys = []
    for agent in agents:
        with open(agent.keyring) as file:
            keys.append(json.load(file)[0])
    check(len(set(keys)) == 1 and keys[0] != KEY, f"the same new key everywhere: {len(set(keys))} keys")
    for agent, by in ((agents[0], TODAY), (agents[1], previous)):
        for command in (("members",), ("info",), ("keys", "status"), ("ring", "owners", "a key")):
            wait_until(lambda: agent.cli(*command, by=by).returncode == 0, 30,
                       lambda: f"{command} of {'today' if by is TODAY else 'then'} at {agent}: {agent.cli(*command, by=by)}")
    cluster.converge()
    for agent in agents:
        check_equal({reason: count for reason, count in agent.json("info")["rejected"].items() if count}, {},
                    f"what {agent} has refused")


@case_for_each_release(budget=240, needs="root")
def voters_are_upgraded_one_by_one_and_back_with_what_they_remember(run, previous):
    world = run.closing(World(3))
    cluster = run.cluster()
    agents = [use(cluster.add("muster", host=host, data=True, profile="lan", extra=["--voter", "--expect=3"]), previous)
              for host in world.hosts]
    for agent in agents:
        agent.start(*(() if agent is agents[0] else (agents[0],)))
    cluster.converge()
    term = asked(leader_of(agents), "leader")[1]["term"]
    voters = sorted(v["name"] for v in asked(agents[0], "voters", "list")[1]["voters"])
    for programs in (TODAY, previous):
        for agent in agents:
            past = history(agent)
            agent.kill()
            use(agent, programs)
            agent.start(*(a for a in agents if a is not agent))
            cluster.converge()
            now = history(agent)
            check_equal([(c["seq"], c.get("member")) for c in now[:len(past)]], [(c["seq"], c.get("member")) for c in past],
                        f"the history of {agent}, after it became another version's")
            leader = leader_of(agents)
            newer = asked(leader, "leader")[1]["term"]
            check(newer >= term, f"a term that does not fall: {newer} after {term}")
            term = newer
            wait_until(lambda: sorted(v["name"] for v in asked(agent, "voters", "list")[1]["voters"]) == voters, 30,
                       f"{agent} knowing its voters")


@case(budget=60)
def a_message_of_a_version_that_nobody_knows_is_counted_and_no_error(run):
    agent = run.cluster().add("muster", data=True, profile="lan", extra=["--voter", "--expect=1"]).start()
    leader_of([agent])
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as sender:
        # A user message of memberlist's: the election's type, version 9, a kind, an empty map.
        sender.sendto(b"\x08M\x09\x01\x80", (agent.ip, PORT))
    wait_until(lambda: agent.rejected()["unknown-type"] == 1, 20, "the message counted")
    check_equal(asked(agent, "leader", "--am-i")[0], 0, "whether it leads as before")
    check("version 9" not in agent.log(), "a line in the log for a message that is none of its business")


def newer_database(path):
    with sqlite3.connect(path) as database:
        version = database.execute("PRAGMA user_version").fetchone()[0]
        database.execute(f"PRAGMA user_version = {version + 1}")
        database.execute("PRAGMA wal_checkpoint(TRUNCATE)")
    database.close()


def newer_election(path):
    with open(path, "rb") as file:
        slots = bytearray(file.read())
    for start in range(0, len(slots), 4096):
        if any(slots[start:start + 4096]):
            slots[start + 15] = 3
            slots[start + 4092:start + 4096] = zlib.crc32(slots[start:start + 4092]).to_bytes(4, "little")
    with open(path, "wb") as file:
        file.write(slots)


@case_for_each_release(budget=120)
def the_data_of_a_newer_release_is_refused_by_an_older_one_in_a_sentence(run, previous):
    agent = run.cluster().add("muster", data=True, profile="lan", extra=["--voter", "--expect=1"]).start()
    leader_of([agent])
    check_equal(agent.terminate(), 0, "the end of the one that wrote it")
    data = os.path.join(agent.directory, f"{agent.name}.data")
    for name, make, programs in (("state.db", newer_database, (TODAY, previous)),
                                 ("journal.db", newer_database, (TODAY, previous)),
                                 ("election.state", newer_election, (TODAY,))):
        path = os.path.join(data, name)
        with open(path, "rb") as file:
            kept = file.read()
        make(path)
        with open(path, "rb") as file:
            newer = file.read()
        check(newer != kept, f"{name} of another version")
        for program in programs:
            use(agent, program)
            done = subprocess.run(command_in(None, *agent.command(())), capture_output=True, text=True, timeout=30,
                                  env=ENVIRONMENT, cwd=agent.directory)
            check_equal(done.returncode, 1, f"the status of one that is given a newer {name}: {done.stderr}")
            said = done.stderr + done.stdout
            check(f"cannot use {path}: " in said and "but this musterd supports" in said and
                  "(run the musterd " in said and "that wrote it, or " in said and "--data-dir)" in said, said)
            with open(path, "rb") as file:
                check_equal(file.read() == newer, True, f"{name} as it was")
        with open(path, "wb") as file:
            file.write(kept)
    use(agent, TODAY)
    agent.start()
    leader_of([agent])

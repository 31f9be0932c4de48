"""What `app_prefixes` lets an application's user write, and what it does not."""
import json
import os
import pathlib

from cases_first_uses import NOBODY, curl
from harness.agents import BINARIES, run_in
from harness.cases import case
from harness.enrolment import succeeds
from harness.waiting import check, check_equal

PREFIXES = 'app_prefixes = ["queue/", "jobs."]\n'


def start(run, config):
    agent = run.cluster().add("muster", config=config).start()
    for path, mode in ((run.directory, 0o755), (os.path.dirname(agent.socket), 0o755), (agent.socket, 0o666)):
        os.chmod(path, mode)
    return agent


def as_nobody(agent, status, command, **fields):
    got, body = curl(agent, f"/v1/commands/{command}", f"-d{json.dumps(fields)}", user=NOBODY)
    check_equal(got, status, f"{command} {fields}: {body}")
    return body


def write_in_every_way(agent, status, key):
    return [as_nobody(agent, status, command, Key=key, **fields) for command, fields in (
        ("kv-delete", {}), ("kv-delete", {"Recurse": True}), ("data-delete", {}),
        ("kv-put", {"Value": "app", "Wait": "10s"}), ("data-set", {"Value": "app"}))]


def settings(agent):
    return {each["key"]: each["value"] for each in agent.json("kv", "list")["entries"]}


@case(needs=("muster", "root"))
def an_application_writes_only_under_its_prefixes(run):
    agent = start(run, 'app_users = ["nobody"]\n' + PREFIXES)
    others = dict.fromkeys(("queue", "Queue/a", "release", "x/queue/a"), "root")
    for key, value in others.items():
        succeeds(agent, "kv", "put", key, value)
        succeeds(agent, "data", "set", key, value)
        for body in write_in_every_way(agent, 403, key):
            check("'queue/' or 'jobs.'" in body and "app_prefixes" in body, body)
        check_equal(succeeds(agent, "data", "get", key).stdout, value, "the member's data")
    for key in ("queue/a", "jobs.b"):
        write_in_every_way(agent, 200, key)
        check_equal(succeeds(agent, "data", "get", key).stdout, "app", "the member's data")
    for prefix in ("", "q"):
        as_nobody(agent, 403, "kv-delete", Key=prefix, Recurse=True)
    as_nobody(agent, 400, "forward", Members=[agent.name], Name="kv-put", Request={"Key": "release", "Value": "app"})
    check_equal(settings(agent), others | {"queue/a": "app", "jobs.b": "app"}, "the settings")
    as_nobody(agent, 200, "kv-delete", Key="queue/", Recurse=True)
    check_equal(settings(agent), others | {"jobs.b": "app"}, "the settings after a recursive delete")


@case(needs=("muster", "root"))
def a_write_needs_both_an_application_user_and_a_prefix(run):
    for config in (PREFIXES, 'lock_users = ["nobody"]\n' + PREFIXES, 'app_users = ["nobody"]\n'):
        agent = start(run, config)
        write_in_every_way(agent, 403, "queue/a")
        agent.terminate()


@case(needs="muster")
def a_prefix_must_be_the_beginning_of_a_key(run):
    path = pathlib.Path(run.directory, "prefixes.toml")
    for prefixes, error in (([""], "empty prefix"), (["a\tb"], "printable"), (["k" * 256], "1 byte over"),
                            ([f"p{number}/" for number in range(65)], "at most 64")):
        path.write_text(f"app_prefixes = {json.dumps(prefixes)}\n")
        done = run_in(None, BINARIES["musterd"], f"--config={path}", "--validate")
        check(done.returncode == 2 and "app_prefixes" in done.stderr and error in done.stderr, done.stderr)

"""`muster data`, its file, and its readers: hooks, HTTP, templates and the client libraries."""
import base64
import concurrent.futures
import json
import os
import pathlib
import re
import subprocess

from cases_clients import CLIENT, muster
from cases_http import answer, get, serving
from cases_render import wait_for_output, wait_for_words, write_template
from harness.agents import BINARIES, ENVIRONMENT
from harness.background import Background
from harness.cases import case
from harness.machine import Disk, Syncs
from harness.recorder import hook
from harness.services import call, provide
from harness.waiting import check, check_equal, holds_for, wait_until
from harness.world import World

BINARY = bytes(range(256)) * 40


def data(agent, *arguments, stdin=b"", code=0):
    done = subprocess.run([BINARIES["muster"], f"--api={agent.socket}", "data", *arguments], input=stdin,
                          capture_output=True, timeout=40, env=ENVIRONMENT)
    check_equal(done.returncode, code, f"the exit code of {arguments}: {done.stderr}")
    return done


def wait_for_data(reader, owner, expected):
    def copies():
        return [(each["Data"], each["Stale"]) for each in call(reader, "data", Member=owner.name).get("Members", [])]
    wait_until(lambda: copies() == ([(expected, False)] if expected else []), 60,
               lambda: f"the data of {owner} on {reader}: {str(copies())[:200]}")


def wait_for_finding(agent, *texts):
    wait_until(lambda: all(text in agent.cli("doctor").stdout for text in texts), 40,
               lambda: f"{texts} in {agent.cli('doctor').stdout}", every=0.5)


def file_of(agent):
    return pathlib.Path(agent.directory, f"{agent.name}.data", "member-data")


@case(needs="muster")
def member_data_keeps_exact_bytes_and_refuses_an_excess(run):
    agent, = run.cluster().form("muster")
    data(agent, "set", "blob", "-", stdin=BINARY)
    data(agent, "set", "empty", "")
    data(agent, "set", "a/b", "--", "-x\x1b[2J\nsecond line")
    check_equal(data(agent, "get", "empty").stdout, b"", "an empty value")
    check_equal(base64.b64decode(agent.json("data", "get", "blob")["value_base64"]), BINARY, "the JSON")
    table = data(agent, "list").stdout.decode()
    check("(binary)" in table and "\x1b" not in table and len(table.splitlines()) == 4, table)
    check_equal(list(agent.json("data", "list", "--prefix=a/")["members"][0]["data"]), ["a/b"], "the prefix")
    check_equal(agent.json("data", "set", "empty", ""), {"changed": False}, "the same value again")
    data(agent, "get", "blo", code=4)
    data(agent, "get", "blob", "--member=nobody", code=1)
    data(agent, "get", "blob", "--member", "", code=2)
    data(agent, "set", "k" * 1000, "v", code=1)
    for size in (0, 2_000_000, 65_535):
        error = data(agent, "set", "blob", "-", stdin=b"x" * size, code=1).stderr.decode()
    check_equal(data(agent, "get", "blob").stdout, BINARY, "the value after the refusals")
    excess = int(re.search(r"bytes by (\d+)", error)[1])
    data(agent, "set", "blob", "-", stdin=b"x" * (65_535 - excess + 1), code=1)
    data(agent, "set", "blob", "-", stdin=b"x" * (65_535 - excess))
    check_equal([agent.json("data", "delete", "blob")["changed"] for _ in range(2)], [True, False], "two deletions")
    for command in ("members", "history"):
        check("muster.data" not in agent.cli(command).stdout, f"{command} shows the internal tag")


@case(budget=120, needs="muster")
def member_data_survives_restarts_and_concurrent_writes(run):
    owner, reader, _ = run.cluster().form(*["muster"] * 3, data=True)
    values = {f"key-{number}": str(number) for number in range(20)}
    with concurrent.futures.ThreadPoolExecutor(20) as pool:
        list(pool.map(lambda key: muster.set_data(key, values[key], path=owner.socket), values))
    owner.kill()
    owner.start(reader)
    wait_for_data(reader, owner, values)
    reader.kill()
    reader.start(owner)
    wait_for_data(reader, owner, values)
    for key in values:
        muster.delete_data(key, path=owner.socket)
    wait_for_data(reader, owner, {})
    owner.kill()
    owner.start(reader)
    data(owner, "get", "key-0", code=4)
    check("lost stored data" not in owner.cli("doctor").stdout, "deleting all keys is no loss")


@case(budget=120, needs="muster")
def member_data_of_a_failed_member_survives_a_restart_of_its_reader(run):
    owner, reader, third = run.cluster().form(*["muster"] * 3, data=True)
    for agent in (owner, third):
        data(agent, "set", "k", agent.name)
    file = pathlib.Path(run.directory, "output")
    template = write_template(run, "{{#members}}{{data.k}} {{/members}}")
    Background.muster(run, reader, "render", template, f"--write={file}", "--watch")
    wait_for_words(file, [owner.name, third.name])
    wait_for_data(third, owner, {"k": owner.name})
    owner.kill()
    wait_until(lambda: reader.table()[owner.name][2] == "failed", 60, "the failure")
    reader.terminate()
    data(reader.start(owner, third), "set", "k", reader.name)
    wait_for_words(file, [owner.name, reader.name, third.name])
    wait_for_data(reader, owner, {"k": owner.name})


@case(needs="muster")
def member_data_is_new_when_a_member_update_hook_reads_it(run):
    seen = pathlib.Path(run.directory, "seen")
    script = f'{BINARIES["muster"]} data get k --member "$MUSTER_MEMBER" >>{seen}'
    cluster = run.cluster()
    owner = cluster.add("muster").start()
    cluster.add("muster", config=hook("read", "member-update", run=["sh", "-c", script], retries=0)).start(owner)
    cluster.converge()
    for count in range(1, 5):
        data(owner, "set", "k", f"{count}\n")
        wait_for_words(seen, [str(number + 1) for number in range(count)])


@case(budget=240, needs="root")
def member_data_is_writable_with_a_pulled_cable_and_converges(run):
    world = run.closing(World(3))
    agents = alone, other, _ = run.cluster().form(*["muster"] * 3, hosts=world.hosts, data=True)
    for agent in (alone, other):
        data(agent, "set", "old", "1")
        for reader in agents:
            wait_for_data(reader, agent, {"old": "1"})
    world.cut(world.hosts[:1], world.hosts[1:])
    for agent in (alone, other):
        data(agent, "set", "new", "2")
        data(agent, "delete", "old")
    wait_until(lambda: other.table()[alone.name][2] == "failed", 60, "the failure")
    check_equal(data(other, "get", "old", "--member", alone.name).stdout, b"1", "a failed member's value")
    world.heal()
    for agent in (alone, other):
        for reader in agents:
            wait_for_data(reader, agent, {"new": "2"})


@case(budget=180, needs="root")
def member_data_behind_a_blocked_tcp_port_is_stale_and_does_not_empty_a_file(run):
    world = run.closing(World(2))
    owner, reader = run.cluster().form("muster", "muster", hosts=world.hosts, data=True)
    data(owner, "set", "k", "old")
    wait_for_data(reader, owner, {"k": "old"})
    file = pathlib.Path(run.directory, "output")
    command = ("render", write_template(run, "{{#members}}{{data.k}} {{/members}}"), f"--write={file}")
    watch = Background.muster(run, reader, *command, "--watch")
    wait_for_words(file, ["old"])

    world.hosts[0].run("nft", "add table inet closed; add chain inet closed in { type filter hook input priority 0; }; "
                       "add rule inet closed in tcp dport 7946 reject")
    data(owner, "set", "k", "new")
    wait_until(lambda: call(reader, "data")["Members"][0]["Stale"], 40, "the announcement")
    check_equal(data(reader, "get", "k", "--member", owner.name, code=3).stdout, b"old", "the stale value")
    wait_for_finding(reader, "cannot fetch", owner.name)

    reader.kill()
    reader.start()
    owner.rpc.join(f"{reader.ip}:7946")
    data(reader, "set", "k", "own")
    wait_for_words(file, ["old", "own"])
    watch.close()
    check_equal(reader.cli(*command).returncode, 1, "a single rendering without the data")
    wait_for_output(Background.muster(run, reader, *command, "--watch"), owner.name)
    holds_for(lambda: "old" in file.read_text(), 1, "the file under a new watch")
    world.hosts[0].run("nft", "delete table inet closed")
    wait_for_words(file, ["new", "own"])


@case(needs="root")
def member_data_is_unchanged_by_a_write_to_a_full_disk(run):
    agent = run.cluster().add("muster")
    disk = run.closing(Disk(agent))
    data(agent.start(), "set", "k", "old")
    disk.fill()
    check(b"No space" in data(agent, "set", "k", "-", stdin=BINARY, code=1).stderr, "the cause")
    check_equal(data(agent, "get", "k").stdout, b"old", "the value")
    agent.kill()
    check_equal(data(agent.start(), "get", "k").stdout, b"old", "the value after a restart")
    disk.free()
    data(agent, "set", "k", "new")


@case(budget=120, needs="muster")
def member_data_on_a_hanging_disk_times_out_and_delays_nothing_else(run):
    cluster = run.cluster()
    owner = cluster.add("muster")
    syncs = Syncs(owner)
    reader = cluster.add("muster").start(owner.start())
    data(owner, "set", "k", "old")
    syncs.hang()
    check(b"may still" in data(owner, "set", "k", "late", code=1).stderr, "the write in progress")
    check(b"nothing was changed" in data(owner, "set", "k", "never", code=1).stderr, "the next write")
    wait_for_data(reader, owner, {"k": "old"})
    check_equal(reader.table()[owner.name][2], "alive", "the owner")
    wait_for_finding(owner, "cannot store its member data")
    syncs.take(0)
    wait_for_data(reader, owner, {"k": "late"})


@case(needs="muster")
def member_data_that_is_damaged_or_missing_is_reported_as_lost(run):
    agent, = run.cluster().form("muster", data=True)
    file = file_of(agent)
    for harm, text in ((lambda: file.write_bytes(file.read_bytes().replace(b"value", b"valve")), "damaged"),
                       (file.unlink, "missing")):
        data(agent, "set", "k", "value")
        agent.kill()
        harm()
        data(agent.start(), "get", "k", code=4)
        wait_for_finding(agent, f"member-data is {text}")
    check(b"valve" in next(file.parent.glob("member-data.damaged-*")).read_bytes(), "the damaged file is kept")


@case(needs="muster")
def member_data_is_refused_while_the_user_has_its_tag(run):
    agent = run.cluster().add("muster", data=True).start()
    data(agent, "set", "k", "v")
    agent.kill()
    agent.tags = {"muster.data": "mine"}
    agent.start()
    check("muster.data=mine" in agent.cli("members").stdout, "the user's tag")
    check(b"muster.data" in data(agent, "set", "k", "w", code=1).stderr, "the reason")
    wait_for_finding(agent, "does not publish", "muster.data")


@case(budget=120, needs="muster")
def member_data_is_listed_in_pages_and_dropped_beyond_the_limit(run):
    cluster = run.cluster()
    owners = cluster.form(*["muster"] * 19)
    for owner in owners:
        muster.set_data("k", "x" * 65_000, path=owner.socket)
    for owner in owners:
        wait_for_data(owners[0], owner, {"k": "x" * 65_000})
    names = sorted(owner.name for owner in owners)
    check(call(owners[0], "data")["Next"], "there is a second page")
    check_equal([each["member"] for each in owners[0].json("data", "list")["members"]], names, "the command's list")
    check_equal([each["Member"] for each in muster.list_data(path=owners[0].socket)], names, "the library's list")
    small = cluster.add("muster", config='[cluster]\nmax_data_size = "1MiB"\n').start(owners[0])
    wait_for_finding(small, "max_data_size")
    data(small, "list", "--wait", code=3)


@case(needs="muster")
def member_data_is_served_over_http_with_long_polls_and_metrics(run):
    cluster = run.cluster()
    reader = serving(cluster).start()
    owner = cluster.add("muster").start(reader)
    cluster.converge()
    reply = answer(reader, "/v1/data").json
    data(owner, "set", "k", "v")
    for _ in range(5):
        if not reply["members"] or reply["members"][0]["stale"]:
            reply = answer(reader, f"/v1/data?key=k&index={reply['index']}").json
    check_equal(reply["members"], [{"member": owner.name, "status": "alive", "stale": False, "data": {"k": "v"}}],
                "the result of the long poll")
    check_equal([get(reader, f"/v1/data?{query}").status for query in ("member=nobody", "x=1")], [404, 400], "errors")
    check(b"\nmuster_data_stale_members 0\n" in get(reader, "/metrics").body, "the metric")


@case(needs="muster")
def member_data_and_descriptions_reach_the_libraries_and_templates(run):
    cluster = run.cluster()
    config = "extra_instances = true\n" + "".join(
        provide("web", 8000 + number, id=f"i{number}", check="none", tags=[f"t{number}"], **{"meta.v": f"a {number}"})
        for number in range(40))
    owner = cluster.add("muster", config=config).start()
    reader = cluster.add("muster", config='[[ring]]\nname = "r"\nservice = "web"\n').start(owner)
    path = reader.socket
    muster.set_data("blob", BINARY, path=owner.socket)
    wait_until(lambda: muster.get_data("blob", owner.name, path=path) == BINARY, 40, "the value")
    check_equal(muster.get_data("blob", path=path), None, "the reader's own value")
    with muster.Attachment("db", 5432, path=owner.socket, tags=["primary"], meta={"v": "16"}):
        wait_until(lambda: muster.pick("db", instance_tags="primary", path=path), 40, "the attached instance")
        check_equal([each["Port"] for each in muster.services(meta={"v": "16"}, path=path)], [5432], "by meta")

    script = (f". {CLIENT}/muster.sh; muster_data_set k -x; muster_data_get k; muster_data_delete k; "
              "muster_data_get k; echo $?; muster_services web --instance-tag t39")
    environment = {"PATH": f"{os.path.dirname(BINARIES['muster'])}:{os.environ['PATH']}", "MUSTER_API": path}
    done = subprocess.run(["sh", "-c", script], env=environment, capture_output=True, text=True, timeout=40)
    check_equal(done.stdout, f"-x4\n{owner.ip}:8039\n", f"the shell functions: {done.stderr}")

    template = '[{{#services.web}}"{{#instance_tags}}{{value}}{{/instance_tags}} {{meta.v}}",{{/services.web}}""]'
    rendered = json.loads(reader.cli("render", write_template(run, template), "--escape=json").stdout)
    check_equal(sorted(rendered[:-1]), sorted(f"t{number} a {number}" for number in range(40)), "the template")
    wait_for_finding(reader, "ring r ignores extra instances", owner.name)

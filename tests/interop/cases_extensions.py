"""The features that only musterd has, in a cluster with a Serf agent."""
from harness.agents import BINARIES, run_in
from harness.cases import case
from harness.services import call, provide
from harness.state import stored
from harness.waiting import check, check_equal, wait_until


@case(budget=180, needs="muster")
def serf_keeps_a_members_service_tags_while_others_fetch_its_data(run):
    def offers(names, **fields):
        return "".join(provide(name, 80, check="none", **fields) for name in names)

    def service_tags():
        return {key: value for key, value in serf.table().get(owner.name, [{}])[-1].items() if key.startswith("svc.")}

    def healthy():
        return {each["Service"] for each in call(reader, "services", Healthy=True).get("Instances", [])}

    kept, added = [f"web-{number}" for number in range(12)], [f"api-{number}" for number in range(50)]
    cluster = run.cluster()
    serf = cluster.add("serf").start()
    reader = cluster.add("muster").start(serf)
    owner = cluster.add("muster", data=True, config=offers(kept)).start(serf)
    before = {f"svc.{name}": "80/up" for name in kept}
    wait_until(lambda: service_tags() == before, 40, service_tags)
    # A host that crashes before its first snapshot starts as a new host, which has no tags to keep.
    wait_until(lambda: stored(owner, "select 1 from service_roster"), 20, "the instances in the owner's state")
    owner.kill()
    # The added instances come first, both in the file and by name.
    with open(owner.config, "w") as file:
        file.write("extra_instances = true\n" + offers(added + kept, tags=["blue"]))
    for value in ("a" * 10240, "b" * 10240):
        check_equal(owner.start(serf).cli("data", "set", "k", value).stderr, "", "the write")
        wait_until(lambda: reader.cli("data", "get", "k", "--member", owner.name).stdout == value
                   and healthy() == set(added + kept), 60, "the data and the instances")
        wait_until(lambda: serf.table()[owner.name] == owner.table()[owner.name], 40, "the tags on Serf")
        check(before.items() <= service_tags().items(), f"Serf has {service_tags()}")
        owner.kill()


@case(budget=90, needs="muster")
def settings_spread_without_waiting_for_serf(run):
    cluster = run.cluster()
    writer, serf = cluster.form("muster", "serf", profile="lan")
    done = writer.cli("kv", "put", "key", "value", "--wait", "--timeout=15s")
    check(done.returncode == 0 and serf.name not in done.stderr, done.stderr)
    reader = cluster.add("muster", profile="lan").start(serf)
    wait_until(lambda: reader.cli("kv", "get", "key").stdout == "value", 60, "the value on a new member")
    check_equal({member[2] for member in serf.table().values()}, {"alive"}, "the members at Serf")


@case(budget=90, needs="muster")
def a_serf_member_is_reported_as_unable_to_answer_commands(run):
    agent, serf = run.cluster().form("muster", "serf")
    done = agent.cli("doctor", "--all")
    rows = {line.split()[0]: line for line in done.stdout.splitlines() if line}
    check(done.returncode == 4 and "Serf" in rows[serf.name], done.stdout)
    done = agent.cli("drain", "on", f"--member={serf.name}")
    check(done.returncode == 1 and "Serf" in done.stderr, done)
    check_equal(agent.cli("drain", "status").returncode, 4, "the drain status of the agent itself")


@case(budget=90, needs="muster", provoking=["command '.*' not recognized"])
def commands_that_serf_lacks_say_that_they_need_musterd(run):
    serf = run.cluster().add("serf").start()
    commands = ("lock a -- true", "unlock a", "once a --every 1h -- true", "locks", "jobs", "services", "pick web",
                "services web --watch", "service drain on web --for 1m", "service tags web --add a", "data list",
                "data get k", "kv list", "kv put k v", f"backup {run.directory}/backup", "drain on --member other",
                "wait --service web --timeout 5s")
    for command in commands:
        done = run_in(None, BINARIES["muster"], f"--rpc-addr={serf.ip}:7373", *command.split())
        check(done.returncode == 1 and "needs musterd, but the agent is a Serf agent" in done.stderr, done)

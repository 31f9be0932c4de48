"""The file of the shared settings, to which a running agent appends."""
from harness.cases import case
from harness.enrolment import data_of, succeeds
from harness.services import Connection
from harness.waiting import check, check_equal

LARGE = {"large": "x" * 20_000}  # A smaller file is replaced at each write.


def settings_of(agent):
    return {entry["key"]: entry["value"] for entry in agent.json("kv", "list")["entries"]}


def put_all(agent, settings):
    connection = Connection(agent)
    for key, value in settings:
        check_equal(connection.call("kv-put", Key=key, Value=value)["Error"], "", f"the write of {key}")
    connection.close()


@case(needs="muster")
def a_small_write_appends_little_to_a_large_file_and_a_clean_stop_restores_format_1(run):
    agent = run.cluster().add("muster", data=True).start()
    path, settings = data_of(agent) / "kv", {f"key{number}": "x" * 480 for number in range(1000)}
    put_all(agent, settings.items())
    agent.terminate()
    check(path.read_bytes().startswith(b"muster-kv 1 "), "the format after a stop")
    put_all(agent.start(), [("key1", "first")])
    before = path.read_bytes()
    put_all(agent, [("key2", "second")])
    succeeds(agent, "kv", "remove", "key3")
    after = path.read_bytes()
    check(after.startswith(before) and len(after) - len(before) < 400, f"{len(before)} bytes became {len(after)}")
    agent.kill()
    settings |= {"key1": "first", "key2": "second"}
    del settings["key3"]
    check_equal(settings_of(agent.start()), settings, "the settings after a crash")
    agent.terminate()
    check(path.read_bytes().startswith(b"muster-kv 1 "), "the format after a run without a write")
    check_equal(settings_of(agent.start()), settings, "the settings after that run")


@case(needs="muster")
def the_file_stays_small_while_one_key_changes(run):
    agent = run.cluster().add("muster", data=True).start()
    put_all(agent, LARGE.items())
    put_all(agent, (("key", f"{number:4}" * 1000) for number in range(200)))
    check((data_of(agent) / "kv").stat().st_size < 120_000, "the size of the file")
    agent.kill()
    check_equal(settings_of(agent.start()), LARGE | {"key": " 199" * 1000}, "the settings after a crash")


@case(needs="muster")
def a_crash_during_an_append_loses_no_earlier_write_and_raises_no_alarm(run):
    agent = run.cluster().add("muster", data=True).start()
    put_all(agent, [*LARGE.items(), ("a", "1"), ("b", "2"), ("torn", "3")])
    agent.kill()
    path = data_of(agent) / "kv"
    path.write_bytes(path.read_bytes()[:-5])
    put_all(agent.start(), [("c", "4"), ("d", "5")])
    agent.kill()
    check_equal(settings_of(agent.start()), LARGE | {"a": "1", "b": "2", "c": "4", "d": "5"}, "the settings")
    check("settings" not in agent.cli("doctor").stdout, "a finding")


@case(needs="muster")
def a_write_restores_a_file_that_was_removed_or_replaced(run):
    agent = run.cluster().add("muster", data=True).start()
    path = data_of(agent) / "kv"
    put_all(agent, [*LARGE.items(), ("a", "1")])
    older = path.read_bytes()
    for key, accident in (("b", path.unlink), ("c", lambda: path.write_bytes(older))):
        accident()
        put_all(agent, [(key, "2")])
    agent.kill()
    check_equal(settings_of(agent.start()), LARGE | {"a": "1", "b": "2", "c": "2"}, "the settings")


@case(needs="muster")
def a_confirmed_write_is_on_every_disk_also_when_it_came_as_a_direct_copy(run):
    agents = run.cluster().form("muster", "muster", "muster", data=True)
    put_all(agents[0], LARGE.items())
    for number in range(5):
        succeeds(agents[0], "kv", "put", f"key{number}", "value", "--wait")
    for agent in agents:
        agent.kill()
    for agent in agents:
        check_equal(len(settings_of(agent.start())), 6, f"the keys on {agent}, which is alone")
        agent.kill()

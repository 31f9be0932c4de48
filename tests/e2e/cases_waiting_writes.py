"""Writes of settings that wait until every live member has stored them."""
import json
import signal
import subprocess

from cases_clients import built, muster
from cases_http_socket import begin, call, end, with_socket
from cases_settings import value, wait_for_value
from harness.agents import ROOT
from harness.cases import case
from harness.enrolment import data_of, succeeds
from harness.waiting import check, check_equal, wait_until


def pair(run, **options):
    cluster = run.cluster()
    writer = with_socket(cluster.add("muster", data=True, **options)).start()
    peer = cluster.add("muster", data=True, **options).start(writer)
    cluster.converge()
    return writer, peer


def stop_storing(writer, peer):
    """Restarts the peer with a file of settings that it can neither read nor replace."""
    peer.kill()
    (data_of(peer) / "kv").unlink(missing_ok=True)
    (data_of(peer) / "kv").mkdir()
    peer.start(writer)
    succeeds(writer, "wait", "--members=2", "--timeout=30s")


@case(budget=90, needs="muster")
def a_write_with_wait_succeeds_only_once_every_live_member_has_stored_it(run):
    writer, peer = pair(run)
    names = sorted((writer.name, peer.name))
    for key in ("app/a", "app/b", "other"):
        reply = call(writer, "kv-put", Key=key, Value="v", Wait="30s")
        check_equal(reply["Confirmed"], names, "the copies")
        check_equal(peer.json("kv", "get", key)["value"], "v", "the peer's value")
    call(writer, "kv-delete", Key="app/", Recurse=True, Wait="30s")
    check_equal([each["key"] for each in peer.json("kv", "list")["entries"]], ["other"], "the peer's keys")
    check("Confirmed" not in call(writer, "kv-put", Key="plain", Value="v"), "copies without a wait")
    for wait in ("25h", "-1s", "soon", True):
        check("Wait" in call(writer, "kv-put", status=400, Key="bad", Value="v", Wait=wait)["Error"], "the cause")
    check_equal(value(writer, "bad"), "(absent)", "the value of a refused write")

    stop_storing(writer, peer)
    reply = call(writer, "kv-put", status=409, Key="late", Value="v", Wait="300ms")
    check_equal((reply["Confirmed"], reply["Missing"]), ([writer.name], [peer.name]), "an unconfirmed write")
    check_equal(value(writer, "late"), "v", "the writer's value")
    for _ in range(2):  # The second delete finds no key.
        call(writer, "kv-delete", status=409, Key="", Recurse=True, Wait="300ms")
    done = succeeds(writer, "kv", "put", "late", "v", "--wait", "--timeout=300ms", "--json", code=3)
    check_equal(json.loads(done.stdout),
                {"missing": [peer.name], "failed": [], "superseded": False, "stopped": [], "copies": 1}, "the JSON")
    check(f"is not confirmed by {peer.name} ({peer.name}: " in done.stderr, done.stderr)


@case(budget=90, needs="muster")
def a_member_that_fails_ends_the_wait_for_it(run):
    writer, peer = pair(run)
    peer.process.send_signal(signal.SIGSTOP)
    waiting = begin(writer, "kv-put", json.dumps({"Key": "key", "Value": "v", "Wait": "1h"}))
    wait_for_value(writer, "key", "v")
    peer.kill()
    reply = end(waiting)
    check_equal((reply.status, reply.json["Confirmed"], reply.json["Failed"]), (200, [writer.name], [peer.name]),
                "the reply")


@case(budget=90, needs="muster")
def a_silent_member_hides_no_other_members_copy(run):
    cluster = run.cluster()
    config = "swim.suspicion_mult = 64\n"  # The paused member must not fail.
    writer = with_socket(cluster.add("muster", data=True, config=config)).start()
    healthy, silent = (cluster.add("muster", data=True, config=config).start(writer) for _ in range(2))
    cluster.converge()
    call(writer, "kv-put", Key="key", Value="old", Wait="30s")
    silent.process.send_signal(signal.SIGSTOP)
    reply = call(writer, "kv-put", status=409, Key="key", Value="new", Wait="6s")
    silent.process.send_signal(signal.SIGCONT)
    check_equal((reply["Confirmed"], reply["Missing"]), (sorted((writer.name, healthy.name)), [silent.name]),
                "the copies")


@case(budget=90, needs="muster")
def a_write_that_another_has_overtaken_is_not_confirmed(run):
    writer, peer = pair(run, config="swim.suspicion_mult = 64\n")  # The paused peer must not fail.
    call(writer, "kv-put", Key="key", Value="old", Wait="30s")
    peer.process.send_signal(signal.SIGSTOP)
    waiting = begin(writer, "kv-put", json.dumps({"Key": "key", "Value": "first", "Wait": "1h"}))
    wait_for_value(writer, "key", "first")
    call(writer, "kv-put", Key="key", Value="second")
    peer.process.send_signal(signal.SIGCONT)
    reply = end(waiting)
    check_equal((reply.status, reply.json.get("Superseded")), (409, True), f"the reply {reply.json}")


@case(budget=120, needs="muster")
def both_client_libraries_wait_for_the_other_members(run):
    program = built(run.directory, f"{ROOT}/tests/e2e/waiting_client.cpp")
    writer, peer = pair(run)

    def cpp(wait_ms):
        return subprocess.run([program, writer.socket, str(wait_ms)], capture_output=True, text=True,
                              timeout=90).stdout

    def error_of(wait):
        try:
            return muster.kv_delete_and_wait("cpp", wait, writer.socket, patience=2)
        except muster.Error as error:
            return type(error)

    check_equal(muster.kv_put_and_wait("python", "value", 30, writer.socket), 2, "the copies in Python")
    check_equal(value(peer, "python"), "value", "the peer's value")
    check_equal(cpp(30000), "2 2", "the copies in C++")
    check_equal((value(peer, "cpp"), value(peer, "python")), ("value", "(absent)"), "the peer's values")
    check(cpp(0).startswith("error: the time to wait"), "a wait of zero")
    check_equal(error_of(0), muster.RefusedError, "a wait of zero")
    stop_storing(writer, peer)
    check(cpp(300).startswith("unconfirmed: "), "an unconfirmed write in C++")
    check_equal(error_of(3), muster.UnconfirmedError, "a wait that is longer than the patience")


@case(budget=90, needs="muster")
def a_client_that_stops_waiting_frees_its_connection(run):
    writer, peer = pair(run)
    stop_storing(writer, peer)

    def connections():
        return int(writer.json("info")["api"]["connections"])

    call(writer, "kv-put", Key="first", Value="v")
    before = connections()
    waiting = [begin(writer, "kv-put", json.dumps({"Key": "key", "Value": "v", "Wait": "1h"})) for _ in range(10)]
    wait_until(lambda: connections() >= before + 9, 20, "the waiting clients")
    for each in waiting:
        each.close()
    wait_until(lambda: connections() <= before, 20, "the end of their connections")

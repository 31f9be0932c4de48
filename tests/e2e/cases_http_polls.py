"""Long polling of the reads whose index is a hash, leadership by ID, and queries, all over HTTP."""
import json
import select
import time

from cases_http import error, serving
from cases_http_bursts import connections, send, start_agent
from cases_http_freshness import read
from cases_http_socket import SECOND, acquire, begin, call, end, post, start_voter, with_socket
from cases_lock_api import STEADY, VOTER
from harness.cases import case
from harness.enrolment import Admin, succeeds
from harness.lock_api import LockApi
from harness.waiting import check, check_equal, wait_until

TIMEOUT = 60
PATHS = ("/v1/leader?", "/v1/ring?", "/v1/ring/owners?key=a&", "/v1/locks?", "/v1/locks?name=a&", "/v1/jobs?",
         "/v1/hosts?", "/v1/kv?prefix=queue/&")


def poll(agent, path, wait="5m"):
    """Starts to wait for a change of the current answer. Returns its index and the connection."""
    index = read(agent, path)["index"]
    return index, begin(agent, f"{path}index={index}&wait={wait}", method="GET")


def changed_by(agent, path, change):
    index, connection = poll(agent, path)
    check(not select.select([connection.sock], [], [], 0.3)[0], f"{path} returned before the change")
    change()
    reply = end(connection)
    check(reply.status == 200 and reply.json["index"] != index, f"{path}: {reply.body}")
    return reply.json


def lead(agent, **holder):
    return wait_until(lambda: (reply := post(agent, "leader-hold", Wants=True, **holder)).status == 200 and reply.json,
                      TIMEOUT, "the leadership")


@case(needs="muster", budget=180)
def a_long_poll_returns_the_change_of_its_answer(run):
    cluster = run.cluster()
    agent = with_socket(serving(cluster, data=True, config=STEADY, extra=list(VOTER)))
    admin = Admin(agent)
    agent.start()
    wait_until(lambda: read(agent, "/v1/ring")["members"], TIMEOUT, "the ring")
    acquire(agent, Name="ready", ID=9, Ttl=60 * SECOND)
    call(agent, "kv-put", Key="other", Value="1")
    entries = changed_by(agent, "/v1/kv?prefix=queue/&", lambda: call(agent, "kv-put", Key="queue/rate", Value="5"))
    check_equal([(each["key"], each["value"]) for each in entries["entries"]], [("queue/rate", "5")], "the settings")
    locks = changed_by(agent, "/v1/locks?name=a&", lambda: acquire(agent, Name="a", ID=1, Ttl=60 * SECOND))
    check_equal([lock["name"] for lock in locks["locks"]], ["a"], "the locks")
    jobs = changed_by(agent, "/v1/jobs?", lambda: succeeds(agent, "once", "report", "--every=1h", "--", "true"))
    check_equal(len(jobs["jobs"]), 1, "the jobs")
    hosts = changed_by(agent, "/v1/hosts?", lambda: admin.invite(agent, "spare"))
    check("spare" in [host["name"] for host in hosts["hosts"]], f"the hosts: {hosts}")
    term = read(agent, "/v1/leader")["term"]
    check(changed_by(agent, "/v1/leader?", lambda: call(agent, "leader-resign"))["term"] != term, "the term")
    index, ring = poll(agent, "/v1/ring?")
    owners = changed_by(agent, "/v1/ring/owners?key=a&", lambda: call(agent, "drain", On=True))
    check_equal(owners["owners"], [], "the owners after the drain")
    check(end(ring).json["index"] != index, "the ring's index")


@case(needs="muster", budget=180)
def a_long_poll_waits_through_countdowns_renewals_and_other_changes(run):
    agent = start_voter(run)
    wait_until(lambda: read(agent, "/v1/ring")["members"], TIMEOUT, "the ring")
    renewal = acquire(agent, Name="a", ID=1, Ttl=60 * SECOND)
    call(agent, "kv-put", Key="queue/rate", Value="5")
    began = time.monotonic()
    polls = [poll(agent, path, "3s") for path in PATHS]
    for number in range(5):
        call(agent, "lock-hold", **renewal)
        call(agent, "kv-put", Key="queue0", Value=str(number))
        call(agent, "tags", Tags={"round": str(number)})
    select.select([connection.sock for _, connection in polls], [], [], TIMEOUT)
    check(time.monotonic() - began >= 3, "a poll returned before its wait had expired")
    for path, (index, connection) in zip(PATHS, polls):
        check_equal(end(connection).json["index"], index, f"the index of {path}")
        check(0 < index < 2**53, f"the index of {path} is {index}")
        check_equal(read(agent, f"{path}index=0&wait=5m")["index"], index, f"{path} with another index")


@case(needs="muster", budget=90)
def a_long_poll_rejects_bad_parameters_and_http_addr_shows_no_settings(run):
    agent = with_socket(serving(run.cluster())).start()
    call(agent, "kv-put", Key="queue/rate", Value="s3cret")
    bad = [(f"{path}{query}", cause) for path in PATHS for query, cause in (
        ("index=x", "parameter 'index'"), ("index=-1", "parameter 'index'"), ("index=1&wait=soon", "parameter 'wait'"),
        ("index=1&wiat=1s", "did you mean 'wait'"))]
    for path, cause in [*bad, ("/v1/ring?at=1&index=1", "together"), ("/v1/ring/owners?index=1", "'key' is required")]:
        reply = end(begin(agent, path, method="GET"))
        check(reply.status == 400 and cause in reply.json["error"], f"{path}: {reply.status} {reply.body}")
    check_equal(end(begin(agent, "/v1/ring?ring=none&index=1", method="GET")).status, 404, "an unknown ring")
    check_equal(read(agent, "/v1/kv")["entries"][0]["value"], "s3cret", "the setting on the socket")
    for path in ("/v1/kv", "/v1/kv?index=1", "/v1/%6Bv"):
        check("Unix socket" in error(agent, path, 404), f"{path} on http_addr")


@case(needs="muster", budget=180)
def long_polls_beyond_the_limit_are_refused_and_leave_room_for_probes(run):
    agent = start_agent(run)
    call(agent, "kv-put", Key="a", Value="1")
    path = f"/v1/kv?index={read(agent, '/v1/kv')['index']}"

    def status_of(target):
        return end(begin(agent, target, method="GET")).status

    with connections(f"{agent.socket}.http", 1000) as clients:
        ready = select.poll()
        for client in send(clients, f"GET {path}&wait=5m HTTP/1.1\r\n\r\n"):
            ready.register(client, select.POLLIN)
        wait_until(lambda: status_of(f"{path}&wait=0s") == 503 or ready.poll(0), TIMEOUT, "the limit")
        # One of those requests may have taken the place of the last poll.
        check(len(ready.poll(0)) <= 1, "polls within the limit were refused")
        check_equal([status_of("/healthz/live"), status_of("/v1/kv?index=0")], [200, 200], "requests that do not wait")
        call(agent, "tags", Tags={"a": "b"})
    wait_until(lambda: status_of(f"{path}&wait=0s") == 200, TIMEOUT, "the places of the clients that have gone")
    with connections(f"{agent.socket}.http", 1000) as clients:
        send(clients, f"GET {path}&wait=5m HTTP/1.1\r\n\r\n")
        call(agent, "kv-put", Key="a", Value="2")
        check(all(client.recv(12) == b"HTTP/1.1 200" for client in clients), "every poll returns the change")


@case(needs="muster", budget=180)
def an_id_holds_the_leadership_over_http_and_excludes_other_holders(run):
    agent = start_voter(run)
    first, second = {"Name": "job", "ID": "1"}, {"Name": "job", "ID": "2"}
    for command in ("leader-hold", "leader-release"):
        check("field ID is required" in call(agent, command, 400, Name="job")["Error"], f"{command} without an ID")
    term = lead(agent, **first)["Term"]
    check_equal(call(agent, "leader-hold", Wants=True, **first)["Term"], term, "a request whose reply was lost")
    check(call(agent, "leader-hold", Term=term, **first)["LeaseMs"] > 0, "the renewal")
    call(agent, "leader-hold", 409, Term=term + 1, **first)
    with LockApi(agent) as connection:
        check(connection.call("leader-hold", Name="job")["Held"], "a connection cannot take the name")
        check(call(agent, "leader-hold", 409, **second)["Held"], "nor can another ID")
        for _ in range(2):
            call(agent, "leader-release", **first)
        call(agent, "leader-hold", 409, Term=term, **first)
        check_equal(connection.call("leader-hold", Name="job")["Error"], "", "the late renewal left the name free")
        began = time.monotonic()
        check(call(agent, "leader-hold", 409, Wants=True, **second)["Held"], "an ID cannot take a connection's name")
        check(time.monotonic() - began >= 1, "the request did not wait")
        connection.call("leader-release", Name="job")
    term = lead(agent, **second)["Term"]
    call(agent, "leader-release", Resign=True, **second)
    check(lead(agent, Name="other", ID="3")["Term"] > term, "the term after the resignation")
    call(agent, "leader-hold", 409, Term=term, **second)


@case(needs="muster", budget=120)
def a_query_over_http_returns_all_records_in_one_reply(run):
    cluster = run.cluster()
    hook = '[[hook]]\nname = "load"\non = "query:load"\nrun = ["printf", "\\\\377up"]\n'
    agent = with_socket(cluster.add("muster", config=hook)).start()
    other = cluster.add("muster", config=hook).start(agent)
    cluster.converge()
    *records, done = call(agent, "query", Name="load", Timeout="30s", Outcomes=True)["Records"]
    check_equal(sorted((each["Type"], each["From"], each["PayloadBase64"]) for each in records),
                sorted(("response", each.name, "/3Vw") for each in (agent, other)), "the responses")
    check_equal((done["Type"], done["Responses"], done["Lost"], done["Unanswered"]), ("done", 2, 0, []), "the end")
    check_equal([each["Type"] for each in call(agent, "query", Name="unknown", Timeout="200ms")["Records"]], ["done"],
                "a query without responses")
    check("timeout must be" in call(agent, "query", 400, Name="load", Timeout="25h")["Error"], "a refused query")
    check("role" in call(agent, "query", 400, Name="load", FilterTags={"role": "("})["Error"], "a bad filter")
    check_equal(end(begin(agent, "query", json.dumps({"Name": "load", "Timeout": "soon"}))).status, 400, "a bad field")

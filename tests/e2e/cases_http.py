"""HTTP of a musterd: what it answers, whom it refuses, and that no client of it makes the agent late."""
import http.client
import json
import os
import resource
import select
import signal
import socket
import subprocess
import threading
import time
from concurrent.futures import ThreadPoolExecutor

from harness.agents import ROOT
from harness.cases import case
from harness.firing import fire
from harness.lock_api import LockApi
from harness.machine import Syncs
from harness.waiting import check, check_equal, wait_until

HTTP_PORT = 7374
PROBE_TIMEOUT_MS = 500  # of the lan profile: who is late by that is suspected


def serving(cluster, **options):
    extra = options.pop("extra", [])
    agent = cluster.add("muster", extra=extra, **options)
    agent.extra.append(f"--http-addr={agent.ip}:{HTTP_PORT}")
    return agent


class Reply:
    def __init__(self, answer):
        self.status, self.headers, self.body = answer.status, dict(answer.getheaders()), answer.read()

    @property
    def json(self):
        return json.loads(self.body)

    @property
    def without_index(self):
        """The JSON that `muster` prints, for a read whose index is a hash."""
        return {key: value for key, value in self.json.items() if key != "index"}


def get(agent, path, host=None, method="GET", timeout=20, **headers) -> Reply:
    connection = http.client.HTTPConnection(agent.ip, HTTP_PORT, timeout=timeout)
    try:
        if host is not None:
            headers["Host"] = host
        connection.request(method, path, headers={name.replace("_", "-"): value for name, value in headers.items()})
        return Reply(connection.getresponse())
    finally:
        connection.close()


def answer(agent, path, **options):
    reply = get(agent, path, **options)
    check_equal(reply.status, 200, f"{path}: {reply.body[:300]}")
    return reply


def error(agent, path, status, **options) -> str:
    reply = get(agent, path, **options)
    check_equal(reply.status, status, f"{path}: {reply.body[:300]}")
    return reply.json["error"]


class Events:
    """What comes as server-sent events, read by a thread."""

    def __init__(self, agent, path, last=None):
        self.socket = socket.create_connection((agent.ip, HTTP_PORT), timeout=20)
        headers = f"GET {path} HTTP/1.1\r\nHost: {agent.ip}\r\n" + (f"Last-Event-ID: {last}\r\n" if last else "") + "\r\n"
        self.socket.sendall(headers.encode())
        self._bytes = b""
        self._thread = threading.Thread(target=self._run, daemon=True)
        self._thread.start()

    def _run(self):
        try:
            while True:
                more = self.socket.recv(65536)
                if not more:
                    return
                self._bytes += more
        except OSError:
            pass

    def text(self) -> str:
        """What has come in whole chunks."""
        rest, text = self._bytes.partition(b"\r\n\r\n")[2], b""
        while True:
            size, found, rest = rest.partition(b"\r\n")
            if not found or len(rest) < int(size, 16) + 2:
                return text.decode()
            text, rest = text + rest[:int(size, 16)], rest[int(size, 16) + 2:]

    def records(self) -> list:
        """(id, event, data) of each."""
        found = []
        for block in self.text().split("\n\n"):
            fields = dict(line.split(": ", 1) for line in block.split("\n") if line and not line.startswith(":"))
            if "data" in fields:
                found.append((fields.get("id"), fields["event"], json.loads(fields["data"])))
        return found

    def seqs(self) -> list:
        return [data["seq"] for _, _, data in self.records() if "seq" in data]

    def close(self):
        self.socket.close()


def send(agent, *names):
    for name in names:
        fire(agent, name)


@case(budget=60)
def http_shows_what_the_command_line_shows(run):
    cluster = run.cluster()
    agent = serving(cluster, data=True, tags={"role": "web"}).start()
    other = cluster.add("muster", tags={"role": "db", "note": "ü\n\"<b>"}).start(agent)
    cluster.converge()
    members = answer(agent, "/v1/members").json
    check_equal(members, agent.json("members"), "the members")
    check_equal(answer(agent, "/v1/leader").without_index | {"age_ms": 0}, agent.json("leader") | {"age_ms": 0}, "the leader")
    wait_until(lambda: answer(agent, "/v1/ring").without_index == agent.json("ring", "show"), 20, "the same ring")
    check_equal(answer(agent, "/v1/ring?ring=default").without_index, agent.json("ring", "show"), "the ring by its name")
    check_equal(sorted(answer(agent, "/v1/ring/status").json["agree"]), sorted([agent.name, other.name]), "who uses it")
    history = [json.loads(line) for line in agent.cli("--format=json", "history").stdout.splitlines()]
    page = answer(agent, "/v1/history?limit=1000").json
    check_equal(page["changes"], history, "the history")
    check_equal((page["oldest"], page["more"]), (1, False), "what is kept")
    some = answer(agent, f"/v1/history?member={other.name}&limit=1").json
    check_equal([(c["member"], c["event"]) for c in some["changes"]], [(other.name, "member-join")], "one of a member")
    story = answer(agent, f"/v1/explain?member={other.name}").json
    check_equal((story["member"], story["status"]), (other.name, "alive"), "the story")
    check_equal(answer(agent, "/v1/info").json["node"], agent.name, "whom info is of")
    names = [m["name"] for m in answer(agent, "/v1/members?tag.role=db").json["members"]]
    check_equal(names, [other.name], "members with a tag")
    other.kill()
    wait_until(lambda: [m["name"] for m in answer(agent, "/v1/members?status=failed").json["members"]] == [other.name], 30,
               "the one that failed")
    past = answer(agent, f"/v1/members?at={history[-1]['seq']}").json
    check_equal([(m["name"], m["status"]) for m in past["members"]], [(agent.name, "alive"), (other.name, "alive")], "as it was")
    past = answer(agent, f"/v1/ring?at={history[-1]['seq']}").json
    check_equal(([m["name"] for m in past["members"]], past["since"]), ([agent.name, other.name], None), "the ring as it was")
    check_equal(agent.json("ring", "show", "--at", str(history[-1]["seq"])), past, "the same by the command")
    joined = next(change["seq"] for change in history if change.get("member") == other.name)
    before = answer(agent, f"/v1/ring?at={joined - 1}").json
    check_equal([m["name"] for m in before["members"]], [agent.name], "the ring before it joined")
    check("unknown ring" in error(agent, "/v1/ring?ring=nope", 404) or "nope" in error(agent, "/v1/ring?ring=nope", 404), "the ring")
    check("nobody" in error(agent, "/v1/explain?member=nobody", 404), "who is not known")
    for path in ("/v1/members", "/v1/ring"):
        check("the history begins at" in error(agent, f"{path}?at=1999-01-01T00:00:00Z", 404), f"{path} before all that is known")


@case(budget=60)
def http_says_what_is_wrong_with_a_request_and_serves_nothing_else(run):
    agent = serving(run.cluster()).start()
    check("did you mean 'status'?" in error(agent, "/v1/members?statu=alive", 400), "a slip")
    check("'at'" in error(agent, "/v1/members?at=x", 400), "a time that is none")
    check("'tag.role'" in error(agent, "/v1/history?tag.role=web", 400), "a filter that is none there")
    check("'status' is given more than once" in error(agent, "/v1/members?status=alive&status=failed", 400), "two of a name")
    check("path '/v1/nothing' not found" in error(agent, "/v1/nothing", 404), "a path that is none")
    for path in ("/../../../etc/passwd", "/%2e%2e/%2e%2e/etc/passwd", "/..%2f..%2fetc/passwd", "//etc/passwd", "/.hidden",
                 "/index.html%00.js", "/page"):
        check(get(agent, path).status in (400, 404), path)
    for method in ("POST", "PUT", "DELETE", "OPTIONS", "TRACE", "PATCH"):
        check("only GET" in error(agent, "/v1/members", 405, method=method), method)
    for method, size, status, text in (("POST", 3, 405, b'{"error":"only GET'), ("PUT", 16384, 405, b'{"error":"only GET'),
                                       ("GET", 3, 413, b'{"error":"a request cannot have a body')):
        with socket.create_connection((agent.ip, HTTP_PORT), timeout=10) as connection, connection.makefile("rb") as reply:
            connection.sendall(f"{method} /v1/members HTTP/1.0\r\nContent-Length: {size}\r\n\r\n{'x' * size}".encode())
            response = reply.read()
            check(response.startswith(b"HTTP/1.0 %d" % status) and text in response, f"{method} with a body: {response}")
    head = get(agent, "/v1/members", method="HEAD")
    check_equal((head.status, head.body), (200, b""), "HEAD")
    # On one connection: what follows the headers of the first answer is the second.
    with socket.create_connection((agent.ip, HTTP_PORT), timeout=10) as connection:
        connection.sendall(b"HEAD /v1/leader HTTP/1.1\r\nHost: localhost\r\n\r\nGET /healthz/live HTTP/1.1\r\nHost: localhost\r\n\r\n")
        said = b""
        while not said.endswith(b"ok\n"):
            more = connection.recv(65536)
            check(more, f"both answers: {said}")
            said += more
    first, second = said.split(b"\r\n\r\n", 1)
    check(b"Content-Length: " in first and second.startswith(b"HTTP/1.1 200"), f"an answer without its body: {said}")
    check("address" in error(agent, "/v1/members", 403, host="evil.example"), "a name that is not ours")
    for host in (agent.ip, f"{agent.ip}:{HTTP_PORT}", "localhost", "[::1]:1"):
        answer(agent, "/v1/members", host=host)
    # As health checks ask that know no names: browsers always send one.
    with socket.create_connection((agent.ip, HTTP_PORT), timeout=10) as connection, connection.makefile("rb") as reply:
        connection.sendall(b"GET /healthz/live HTTP/1.0\r\n\r\n")
        check(reply.readline().startswith(b"HTTP/1.0 200"), "without a host")
    headers = answer(agent, "/v1/members").headers
    check("default-src 'none'" in headers["Content-Security-Policy"], str(headers))
    check_equal((headers["X-Content-Type-Options"], headers["Cache-Control"]), ("nosniff", "no-store"), "headers")
    check("Access-Control-Allow-Origin" not in headers, "other origins")
    # Bytes that are no HTTP.
    for garbage in (b"\x00" * 100, b"GET\r\n\r\n", b"GET / HTTP/9.9\r\n\r\n", b"A" * 20000, b"GET /" + b"a" * 20000 + b" HTTP/1.1\r\n\r\n",
                    b"GET / HTTP/1.1\r\nHost: " + b"x" * 9000 + b"\r\n\r\n",
                    b"POST /metrics HTTP/1.1\r\nHost: localhost\r\nContent-Length: 99999999999\r\n\r\n",
                    b"GET /metrics HTTP/1.1\r\nHost: localhost\r\nContent-Length: -1\r\n\r\nx",
                    b"GET /v1/watch HTTP/1.1\r\nHost: localhost\r\n\r\nGET /metrics HTTP/1.1\r\nHost: localhost\r\n\r\n"):
        with socket.create_connection((agent.ip, HTTP_PORT), timeout=10) as connection:
            connection.sendall(garbage)
            select.select([connection], [], [], 0.2)
    answer(agent, "/healthz/live")
    check(agent.running, "it runs on")


@case(budget=60)
def the_page_is_where_the_program_is_and_its_absence_is_said(run):
    cluster = run.cluster()
    check(b"<html" in answer(serving(cluster).start(), "/").body, "the page")
    without = serving(cluster, config='http_files = "/no/such/place"\n').start()
    without.wait_for_log("the web page is disabled: /no/such/place is not a directory (see http_files)")
    check_equal(error(without, "/", 404), "path '/' not found: the web page is disabled (see http_files)", "the reason")


@case(budget=60)
def a_hundred_rings_that_are_none_can_be_asked_for_at_once(run):
    agent = serving(run.cluster()).start()
    crowd = [socket.create_connection((agent.ip, HTTP_PORT), timeout=20) for _ in range(100)]
    # Stopped, so that all of them are read before the first is answered.
    agent.send_signal(signal.SIGSTOP)
    for i, connection in enumerate(crowd):
        connection.sendall(f"GET /v1/ring?ring=r{i} HTTP/1.0\r\nHost: localhost\r\n\r\n".encode())
    agent.send_signal(signal.SIGCONT)
    for i, connection in enumerate(crowd):
        with connection, connection.makefile("rb") as reply:
            said = reply.read()
        check(said.startswith(b"HTTP/1.0 404") and f"'r{i}'".encode() in said, f"an answer about r{i}: {said}")
    check(agent.running, "it runs on")


@case(budget=60)
def an_address_without_a_path_is_the_page_and_ends_nothing(run):
    agent = serving(run.cluster()).start()
    for target in ("//", "//x", "?a=b", f"http://{agent.ip}:{HTTP_PORT}", "///", "/?", "/%00", "*", "//v1/members", "/..//"):
        with socket.create_connection((agent.ip, HTTP_PORT), timeout=10) as client:
            client.sendall(f"GET {target} HTTP/1.1\r\nHost: {agent.ip}\r\nConnection: close\r\n\r\n".encode())
            reply = b"".join(iter(lambda: client.recv(4096), b""))
        check(reply.split(b" ")[1:2] in ([b"200"], [b"400"], [b"404"]), lambda: f"the answer to {target}: {reply[:200]}")
    check(answer(agent, "/v1/members").json["members"], "the agent answers still")


@case(budget=60)
def a_read_waits_for_the_view_to_change(run):
    cluster = run.cluster()
    agent = serving(cluster).start()
    index = answer(agent, "/v1/members").json["index"]
    started = time.monotonic()
    same = answer(agent, f"/v1/members?index={index}&wait=500ms").json
    check_equal(same["index"], index, "the index after a wait for nothing")
    check(time.monotonic() - started > 0.4, "it has waited")
    check(answer(agent, f"/v1/members?index={index - 1}&wait=60s").json["index"] == index, "what is there already comes at once")
    check(answer(agent, f"/v1/members?index={index + 1000}&wait=60s", timeout=5).json["index"] == index, "nor is there a wait for what never was")
    found = {}

    def wait(name, path):
        found[name] = answer(agent, path, timeout=60).json

    threads = [threading.Thread(target=wait, args=(i, f"/v1/members?index={index}&wait=50s")) for i in range(20)]
    threads.append(threading.Thread(target=wait, args=("some", f"/v1/members?index={index}&wait=50s&tag.role=new")))
    for thread in threads:
        thread.start()
    other = cluster.add("muster", tags={"role": "new"}).start(agent)
    for thread in threads:
        thread.join(55)
        check(not thread.is_alive(), "every wait has ended")
    for i in range(20):
        check(found[i]["index"] > index, f"a change: {found[i]}")
        check_equal([m["name"] for m in found[i]["members"]], sorted([agent.name, other.name]), "who is there")
    check_equal([m["name"] for m in found["some"]["members"]], [other.name], "those with the tag")
    index = answer(agent, "/v1/members").json["index"]
    agent.kill()
    agent.start()
    check(answer(agent, f"/v1/members?index={index}&wait=60s", timeout=10).json["index"] > index, "the index rises over a restart")


@case(budget=90)
def changes_come_as_events_each_once_and_in_order_over_a_restart(run):
    agent = serving(run.cluster(), data=True, config="event_rate = 0\n").start()
    live = run.closing(Events(agent, "/v1/watch"))
    all_of_them = run.closing(Events(agent, "/v1/watch?from=1"))
    named = run.closing(Events(agent, "/v1/watch?from=1&on=user:b"))
    wait_until(lambda: all_of_them.seqs(), 10, "the first ones")
    first = max(all_of_them.seqs())
    send(agent, *["a", "b"] * 700)
    wait_until(lambda: len(all_of_them.seqs()) == first + 1400, 30, lambda: f"all: {len(all_of_them.seqs())}")
    check_equal(all_of_them.seqs(), list(range(1, first + 1401)), "each once and in order")
    wait_until(lambda: len(live.seqs()) == 1400, 20, "those that came since")
    check_equal(live.seqs(), list(range(first + 1, first + 1401)), "from the moment on, each once and in order")
    wait_until(lambda: len(named.seqs()) == 700, 20, "those of a name")
    check_equal({data["name"] for _, _, data in named.records()}, {"b"}, "their names")
    last = all_of_them.records()[-1][0]
    agent.kill()
    agent.start()
    again = run.closing(Events(agent, "/v1/watch", last=last))
    wait_until(lambda: again.seqs(), 20, "what is new")
    check_equal(again.seqs()[0], first + 1401, "it goes on after the last one")
    # Of another journal: the gap is told, and the new one begins.
    other = run.closing(Events(agent, "/v1/watch", last="0" * 32 + ":7"))
    records = wait_until(lambda: other.records()[:2] if len(other.records()) > 1 else [], 20, "a gap and what follows")
    check_equal((records[0][1], records[0][2], records[1][2]["seq"]), ("gap", {"gap": {"from": 8, "to": None}}, 1), "the gap")


@case(budget=60)
def changes_are_followed_from_the_oldest_without_a_gap_and_from_beyond_the_end_at_once(run):
    agent = serving(run.cluster(), data=True, config="event_rate = 0\n[journal]\nmax_size = 65536\n").start()
    wait_until(lambda: [fire(agent, "e", b"x" * 400) for _ in range(100)] and answer(agent, "/v1/history").json["oldest"] > 1, 40,
               "changes that are dropped")
    agent.kill()
    agent.start()       # what is sent from memory begins here: all before it comes from the journal
    first = {}
    for start in (0, 1):
        events = run.closing(Events(agent, f"/v1/watch?from={start}"))
        first[start] = wait_until(events.records, 10, f"what comes from {start}")[0]
    check_equal((first[0][1], first[1][1]), ("user", "gap"), "what comes first from the oldest, and from the first")
    beyond = answer(agent, "/v1/history?from=99999").json
    check_equal((beyond["changes"], beyond["next"]), ([], beyond["newest"] + 1), "a page beyond the end")
    journal = first[0][0].split(":")[0]
    late = [run.closing(Events(agent, "/v1/watch?from=99999")), run.closing(Events(agent, "/v1/watch", last=f"{journal}:99999"))]
    wait_until(lambda: send(agent, "after") or all(events.records() for events in late), 20, "what comes then", every=0.5)
    check_equal({data["name"] for events in late for _, _, data in events.records()}, {"after"}, "and nothing before it")


@case(budget=60, provoking=[r"journal\.db"])
def a_history_that_cannot_be_read_is_not_one_that_has_nothing(run):
    agent = serving(run.cluster(), data=True).start()
    error(agent, "/v1/members?at=1999-01-01T00:00:00Z", 404)
    wait_until(lambda: answer(agent, "/v1/history").json["newest"] > 1, 10, "that something is written")
    for name in ("journal.db", "journal.db-wal"):
        path = f"{agent.directory}/{agent.name}.data/{name}"
        with open(path, "r+b") as file:
            file.seek(56)       # after what tells whose file it is
            file.write(b"\xff" * (os.path.getsize(path) - 56))
    for path in ("/v1/members?at=0s", "/v1/ring?at=0s", "/v1/history"):
        check("the history cannot be read: " in error(agent, path, 503), path)


@case(budget=60)
def health_has_three_meanings(run):
    cluster = run.cluster()
    lonely = serving(cluster)
    nobody = cluster.address()
    lonely.start(nobody)
    check_equal(get(lonely, "/healthz/live").status, 200, "it lives")
    ready = get(lonely, "/healthz/ready")
    check_equal(ready.status, 503, "it has met nobody")
    check(b"has not joined any other member" in ready.body, str(ready.body))
    check_equal(get(lonely, "/healthz/startup").status, 503, "it still starts")
    other = cluster.add("muster").start(lonely)
    wait_until(lambda: get(lonely, "/healthz/ready").status == 200, 20, "that it is ready")
    lonely.cli("drain", "on")
    wait_until(lambda: get(lonely, "/healthz/ready").status == 503, 5, "that a drained host is not")
    check(b"drained" in get(lonely, "/healthz/ready").body, "and says why")
    lonely.cli("drain", "off")
    wait_until(lambda: get(lonely, "/healthz/ready").status == 200, 5, "that it is ready again")
    check_equal(get(lonely, "/healthz/startup").status, 200, "it has started")
    other.terminate()
    wait_until(lambda: lonely.table()[other.name][2] == "left", 20, "the leave")
    check_equal(get(lonely, "/healthz/startup").status, 200, "that it has started stays so")
    lonely.status = "alive"


@case(budget=60)
def health_is_answered_while_the_history_is_not(run):
    # With a hook each write of the journal is synced.
    agent = serving(run.cluster(), config='[[hook]]\nname = "note"\non = "user:never"\nrun = ["true"]\n')
    syncs = Syncs(agent)
    agent.start()
    answer(agent, "/v1/history")
    syncs.hang()
    send(agent, "held-up")
    with ThreadPoolExecutor(1) as other:
        held = other.submit(get, agent, "/v1/history")
        while not held.done():
            answer(agent, "/healthz/live")
            answer(agent, "/metrics")
        check_equal(held.result().status, 503, "the history meanwhile")
    syncs.take(0)
    wait_until(lambda: get(agent, "/v1/history").status == 200, 20, "the history again")


@case(budget=150, needs="root")
def a_thousand_clients_of_http_delay_no_probe_and_no_answer(run):
    """Idle ones, slow ones, and ones that follow the events and read nothing."""
    cluster = run.cluster()
    agent = serving(cluster, profile="lan", config="event_rate = 0\n", log_level="warn").start()
    other = cluster.add("muster", profile="lan").start(agent)
    cluster.converge()
    crowd = []
    try:
        for i in range(1050):
            connection = socket.create_connection((agent.ip, HTTP_PORT), timeout=20)
            crowd.append(connection)
            if i % 3 == 1:
                connection.sendall(b"GET /metrics HTTP/1.1\r\nHost: loc")  # and never the rest
            if i % 3 == 2:
                connection.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
                connection.sendall(b"GET /v1/watch?from=0 HTTP/1.1\r\nHost: localhost\r\n\r\n")
        for _ in range(20):
            send(agent, *["e"] * 50)
            answer(agent, "/healthz/live")
            text = answer(agent, "/metrics").body
            check(b"muster_members" in text, "metrics")
        watching = run.closing(Events(agent, "/v1/watch?on=user:last"))
        wait_until(watching.text, 20, "that it follows")  # what comes before is not for it
        send(agent, "last")
        wait_until(lambda: watching.records(), 20, "an event among them all")
        loop = agent.json("info")["loop"]
        print(f"    the loop: {json.dumps(loop)}")
        check(loop["worst_ms"] < PROBE_TIMEOUT_MS, f"the loop was late by {loop['worst_ms']} ms: {loop}")
        check_equal(other.table()[agent.name][2], "alive", "what the other has seen of it")
        held = [row for row in map(json.loads, other.cli("--format=json", "history").stdout.splitlines())
                if row.get("member") == agent.name and row["event"] in ("member-suspect", "member-failed")]
        check_equal(held, [], "what the other holds against it")
        with open(f"/proc/{agent.process.pid}/status") as status:
            rss = [line for line in status if line.startswith("VmRSS")][0].split()[1]
        print(f"    {len(crowd)} clients, {int(rss) / 1024:.1f} MiB resident")
    finally:
        for connection in crowd:
            connection.close()
    wait_until(lambda: len(os.listdir(f"/proc/{agent.process.pid}/fd")) < 100, 90, "their descriptors, free again")


@case(budget=60)
def more_clients_than_there_is_room_for_wait_and_the_agent_goes_on(run):
    cluster = run.cluster()
    agent = serving(cluster, under=["prlimit", "--nofile=900:900"]).start()
    crowd = []
    try:
        for i in range(400):
            connection = socket.socket()
            connection.setblocking(False)
            connection.connect_ex((agent.ip, HTTP_PORT))
            crowd.append(connection)
        other = cluster.add("muster").start(agent)
        cluster.converge()
        check_equal(agent.json("info")["members"]["alive"], 2, "who joined meanwhile")
        check_equal(other.table()[agent.name][2], "alive", "that it is there")
    finally:
        for connection in crowd:
            connection.close()
    wait_until(lambda: get(agent, "/healthz/live").status == 200, 90, "an answer, once there is room")


@case(budget=60)
def who_sends_without_end_is_cut_off(run):
    """While it is answered, and in the middle of a request that never comes to its end."""
    agent = serving(run.cluster())
    agent.start()
    for request in ("GET /v1/watch HTTP/1.1\r\nHost: localhost\r\n\r\n",
                    "POST / HTTP/1.1\r\nHost: localhost\r\nTransfer-Encoding: chunked\r\n\r\n"):
        with socket.create_connection((agent.ip, HTTP_PORT), timeout=20) as client:
            client.sendall(request.encode())

            def send_on():
                try:
                    for _ in range(1000):
                        client.sendall(b"1" * 65536)
                except OSError:
                    pass        # at once, or when the kernel has given up

            threading.Thread(target=send_on, daemon=True).start()
            try:
                while client.recv(65536):
                    pass
            except ConnectionResetError:
                pass
    answer(agent, "/healthz/live")


@case(budget=60)
def http_goes_on_after_there_was_no_descriptor_for_a_client(run):
    agent = serving(run.cluster()).start()
    answer(agent, "/healthz/live")
    before = resource.prlimit(agent.process.pid, resource.RLIMIT_NOFILE)
    resource.prlimit(agent.process.pid, resource.RLIMIT_NOFILE, (3, before[1]))
    with socket.create_connection((agent.ip, HTTP_PORT), timeout=20) as waiting:
        waiting.sendall(f"GET /healthz/live HTTP/1.1\r\nHost: {agent.ip}\r\n\r\n".encode())
        wait_until(lambda: "cannot accept an HTTP connection: Too many open files" in agent.log(), 20, "the log's word of it")
        resource.prlimit(agent.process.pid, resource.RLIMIT_NOFILE, before)
        check(waiting.recv(65536).startswith(b"HTTP/1.1 200"), "the answer to who had to wait")
    answer(agent, "/healthz/live")


@case(budget=60)
def every_answer_is_as_the_openapi_file_says(run):
    cluster = run.cluster()
    agent = serving(cluster, data=True, tags={"role": "web", "svc.web": "80/up"}, extra=["--voter", "--expect=1"]).start()
    other = cluster.add("muster", tags={"odd": "<&\"\u00fc", "svc.web.b": "81/up"}).start(agent)
    cluster.converge()
    wait_until(lambda: answer(agent, "/v1/leader").json["leader"] == agent.name, 20, "a leader")
    send(agent, "e")
    with LockApi(agent) as locks:
        locks.acquire("backup", 1)
    check_equal(agent.cli("data", "set", "k", "\udcff").returncode, 0, "muster data set")
    check_equal(agent.cli("once", "report", "--every=1h", "--", "true").returncode, 0, "muster once")
    check_equal(agent.cli("trace").returncode, 0, "muster trace")
    other.kill()
    wait_until(lambda: agent.table()[other.name][2] == "failed", 30, "the failure")
    asked = ["/v1/members", "/v1/members?at=1", "/v1/members?x=1", "/v1/leader", "/v1/leader?x=1", "/v1/coordinates",
             "/v1/coordinates?x=1", "/v1/ring", "/v1/ring?ring=nope", "/v1/ring?at=1", "/v1/ring/status", "/v1/ring/status?x=1",
             "/v1/trace", "/v1/trace?x=1", "/v1/services", "/v1/services?name=X", "/v1/sd", "/v1/sd?x=1",
             "/v1/pick?name=web", "/v1/pick?name=none", "/v1/ring/owners?key=a", "/v1/ring/owners", "/v1/doctor",
             "/v1/locks", "/v1/locks?x=1", "/v1/jobs", "/v1/jobs?x=1", "/v1/hosts", "/v1/hosts?x=1", "/v1/data", "/v1/data?x=1",
             "/v1/history?limit=1000", "/v1/history?from=x", f"/v1/explain?member={other.name}", f"/v1/explain?member={agent.name}",
             "/v1/kv", "/v1/explain?member=nobody", "/v1/explain", "/v1/info", "/v1/watch?on=nothing", "/healthz/live", "/healthz/ready",
             "/healthz/startup", "/metrics"]
    answers = []
    for path in asked:
        reply = get(agent, path)
        media = reply.headers["Content-Type"].split(";")[0]
        answers.append([path.split("?")[0], reply.status, media, reply.json if media == "application/json" else None])
    file = os.path.join(ROOT, "agent/frontends/http/page/openapi.yaml")
    checker = os.path.join(os.path.dirname(os.path.abspath(__file__)), "openapi_check.py")
    done = subprocess.run(["/usr/bin/python3", checker, file], input=json.dumps(answers), capture_output=True, text=True, timeout=30)
    check_equal((done.returncode, done.stdout), (0, ""), f"what is not as it says\n{done.stderr}")
    # The check can fail.
    answers[0][3]["members"][0]["port"] = "7946"
    del answers[3][3]["leader"]
    done = subprocess.run(["/usr/bin/python3", checker, file], input=json.dumps(answers[:-1]), capture_output=True, text=True, timeout=30)
    for words in ("/v1/members: members/0/port: '7946' is not of type 'integer'", "/v1/leader: : 'leader' is a required property", "missing /metrics"):
        check(words in done.stdout, f"{words} in: {done.stdout}")
    check_equal(get(agent, "/v1/openapi.yaml").status, 200, "the file is served itself")

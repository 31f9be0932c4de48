"""Commands over HTTP on `http_socket`, its examples, and the lookups on `http_addr`."""
import http.client
import json
import os
import shutil
import signal
import socket
import subprocess
import time
from pathlib import Path

from cases_http import HTTP_PORT, Reply, answer, error, serving
from cases_leader import host_of, leader_of, voters_of
from cases_lock_api import STEADY, VOTER
from cases_locks import TIMEOUT, lines_of
from harness.agents import ROOT, run_in
from harness.background import Background
from harness.cases import case
from harness.services import provide
from harness.waiting import check, check_equal, wait_until

EXAMPLES = f"{ROOT}/docs/examples/http"
SECOND = 10**9


def path_of(agent):
    return f"{agent.socket}.http"


def with_socket(agent):
    agent.extra.append(f"--http-socket={path_of(agent)}")
    return agent


def start_voter(run, config=""):
    agent = with_socket(serving(run.cluster(), data=True, config=config + STEADY, extra=list(VOTER))).start()
    leader_of([agent], TIMEOUT)
    return agent


def begin(agent, path, body=None, method="POST"):
    """Sends a request on a new connection, which it returns."""
    connection = http.client.HTTPConnection("any-name")
    connection.sock = socket.socket(socket.AF_UNIX)
    connection.sock.connect(path_of(agent))
    connection.sock.settimeout(TIMEOUT)
    connection.request(method, path if path.startswith("/") else f"/v1/commands/{path}", body)
    return connection


def end(connection):
    try:
        return Reply(connection.getresponse())
    finally:
        connection.close()


def post(agent, command, **fields):
    return end(begin(agent, command, json.dumps(fields, indent=1)))


def call(agent, command, status=200, **fields):
    reply = post(agent, command, **fields)
    check_equal(reply.status, status, f"{command}: {reply.body[:300]}")
    return reply.json


def acquire(agent, **request):
    """Returns the request that renews the hold."""
    def is_held():
        reply = post(agent, "lock-hold", Wait=True, **request)
        if reply.status == 200:
            request.update({key: reply.json[key] for key in ("Place", "Token", "Slot", "ClusterID")})
        return reply.status == 200

    wait_until(is_held, TIMEOUT, "the lock")
    return request


def descriptors(agent):
    return len(os.listdir(f"/proc/{agent.process.pid}/fd"))


@case(needs="muster", budget=90)
def the_http_socket_runs_commands_and_returns_after_a_restart(run):
    agent = with_socket(run.cluster().add("muster", data=True)).start()
    for stop in (signal.SIGUSR1, signal.SIGKILL):
        index = call(agent, "members")["Index"]
        waiting = begin(agent, "members", json.dumps({"MinIndex": index + 1}))
        waiting.sock.shutdown(socket.SHUT_WR)  # as socat does
        call(agent, "tags", Tags={"stop": stop.name})
        check(end(waiting).json["Index"] > index, "the change ends the wait")
        listed = end(begin(agent, "/v1/members", method="GET")).json
        check_equal(listed["members"][0]["tags"]["stop"], stop.name, "the tag on a read-only route")
        run.closing(begin(agent, "members", json.dumps({"MinIndex": 2 * index})))
        check_equal(run.closing(begin(agent, "/v1/watch", method="GET")).getresponse().status, 200, "a stream")
        check_equal(agent.terminate(stop), -stop if stop == signal.SIGKILL else 0, "the exit code")
        check_equal(os.path.exists(path_of(agent)), stop == signal.SIGKILL, "the socket file remains")
        agent.start()
    begin(agent, "tags", '{"Tags":{"unread":"yes"}}').close()
    wait_until(lambda: "unread" in agent.table()[agent.name][3], TIMEOUT, "the command of a client that did not wait")
    keys = [f"{number:0100}" for number in range(4000)]
    check_equal(len(call(agent, "ring-owners", Keys=keys)["Owners"]), len(keys), "the reply to a large request")
    connection = begin(agent, "event", iter([b'{"Name":', b'"chunked"}']))
    check_equal(Reply(connection.getresponse()).status, 200, "a chunked body")
    connection.request("POST", "/v1/commands/leave")
    check_equal(end(connection).status, 200, "leave, on the same connection")
    check_equal(agent.wait_ended(TIMEOUT), 0, "the exit code")


@case(needs="muster", budget=90)
def the_http_socket_rejects_bad_requests_and_changes_nothing(run):
    agent = with_socket(serving(run.cluster())).start()
    change = '{"Tags":{"a":"b"}}'
    for path, body, status, text in [
            ("tag", change, 404, "did you mean 'tags'"), ("", "", 404, "unknown command"),
            ("tags?a=b", change, 400, "JSON body"), ("tags", "a=b", 400, "one JSON object"),
            ("tags", "[]", 400, "found a list"), ("tags", f"{change}\n{change}", 400, "one JSON object"),
            ("tags", '{"Tags":{"a":"b"},"Delete":[]}', 400, "DeleteTags"), ("tags", '{"Tags":1}', 400, "field Tags"),
            ("members", '{"MinIndex":"x"}', 400, "field MinIndex"), ("/v1/members", "", 405, "POST is only"),
            ("lock-hold", '{"Name":"a","ID":1,"Ttl":10}', 400, "nanoseconds"),
            ("lock-hold", '{"Name":"a","ID":1}', 409, "no-voters"),
            ("tags", change.ljust(512 * 1024 + 1), 413, "the limit is 524288"),
            ("tags", change.ljust(3 << 20), 413, "Too Large"),
            *((name, "", 404, "lasting connection") for name in ("watch", "stream", "respond", "service-attach"))]:
        reply = end(begin(agent, path, body))
        check(reply.status == status and text in reply.body.decode(), f"{path}: {reply.status} {reply.body}")
    check_equal(end(begin(agent, "leave", method="GET")).headers["Allow"], "POST", "GET of a command")
    error(agent, "/v1/commands/leave", 405, method="POST")
    error(agent, "/v1/commands/leave", 404)
    check_equal(agent.table()[agent.name][2:], ("alive", {}), "the status and the tags")


@case(needs="root", budget=120)
def the_http_socket_has_the_permissions_of_the_api_socket(run):
    agent = start_voter(run, 'lock_users = ["4001"]\nlock_groups = ["5001"]\n' +
                        provide("app", 80, check="ttl", ttl="1h", user="nobody"))
    os.chmod(run.directory, 0o755)
    os.chmod(agent.directory, 0o755)
    os.chown(path_of(agent), 0, 5000)
    acquire(agent, Name="ready", ID=1)
    lock, report = {"Name": "a", "ID": 1}, {"Name": "app", "Up": True}
    for user, groups, command, fields, status in [
            (4002, "5002", "members", {}, "000"), (4002, "5000", "members", {}, "200"),
            (4002, "5000", "lock-release", lock, "403"), (4002, "5000,5001", "lock-release", lock, "200"),
            (4001, "5000", "lock-release", lock, "200"), (4001, "5000", "tags", {"Tags": {"a": "b"}}, "403"),
            (4001, "5000", "list-keys", {}, "403"), (4001, "5000", "service-report", report, "403"),
            ("nobody", "5000", "service-report", report, "200")]:
        done = run_in(None, "setpriv", f"--reuid={user}", "--regid=5002", f"--groups={groups}", "curl", "-s", "-w",
                      "%{http_code}", "--unix-socket", path_of(agent), "-d", json.dumps(fields),
                      f"http://localhost/v1/commands/{command}")
        check_equal(done.stdout[-3:], status, f"{command} by {user} in {groups}: {done.stdout}")


@case(needs="muster", budget=90)
def the_http_socket_accepts_only_the_newest_token_and_a_once_key_with_an_expiry(run):
    agent = start_voter(run)
    old = agent.json("leader")["term"]
    call(agent, "leader-resign")
    wait_until(lambda: post(agent, "leader-check-token", Term=old + 1).status == 200, TIMEOUT, "the next term")
    for term, status, verdict in ((old, 409, "old"), (old + 1, 200, "newest"), (old + 2, 503, "unknown")):
        check_equal(call(agent, "leader-check-token", status, Term=term)["Verdict"], verdict, f"the token {term}")

    check("Expiry is required" in call(agent, "leader-once", 400, Key="migrate")["Error"], "the field is named")
    for wrong, cause in (3600, "in the past"), (int(time.time()) * 1000, "milliseconds"):
        reply = call(agent, "leader-once", 400, Key="migrate", Expiry=wrong)
        check(cause in reply["Error"] and reply["Code"] == "invalid-expiry", f"the reply to {wrong}: {reply}")
    described = end(begin(agent, "/v1/commands", method="GET")).json["paths"]["/v1/commands/leader-once"]["post"]
    check("Expiry" in described["requestBody"]["content"]["application/json"]["schema"]["required"], "its description")
    expiry = int(time.time()) + 3600
    call(agent, "leader-once", Key="migrate", Expiry=expiry)
    check(call(agent, "leader-once", 409, Key="migrate", Expiry=expiry)["KeyUsed"], "the second claim is refused")


@case(needs="muster", budget=120)
def the_http_socket_describes_its_commands_as_they_reply(run):
    agent = start_voter(run, provide("web", 80, check="none") + '[[hook]]\nname = "h"\non = "user"\nrun = ["true"]\n')
    renewal = acquire(agent, Name="a", ID=1)
    description = end(begin(agent, "/v1/commands", method="GET"))
    file = Path(run.directory, "commands.json")
    file.write_bytes(description.body)
    requests = {"lock-hold": renewal, "pick": {"Name": "web"}, "ring-owners": {"Keys": ["a"]}, "event": {"Name": "e"},
                "ring-diff": {"With": "new"}, "explain": {"Member": agent.name}, "hooks-test": {"Hook": "h"},
                "get-coordinate": {"Node": agent.name}, "services": {"Local": True},
                "query": {"Name": "q", "RequestAck": True, "Outcomes": True, "Timeout": "5s"},
                "leader-hold": {"Name": "n", "ID": "1"}, "leader-release": {"Name": "n", "ID": "1"},
                "leader-once": {"Key": "k", "Expiry": int(time.time()) + 3600},
                "drain": {"On": False, "For": 5}}  # So short a duration adds a Warning to the reply.
    names = [path.rpartition("/")[2] for path in description.json["paths"]]
    check({*requests, "leave"} <= set(names) and "watch" not in names, f"the commands: {names}")
    replies = []
    for name in sorted(names, key=lambda name: (name not in requests, name == "leave")):
        reply = post(agent, name, **requests.get(name, {}))
        check(reply.status in ((200,) if name in requests else (200, 400, 409, 503)), f"{name}: {reply.body}")
        replies.append([f"/v1/commands/{name}", reply.status, reply.headers["Content-Type"], reply.json])
    done = run_in(None, "/usr/bin/python3", f"{ROOT}/tests/e2e/openapi_check.py", str(file), input=json.dumps(replies),
                  timeout=TIMEOUT)
    check_equal((done.returncode, done.stdout), (0, ""), f"the differences\n{done.stderr}")


@case(needs="muster", budget=120)
def the_http_socket_frees_clients_that_have_gone_and_ignores_a_full_http_addr(run):
    agent = with_socket(serving(run.cluster(), under=("prlimit", "--nofile=900"))).start()
    index = call(agent, "members")["Index"]
    idle = descriptors(agent)
    waiting = [begin(agent, "members", json.dumps({"MinIndex": 2 * index})) for _ in range(20)]
    waiting += [begin(agent, f"/v1/members?index={index}&wait=5m", method="GET") for _ in range(20)]
    wait_until(lambda: descriptors(agent) > idle + 70, TIMEOUT, "the waits to begin")
    for connection in waiting[::2]:
        connection.sock.shutdown(socket.SHUT_WR)
    call(agent, "members")
    for connection in waiting:
        connection.close()
    wait_until(lambda: descriptors(agent) <= idle, 30, "the connections to close before their waits end")
    for _ in range(100):
        run.closing(socket.create_connection((agent.ip, HTTP_PORT), timeout=TIMEOUT))
    call(agent, "tags", Tags={"a": "b"})
    check(descriptors(agent) < idle + 100, "http_addr is at its limit")


@case(needs="root", budget=240)
def a_lock_on_the_http_socket_survives_a_restart_and_ends_after_a_partition(run):
    world, _, agents = voters_of(run, 3, others=2)
    first, second = agents[3:]
    for agent in (first, second):
        agent.terminate(signal.SIGUSR1)
        with_socket(agent).start(agents[0])
    renewal = acquire(first, Name="db", ID=1, Ttl=10 * SECOND)
    first.terminate(signal.SIGUSR1)
    first.start(agents[0])
    check_equal(acquire(first, **renewal)["Token"], renewal["Token"], "the token after the restart")
    wait_until(lambda: post(second, "lock-hold", Name="db", ID=2).status == 409, TIMEOUT, "the lock to be busy")
    world.cut([host_of(world, first)], [host_of(world, agent) for agent in agents if agent is not first])
    check_equal(call(first, "lock-hold", 503, **renewal)["State"], "unavailable", "a renewal while cut off")
    successor = acquire(second, Name="db", ID=3, Ttl=60 * SECOND)
    check(int(successor["Token"]) > int(renewal["Token"]), "the token rises")
    world.heal()
    wait_until(lambda: post(first, "lock-hold", **renewal).json["State"] == "lost", TIMEOUT, "the old hold to be lost")
    call(first, "lock-release", Name="db", ID=1)
    call(second, "lock-hold", **successor)


@case(needs="muster", budget=120)
def the_http_socket_example_for_curl_excludes_other_holders(run):
    agent = start_voter(run)
    steps = [f"echo {step} $TOKEN >>{run.directory}/steps; sleep 0.3" for step in ("begin", "end")]
    for script in [Background(run, f"{EXAMPLES}/lock.sh", "db", *steps, environment={"SOCKET": path_of(agent)})
                   for _ in range(4)]:
        check_equal(script.wait(TIMEOUT), 0, script.output())
    lines = lines_of(f"{run.directory}/steps")
    tokens = sorted({token for _, token in lines}, key=int)
    check_equal((len(tokens), lines), (4, [[step, token] for token in tokens for step in ("begin", "end")]), "steps")
    check_equal(call(agent, "locks")["Locks"], [], "the locks after the last release")


@case(needs="muster", budget=300)
def the_http_socket_examples_for_go_and_node_set_a_tag_and_send_an_event(run):
    agent = with_socket(run.cluster().add("muster")).start()
    environment = os.environ | {"SOCKET": path_of(agent), "GOCACHE": f"{ROOT}/build/go-cache", "GOPROXY": "off"}
    for command in (["go", "run", "deploy.go"], ["node", "deploy.mjs"]):
        check(shutil.which(command[0]), "install golang-go and Node.js")
        version = f"from-{command[0]}"
        done = subprocess.run([*command, version], cwd=EXAMPLES, env=environment, capture_output=True, text=True,
                              timeout=240)
        check_equal((done.returncode, done.stdout), (0, f"{agent.name} {version}\n"), done.stderr)
        wait_until(lambda: version in [change["Payload"] for change in call(agent, "history")["Changes"]], TIMEOUT,
                   "the event")


@case(needs="muster", budget=90)
def http_addr_serves_picks_owners_and_findings_without_the_output_of_checks(run):
    config = (provide("web", 80, id="a", check="none", tags=["v1"]) + provide("web", 81, id="b", check="none") +
              provide("db", 82, check="command", run=["sh", "-c", "echo s3cret; exit 2"]))
    agent = serving(run.cluster(), config=config).start()
    wait_until(lambda: "s3cret" in agent.cli("doctor").stdout, TIMEOUT, "the check's output")
    findings = answer(agent, "/v1/doctor").body.decode()
    check("service db is down" in findings and "s3cret" not in findings, findings)

    def ports(query):
        return {each["port"] for _ in range(4) for each in answer(agent, f"/v1/pick?{query}").json["instances"]}

    check_equal(ports("name=web"), {80, 81}, "round-robin")
    check_equal(ports("name=web&instance_tag=v1"), {80}, "a filter")
    check_equal(answer(agent, "/v1/pick?name=web&key=k&n=2").json, agent.json("pick", "web", "--key=k", "-n2"), "a key")
    check_equal(answer(agent, "/v1/ring/owners?key=a%20b").without_index, agent.json("ring", "owners", "a b"),
                "the owners")
    for path in ("pick?name=db", "pick?name=web&tag.a=b", "ring/owners?key=a&ring=none"):
        error(agent, f"/v1/{path}", 404)
    for path in ("pick", "pick?name=web&n=101", "pick?name=web&by=random&key=k", "ring/owners?n=1"):
        error(agent, f"/v1/{path}", 400)

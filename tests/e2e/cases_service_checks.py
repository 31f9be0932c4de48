"""HTTP, HTTPS and command checks, readiness, and the drain of one instance."""
import http.server
import json
import pathlib
import signal
import socket
import ssl
import subprocess
import threading

from cases_service_restarts import changes, edit_state, local_checks
from harness.background import Background
from harness.cases import case
from harness.services import call, provide, states, wait_for_states
from harness.waiting import check, check_equal, wait_until

SECRET = 'hunter2 "a\\b", c=d'
HEADERS = f'headers = {{ Host = "web.test", X-Token = {json.dumps(SECRET)} }}\n'


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_GET(self):
        self.server.requests.append(
            (self.requestline, self.headers["Host"], self.headers["X-Token"]))
        self.wfile.write(b"HTTP/1.1 103 Early Hints\r\n\r\n")
        self.send_response(302 if self.path == "/moved" else self.server.status, self.headers["X-Token"])
        self.send_header("Location", "/")
        self.send_header("Content-Length", "0")
        self.end_headers()

    do_HEAD = do_POST = do_GET

    def log_message(self, *_):
        pass


class Server(http.server.ThreadingHTTPServer):
    request_queue_size = 512

    def __init__(self, ip, port, certificate=None, handler=Handler):
        super().__init__((ip, port), handler)
        self.status, self.requests = 200, []
        if certificate:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(certificate, certificate + ".key")
            self.socket = context.wrap_socket(self.socket, server_side=True)
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def handle_error(self, *_):
        """Some checks reject the certificate and reset the connection."""

    def close(self):
        self.shutdown()
        self.server_close()


def make_certificate(run) -> str:
    certificate = f"{run.directory}/web.pem"
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-subj", "/CN=web.test", "-addext",
                    "subjectAltName=DNS:web.test", "-out", certificate, "-keyout", certificate + ".key"],
                   check=True, capture_output=True, timeout=60)
    return certificate


def wait_for_results(agent):
    wait_until(lambda: all(each["Checked"] for info in local_checks(agent).values() for each in info["All"]),
               45, "a result of every check")
    return local_checks(agent)


def check_secret_is_hidden(agent):
    outputs = [agent.cli(*command).stdout for command in (["config"], ["doctor"], ["services", "--local"])]
    for text in (*outputs, str(local_checks(agent)), pathlib.Path(agent.log_path).read_text()):
        check(text and "hunter2" not in text, f"an output without the secret:\n{text}")


@case(needs="muster")
def all_checks_of_an_instance_must_pass_and_their_secrets_stay_hidden(run):
    cluster = run.cluster()
    admin = cluster.address()
    server = run.closing(Server(admin, 9000))
    config = provide("web", 80) + f"""
        [[provide.checks]]
        check = "http"
        check_address = "{admin}"
        check_port = 9000
        method = "post"
        interval = "200ms"
        {HEADERS}
        [[provide.checks]]
        check = "command"
        run = ["sh", "-c", "echo using $PASSWORD; test ! -e broken"]
        environment = {{ PASSWORD = "hunter2" }}
        interval = "200ms"
        [[provide.checks]]
        id = "queue"
        check = "ttl"
        ttl = "1h"
        """
    agent = cluster.add("muster", config=config, under=["env", "INVOCATION_ID=1", "setpriv", "--no-new-privs"]).start()
    own = f"web@{agent.name}"
    wait_until(lambda: [each["Passing"] for each in local_checks(agent)["web"]["All"]] == [True, True, False],
               20, lambda: f"two passing checks in {local_checks(agent)}")
    check_equal(states(agent), {own: "down"}, "the instance before its report")
    agent.cli("service", "pass", "web", "--check=queue")
    wait_for_states(agent, {own: "healthy"})
    check_equal(server.requests[0], ("POST / HTTP/1.1", "web.test", SECRET), "the request")

    pathlib.Path(agent.directory, "broken").touch()
    wait_for_states(agent, {own: "down"})
    check_equal(local_checks(agent)["web"]["Output"], "exit code 1: using ***", "the output")
    check("sandbox" in agent.cli("doctor").stdout, "the sandbox in doctor's advice")
    check_secret_is_hidden(agent)


@case(needs="muster")
def https_checks_verify_the_certificate_unless_told_otherwise(run):
    cluster = run.cluster()
    ip, certificate = cluster.address(), make_certificate(run)
    server = run.closing(Server(ip, 8443, certificate))

    def https(name, **keys):
        return provide(name, 8443, check="https", timeout="30s", interval="1h", **keys)

    config = (https("by-host", ca_file=certificate, path="/a[1]") + HEADERS +
              https("by-name", ca_file=certificate, tls_server_name="web.test", method="HEAD") +
              https("unverified", tls_verify=False) + https("moved", tls_verify=False, path="/moved") +
              https("wrong-name", ca_file=certificate) + https("untrusted") + HEADERS)
    agent = cluster.add("muster", ip=ip, config=config, under=["env", f"https_proxy=http://{ip}:8443"]).start()
    results = wait_for_results(agent)
    check_equal([name for name, each in results.items() if each["Passing"]], ["by-host", "by-name", "unverified"],
                f"the passing checks in {results}")
    check_equal(results["moved"]["Output"], "HTTP/1.1 302 Found", "the result of a redirect")
    check("certificate" in results["untrusted"]["Output"], f"the reason in {results['untrusted']}")
    check(("GET /a[1] HTTP/1.1", "web.test", SECRET) in server.requests, f"the request in {server.requests}")
    check_secret_is_hidden(agent)


@case(needs="muster")
def service_run_attaches_again_after_its_tag_was_edited_away(run):
    config = provide("db", 8080, check="attached", tags=["replica"])
    agent = run.cluster().add("muster", data=True, config=config).start()
    run.closing(Server(agent.ip, 8080))
    refused = agent.cli("service", "run", "db", "--instance-tag=other", "--", "true")
    check(refused.returncode == 1 and "other tags" in refused.stderr, f"an undeclared tag is refused: {refused}")
    Background.muster(run, agent, "service", "run", "db", "--instance-tag=replica", "--linger=50ms",
                      "--", "sleep", "600")
    wait_for_states(agent, {f"db@{agent.name}": "healthy"})
    edited = agent.cli("service", "tags", "db", "--add=primary", "--remove=replica")
    check_equal(edited.stdout, "primary\n", "the tags")
    for tag, code in (("replica", 0), ("primary", 1)):
        started = agent.cli("service", "run", "db", f"--instance-tag={tag}", "--linger=50ms", "--", "true")
        check_equal(started.returncode, code, f"the exit code of a new command with the tag {tag}")
    attached = local_checks(agent)["db"]["Checked"]
    agent.terminate(signal.SIGUSR1)
    agent.start()
    wait_until(lambda: (now := local_checks(agent)["db"])["Passing"] and now["Checked"] > attached + 10**6, 20,
               "the new attachment")
    check_equal(agent.cli("service", "tags", "db").stdout, "primary\n", "the tags after the new attachment")


@case(needs="muster")
def service_run_waits_for_readiness_and_its_tags_survive_a_restart(run):
    cluster = run.cluster()
    observer = cluster.add("muster").start()
    agent = cluster.add("muster", data=True).start(observer)
    server = run.closing(Server(agent.ip, 8080))
    server.status = 503
    tried, ready = pathlib.Path(run.directory, "tried"), pathlib.Path(run.directory, "ready")
    wrapper = Background.muster(run, agent, "service", "run", "web", "--port=8080", "--tag=a=b,c", "--meta=v=2",
                                "--ready-path=/up", f"--ready-command=echo >>{tried}; test -e {ready}",
                                "--linger=50ms", "--", "sleep", "600")
    wait_until(lambda: len(server.requests) > 1, 20, "a second request")
    check(not tried.exists(), "the command waits for the path")
    server.status = 200
    wait_until(lambda: tried.exists() and tried.stat().st_size > 1, 20, "a second run of the command")
    check_equal(local_checks(agent), {}, "the instances before the command succeeds")
    ready.touch()
    wait_until(lambda: observer.cli("pick", "web", "--instance-tag=a=b,c", "--meta=v=2").returncode == 0,
               20, "the instance with its tag and meta")

    wait_until(lambda: "service-up" in changes(observer), 20, "the event")
    before, attached = changes(observer), local_checks(agent)["web"]["Checked"]
    ready.unlink()
    agent.terminate(signal.SIGUSR1)
    agent.start(observer)
    wait_until(lambda: local_checks(agent)["web"]["Checked"] > attached + 10**6, 20, "the new attachment")
    wait_for_states(agent, {f"web@{agent.name}": "healthy"})
    check_equal(changes(observer), before, "the observer's history after the restart")

    agent.terminate(signal.SIGKILL)
    wrapper.process.terminate()
    wrapper.wait()
    agent.start(observer)
    check_equal(local_checks(agent), {}, "the instances after their process has exited")


@case(needs="muster")
def the_drain_of_one_instance_survives_a_crash_and_a_reboot(run):
    cluster = run.cluster()
    observer = cluster.add("muster").start()
    config = provide("web", 80, check="none") + provide("db", 81, check="none")
    agent = cluster.add("muster", config=config, data=True).start(observer)
    web, db = f"web@{agent.name}", f"db@{agent.name}"
    check_equal(agent.cli("service", "drain", "typo").returncode, 1, "the exit code for an unknown instance")
    check_equal(agent.cli("service", "drain", "web").returncode, 0, "the exit code")
    for sql in ("", "UPDATE service_state SET boot_id = 'an earlier boot'"):
        agent.terminate(signal.SIGKILL)
        edit_state(agent, sql)
        agent.start(observer)
        check_equal([each["Reason"] for each in call(agent, "services", Local=True)["Instances"]], ["", "drained"],
                    "the local reasons")
        wait_for_states(observer, {web: "down", db: "healthy"})
    check("muster service drain off web" in agent.cli("doctor").stdout, "the drain in doctor's report")
    agent.cli("service", "undrain", "web")
    wait_for_states(observer, {web: "healthy", db: "healthy"})


@case(needs="muster")
def a_hook_on_another_host_tells_a_drain_from_a_failure(run):
    calls = pathlib.Path(run.directory, "calls")
    calls.touch()
    line = f"echo $MUSTER_SERVICE $MUSTER_REASON $MUSTER_DRAINED >>{calls}"
    cluster = run.cluster()
    observer = cluster.add("muster", config=f"[[hook]]\nname = 'h'\non = 'service-down'\nshell = '{line}'\n").start()

    def events():
        return [json.loads(each) for each in observer.cli("history", "--json").stdout.splitlines()]

    names = [f"svc{number:02}" for number in range(40)]
    config = "extra_instances = true\n" + provide("job", 1, check="ttl", ttl="1h")
    agent = cluster.add("muster", config=config + "".join(provide(name, 80, check="none") for name in names))
    agent.start(observer)
    agent.cli("service", "pass", "job")
    wait_for_states(observer, {f"{name}@{agent.name}": "healthy" for name in ["job", *names]})
    check(call(agent, "services", Local=True)["Instances"][-1]["Extra"], "the last instance is extra")
    wait_until(lambda: [each["event"] for each in events()].count("service-up") == 41, 20, "the service-up events")

    expected = []
    for command, call_line in (("service drain svc00", "svc00 down yes"), ("service drain svc39", "svc39 down yes"),
                               ("service fail job", "job down no")):
        agent.cli(*command.split())
        expected.append(call_line)
        wait_until(lambda: calls.read_text().splitlines() == expected, 20,
                   lambda: f"{expected}, but {calls.read_text()}")
    check_equal([each["drained"] for each in events() if each["event"] == "service-down"], [True, True, False],
                "the field in the history")


@case(needs="muster")
def an_instance_moves_to_another_port_without_going_down(run):
    cluster = run.cluster()
    observer = cluster.add("muster").start()
    agent = cluster.add("muster", config=provide("web", 80, check="command", run=["true"])).start(observer)

    def events():
        lines = observer.cli("history", "--json").stdout.splitlines()
        return [(each["address"], each.get("reason")) for each in map(json.loads, lines) if "service" in each]

    old, new = f"{agent.ip}:80", f"{agent.ip}:81"
    wait_until(lambda: events() == [(old, None)], 20, lambda: f"the first announcement, but {events()}")
    pathlib.Path(agent.config).write_text(provide("web", 81, check="command", run=["sleep", "0.5"], timeout="9s",
                                                  interval="10s"))
    agent.json("reload")
    wait_until(lambda: (new, None) in events(), 20, lambda: f"the new port, but {events()}")
    check_equal(events(), [(old, None), (old, "moved"), (new, None)], "the service events")


@case(budget=120, needs="muster")
def a_host_checks_256_instances_without_being_suspected(run):
    cluster = run.cluster()
    ip = cluster.address()
    run.closing(Server(ip, 8080))
    run.closing(socket.create_server((ip, 8081), backlog=4096))  # never responds
    kinds = [(8080, {"check": "http"}), (8080, {}), (1, {"check": "command", "run": ["true"]}),
             (8081, {"check": "http"})]
    config = "extra_instances = true\n" + "".join(
        provide(f"s{i}", kinds[i % 4][0], **kinds[i % 4][1]) for i in range(256))
    observer = cluster.add("muster").start()
    agent = cluster.add("muster", ip=ip, config=config, data=True).start(observer)
    wait_until(lambda: int(call(agent, "stats")["services"]["checks_run"]) > 4 * 256, 60, "four rounds of checks")
    wait_for_states(observer, {f"s{i}@{agent.name}": "down" if i % 4 == 3 else "healthy" for i in range(256)})
    history = observer.cli("history", "--format=json").stdout
    check("member-join" in history and "member-suspect" not in history, "a history without a suspicion")

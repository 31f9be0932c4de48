"""Health checks, reloads and service events, through the agent's API."""
import http.server
import json
import os
import pathlib
import socket
import threading

from harness.cases import case
from harness.services import Connection, call, provide, report, states, wait_for_states
from harness.waiting import check, check_equal, wait_until

FAST = {"interval": "200ms", "timeout": "10s", "rise": 1, "fall": 1}


class Web(http.server.ThreadingHTTPServer):
    """Responds to /healthz with `status`."""
    status = 200

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            self.send_response(self.server.status if self.path == "/healthz" and self.headers["Host"] else 404)
            self.end_headers()

        def log_message(self, *arguments):
            pass

    def __init__(self, ip):
        super().__init__((ip, 0), self.Handler)
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def server_bind(self):
        self.socket.bind(self.server_address)       # without the base class's name lookup
        self.server_address = self.socket.getsockname()

    def close(self):
        self.shutdown()
        self.server_close()


def outputs(agent) -> dict:
    return {each["Service"]: each["Check"]["Output"] for each in call(agent, "services", Local=True)["Instances"]}


@case(budget=90)
def each_kind_of_check_changes_what_other_members_see(run):
    cluster = run.cluster()
    ip = cluster.address()
    listener = run.closing(socket.create_server((ip, 0), backlog=4096))
    web = run.closing(Web(ip))
    flag = pathlib.Path(run.directory, "ready")
    flag.touch()
    script = 'echo "$MUSTER_SERVICE at $MUSTER_ADDR"; test -e "$0"'
    config = (provide("tcp", listener.getsockname()[1], **FAST) +
              provide("http", web.server_address[1], check="http", path="/healthz", **FAST) +
              provide("command", 3, check="command", run=["sh", "-c", script, str(flag)], **FAST) +
              provide("ttl", 4, check="ttl", ttl="1h") + provide("attached", 5, check="attached") +
              provide("none", 6, check="none"))
    owner = cluster.add("muster", ip=ip, config=config).start()
    observer = cluster.add("muster", config='[[ring]]\nname = "r"\nservice = "http"\nsettle = "0s"\n').start(owner)

    def ring():
        return [member["name"] for member in observer.json("ring", "show", "--ring=r")["members"]]

    report(owner, "ttl", True)
    process = run.closing(Connection(owner))
    check_equal(process.call("service-attach", Name="attached")["Error"], "", "attaching")
    check_equal(process.call("service-attach", Name="extra", Port=7)["Error"], "", "an undeclared instance")
    check_equal(call(owner, "service-attach", Name="attached")["Code"], "already-attached", "a second attach")
    changing = [f"{name}@{owner.name}" for name in ("tcp", "http", "command", "ttl", "attached")]
    always = {f"none@{owner.name}": "healthy"}
    wait_for_states(observer, {**dict.fromkeys(changing, "healthy"), **always, f"extra@{owner.name}": "healthy"})
    picked = call(observer, "pick", Name="extra")["Instances"]
    check_equal([(each["Addr"], each["Port"]) for each in picked], [(ip, 7)], "a pick")
    wait_until(lambda: ring() == [owner.name], 20, "the owner in the ring")

    listener.close()
    web.status = 503
    flag.unlink()
    report(owner, "ttl", False)
    process.close()
    wait_for_states(observer, {**dict.fromkeys(changing, "down"), **always})
    check_equal(call(observer, "pick", Name="tcp")["Code"], "no-instance", "a pick without a healthy instance")
    wait_until(lambda: ring() == [], 20, "an empty ring")
    last = outputs(owner)
    check("refused" in last["tcp"] and " 503 " in last["http"], f"the outputs of the socket checks: {last}")
    check_equal(last["command"], f"exit code 1: command at {ip}:3", "the command's output")
    check("service http is down on this host" in owner.cli("doctor").stdout, "the finding of muster doctor")
    check_equal(owner.json("info")["services"]["up"], 1, "the instances that are up")


@case(budget=60)
def checks_that_hang_time_out_and_a_ttl_expires(run):
    cluster = run.cluster()
    ip = cluster.address()
    silent = run.closing(socket.create_server((ip, 0), backlog=4096))
    pids = pathlib.Path(run.directory, "pids")
    slow = {"interval": "200ms", "timeout": "300ms"}
    config = (provide("http", silent.getsockname()[1], check="http", **slow) +
              provide("command", 2, check="command", run=["sh", "-c", 'echo $$ >>"$0"; exec sleep 600', str(pids)],
                      **slow) +
              provide("ttl", 3, check="ttl", ttl="300ms"))
    agent = cluster.add("muster", ip=ip, config=config).start()
    report(agent, "ttl", True)
    expected = {"http": "timed out after 300ms", "command": "timed out after 300ms", "ttl": "no report for 300ms"}
    wait_until(lambda: outputs(agent) == expected, 30, lambda: f"three timeouts, but {outputs(agent)}")
    wait_until(lambda: pids.exists() and len(pids.read_text().split()) > 1, 20, "a second run of the command")
    check(not os.path.exists(f"/proc/{pids.read_text().split()[0]}"), "the first run has been killed")
    pathlib.Path(agent.config).write_text("")
    agent.json("reload")
    wait_until(lambda: not os.path.exists(f"/proc/{pids.read_text().split()[-1]}"), 20, "the end of the last run")


@case(budget=90)
def service_events_follow_reloads_and_restarts(run):
    calls = pathlib.Path(run.directory, "calls")
    calls.touch()
    line = f'echo $MUSTER_EVENT $MUSTER_SERVICE.$MUSTER_SERVICE_ID $MUSTER_MEMBER $MUSTER_ADDR $MUSTER_REASON >>{calls}'
    hook = f"[[hook]]\nname = 'h'\non = 'service-up, service-down'\nwhose = 'self'\nshell = '{line}'\n"
    job = provide("job", 1, check="ttl", ttl="1h")
    agent = run.cluster().add("muster", config=hook + job, data=True).start()
    expected = []

    def expect(event, instance, port, reason=""):
        expected.append(f"{event} {instance} {agent.name} {agent.ip}:{port} {reason}".strip())
        # A delivery may be repeated after the agent is killed.
        wait_until(lambda: list(dict.fromkeys(calls.read_text().splitlines())) == expected, 30,
                   lambda: f"{expected}, but {calls.read_text()}")

    report(agent, "job", True)
    expect("service-up", "job.", 1)
    check("cannot be set by hand" in agent.cli("tags", "set", "svc.job=1/down").stderr, "a managed tag is protected")
    agent.kill()
    agent.start()
    report(agent, "job", False)
    expect("service-down", "job.", 1, "down")

    config = pathlib.Path(agent.config)
    config.write_text(hook + provide("web", 2, id="b", check="none"))
    check_equal(agent.json("reload"), {"changed": ['service "web.b" added', 'service "job" removed'],
                                       "needs_restart": []}, "the reload")
    expect("service-up", "web.b", 2)
    agent.cli("tags", "set", "fill=" + "x" * 450)
    config.write_text(hook + job + provide("web", 2, id="b", check="none") + provide("more", 3))
    check("nothing was applied" in agent.cli("reload").stderr, "a reload that does not fit is refused")
    check("exceeds limit" in call(agent, "service-attach", Name="x" * 32, Port=1)["Error"], "so is an attach")
    check_equal(states(agent), {f"web@{agent.name}": "healthy"}, "the instances after both")

    changes = [json.loads(each) for each in agent.cli("history", "--format=json").stdout.splitlines()]
    check_equal([(each["event"], each["service"], each["id"]) for each in changes if "service" in each],
                [("service-up", "job", ""), ("service-down", "job", ""), ("service-up", "web", "b")], "the history")

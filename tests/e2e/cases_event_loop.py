"""The event loop never waits for a disk or a name service."""
import contextlib
import http.client
import json
import os
import re
import signal
import socket
import subprocess
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from cases_client_gaps import descriptors
from cases_http import HTTP_PORT, answer, serving
from cases_http_socket import begin, end, with_socket
from cases_lock_api import STEADY, VOTER
from harness.agents import ROOT, MusterAgent, command_in
from harness.cases import Run, case
from harness.enrolment import Admin, data_of, form_enrolled, succeeds
from harness.recorder import hook
from harness.services import call, provide
from harness.waiting import check, check_equal, wait_until

TOKEN = "a long token for Consul's API"
CONSUL_PORT, DNS_PORT = 8500, 8600
PROBES = ("/healthz/live", "/healthz/ready", "/healthz/startup", "/metrics", "/v1/info")
CONFIG = (f'consul_token = "{TOKEN}"\nconsul_kv = "read"\napp_users = ["nobody"]\n' + STEADY
          + hook("works", "user:deploy, query:load", run=["true"])
          + hook("hangs", "user:hang", run=["sleep", "600"], timeout="1s")
          + provide("web", 80, check="ttl", ttl="10m") + provide("job", 81, check="command", run=["true"]))
# Each of these must succeed.
COMMANDS = """
    members; info; config; doctor --all; reload; tags set a=b; data set k v; data list; data remove k; kv put k v;
    kv get k; kv list; kv remove k; event deploy; event hang; query load; history; members --at 2; hooks list;
    hooks list --dead; hooks status; hooks test works; services; services --local; pick web; service drain on web;
    service drain off web; service run other --port 82 -- true; ring show; ring owners k; ring status; drain on;
    drain off; leader; voters; lock l -- true; lock k --keep -- true; locks; unlock k; once j --every 1h -- true; jobs;
    reachability; trace"""
INSTANCE = {"Name": "named", "Port": 83, "Address": "localhost", "Check": {"TCP": "localhost:83", "Interval": "10s"}}
CONSUL_ROUTES = ("agent/self", "agent/members", "agent/services", "agent/checks", "catalog/nodes", "catalog/services",
                 "catalog/service/web", "health/service/web", "health/state/any", "status/leader", "kv/?recurse")
DNS_QUERY = b"\0\1\0\0\0\1\0\0\0\0\0\0\3web\7service\6muster\0\0\1\0\1"


def process_status(agent: MusterAgent) -> str:
    return Path(f"/proc/{agent.process.pid}/status").read_text()


@contextlib.contextmanager
def traced(agent: MusterAgent, *options: str) -> Iterator[Path]:
    """Runs strace on the agent's first thread, which is the event loop's. Yields the file with its output."""
    output = Path(agent.directory, f"{agent.name}.strace")
    tracer = subprocess.Popen(command_in(None, "strace", "-qq", f"-o{output}", f"-p{agent.process.pid}", *options))
    try:
        wait_until(lambda: "TracerPid:\t0\n" not in process_status(agent), 20, "strace")
        yield output
    finally:
        tracer.kill()
        tracer.wait()


def blocking_calls(trace: Path) -> list[str]:
    """Returns the calls that name a file outside the kernel's memory, or that reach a name server."""
    def blocks(line: str) -> bool:
        if line.startswith("connect") and "AF_INET" in line:
            return "htons(53)" in line
        paths = re.findall(r'"([^"]+)"', line) + re.findall(r"\d<(/[^>]*)>", line)
        return not line.startswith("getcwd") and any(not re.match(r"/(proc|sys|memfd)\b", path) for path in paths)

    return [line for line in trace.read_text().splitlines() if blocks(line)]


def status_of(agent: MusterAgent, port: int, method: str, path: str, body: object = None) -> int:
    with contextlib.closing(http.client.HTTPConnection(agent.ip, port, timeout=20)) as connection:
        connection.request(method, path, json.dumps(body) if body else None, {"X-Consul-Token": TOKEN})
        return connection.getresponse().status


def use_routes(agent: MusterAgent) -> None:
    routes = re.findall(r"^  (/\S+):", Path(ROOT, "agent/frontends/http/page/openapi.yaml").read_text(), re.M)
    check(set(PROBES) < set(routes), f"the routes: {routes}")
    queries = {"/v1/ring/owners": "?key=k", "/v1/pick": "?name=web", "/v1/explain": f"?member={agent.name}"}
    routes.remove("/v1/kv")  # Only the socket serves it.
    check_equal(end(begin(agent, "/v1/kv", method="GET")).status, 200, "/v1/kv")
    for route in routes:
        check_equal(status_of(agent, HTTP_PORT, "GET", route + queries.get(route, "")), 200, route)
    check_equal(end(begin(agent, "doctor")).status, 200, "a command over HTTP")
    for route in CONSUL_ROUTES:
        check(status_of(agent, CONSUL_PORT, "GET", f"/v1/{route}") in (200, 404), route)
    for route, body in ("register", INSTANCE), ("maintenance/named?enable=true", None), ("deregister/named", None):
        check_equal(status_of(agent, CONSUL_PORT, "PUT", f"/v1/agent/service/{route}", body), 200, route)
    with socket.socket(type=socket.SOCK_DGRAM) as client:
        client.settimeout(20)
        client.sendto(DNS_QUERY, (agent.ip, DNS_PORT))
        client.recv(512)


def use_every_command(agent: MusterAgent) -> None:
    """Sends each command without arguments, so that a new one is covered too."""
    names = [name for _, name, _ in descriptors()]
    check({"doctor", "reload", "stats"} < set(names), f"the commands: {names}")
    for name in names:
        if name != "leave":
            call(agent, name)


def check_event_loop(run: Run, is_enrolled: bool) -> None:
    cluster = run.cluster()
    agent = with_socket(serving(cluster, data=True, config=CONFIG, extra=list(VOTER)))
    agent.extra += [f"--consul-addr={agent.ip}", f"--dns-addr={agent.ip}:{DNS_PORT}"]
    os.chmod(agent.config, 0o600)
    peer = cluster.add("muster", data=True)
    if is_enrolled:
        admin = Admin(agent)
    else:
        for each in agent, peer:
            data_of(each).mkdir()
            (data_of(each) / "keyring").touch(0o600)
            (data_of(each) / "keyring").write_text(json.dumps(["A" * 43 + "="]))
    data_loss = data_of(agent) / "data-loss"
    data_loss.write_text("an earlier loss\n")
    succeeds(agent.start(), "wait", "--leader", "--timeout=60s")

    calls = "%file,read,write,pread64,pwrite64,fsync,fdatasync,ftruncate,getdents64,connect"
    with traced(agent, "-y", "-s0", f"-etrace={calls}") as trace:
        if is_enrolled:
            admin.enrol(agent, peer).start()
        else:
            peer.start(agent)
        succeeds(agent, "wait", "--members=2", "--timeout=60s")
        check("lost stored data" in agent.cli("info").stdout, "the warning")
        data_loss.unlink()
        os.remove(agent.socket)
        wait_until(lambda: agent.cli("service", "pass", "web").returncode == 0, 30, "the new socket")
        wait_until(lambda: "lost stored data" not in agent.cli("info").stdout, 30, "the end of the warning")
        for command in COMMANDS.split(";"):
            done = agent.cli(*command.split(), timeout=90)
            check(done.returncode == 0 or (done.returncode == 4 and command.split()[0] in ("doctor", "query")), done)
        succeeds(agent, "backup", f"{run.directory}/backup")
        succeeds(agent, "explain", peer.name)
        succeeds(agent, "join", "localhost:1", code=1)
        use_routes(agent)
        agent.rpc.send("monitor", {"LogLevel": "debug"})
        Path(agent.config).write_text(CONFIG + '[tag]\nrole = "reloaded"\n')
        agent.send_signal(signal.SIGHUP)
        wait_until(lambda: "reloaded" in agent.cli("members").stdout, 20, "the reload")
        if is_enrolled:
            admin.run(agent, "evict", peer.name, "--yes")
        else:
            succeeds(agent, "keys", "rotate")
        use_every_command(agent)
        check_equal(blocking_calls(trace), [], "the calls on the event loop's thread")
        # At its exit, the thread removes the socket. This shows that the trace has such calls.
        agent.terminate()
        wait_until(lambda: any(agent.socket in line for line in blocking_calls(trace)), 20, "the socket's removal")


@case(budget=240, needs=("muster", "root", "lean"))
def the_event_loop_of_an_invited_host_opens_no_file_and_looks_up_no_name(run: Run) -> None:
    check_event_loop(run, is_enrolled=True)


@case(budget=240, needs=("muster", "root", "lean"))
def the_event_loop_of_a_host_with_a_keyring_opens_no_file_and_looks_up_no_name(run: Run) -> None:
    check_event_loop(run, is_enrolled=False)


def check_responds_and_reports_the_hang(agent: MusterAgent) -> None:
    with ThreadPoolExecutor() as pool:
        reload = pool.submit(agent.cli, "reload")
        check("cannot check its files" in succeeds(agent, "doctor", code=4).stdout, "the finding")
        for route in PROBES:
            answer(agent, route)
        check("has not been read" in reload.result().stderr, reload.result())


@case(budget=180, needs=("muster", "root", "lean"))
def an_agent_whose_data_disk_hangs_stays_alive_responds_and_stops(run: Run) -> None:
    cluster = run.cluster()
    agent, peer = serving(cluster, data=True, config=""), cluster.add("muster", data=True)
    form_enrolled([agent, peer])
    paths = [f"-P{path}" for path in (data_of(agent), *data_of(agent).iterdir())]
    with traced(agent, "-f", *paths, "-etrace=%file", "-einject=%file:delay_enter=600s"):
        wait_until(lambda: "cannot check" in agent.cli("doctor").stdout, 30, "the hang")
        check_responds_and_reports_the_hang(agent)
        check("member-failed" not in succeeds(peer, "history", "--json").stdout, "the peer has seen a failure")
        agent.send_signal(signal.SIGTERM)
        # The threads that strace delays end only with it, so the process cannot be reaped yet.
        wait_until(lambda: "State:\tZ" in process_status(agent), 60, "the exit")
    check_equal(agent.wait_ended(20), 0, "the exit code")
    succeeds(peer, "wait", f"--member={agent.name}=left", "--timeout=60s")
    succeeds(agent.start(), "wait", "--members=2", "--timeout=60s")
    check("lost" not in agent.cli("doctor").stdout, "the next start reports lost data")


@case(budget=90, needs="muster")
def a_reload_that_hangs_blocks_nothing_and_takes_effect_once_it_ends(run: Run) -> None:
    agent = serving(run.cluster(), config="").start()
    stalled = Path(agent.directory, "conf.d", "stalled.toml")
    stalled.parent.mkdir()
    os.mkfifo(stalled)  # Opening it blocks until it has a writer.
    Path(agent.config).write_text('[tag]\nrole = "reloaded"\n')
    check_responds_and_reports_the_hang(agent)
    check("reloaded" not in succeeds(agent, "members").stdout, "the tag before the reload has ended")
    writer = os.open(stalled, os.O_RDWR)
    stalled.unlink()
    os.close(writer)
    wait_until(lambda: "reloaded" in succeeds(agent, "members").stdout, 20, "the tag")
    succeeds(agent, "doctor")

    os.mkfifo(stalled)
    agent.send_signal(signal.SIGHUP)
    succeeds(agent, "doctor", code=4)
    check_equal(agent.terminate(), 0, "the exit code")

"""The socket, hooks, the leader and rings, as a new user meets them with default settings."""
import concurrent.futures
import contextlib
import json
import os
import pathlib
import signal
import socket

from cases_member_data import wait_for_finding
from harness.agents import run_in
from harness.cases import Skipped, case
from harness.enrolment import Admin, form_enrolled, succeeds
from harness.recorder import hook
from harness.services import call
from harness.waiting import check, check_equal, holds_for, wait_until

NOBODY = ("setpriv", "--reuid=65534", "--regid=65534", "--clear-groups")


def curl(agent, path, *options, user=()):
    """Returns the status and the body of an HTTP request on the agent's default socket."""
    done = run_in(None, *user, "curl", "-sS", "-m20", "-w\n%{http_code}", "--noproxy", "*", "--unix-socket",
                  agent.socket, *options, f"http://localhost{path}")
    body, _, status = done.stdout.rpartition("\n")
    return int(status), body + done.stderr


@case(needs="muster")
def the_default_socket_serves_http_to_its_own_clients_only(run):
    agent = run.cluster().add("muster").start()
    with concurrent.futures.ThreadPoolExecutor(8) as pool:
        for status, body in pool.map(lambda _: curl(agent, "/v1/members"), range(24)):
            check_equal((status, json.loads(body)["members"][0]["name"]), (200, agent.name), "a response")
    check_equal(curl(agent, "/v1/commands/tags", '-d{"Tags":{"a":"b"}}')[0], 200, "a command")
    check_equal(curl(agent, "/v1/commands/tags", "-d{}", "-HOrigin: http://page.example")[0], 403, "a web page")
    check_equal(call(agent, "members")["Members"][0]["Tags"]["a"], "b", "JSON lines afterwards")

    # The agent passes these clients to its HTTP thread through a socket that has no file permissions.
    links = set()
    try:
        for descriptor in pathlib.Path(f"/proc/{agent.process.pid}/fd").iterdir():
            with contextlib.suppress(FileNotFoundError):  # the agent has just closed a client's connection
                links.add(os.readlink(descriptor))
    except PermissionError as error:
        raise Skipped("HTTP works, but finding the agent's internal socket needs CAP_SYS_PTRACE") from error
    rows = [line.split() for line in pathlib.Path("/proc/net/unix").read_text().splitlines()]
    names = {row[7] for row in rows if row[-1].startswith("@") and any(f"[{row[6]}]" in link for link in links)}
    check_equal(len(names), 1, "the agent's abstract sockets")
    with socket.socket(socket.AF_UNIX) as direct:
        direct.settimeout(20)
        direct.connect("\0" + names.pop()[1:])
        check_equal(direct.recv(1), b"", "what a direct client reads")
    check_equal(agent.terminate(), 0, "the exit code")


@case(needs="muster")
def a_removed_socket_is_created_again_unless_another_daemon_has_its_path(run):
    agent = run.cluster().add("muster").start()
    os.remove(agent.socket)
    wait_until(lambda: agent.cli("members").returncode == 0, 20, "the new socket")
    with socket.socket(socket.AF_UNIX) as other:
        other.bind(f"{run.directory}/other")
        other.listen()
        inode = os.stat(f"{run.directory}/other").st_ino
        os.replace(f"{run.directory}/other", agent.socket)
        agent.wait_for_log("another musterd is listening")
        check_equal(os.stat(agent.socket).st_ino, inode, "the other daemon's socket")
    wait_until(lambda: agent.cli("members").returncode == 0, 20, "the socket after the other daemon's exit")


@case(needs="muster")
def a_json_reply_names_the_fields_that_were_ignored(run):
    agent = run.cluster().add("muster").start()
    warning = call(agent, "members", Tags={"role": "db"}, Status="alive")["Warning"]
    check(all(word in warning for word in ("'Tags'", "'Status'", "members-filtered")), warning)
    check("did you mean 'Tags'" in call(agent, "tags", Tag={"a": "b"})["Warning"], "the hint")
    check("Warning" not in call(agent, "members"), "a correct request got a warning")


@case(needs=("muster", "root"))
def app_users_may_act_on_their_own_host_and_nothing_more(run):
    allowed = {"tags": '{"Tags":{"a":"b"}}', "event": '{"Name":"deploy"}'}
    refused = {"leave": "{}", "list-keys": "{}", "force-leave": '{"Node":"x"}', "kv-put": '{"Key":"a","Value":""}',
               "forward": '{"Members":["x"],"Name":"drain"}', "leader-resign": "{}", "reload": "{}"}
    cluster = run.cluster()
    for config in ('app_users = ["nobody"]', 'app_users = ["@65534"]', 'lock_users = ["nobody"]'):
        agent = cluster.add("muster", config=config + "\n").start()
        for path, mode in ((run.directory, 0o755), (os.path.dirname(agent.socket), 0o755), (agent.socket, 0o666)):
            os.chmod(path, mode)
        for command, fields in (allowed | refused).items():
            status, body = curl(agent, f"/v1/commands/{command}", f"-d{fields}", user=NOBODY)
            is_allowed = command in allowed and "app_users" in config
            check_equal(status, 200 if is_allowed else 403, f"{command} with {config}: {body}")
            check_equal("app_users" in body, command in allowed and not is_allowed, f"the hint in {body}")


@case(needs="muster")
def a_failed_hook_shows_its_error_and_what_to_do_about_the_sandbox(run):
    config = hook("record", "start", shell='echo "$KEY: /var/log/x: Read-only file system" >&2; exit 2')
    agent = run.cluster().add("muster", config=config + 'environment = { KEY = "a-secret" }\n').start()
    agent.wait_for_log("exit code 2")
    warning = next(line for line in agent.log().splitlines() if "exit code 2" in line)
    for text in (warning, agent.cli("hooks", "status").stdout):
        check("/var/log/x" in text and "ReadWritePaths" in text and "a-secret" not in text, text)
    check("ReadWritePaths" in succeeds(agent, "hooks", "test", "record", code=4).stderr, "the advice of hooks test")


@case(needs="muster")
def crlf_line_ends_are_named_only_for_a_script_that_has_them(run):
    config = ""
    for ending, newline in ("dos", "\r\n"), ("unix", "\n"):
        for name, interpreter, command in (("direct", "/bin/sh", 'run = ["{}"]'), ("shell", "/bin/sh", 'shell = "{}"'),
                                           ("env", "/usr/bin/env bash", 'run = ["{}"]'),
                                           ("argument", "/bin/sh", 'run = ["sh", "{}"]')):
            script = pathlib.Path(run.directory, f"{ending}-{name}")
            script.write_text(f"#!{interpreter}\n\nprintf 'HTTP/1.1 500\\r\\n'; no-such-command\n", newline=newline)
            script.chmod(0o755)
            config += f'[[hook]]\nname = "{script.name}"\non = "user"\n{command.format(script)}\n'
    agent = run.cluster().add("muster", config=config).start()
    for name in "direct", "shell", "env", "argument":
        for ending in "dos", "unix":
            done = succeeds(agent, "hooks", "test", f"{ending}-{name}", code=4)
            check_equal("CRLF" in done.stdout + done.stderr, ending == "dos", f"{ending}-{name}: {done}")


def logging_hook(run, name, on, text, **keys):
    """Returns a hook that appends `text` to a file, and a function that reads the file's lines."""
    file = pathlib.Path(run.directory, name)
    file.touch()
    return hook(name, on, shell=f"echo {text} >>{file}", **keys), lambda: file.read_text().splitlines()


@case(budget=120, needs="muster")
def a_leader_hook_runs_once_and_a_standby_covers_for_a_frozen_leader(run):
    config, lines = logging_hook(run, "page", "user", "$SERF_USER_EVENT $SERF_SELF_NAME", only="leader")
    cluster = run.cluster()
    agents = [cluster.add("muster", name, data=True, profile="lan", config='remote_access = "none"\n' + config)
              for name in "abc"]
    form_enrolled(agents)

    def send_and_settle(event, hosts):
        check_equal(call(agents[2], "event", Name=event)["Error"], "", "the event")
        wait_until(lambda: any(event in line for line in lines()), 40, "the hook")
        for agent in hosts:
            wait_until(lambda: agent.json("hooks", "status")["waiting"] == 0, 40, f"an empty queue on {agent}")

    send_and_settle("first", agents)
    holds_for(lambda: lines() == ["first a"], 5, "a single run on the leader")
    agents[0].process.send_signal(signal.SIGSTOP)
    send_and_settle("second", agents[1:])
    check_equal(lines(), ["first a", "second b"], "the runs")
    agents[0].kill()


@case(needs="muster")
def only_a_hook_that_asks_gets_the_leader_of_a_cluster_without_voters(run):
    asks, leaders = logging_hook(run, "asks", "unfenced-leader", "$MUSTER_LEADER")
    everything, events = logging_hook(run, "everything", "all", "$MUSTER_EVENT")
    cluster = run.cluster()
    first = cluster.add("muster", "a", data=True)
    second = cluster.add("muster", "b", data=True, config=asks + everything + hook("promote", "new-leader", shell=":"))
    form_enrolled([first, second])
    wait_until(lambda: leaders() == ["a"], 20, leaders)
    first.kill()
    wait_until(lambda: leaders() == ["a", "b"], 40, leaders)
    check("leader" not in " ".join(events()), f"an existing hook got {events()}")
    second.wait_for_log("hook promote gets no leader events")
    check("hook everything gets no" not in second.log(), second.log())


@case(needs="muster")
def doctor_notes_failed_members_and_two_voters_without_failing(run):
    cluster = run.cluster()
    voters = [cluster.add("muster", data=True, extra=["--voter", "--expect=2"]) for _ in range(2)]
    worker = cluster.add("muster", data=True)
    voters[0].start()
    for agent in (voters[1], worker):
        agent.start(voters[0])
    succeeds(voters[0], "wait", "--members=3", "--timeout=20s")
    worker.kill()
    succeeds(voters[0], "wait", "--leader", f"--member={worker.name}=failed", "--timeout=40s")
    notes = " ".join(call(voters[0], "doctor")["Notes"])
    check(f"failed members: {worker.name}" in notes and "two voters" in notes, notes)
    wait_until(lambda: voters[0].cli("doctor").returncode == 0, 30, lambda: voters[0].cli("doctor").stdout)


@case(needs="muster")
def doctor_reports_an_identity_until_the_agent_uses_it(run):
    agent = run.cluster().add("muster", data=True).start()
    Admin(agent)
    wait_for_finding(agent, "identity that its agent does not use", "restart")
    agent.terminate()
    check("identity" not in agent.start().cli("doctor").stdout, "the finding after a restart")

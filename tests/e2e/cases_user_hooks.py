"""Hooks with `user`, at a runner and in an agent that is root. tests/systemd has what needs the units."""
import json
import os
import pwd
import signal
from pathlib import Path

from harness.agents import BINARIES, MusterAgent, run_in
from harness.cases import Run, case
from harness.recorder import Pids, Recorder, hook
from harness.waiting import check, check_equal, holds_for, wait_until
from hook_runner import Connection, Runners, request

NEEDS = ("muster", "root")
NOBODY = pwd.getpwnam("nobody")


class Host:
    """An agent whose hooks are in conf.d/hooks.toml."""

    def __init__(self, run: Run, has_runner: bool = True) -> None:
        os.umask(0o022)
        self.agent = run.cluster().add("muster", data=True, config="")
        self.folder = Path(self.agent.directory)
        self.file = self.folder / "conf.d/hooks.toml"
        self.file.parent.mkdir()
        self.runners = run.closing(Runners(self.agent)) if has_runner else None
        self.pids = run.closing(Pids(self.folder))
        self.log, self.gate = self.folder / "runs", self.folder / "gate"

    def start(self, *hooks: str) -> MusterAgent:
        self.file.write_text("".join(hooks))
        return self.agent.start()

    def gated(self, name: str = "slow", then: str = "true", **keys) -> str:
        """Returns a hook that logs its payload at its start and its end, and waits for the gate in between."""
        return hook(name, "user", user="root", **keys, shell=f"""read -r payload; echo $$ >>{self.pids.path}
            echo "begin $payload" >>{self.log}; until [ -e {self.gate} ]; do sleep 0.05; done
            echo "end $payload" >>{self.log}; {then}""")

    def runs(self) -> list[str]:
        return self.log.read_text().splitlines() if self.log.exists() else []

    def status(self, name: str) -> dict:
        return self.agent.json("hooks", "status", name)

    def wait_until_idle(self, name: str) -> dict:
        wait_until(lambda: self.status(name)["waiting"] == 0, 40, f"an empty queue of {name}")
        return self.status(name)

    def begin(self, payload: str) -> None:
        self.agent.json("event", "e", payload)
        wait_until(lambda: f"begin {payload}" in self.runs(), 20, f"the run for {payload}")

    def failed_reload(self) -> str:
        done = self.agent.cli("reload")
        check_equal(done.returncode, 1, f"the reload: {done.stdout}{done.stderr}")
        return done.stderr


def output_of_test(agent: MusterAgent, name: str) -> str:
    return agent.json("hooks", "test", name)["output"]


def check_process_of_another_user(host: Host) -> None:
    agent = host.start(
        hook("id", "start", user="nobody", shell="id -u; id -G; pwd; cat /dev/stdin >/dev/null; echo ok >/dev/stderr"),
        hook("fds", "start", user=NOBODY.pw_uid, run=["ls", "-l", "/proc/self/fd"]),
        hook("env", "user:e", user="nobody", run=["env"], environment={"OUR_A": "b"}))
    groups = " ".join(map(str, os.getgrouplist("nobody", NOBODY.pw_gid)))
    check_equal(output_of_test(agent, "id").splitlines(), [str(NOBODY.pw_uid), groups, "/", "ok"], "the process")
    check("socket:" not in (descriptors := output_of_test(agent, "fds")), descriptors)
    variables = dict(line.split("=", 1) for line in output_of_test(agent, "env").splitlines())
    check_equal({name: value for name, value in variables.items() if not name.startswith(("MUSTER_", "SERF_"))},
                {"HOME": NOBODY.pw_dir, "USER": "nobody", "LOGNAME": "nobody", "OUR_A": "b",
                 "PATH": "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"}, "the other variables")
    check_equal((variables["MUSTER_API"], variables["MUSTER_HOOK"]), (agent.socket, "env"), "the runner's variables")
    check_equal(host.status("id")["user"], "nobody", "the listed user")


@case(needs=NEEDS)
def user_hook_gets_only_its_users_groups_and_variables(run: Run) -> None:
    check_process_of_another_user(Host(run))


@case(needs=NEEDS)
def user_hook_of_a_root_agent_needs_no_runner_but_a_trusted_file(run: Run) -> None:
    host = Host(run, has_runner=False)
    check_process_of_another_user(host)
    host.file.chmod(0o664)
    remedy = host.failed_reload().split("`")[1]
    with host.file.open("a") as opened_earlier:
        check_equal(run_in(None, "sh", "-c", remedy).returncode, 0, remedy)
        opened_earlier.write("syntax error")
    host.agent.json("reload")


@case(needs=NEEDS)
def user_hook_gets_the_same_calls_as_an_ordinary_hook(run: Run) -> None:
    host = Host(run)
    calls = Recorder(host.folder)
    keys = {"on": "start, user, member-*, service-*, kv-changed, ring-changed", "run": calls.words, "json": "fd3",
            "environment": {"OUR_JSON": "1"}}
    agent = host.start(hook("plain", **keys), hook("user", user="root", **keys),
                       '[[provide]]\nname = "web"\nport = 80\ncheck = "none"\n')
    for command in "tags set role=web", "event deploy v1", "kv put a b", "drain on", "event last":
        agent.json(*command.split())
    wait_until(lambda: all(b"last" in [call["MUSTER_USER_EVENT"] for call in calls.calls(name)]
                           for name in ("plain", "user")), 30, "the last event")
    check_equal([host.wait_until_idle(name)["failed"] for name in ("plain", "user")], [0, 0], "the failures")

    def seen(name: str) -> list:
        own = ("MUSTER_HOOK", "MUSTER_KEY", "MUSTER_LEADER")
        return [({key: value for key, value in call.environment.items() if key not in own and "SERF_TAG" not in key
                  and key != "SERF_SELF_ROLE"}, call.input, call.json)
                for call in calls.calls(name) if call["MUSTER_EVENT"] != b"start"]
    check_equal(seen("user"), seen("plain"), "the calls")
    check(b"service-down" in [call["MUSTER_EVENT"] for call in calls.calls("user")], calls.calls())


@case(needs=NEEDS)
def user_hook_answers_queries_times_out_and_leaves_dead_letters_that_can_be_replayed(run: Run) -> None:
    host = Host(run)
    agent = host.start(hook("who", "query:who", user="nobody", shell="cat; id -un"),
                       hook("hang", "user:hang", user="root", shell="sleep 100", timeout="200ms", retries=0),
                       hook("fail", "user:fail", user="root", retries=1,
                            shell=f"echo $MUSTER_ATTEMPT >>{host.log}; echo why; test -e {host.gate}"))
    check("nobody" in (answer := agent.cli("query", "who", "x", "--require-all", "--timeout=20s").stdout), answer)
    agent.json("event", "hang")
    agent.json("event", "fail")
    wait_until(lambda: host.status("hang")["dead"] and host.status("fail")["dead"], 30, "the dead letters")
    check("timed out" in host.status("hang")["last_why"], host.status("hang"))
    check_equal(agent.json("hooks", "list", "--dead", "fail")["output"], "why\n", "the letter's output")
    host.gate.touch()
    agent.json("hooks", "replay", "fail", "--all")
    wait_until(lambda: host.status("fail")["done"], 30, "the replay")
    check_equal(host.runs(), ["1", "2", "1"], "the attempts")


@case(needs=NEEDS)
def user_hook_runs_once_and_in_order_if_its_agent_is_killed_during_a_run(run: Run) -> None:
    host = Host(run)
    agent = host.start(host.gated())
    host.begin("1")
    for _ in range(2):
        agent.kill()
        agent.start()
        wait_until(lambda: host.status("slow")["running"], 20, "the repeated delivery")
    agent.json("event", "other", "2")
    holds_for(lambda: host.runs() == ["begin 1"], 1, "the only run")
    host.gate.touch()
    wait_until(lambda: "end 2" in host.runs(), 20, "the next event")
    check_equal(host.wait_until_idle("slow")["failed"], 0, "the failures")
    check_equal(host.runs(), ["begin 1", "end 1", "begin 2", "end 2"], "the runs")
    wait_until(lambda: len(host.runners.alive()) == 1, 20, "the exit of the earlier runners")


@case(needs=NEEDS)
def user_hook_that_fails_while_its_agent_is_down_is_reported_and_not_repeated(run: Run) -> None:
    host = Host(run)
    agent = host.start(host.gated(then="echo why; exit 7", retries=0))
    host.begin("1")
    agent.kill()
    host.gate.touch()
    wait_until(lambda: not host.runners.alive(), 20, "the runner's exit")
    agent.start()
    wait_until(lambda: host.status("slow")["dead"], 20, "the dead letter")
    letter = agent.json("hooks", "list", "--dead")
    check_equal((letter["status"], letter["output"], host.runs()), (7, "why\n", ["begin 1", "end 1"]), "the result")


@case(needs=NEEDS)
def user_hook_is_neither_killed_nor_repeated_by_a_reload_and_changes_only_with_one(run: Run) -> None:
    host = Host(run)
    agent = host.start(host.gated(then=f"echo old >>{host.log}"))
    host.begin("1")
    host.file.write_text(host.gated(then=f"echo new >>{host.log}"))
    agent.json("reload")
    host.file.write_text(host.gated(then=f"echo unloaded >>{host.log}") + "syntax error")
    host.failed_reload()
    host.file.write_text(host.gated(then=f"echo refused >>{host.log}").replace('"root"', '"no-such-user"'))
    check("has no user 'no-such-user'" in host.failed_reload(), "the reason")
    host.gate.touch()
    host.begin("2")
    host.wait_until_idle("slow")
    check_equal(host.runs(), ["begin 1", "end 1", "old", "begin 2", "end 2", "new"], "the runs")
    wait_until(lambda: len(host.runners.alive()) == 1, 20, "the exit of the other runners")
    host.file.write_text(hook("plain", "user", run=["true"]))
    agent.json("reload")
    wait_until(lambda: not host.runners.alive(), 20, "the exit of the last runner")


@case(needs=NEEDS)
def user_hook_waits_without_a_runner_and_doctor_says_why(run: Run) -> None:
    host = Host(run)
    host.gate.touch()
    with host.runners.unreachable():
        agent = host.start(host.gated(retries=0), hook("plain", "user", run=["true"]))
        agent.json("event", "e", "1")
        wait_until(lambda: host.status("plain")["done"], 20, "the ordinary hook")
        holds_for(lambda: not host.runs() and host.status("slow")["waiting"] == 1, 2, "the queued event")
        for command in (["doctor"], ["hooks", "status"], ["hooks", "test", "slow"], ["reload"]):
            done = agent.cli(*command)
            check("cannot connect to the runner" in done.stdout + done.stderr, f"{command}: {done}")
    check_equal(host.wait_until_idle("slow")["failed"], 0, "the failures")
    check_equal(host.runs(), ["begin 1", "end 1"], "the runs")
    check("cannot run as its user" not in agent.cli("doctor").stdout, "doctor after the repair")


@case(needs=NEEDS)
def user_hook_is_retried_at_a_new_runner_unless_its_file_has_changed(run: Run) -> None:
    host = Host(run)
    agent = host.start(host.gated())
    host.begin("1")
    host.runners.alive()[0].kill()
    host.pids.close()  # as systemd does
    wait_until(lambda: host.runs() == ["begin 1", "begin 1"], 30, "the retry")
    host.gate.touch()
    check_equal(host.wait_until_idle("slow")["last_why"], "the runner has exited", "the failure")

    host.file.write_text(host.gated(then=f"echo new >>{host.log}"))
    host.runners.alive()[0].send_signal(signal.SIGTERM)
    wait_until(lambda: "muster reload" in host.status("slow").get("blocked_reason", ""), 30, "the mismatch")
    agent.json("event", "e", "2")
    holds_for(lambda: "begin 2" not in host.runs(), 1, "the queued event")
    agent.json("reload")
    wait_until(lambda: host.runs()[-1] == "new", 20, "the changed hook")


@case(needs=NEEDS)
def user_hook_in_a_file_that_another_user_could_write_holds_back_only_itself(run: Run) -> None:
    host = Host(run)
    host.gate.touch()
    foreign = host.file.with_name("a-foreign.toml")
    foreign.write_text(hook("foreign", "user", user="root", shell=f"echo foreign >>{host.log}"))
    Path(host.agent.config).write_text('label = "private"\n')
    for file in foreign, Path(host.agent.config):
        os.chown(file, NOBODY.pw_uid, 0)
        file.chmod(0o400)
    agent = host.start(host.gated())
    host.begin("1")
    host.wait_until_idle("slow")
    check_equal((host.runs(), host.status("foreign")["waiting"]), (["begin 1", "end 1"], 1), "the runs and the queue")
    validation = run_in(None, BINARIES["musterd"], "--validate", "--ephemeral", f"--config={agent.config}")
    for report in agent.cli("doctor").stdout, host.failed_reload(), validation.stderr, agent.log():
        check(f"{foreign} belongs to another user" in report, report)

    # Root parses none of the other user's files, so an error or a hook of the same name there has no effect.
    foreign.write_text(hook("slow", "user", user="root", shell=f"echo foreign >>{host.log}"))
    Path(agent.config).write_text("syntax error")
    connection = run.closing(Connection(host.runners))
    connection.call(request("slow"))
    check_equal(host.runs()[2:], ["begin ", "end "], "the run of root's hook")
    check_equal(Path(f"{host.runners.path}.log").read_text(), "", "the runners' log")


@case(needs=NEEDS)
def user_hook_is_refused_if_another_user_controls_its_file_or_program_through_a_link(run: Run) -> None:
    host = Host(run)
    agent = host.start()
    theirs = host.folder / "theirs"
    theirs.mkdir()
    os.chown(theirs, NOBODY.pw_uid, 0)
    (theirs / "hook.toml").write_text(hook("linked", "user", user="root", run=["true"]))
    (link := host.file.with_name("link.toml")).symlink_to(theirs / "hook.toml")
    check(f"chown root {theirs}" in host.failed_reload(), "the linked file")
    link.unlink()

    (theirs / "true").symlink_to("/bin/true")
    (program := host.folder / "program").symlink_to(theirs / "true")
    for keys in ({"run": [str(program)]}, {"run": ["./true"], "directory": str(theirs)},
                 {"run": ["false"], "environment": {"PATH": f"{theirs}:/bin"}},
                 {"shell": "false", "environment": {"PATH": f"/bin:{theirs}"}}):
        host.file.write_text(hook("h", "user", user="root", **keys))
        check(f"chown root {theirs}" in host.failed_reload(), keys)
    host.file.write_text(hook("own", "user", user="nobody", run=[str(program)]))
    agent.json("reload")

    program.unlink()
    program.symlink_to("/bin/true")
    host.file.write_text(hook("h", "user", user="root", run=[str(program)]))
    agent.json("reload")
    agent.json("hooks", "test", "h")
    program.unlink()
    program.symlink_to(theirs / "true")
    test = json.loads(agent.cli("--format=json", "hooks", "test", "h").stdout)
    check(f"chown root {theirs}" in test["why"], f"a program that was replaced after the reload: {test}")


@case(needs=NEEDS)
def user_hook_does_not_run_for_a_request_that_no_agent_would_send(run: Run) -> None:
    host = Host(run)
    host.file.write_text(hook("h", "user", user="root", shell=f"echo ran >>{host.log}")
                         + hook("plain", "user", shell=f"echo plain >>{host.log}")
                         + hook("short", "user", user="root", run=["sleep", "0.3"])
                         + hook("slow", "user", user="root", run=["sleep", "100"], timeout="100ms"))
    connection = run.closing(Connection(host.runners))
    for variable in "BASH_ENV=/x", "PATH=/x", "MUSTER_CONFIG=/x", "MUSTER_API=/x", "MUSTER_ATTEMPT=a[$(x)]":
        check(b"is unknown, repeated or invalid" in connection.call(request("h", variable)), variable)
    for name in "plain", "../h", "":
        check(b"no such hook" in connection.call(request(name)), name)
    check_equal(connection.call(request("slow", timeout=3600))[1:4], b"\xcc\x8f\x01", "SIGTERM at the hook's timeout")
    check_equal(connection.call(request("short", timeout=0.001))[1:3], b"\0\0", "a run with too short a timeout")
    for body, size in (request("h")[:-1], None), (request("h") + b"\0", None), (b"", None), (request("h"), 2**24 + 1):
        check_equal(run.closing(Connection(host.runners)).call(body, size), b"", "the reply to a bad request")
    check_equal(host.runs(), [], "the runs")
    connection.call(request("h", "MUSTER_ATTEMPT=1"))
    check_equal(host.runs(), ["ran"], "the run for a valid request")


@case(needs="muster")
def debounce_runs_a_hook_once_for_a_burst_of_instances(run: Run) -> None:
    cluster = run.cluster()
    calls = Recorder(run.directory)
    services = "".join(f'[[provide]]\nname = "s{n}"\nport = {8000 + n}\ncheck = "none"\n' for n in range(6))
    agent = cluster.add("muster", data=True,
                        config=hook("proxy", "service-up, service-down", run=calls.words, debounce="2s") + services)
    agent.start()
    wait_until(calls.calls, 30, "the run for the start")
    agent.json("drain", "on")
    wait_until(lambda: len(calls.calls()) == 2, 30, "the run for the drain")
    holds_for(lambda: len(calls.calls()) == 2, 3, "the number of runs")
    check_equal([(call["MUSTER_EVENT"], call["MUSTER_COUNT"]) for call in calls.calls()],
                [(b"service-up", b"6"), (b"service-down", b"6")], "the runs")

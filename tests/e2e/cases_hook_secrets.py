"""The secrets of hooks and checks: the values of `environment`, and the arguments of commands."""
import os
import re

from cases_http import answer, serving
from harness.agents import BINARIES, run_in
from harness.cases import Run, case
from harness.enrolment import data_of, succeeds
from harness.recorder import hook
from harness.services import provide
from harness.waiting import check, check_equal, wait_until

SECRET = "made-up-token"


@case(needs="muster")
def a_hooks_secret_is_hidden_in_every_output_but_its_response_to_a_query(run: Run) -> None:
    environment = {"TOKEN": SECRET}
    config = (hook("fails", "user, query:fails", shell="echo used $TOKEN; exit 3", retries=0, share_error_output=True,
                   environment=environment)
              + hook("works", "user, query:works", shell="echo used $TOKEN", environment=environment))
    agent = run.cluster().add("muster", data=True, profile="lan", config=config).start()
    succeeds(agent, "event", "page")
    wait_until(lambda: agent.json("hooks", "status", "fails")["dead"], 30, "a dead letter")
    for line in ("hooks list --dead", "hooks status", "hooks test fails", "hooks test works",
                 "query fails --timeout=15s"):
        done = agent.cli("--format=json", *line.split())
        check("used ***" in done.stdout and SECRET not in done.stdout + done.stderr, f"{done}")
    check(SECRET in succeeds(agent, "query", "works", "--timeout=15s").stdout, "the response was changed")
    for name in ("fails", "works"):
        agent.wait_for_log(f"hook {name} wrote: used ***")
    agent.terminate()
    check(SECRET not in agent.log(), "the secret is in the log")
    for file in data_of(agent).iterdir():
        check(SECRET.encode() not in file.read_bytes(), f"the secret is in {file.name}")


@case(needs=("root", "muster"))
def only_full_access_sees_the_arguments_of_a_command(run: Run) -> None:
    config = (f'event_handler = ["user:go=true {SECRET}-handler"]\n'
              + hook("a", "user:go", shell=f"true {SECRET}-shell") + hook("b", "user:go", run=["true", f"{SECRET}-run"])
              + provide("db", 1, check="command", run=["true", f"{SECRET}-check"])
              + provide("web", 2, check="http", path=f"/health?key={SECRET}-query"))
    agent = serving(run.cluster(), config=config).start()
    os.chmod(run.directory, 0o755)
    os.chmod(agent.directory, 0o755)
    os.chown(agent.socket, 0, 65534)

    def as_reader(*command: str) -> str:
        done = run_in(None, "setpriv", "--reuid=65534", "--regid=65534", "--clear-groups", *command)
        check(done.stdout, f"the reader got no output: {done}")
        return done.stdout

    def muster_as_reader(line: str) -> str:
        return as_reader(BINARIES["muster"], f"--api={agent.socket}", *line.split())

    def secrets_in(text: str) -> set[str]:
        return set(re.findall(SECRET + r"-(\w+)", text))

    succeeds(agent, "reload")
    for line, secrets in (("config", {"handler", "shell", "run", "check", "query"}),
                          ("hooks list", {"handler", "shell", "run"}), ("info --all", {"handler"})):
        for form in "text", "json":
            command = f"{line} --format={form}"
            check_equal(secrets_in(succeeds(agent, *command.split()).stdout), secrets, f"root's `{command}`")
            check_equal(secrets_in(muster_as_reader(command)), set(), f"the reader's `{command}`")
    shown = muster_as_reader("config")
    check('run = ["true", "(secret)"]' in shown and '"/health?(secret)"' in shown, f"the reader's view: {shown}")

    stats = ("curl", "-sf", "--unix-socket", agent.socket, "-d", "{}", "http://localhost/v1/commands/stats")
    check_equal(secrets_in(run_in(None, *stats).stdout), {"handler"}, "root's request over HTTP")
    check_equal(secrets_in(as_reader(*stats)), set(), "the reader's request over HTTP")
    check_equal(answer(agent, "/v1/info").json["event_handlers"], {"user:go": "(secret)"}, "the handlers on http_addr")

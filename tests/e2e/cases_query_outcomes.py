"""`muster query` reports why a member did not respond, and does not wait longer than it must."""
import json
from pathlib import Path

from harness.cases import case
from harness.enrolment import form_enrolled, succeeds
from harness.recorder import hook
from harness.rpc import Rpc
from harness.waiting import check, check_equal


def outcomes(agent, *arguments, timeout="1h"):
    """Returns each member's outcome. With the default timeout, the query must end early."""
    done = agent.cli("--format=json", "query", *arguments, f"--timeout={timeout}", timeout=30)
    check_equal(done.returncode, 0, f"the exit code of query: {done.stderr}")
    lines = [json.loads(line) for line in done.stdout.splitlines()]
    found = {line["from"]: "response" for line in lines if line["type"] == "response"}
    return found | {member["from"]: member["outcome"] for member in lines[-1].get("unanswered", [])}


@case(budget=90)
def a_query_reports_the_outcome_of_each_member(run):
    cluster = run.cluster()
    web = cluster.add("muster", tags={"role": "web"}, config="".join([
        hook("good", "query:response", shell="sleep 0.2; echo yes"),
        hook("bad", "query:failed,query:response", shell="echo oops; exit 3"),
        hook("large", "query:too-large", shell="head -c 3000 /dev/zero"),
        hook("quiet", "query:no-output,query:failed", shell="true")])).start()
    check_equal(outcomes(web, "other"), {web.name: "no-hook"}, "the outcome on a single host")
    webdb = cluster.add("muster", tags={"role": "webdb"}).start(web)
    cluster.converge()
    for agent in (web, webdb):
        for name in ("response", "failed", "too-large", "no-output"):
            check_equal(outcomes(agent, name), {web.name: name, webdb.name: "no-hook"}, f"the outcomes at {agent}")
    hooks = map(json.loads, web.cli("--format=json", "hooks", "status").stdout.splitlines())
    counts = {each["name"]: (each["done"], each["failed"]) for each in hooks}
    check_equal(counts, {"good": (2, 0), "bad": (0, 4), "large": (0, 2), "quiet": (4, 0)}, "the hooks' counters")
    text = webdb.cli("query", "failed").stdout
    check(f"no answer from {web.name}: hook bad: exit code 3" in text, text)
    check("oops" not in text and "share_error_output" in text, text)
    check_equal(set(outcomes(webdb, "other", "--tag=role=web", "--no-ack")), {web.name}, "the members for --tag")
    check_equal(len(outcomes(webdb, "other", "--filter-tag=role=web")), 2, "the members for --filter-tag")

    run.closing(Rpc(web.connect)).stream("query:other")
    text = webdb.cli("query", "other", "--timeout=2s").stdout
    check("no subscribed client responded" in text, text)


@case(budget=90)
def a_query_that_requires_all_names_a_host_that_is_shut_down(run):
    cluster = run.cluster()
    config = hook("ping", "query:ping", shell="true")
    here, away = (cluster.add("muster", data=True, tags={"role": role}, config=config) for role in ("web", "webdb"))
    form_enrolled([here, away])
    check_equal(succeeds(here, "query", "ping", "--require-all").stderr, "", "the warnings while both run")
    away.terminate()
    succeeds(here, "wait", f"--member={away.name}=left", "--timeout=30s")
    warnings = succeeds(here, "query", "ping", "--require-all").stderr
    check(warnings.endswith(f"do not get the query: {away.name}\n"), warnings)
    check_equal(succeeds(here, "query", "ping", "--require-all", f"--member={here.name}").stderr, "",
                "the warnings of a query for another member")
    for flag, selects in ("--tag=role=web", False), ("--tag=role=web.*", True), ("--filter-tag=role=web", True):
        warnings = succeeds(here, "query", "ping", "--require-all", flag).stderr
        check_equal(away.name in warnings, selects, f"whether {flag} warns of the stopped host")


@case(budget=90)
def a_query_that_requires_all_waits_for_every_hook_and_a_plain_one_does_not(run):
    gate = Path(run.directory, "gate")
    cluster = run.cluster()
    web = cluster.add("muster", config="".join([
        hook("log", "query", shell="echo logged"),
        hook("bad", "query:bad", shell="sleep 0.2; exit 3"),
        hook("good", "query:good", shell="sleep 0.2; echo deployed"),
        hook("skipped", "query:skipped", only="quorum", shell="true"),
        hook("slow", "query:slow", shell=f"until [ -e {gate} ]; do sleep 0.1; done")])).start()
    other = cluster.add("muster").start(web)
    cluster.converge()

    def ask(agent, name, code, timeout="30s"):
        flags = "--require-all", f"--member={web.name}", f"--timeout={timeout}"
        return succeeds(agent, "query", name, *flags, code=code).stdout

    for agent in web, other:
        for name, code, text in ("good", 0, "1 response"), ("bad", 4, "hook bad: exit code 3"), \
                                ("skipped", 4, "hook skipped: skipped because"):
            output = ask(agent, name, code)
            check(text in output, output)
    check("still running" in ask(other, "slow", 3, timeout="3s"), "a hook that has not ended")
    check_equal(outcomes(other, "slow", f"--member={web.name}"), {web.name: "response"}, "a plain query")
    gate.touch()

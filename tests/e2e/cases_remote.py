"""Finding and fixing a problem from any host: forwarded commands, instance tags and long queries."""
import json
import pathlib
import shutil

from cases_hosts import restart
from cases_http import answer
from cases_http_socket import call, with_socket
from cases_leader import leader_of, voters_of
from cases_member_data import wait_for_finding
from harness.cases import case
from harness.enrolment import data_of, form_enrolled, succeeds
from harness.recorder import hook
from harness.waiting import check, check_equal, holds_for, wait_until

DATABASE = '[[provide]]\nname = "db"\nport = 5432\ntags = ["replica"]\ncheck = "ttl"\nttl = "1h"\n'


def pair(run, config=""):
    """Returns an agent, and a second one with a healthy instance of db."""
    cluster = run.cluster()
    here = cluster.add("muster", data=True, config="").start()
    there = cluster.add("muster", data=True, config=config + DATABASE).start(here)
    succeeds(there, "service", "pass", "db")
    succeeds(here, "wait", "--service=db", f"--member={there.name}", "--instance-tag=replica", "--timeout=30s")
    return here, there


def instance(agent):
    return agent.json("services", "db")["instances"][0]


def fail_check(here, there):
    succeeds(there, "service", "fail", "db", "--note=disk is full")
    wait_until(lambda: not instance(here)["healthy"], 20, "the instance to go down")


@case(needs="muster")
def another_hosts_failing_check_is_explained(run):
    here, there = pair(run)
    fail_check(here, there)
    check(f"db on {there.name}: its ttl check fails (disk is full)" in succeeds(here, "services").stderr, "services")
    text = succeeds(here, "explain", there.name).stdout
    check("disk is full" in text and "What to do: repair db" in text and "nothing" not in text, text)
    check_equal(here.json("services", f"--member={there.name}")["instances"][0]["check"]["output"], "disk is full",
                "the output")
    report = json.loads(succeeds(here, "doctor", "--all", "--json", code=4).stdout)
    findings = {each["member"]: str(each["findings"]) for each in report["members"] if each["answered"]}
    check("disk is full" in findings[there.name] and "disk is full" not in findings[here.name], findings)

    succeeds(here, "drain", "on", f"--member={there.name}")
    wait_until(lambda: "drain off" in here.cli("explain", there.name).stdout, 20, "the drain")
    check("disk is full" in succeeds(here, "explain", f"--member={there.name}").stdout, "a check on a drained host")
    check(f"remedy, on {there.name}:" in succeeds(here, "doctor", "--all", code=4).stdout, "the remedy's host")

    there.kill()
    text = succeeds(here, "doctor", "--all", code=4).stdout
    check(any(line.startswith(there.name) and "no answer" in line for line in text.splitlines()), text)


@case(budget=150, needs="muster")
def a_failed_voter_is_not_blamed_on_the_members_that_report_it(run):
    cluster = run.cluster()
    agents = [cluster.add("muster", data=True, rpc=False, extra=["--voter", "--expect=3"]) for _ in range(3)]
    form_enrolled(agents)
    here, other, lost = agents
    succeeds(here, "wait", "--leader", "--voters=3", "--timeout=60s")
    lost.kill()
    succeeds(here, "wait", f"--member={lost.name}=failed", "--timeout=60s")
    for agent in here, other:
        wait_until(lambda: "1 voter is unreachable" in agent.cli("doctor").stdout, 60, "the finding", every=1)
    text = succeeds(here, "doctor", "--all", code=4).stdout
    check(text.endswith(f", and no answer from {lost.name}\n") and "every member" not in text, text)
    text = succeeds(here, "explain", lost.name).stdout
    check(f"muster evict {lost.name}" in text and "force-leave" not in text, text)


@case(needs="muster")
def the_page_shows_a_checks_output_only_if_configured(run):
    here, there = pair(run)
    fail_check(here, there)
    here.extra.append(f"--http-addr={here.ip}")
    for is_configured in (False, True):
        pathlib.Path(here.config).write_text(f"http_check_output = {str(is_configured).lower()}\n")
        restart(here)
        succeeds(here, "wait", "--members=2", "--timeout=30s")
        text = str(answer(here, f"/v1/explain?member={there.name}").json["sentences"])
        check_equal(("repair db" in text, "disk is full" in text), (True, is_configured), text)


@case(needs="muster")
def remote_drains_and_tags_survive_a_crash_right_after_the_command(run):
    here, there = pair(run)
    member = f"--member={there.name}"
    changed = here.json("service", "tags", "db", "--add=primary", "--remove=replica", member)
    check_equal(changed["instance_tags"], ["primary"], "the tags")
    succeeds(here, "wait", "--service=db", "--instance-tag=primary", "--timeout=30s")
    for agent in (here, there):
        wait_until(lambda: "changed its tags: +primary -replica" in agent.cli("history").stdout, 10, "the history")
    succeeds(here, "service", "drain", "on", "db", member)
    succeeds(here, "drain", "on", "--for=1h", member)
    there.kill()
    there.start(here)
    succeeds(there, "reload")
    succeeds(there, "drain", "status")
    local = there.json("services", "--local")["instances"][0]
    check_equal((local["check"]["drained"], local["instance_tags"]), (True, ["primary"]), "the instance")

    succeeds(here, "wait", member, "--timeout=30s")
    succeeds(here, "drain", "off", member)
    succeeds(here, "drain", "status", member, code=4)
    wait_until(lambda: "service drain off db" in here.cli("explain", there.name).stdout, 10, "the advice")
    succeeds(here, "service", "drain", "off", "db", member)
    succeeds(here, "service", "tags", "db", "--reset", member)
    succeeds(here, "wait", "--service=db", "--instance-tag=replica", "--timeout=30s")
    check("no such member" in succeeds(here, "drain", "on", "--member=typo", code=1).stderr, "an unknown member")
    check("typo" in succeeds(here, "service", "tags", "typo", "--add=a", member, code=1).stderr, "an unknown instance")


@case(needs="muster")
def a_timed_drain_of_an_instance_ends_across_a_restart(run):
    here, there = pair(run)
    succeeds(there, "service", "drain", "on", "db", "--for=4s")
    check_equal(instance(there)["healthy"], False, "the drained instance")
    restart(there)
    succeeds(there, "wait", "--service=db", "--timeout=60s")


@case(needs="muster")
def a_host_can_refuse_remote_changes_and_reads(run):
    here, there = pair(run, 'remote_access = "read"\n')
    member = f"--member={there.name}"
    for arguments in (("drain", "on"), ("service", "drain", "on", "db"), ("service", "tags", "db", "--add=a")):
        check("remote_access is read" in succeeds(here, *arguments, member, code=1).stderr, "the refusal")
    succeeds(here, "drain", "status", member, code=4)
    pathlib.Path(there.config).write_text('remote_access = "none"\n')
    restart(there)
    succeeds(here, "wait", "--members=2", "--timeout=30s")
    check("remote_access is none" in succeeds(here, "doctor", "--all", code=4).stdout, "the refusal of a read")
    succeeds(there, "drain", "on", member)


@case(budget=180, needs="root")
def a_member_that_does_not_vote_changes_the_leader_and_the_voters(run):
    _, cluster, agents = voters_of(run, 3, others=1)
    *voters, plain = agents
    first = leader_of(voters)
    second = next(agent for agent in voters if agent is not first)
    wait_until(lambda: plain.json("leader")["leader"] == first.name, 20, "the leader's name")
    for change in ("leader", "resign"), ("leader", "transfer", second.name), ("voters", "remove", second.name):
        check("--forward" in succeeds(plain, *change, code=4).stderr, f"the advice of {change}")
    wait_until(lambda: plain.cli("leader", "transfer", second.name, "--forward").returncode == 0, 40, "the transfer")
    check(leader_of(voters, but=[first]) is second, "the new leader")
    wait_until(lambda: plain.json("leader")["leader"] == second.name, 20, "the new leader's name")
    listed = json.loads(succeeds(plain, "voters", "remove", first.name, "--forward", "--json").stdout)
    check_equal((len(listed["voters"]), listed["spares"]), (2, [{"name": first.name, "reachable": True}]), "the list")
    wait_until(lambda: "spare" in succeeds(plain, "voters").stdout, 20, "the spare in the table")
    succeeds(plain, "voters", "add", "typo", "--forward", code=1)
    succeeds(plain, "leader", "resign", "--forward")


@case(needs="muster")
def a_slow_query_hook_finishes_and_is_reported_as_running(run):
    marker = pathlib.Path(run.directory, "restarted")
    here, there = pair(run, hook("slow", "query:slow", shell=f"sleep 5; touch {marker}") +
                       hook("quiet", "query:quiet", shell="true") +
                       hook("bad", "query:bad", shell="seq 1000; echo no space for $KEY >&2; exit 3") +
                       'environment = { KEY = "a-secret" }\nshare_error_output = true\n')
    member = f"--member={there.name}"
    done = succeeds(here, "query", "slow", member, "--timeout=2s", "--require-all", "--json", code=3)
    check_equal(json.loads(done.stdout.splitlines()[-1])["unanswered"][0]["running"], True, "the outcome")
    wait_until(marker.exists, 30, "the end of the hook")
    text = succeeds(here, "query", "bad", member, "--require-all", code=4).stdout
    check("999 1000 no space for ***" in text, text)
    succeeds(here, "query", "quiet", member, "--require-all")
    succeeds(here, "query", "quiet", "--require-all", code=4)
    check("did you mean" in succeeds(here, "query", "quiet", member + "x", "--timeout=1s").stderr, "a misspelt member")
    check("typo: it is not a member" in succeeds(here, "query", "quiet", member, "--member=typo").stdout, "the list")
    check("no member matches" in succeeds(here, "query", "quiet", "--tag=a=b", "--timeout=1s").stderr, "no match")
    succeeds(here, "query", "quiet", member, "--member=typo", "--require-all", code=4)


@case(needs="muster")
def http_accepts_durations_as_text_and_warns_about_tiny_numbers(run):
    agent = with_socket(run.cluster().add("muster")).start()
    check('"600s"' in call(agent, "drain", On=True, For=600)["Warning"], "the warning")
    check("Warning" not in call(agent, "drain", On=True, For="10m"), "a warning about 10m")
    holds_for(lambda: agent.json("drain", "status")["draining"], 1, "the drain")
    check("For" in call(agent, "drain", status=400, On=True, For="soon")["Error"], "the error")
    replies = call(agent, "forward", All=True, Name="drain-status")["Replies"]
    check_equal([each["Reply"]["Draining"] for each in replies], [True], "the forwarded command")
    call(agent, "forward", status=400, Members=[agent.name], Name="leave")
    smuggled = call(agent, "forward", All=True, Name="drain-status", Request={"Command": "drain", "On": False})
    check_equal(smuggled["Replies"][0]["Reply"]["Draining"], True, "a command inside the request")


@case(needs="muster")
def doctor_reports_a_cloned_disk_until_its_keys_are_claimed(run):
    cluster = run.cluster()
    original, clone = cluster.add("muster", data=True).start(), cluster.add("muster", data=True)
    for key in ("host-key", "routes"):
        succeeds(original, "data", "set", key, "value")
    original.terminate()
    shutil.copytree(data_of(original), data_of(clone), dirs_exist_ok=True)
    restart(clone.start())
    wait_for_finding(clone, f"data that was set on {original.name}", "2 keys")
    succeeds(clone, "data", "set", "routes", "value")
    succeeds(clone, "data", "remove", "host-key")
    check("was set on" not in restart(clone).cli("doctor").stdout, "the finding after the remedy")


@case(needs="muster")
def doctor_reports_rings_that_differ(run):
    cluster = run.cluster()
    first = cluster.add("muster", config='[[ring]]\nname = "cache"\nvnodes = 16\n').start()
    second = cluster.add("muster", config='[[ring]]\nname = "cache"\nvnodes = 32\n').start(first)
    wait_for_finding(first, "disagree about ring cache", second.name)

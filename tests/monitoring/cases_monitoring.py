"""What is shipped for monitoring, with a real Prometheus: its rules fire when they should, and its dashboard shows."""
import json
import os
import re
import subprocess

import yaml
from harness.agents import BINARIES, run_in
from harness.cases import case
from harness.enrolment import form_enrolled
from harness.rpc import unix
from harness.waiting import check, check_equal, wait_until
from prometheus import HTTP_PORT, PROGRAMS, SHIPPED, Prometheus, families, metrics_of, promtool, rules, shipped

CONFIG = """
[cluster]
beacon_interval = "1s"
[[hook]]
name = "page"
on = "member-failed"
run = ["/bin/true"]
"""


def three_voters(run):
    cluster = run.cluster()
    agents = [cluster.add("muster", data=True, config=CONFIG, extra=["--voter", "--expect=3"]) for _ in range(3)]
    for agent in agents:
        agent.extra.append(f"--http-addr={agent.ip}:{HTTP_PORT}")
        agent.extra.append(f"--dns-addr={agent.ip}")
        agent.start(*agents[:1] if agent is not agents[0] else ())
    cluster.converge()
    return cluster, agents


def succeeds(done, what):
    check(done.returncode == 0, f"{what} ended with {done.returncode}:\n{done.stdout}{done.stderr}")
    return done.stdout


def add_service(agent):
    """Call it after Cluster.converge(), which does not expect the tags of services."""
    with open(agent.config, "a") as file:
        file.write('[[provide]]\nname = "web"\nport = 8080\ncheck = "none"\n')
    succeeds(agent.cli("reload"), "muster reload")
    names = {"muster_service_instances", "muster_service_check_passing", "muster_service_announcements_total"}
    wait_until(lambda: names <= families(metrics_of(agent)).keys(), 20, "the metrics of a service")


@case(budget=60)
def promtool_finds_nothing_to_object_to_in_what_three_agents_serve(run):
    _, agents = three_voters(run)
    add_service(agents[0])
    for agent in agents:
        wait_until(lambda a=agent: a.cli("leader").returncode == 0, 30, f"a leader, at {agent}")
        text = metrics_of(agent)
        done = subprocess.run([os.path.join(PROGRAMS, "promtool"), "check", "metrics"], input=text, text=True,
                              capture_output=True, timeout=30)
        succeeds(done, f"promtool check metrics at {agent}")
        check_equal(done.stdout + done.stderr, "", "what promtool objects to")
        for family in families(text).values():
            check("member" not in family.labels and "name" not in family.labels, f"{family.name} has a label without a bound")


@case(budget=60)
def every_metric_describes_itself_and_the_manual_names_only_metrics_and_alerts_that_exist(run):
    _, agents = three_voters(run)
    wait_until(lambda: agents[0].cli("leader").returncode == 0, 30, "a leader")
    add_service(agents[0])
    with unix(agents[0].socket)() as client:
        client.sendall(b"\xff")     # no request: reasons to refuse something are told once there was one
    wait_until(lambda: "muster_api_refused_total{" in metrics_of(agents[0]), 20, "that it was refused")
    wait_until(lambda: "muster_convergence_lag_seconds " in metrics_of(agents[0]), 20, "a beacon")
    invited = run.cluster().add("muster", data=True)
    invited.extra.append(f"--http-addr={invited.ip}:{HTTP_PORT}")
    form_enrolled([invited]).invite(invited, "absent")
    wait_until(lambda: "muster_host_absent{" in metrics_of(invited), 20, "the metric of an absent host")
    succeeds(invited.cli("kv", "put", "key", "value"), "kv put")
    wait_until(lambda: "muster_kv_keys 1" in metrics_of(invited), 20, "the metrics of the settings")
    served = set()
    for text in (metrics_of(invited), metrics_of(agents[0])):
        described = set()
        for family in families(text).values():
            check(re.fullmatch(r"\S+ .+\.", family.help), f"the HELP of {family.name} is a sentence: {family.help!r}")
            check(family.kind in ("counter", "gauge", "histogram"), f"{family.name} has a TYPE: {family.kind}")
            suffixes = ("_bucket", "_sum", "_count") if family.kind == "histogram" else ()
            described |= {family.name, *(family.name + suffix for suffix in suffixes)}
        check_equal(set(re.findall(r"(?m)^\w+", text)) - described, set(), "the samples without a HELP line")
        served |= described
    for name in ("alerts.yaml", "dashboard.json", "../monitor.md"):
        check_equal(set(re.findall(r"\bmuster_\w+", shipped(name))) - served, set(), f"the unknown metrics in {name}")
    alerts = {rule["alert"] for rule in rules()}
    for name in ("../monitor.md", "../alerts.md"):
        named = set(re.findall(r"\bMuster[A-Z]\w+", shipped(name)))
        check_equal(named - alerts, set(), f"the unknown alerts in {name}")


@case(budget=60)
def the_rules_are_valid_and_each_has_a_test_in_which_it_fires_and_one_in_which_it_does_not(run):
    succeeds(promtool("check", "rules", os.path.join(SHIPPED, "alerts.yaml"), timeout=60), "promtool check rules")
    succeeds(promtool("test", "rules", os.path.join(SHIPPED, "alerts_test.yaml"), timeout=60), "promtool test rules")
    names = [rule["alert"] for rule in rules()]
    check_equal(len(set(names)), len(names), "names of alerts that are there once")
    fire = set()
    for test in yaml.safe_load(shipped("alerts_test.yaml"))["tests"]:
        samples = [sample for part in test["promql_expr_test"] for sample in part["exp_samples"]]
        fire |= {re.search(r'alertname="(\w+)"', sample["labels"])[1] for sample in samples}
    check_equal(fire, set(names), "alerts that fire in a test")
    # promtool says so when one that is to fire does not.
    with open(os.path.join(run.directory, "alerts.yaml"), "w") as out:
        out.write(re.sub(r"expr: up.* == 0", "expr: vector(0) > 1", shipped("alerts.yaml")))
    with open(os.path.join(run.directory, "alerts_test.yaml"), "w") as out:
        out.write(shipped("alerts_test.yaml"))
    done = promtool("test", "rules", os.path.join(run.directory, "alerts_test.yaml"), timeout=60)
    check(done.returncode == 1 and "FAILED" in done.stdout + done.stderr, f"a failure: {done.returncode}, {done.stdout}")


@case(budget=30)
def every_alert_says_what_to_do_with_commands_that_there_are(run):
    for rule in rules():
        check(rule["labels"]["severity"] in ("warning", "critical"), f"{rule['alert']} has a severity")
        for part in ("summary", "description", "action"):
            check(rule["annotations"].get(part, "").strip(), f"{rule['alert']} has a {part}")
        for command in re.findall(r"`muster ([^`]+)`", rule["annotations"]["action"]):
            words = command.split()
            leading = words[:next((i for i, word in enumerate(words) if not re.fullmatch(r"[a-z-]+", word) or
                                   word.startswith("-")), len(words))]
            done = run_in(None, BINARIES["muster"], *leading, "--help")
            succeeds(done, f"{rule['alert']}: muster {command}")
            for option in (word for word in words if word.startswith("--")):
                check(option in done.stdout, f"{rule['alert']}: `muster {command}`: there is no {option}")


def expressions() -> list:
    """Of the dashboard: (title of the panel, expression), with its variables filled in."""
    found = []
    for panel in json.loads(shipped("dashboard.json"))["panels"]:
        for target in panel.get("targets", []):
            text = target["expr"].replace("$job", "muster").replace("$instance", ".*").replace("$__rate_interval", "10s")
            check("$" not in text, f"{panel['title']} has a variable that is not known here: {text}")
            found.append((panel["title"], text))
    return found


@case(budget=150)
def prometheus_scrapes_three_agents_and_a_killed_member_and_a_lost_quorum_fire_their_alerts(run):
    cluster, agents = three_voters(run)
    server = run.closing(Prometheus(os.path.join(run.directory, "prometheus"), cluster.address(), agents))
    wait_until(lambda: server.value("sum(up)") == 3 and server.value("sum(muster_quorum)") == 3 and
               server.value("sum(muster_leader_self)") == 1, 60, "three agents scraped, and a leader among them")
    wait_until(lambda: server.value("count(count_values('v', muster_view_fingerprint))") == 1, 30, "one view")
    wait_until(lambda: server.value("count(count_values('v', muster_ring_fingerprint))") == 1, 30, "one ring")
    wait_until(lambda: not server.firing(), 60, lambda: f"no alert of a healthy cluster: {server.firing()}")
    wait_until(lambda: server.value("min(muster_probe_round_trip_seconds_count)") >= 3, 30, "round trips")
    check(server.value("sum(muster_messages_total{kind='ping',direction='in'})") > 0, "pings were counted")

    # ---- one is killed: not the leader, so that there is one all the time ----
    victim, other = [agent for agent in agents if agent.cli("leader", "--am-i").returncode != 0][:2]
    victim.kill()
    wait_until(lambda: {"MusterAgentDown", "MusterMembersFailed"} <= server.firing(), 60,
               lambda: f"the alerts of a killed member: {server.firing()}")
    check_equal(server.firing() & {"MusterQuorumLost", "MusterTwoLeaders"}, set(), "alerts of what did not happen")

    # ---- and another: one of three voters is left ----
    other.kill()
    wait_until(lambda: "MusterQuorumLost" in server.firing(), 60, lambda: f"that of a lost quorum: {server.firing()}")
    check_equal(server.value("max(muster_quorum)"), 0.0, "whether a quorum is reachable")

    # ---- they come back ----
    victim.start(*[agent for agent in agents if agent.running])
    other.start(victim)
    cluster.converge()
    gone = {"MusterAgentDown", "MusterMembersFailed", "MusterQuorumLost", "MusterNoLeader"}
    wait_until(lambda: not gone & server.firing(), 60, lambda: f"the end of these alerts: {server.firing()}")
    check(server.value("max(muster_members_returned_total)") >= 1, "that somebody came back")

    # ---- the dashboard ----
    add_service(agents[0])
    shown = expressions()
    check(len(shown) > 40, f"{len(shown)} expressions")
    for title, expression in shown:
        wait_until(lambda e=expression: server.query(e), 20, f"data for {title}: {expression}")

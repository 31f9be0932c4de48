"""`muster doctor` reports absent hosts and changes that had no effect, and nothing in a healthy cluster."""
import json
import os
import pty
import signal
import subprocess
from pathlib import Path

from cases_hook_findings import doctor_with
from cases_hosts import new_agents, restart, wait_for_members
from cases_http import answer
from harness.agents import BINARIES, MusterAgent
from harness.cases import Run, case
from harness.enrolment import form_enrolled, succeeds
from harness.recorder import hook
from harness.waiting import check, check_equal, wait_until

QUICK_REAP = '[cluster]\nreconnect_timeout = "5s"\ntombstone_timeout = "5s"\nreap_interval = "1s"\n'
WEB = '[[provide]]\nname = "web"\nport = 8080\ncheck = "none"\n'


def wait_for_clean_report(agents: list[MusterAgent]) -> None:
    expected = f"no problems found on {len(agents)} of {len(agents)} members\n"
    for agent in agents:
        wait_until(lambda: agent.cli("doctor", "--all").stdout == expected, 20,
                   lambda: f"a clean report on {agent}: {agent.cli('doctor', '--all').stdout}", every=0.5)


def wait_for_note(agent: MusterAgent, text: str, *flags: str) -> None:
    """Waits until doctor prints the text exactly once and exits with code 0."""
    def is_noted() -> bool:
        done = agent.cli("doctor", *flags)
        return done.returncode == 0 and done.stdout.count(text) == 1

    wait_until(is_noted, 30, lambda: f"only a note {text!r} in {agent.cli('doctor', *flags).stdout}", every=0.5)


def wait_for_reap(gone: MusterAgent, *agents: MusterAgent) -> None:
    wait_until(lambda: all(gone.name not in agent.table() for agent in agents), 60, f"the reap of {gone}")


def warning_at_terminal(agent: MusterAgent, command: str = "members") -> str:
    outer, inner = pty.openpty()
    try:
        return subprocess.run([BINARIES["muster"], f"--api={agent.socket}", command], stdout=inner,
                              stderr=subprocess.PIPE, text=True, timeout=30, check=True).stderr
    finally:
        os.close(outer)
        os.close(inner)


@case(budget=180, needs="muster")
def a_failed_host_stays_a_problem_after_its_reap_and_a_restart(run: Run) -> None:
    first, second, lost, new = new_agents(run.cluster(), 4, rpc=False, config=QUICK_REAP)
    admin = form_enrolled([first, second, lost])
    lost.kill()
    note = f"absent invited hosts: {lost.name} (failed at 2"
    text = doctor_with(first, note, "--all").stdout
    check(text.count("no answer: ") == 1 and "failed members" not in text, text)
    wait_for_reap(lost, first, second)
    for agent in first, second:
        restart(agent)
        wait_for_members([first, second])
    wait_for_note(first, note)

    admin.enrol(first, new).start()
    wait_for_members([first, second, new])
    wait_for_note(new, f"absent invited hosts: {lost.name}; start musterd there, or run muster evict")
    for agent in first, new:
        text = succeeds(agent, "doctor", "--all", code=4).stdout
        check(note in text and text.count("absent") == 1 and text.endswith(f"no answer from {lost.name}\n"), text)
    report = json.loads(succeeds(new, "doctor", "--all", "--json", code=4).stdout)
    check_equal([each["member"] for each in report["members"] if not each["answered"]], [lost.name], "the JSON")

    succeeds(first, "force-leave", lost.name)
    wait_for_note(new, f"absent invited hosts: {lost.name}", "--all")
    admin.run(first, "evict", lost.name)
    wait_for_clean_report([first, second, new])


@case(budget=120, needs="muster")
def a_host_that_left_or_never_joined_is_a_note_and_is_counted(run: Run) -> None:
    first, second = agents = new_agents(run.cluster(), 2, rpc=False, config=QUICK_REAP)
    first.extra.append(f"--http-addr={first.ip}")
    admin = form_enrolled(agents)

    def check_count(count: int) -> None:
        wait_until(lambda: f"\nmuster_hosts_absent {count}\n".encode() in answer(first, "/metrics").body, 10,
                   f"a gauge of {count}")
        check_equal(answer(first, "/metrics").body.count(b"\nmuster_host_absent{"), count, "the series by host")
        check_equal(f"{count} absent" in succeeds(first, "top", "--once").stdout, count > 0, "the count in top")
        check_equal(warning_at_terminal(first).count("\n"), min(count, 1), "the warnings at a terminal")
        check_equal(succeeds(first, "members").stderr, "", "the warnings in a pipe")

    check_count(0)
    admin.invite(first, "unused")
    wait_for_note(first, "absent invited hosts: unused;", "--all")
    second.terminate()
    wait_for_note(first, f"{second.name} (left at 2", "--all")
    wait_for_reap(second, first)
    for flags in (), ("--all",):
        wait_for_note(first, f"absent invited hosts: {second.name}, unused;", *flags)
    check_count(2)
    check(b'\nmuster_host_absent{member="unused"} 1\n' in answer(first, "/metrics").body, "the host's series")
    check(f"2 invited hosts are absent: {second.name}, unused" in warning_at_terminal(first), "the names")
    second.start()
    wait_for_members(agents)
    admin.run(first, "evict", "unused")
    check_count(0)
    wait_for_clean_report(agents)


@case(budget=120, needs="muster")
def a_restarted_agent_does_not_guess_how_a_host_went(run: Run) -> None:
    first, second, third = agents = new_agents(run.cluster(), 3, rpc=False, config=QUICK_REAP)
    form_enrolled(agents)
    first.terminate(signal.SIGUSR1)
    third.terminate()
    wait_for_reap(third, second)
    second.terminate(signal.SIGUSR1)

    text = first.start().cli("doctor").stdout
    check("has not found its cluster yet" in text, text)
    check(not any(claim in text for claim in ("absent", "failed members", "no problems")), text)
    check("has not found its cluster yet" in first.cli("doctor", "--json").stdout, "the note in the JSON")
    check("absent_count" not in first.json("info")["hosts"], "a count without a view")
    wait_for_reap(second, first)
    check("has not found its cluster yet" in succeeds(first, "doctor", "--all", code=4).stdout, "the finding")

    second.start()
    wait_for_members([first, second])
    wait_for_note(first, f"absent invited hosts: {third.name};", "--all")


@case(budget=120, needs="muster")
def a_leave_that_only_another_member_saw_is_a_note(run: Run) -> None:
    first, second, third = agents = new_agents(run.cluster(), 3, rpc=False)
    form_enrolled(agents)
    first.terminate()
    third.terminate()
    succeeds(second, "wait", f"--member={third.name}=left", "--timeout=30s")
    restart(second)     # A restored leave is not passed on.
    succeeds(first.start(), "wait", f"--member={second.name}=alive", f"--member={third.name}=failed", "--timeout=30s")
    wait_for_note(first, f"absent invited hosts: {third.name} (left at", "--all")


@case(budget=120, needs="muster")
def drains_and_invalid_ring_weights_are_noted_once(run: Run) -> None:
    cluster = run.cluster()
    first = cluster.add("muster").start()
    web = cluster.add("muster", config=WEB).start(first)
    wait_for_members([first, web])
    weight = f"the ring weight of {web.name} is invalid"
    for mistake, note, remedy in (("drain on", f"drained hosts: {web.name};", "drain off"),
                                  ("tags set weight=1.5", weight, "tags set weight=1"),
                                  ("tags set weight=200", weight, "tags set weight=100")):
        succeeds(web, *mistake.split())
        wait_for_note(first, note)
        wait_for_note(first, note, "--all")
        succeeds(web, *remedy.split())
        wait_for_clean_report([first, web])
    succeeds(web, "service", "drain", "on", "web")
    wait_for_note(first, f"drained instances: web on {web.name};")
    succeeds(web, "service", "drain", "off", "web")
    wait_for_clean_report([first, web])


@case(budget=120, needs="muster")
def a_failing_hook_is_noted_without_its_secret_until_it_succeeds(run: Run) -> None:
    repaired = Path(run.directory, "repaired")
    config = hook("page", "user", shell=f"echo used $TOKEN; test -e {repaired}", environment={"TOKEN": "made-up-token"})
    cluster = run.cluster()
    first = cluster.add("muster").start()
    second = cluster.add("muster", data=True, config=config).start(first)
    wait_for_clean_report([first, second])
    succeeds(second, "event", "deploy")
    wait_for_note(first, f"note from {second.name}: hook page is failing", "--all")
    wait_for_note(second, "exit code 1; its output ends with: used ***")
    repaired.touch()
    wait_until(lambda: second.json("hooks", "status")["done"] == 1, 60, "the retry")
    wait_for_clean_report([first, second])
    check("is failing" not in second.log(), "the note repeats the failure in the log")


@case(budget=120, needs="muster")
def the_output_of_a_failing_hook_leaves_its_host_only_if_the_hook_shares_it(run: Run) -> None:
    config = (hook("private", "user", shell="echo made-up-secret; exit 7")
              + hook("shared", "user", shell="echo made-up-reason; exit 8", share_error_output=True))
    cluster = run.cluster()
    first = cluster.add("muster").start()
    second = cluster.add("muster", data=True, config=config)
    second.extra.append(f"--http-addr={second.ip}")
    wait_for_members([first, second.start(first)])
    succeeds(second, "event", "deploy")
    for output in "made-up-secret", "made-up-reason":
        wait_for_note(second, output)

    def details_in(text: str) -> list[str]:
        return [each for each in ("exit code 7", "exit code 8", "made-up-reason", "made-up-secret") if each in text]

    for flags in ("--all",), ("--all", "--json"), (f"--member={second.name}",), (f"--member={second.name}", "--json"):
        check_equal(details_in(succeeds(first, "doctor", *flags).stdout),
                    ["exit code 7", "exit code 8", "made-up-reason"], f"what another host sees with {flags}")
    check_equal(details_in(answer(second, "/v1/doctor?notes=true").body.decode()), ["exit code 7", "exit code 8"],
                "what http_addr shows")
    check_equal(len(details_in(succeeds(second, "doctor", "--json").stdout)), 4, "what the hook's own host sees")


@case(budget=120, needs="muster")
def the_json_of_doctor_has_the_notes_and_the_absent_hosts(run: Run) -> None:
    first, second = agents = new_agents(run.cluster(), 2, rpc=False)
    first.extra.append(f"--http-addr={first.ip}")
    admin = form_enrolled(agents)
    wait_for_clean_report(agents)
    check_equal(first.json("doctor"), {"findings": []}, "the report without notes")
    check_equal(answer(first, "/v1/doctor?notes=true").json, {"findings": [], "notes": []}, "HTTP without notes")
    check_equal(list(first.json("doctor", "--all")), ["findings", "members"], "the keys without absent hosts")

    succeeds(second, "drain", "on")
    admin.invite(first, "unused")
    for agent in agents:
        wait_for_note(agent, f"drained hosts: {second.name}")
        wait_for_note(agent, "absent invited hosts: unused")
    notes = [line.removeprefix("note: ") for line in succeeds(first, "doctor").stdout.splitlines()[1:]]
    check_equal(first.json("doctor"), {"findings": [], "notes": notes}, "the JSON of one agent")
    wait_until(lambda: answer(first, "/v1/doctor?notes=true").json == {"findings": [], "notes": notes}, 10,
               "the notes over HTTP, whose responses are cached for a second")
    for path in "/v1/doctor", "/v1/doctor?notes=false":
        check_equal(answer(first, path).json, {"findings": []}, f"{path}, which has only the released keys")
    report = first.json("doctor", "--all")
    check_equal([(host["name"], host["status"]) for host in report["absent"]], [("unused", None)], "the absent hosts")
    check_equal([member["notes"] for member in report["members"]], [[n for n in notes if "drained" in n]] * 2,
                "the members' notes")


@case(budget=120, needs="muster")
def a_host_that_never_returns_from_a_power_cut_stays_a_problem(run: Run) -> None:
    *agents, new = new_agents(run.cluster(), 4, rpc=False, config=QUICK_REAP)
    first, second, lost = agents
    admin = form_enrolled(agents)
    for agent in agents:
        restart(agent)  # saves the member list
        wait_for_members(agents)
    for agent in agents:
        agent.send_signal(signal.SIGSTOP)
    for agent in agents:
        agent.kill()
    wait_for_members([first.start(), second.start()])

    def check_problem() -> None:
        for agent in first, second:
            done = doctor_with(agent, f"no answer from {lost.name}\n", "--all")
            check_equal(done.returncode, 4, "the exit code of doctor --all")

    check_problem()
    wait_for_reap(lost, first, second)
    check_problem()
    wait_for_members([first, second, admin.enrol(first, new).start()])
    check_problem()
    for agent in first, second:
        restart(agent)
        wait_for_members([first, second, new])
        check_problem()
    admin.run(first, "evict", lost.name)
    wait_for_clean_report([first, second, new])


@case(budget=240, needs="muster")
def routine_work_on_a_healthy_cluster_leaves_no_finding_and_no_note(run: Run) -> None:
    *agents, added = new_agents(run.cluster(), 4, profile="lan", rpc=False,
                                config=WEB + hook("record", "member-join", shell=":"))
    first, second, third = agents
    admin = form_enrolled(agents)
    wait_for_clean_report(agents)

    restart(first)
    wait_for_clean_report(agents)
    second.terminate()
    second.start()
    wait_for_clean_report(agents)

    with open(second.config, "a") as file:
        file.write(hook("deploy", "user", shell=":"))
    succeeds(second, "reload")
    wait_for_clean_report(agents)

    succeeds(second, "drain", "on")
    wait_for_note(first, f"drained hosts: {second.name}", "--all")
    succeeds(second, "drain", "off")
    wait_for_clean_report(agents)

    admin.enrol(first, added).start()
    wait_for_clean_report([*agents, added])

    third.terminate()
    admin.run(first, "evict", third.name)
    wait_for_clean_report([first, second, added])

    admin.run(first, "keys", "rotate")
    wait_for_clean_report([first, second, added])

"""What operators see of a host that stays off when the others start again."""
import signal

from cases_doctor_notes import QUICK_REAP, wait_for_note, wait_for_reap
from cases_hook_findings import doctor_with
from cases_hosts import new_agents, restart, wait_for_members
from harness.cases import case
from harness.enrolment import form_enrolled, succeeds
from harness.waiting import check, check_equal, holds_for

PAST_START_UP = 12  # seconds


def failures_in_log(agent):
    return [line.partition("member ")[2].split()[0] for line in agent.log().splitlines()
            if "member " in line and " failed: " in line]


@case(budget=120, needs="muster")
def the_log_names_a_host_that_stays_off_after_a_power_cut_once(run):
    first, second, lost = agents = new_agents(run.cluster(), 3, profile="lan", rpc=False)
    form_enrolled(agents)
    for agent in agents:
        restart(agent)  # saves the member list
        wait_for_members(agents)
    holds_for(lambda: not any(map(failures_in_log, agents)), PAST_START_UP, "a restart logs no failure")
    for agent in agents:
        agent.send_signal(signal.SIGSTOP)
    for agent in agents:
        agent.kill()
    for agent in first.start(), second.start():
        agent.wait_for_log(f"member {lost.name} failed")
    restart(second)
    holds_for(lambda: failures_in_log(second) == [lost.name], PAST_START_UP, "a restart does not repeat the line")
    check_equal(failures_in_log(first), [lost.name], "the logged failures")
    lost.start()
    first.wait_for_log(f"member {lost.name} rejoined")


def check_remedy_for_last_host(run, is_reaped):
    first, second, last = agents = new_agents(run.cluster(), 3, rpc=False, config=QUICK_REAP if is_reaped else "")
    form_enrolled(agents)
    for agent in agents:
        agent.terminate()
    wait_for_members([first.start(), second.start()])
    if is_reaped:
        wait_for_reap(last, first, second)
    text = doctor_with(first, f"muster force-leave {last.name} if it is off on purpose", "--all").stdout
    check("evict" not in text, f"a second remedy: {text}")
    succeeds(first, "force-leave", last.name)
    for agent in first, second:
        wait_for_note(agent, f"absent invited hosts: {last.name}", "--all")
        check("force-leave" not in agent.cli("doctor", "--all").stdout, "doctor repeats the remedy")


@case(budget=120, needs="muster")
def doctor_names_a_remedy_for_the_host_that_stopped_last_and_stays_off(run):
    check_remedy_for_last_host(run, is_reaped=False)


@case(budget=120, needs="muster")
def doctor_names_a_remedy_for_the_host_that_stopped_last_after_its_reap(run):
    check_remedy_for_last_host(run, is_reaped=True)

"""A host that is starting or stopping takes no role, and misleads no hook (docs/internals/start.md)."""
import os
import re
import signal
import subprocess
from pathlib import Path

from cases_clients import CLIENT, muster
from cases_hook_state import lines_of
from cases_readiness import form_pair, get
from cases_service_restarts import edit_state
from cases_view_leader import recorded_leaders
from harness.agents import BINARIES, ENVIRONMENT, MusterAgent
from harness.background import Background
from harness.cases import Run, case
from harness.enrolment import form_enrolled, succeeds
from harness.recorder import hook
from harness.state import stored
from harness.waiting import check, check_equal, wait_until


def muster_mine(agent: MusterAgent) -> int:
    """Returns the exit code of the shell library's function for one key."""
    environment = ENVIRONMENT | {"MUSTER_API": agent.socket,
                                 "PATH": f"{os.path.dirname(BINARIES['muster'])}:{os.environ['PATH']}"}
    return subprocess.run(["sh", "-c", f". {CLIENT}/muster.sh; muster_mine report"],
                          env=environment, capture_output=True, timeout=60).returncode


@case(budget=120, needs="muster")
def a_new_agent_acts_for_its_cluster_only_after_it_has_joined(run: Run) -> None:
    cluster, calls = run.cluster(), Path(run.directory, "calls")
    deploy = hook("deploy", "query:deploy", shell="true")
    seed = cluster.add("muster", "b", config=deploy)
    config = deploy + hook("lead", "start", only="leader", shell=f"echo $MUSTER_SELF >>{calls}")
    new = cluster.add("muster", "a", config=config).start(seed)
    check_equal(muster_mine(new), 4, "the answer of muster_mine after its wait")
    check("not joined yet" in succeeds(new, "ring", "owners", "report", code=1).stderr, "the error of ring owners")
    check("not sent" in succeeds(new, "query", "deploy", "--require-all", code=1).stderr, "the error of the query")
    check("has not reached its cluster" in succeeds(new, "leader", code=4).stdout, "the reason for having no leader")
    succeeds(new, "wait", "--ring-agreed", "--timeout=1s", code=3)
    check_equal(lines_of(calls), [], "the calls of the leader's hook")

    succeeds(seed.start(), "join", new.ip)
    wait_until(lambda: lines_of(calls) == ["a"], 30, "the leader's hook")
    succeeds(new, "query", "deploy", "--require-all")
    succeeds(new, "wait", "--ring-agreed", "--timeout=30s")


@case(budget=120, needs="muster")
def the_last_host_tells_its_hooks_and_watches_that_nobody_leads(run: Run) -> None:
    calls = Path(run.directory, "calls")
    note = "echo leader=$MUSTER_LEADER"
    agent = run.cluster().add("muster", "a", data=True,
                              config=hook("role", "unfenced-leader", shell=f"{note} >>{calls}")).start()
    watch = Background.muster(run, agent, "watch", "--on=unfenced-leader", "--", "sh", "-c", note)

    def wait_for_calls(*leaders: str) -> None:
        expected = [f"leader={each}" for each in leaders]
        wait_until(lambda: lines_of(calls) == expected == re.findall(r"leader=\w*", watch.output()), 30,
                   lambda: f"{expected} in {lines_of(calls)} and {watch.output()}")

    wait_for_calls("a")
    agent.terminate(signal.SIGUSR1)
    agent.start()
    wait_for_calls("a", "a")
    agent.terminate()
    wait_for_calls("a", "a", "")
    agent.start()
    wait_for_calls("a", "a", "", "a")
    check_equal(recorded_leaders(agent), ["a", "a", "", "a"], "the history")
    check("no member leads" in succeeds(agent, "history").stdout, "the history's text")


@case(budget=120, needs="muster")
def a_busy_watch_learns_the_successor_after_its_agent_has_exited(run: Run) -> None:
    cluster = run.cluster()
    leader = cluster.add("muster", "a", data=True).start()
    cluster.add("muster", "b").start(leader)
    cluster.converge()
    gate = Path(run.directory, "gate")
    script = 'echo leader=$MUSTER_LEADER; until [ -e "$0" ]; do sleep 0.1; done'
    watch = Background.muster(run, leader, "watch", "--on=unfenced-leader", "--", "sh", "-c", script, str(gate))
    wait_until(lambda: "leader=a" in watch.output(), 30, watch.output)
    leader.terminate()
    gate.touch()
    wait_until(lambda: "leader=b" in watch.output(), 30, watch.output)
    check("leader=\n" not in watch.output(), watch.output())


@case(budget=120, needs="muster")
def after_a_boot_alone_a_new_watch_begins_at_start_and_muster_mine_waits(run: Run) -> None:
    cluster = run.cluster()
    first, last = (cluster.add("muster", data=True) for _ in range(2))
    form_enrolled([first, last])
    first.terminate()
    last.terminate()
    last.start()

    def http_watch(on: str) -> Background:
        stream = Background(run, "curl", "-sN", "--noproxy", "*", "--unix-socket", last.socket,
                            f"http://localhost/v1/watch?on={on}")
        wait_until(stream.output, 20, "the head of the stream")
        return stream

    waiting, other = "member-join,start,user", "start,user"
    watches = [muster.Watch(on, path=last.socket) for on in (waiting, other)]
    streams = [http_watch(on) for on in (waiting, other)]
    check_equal(get(last, "healthz/ready")[0], 503, "readiness when the watches have begun")
    check_equal(muster_mine(last), 0, "the answer of muster_mine")
    watches.append(muster.Watch(waiting, path=last.socket))
    succeeds(last, "event", "later")
    check_equal([each.next(20)["Event"] for each in watches], ["start", "user", "user"], "the first events")
    wait_until(lambda: all("later" in each.output() for each in streams), 20, "the event over HTTP")
    check_equal([each.output().count("event: start") for each in streams], [1, 0], "the start events over HTTP")


@case(budget=120, needs="root")
def the_start_of_a_container_counts_as_a_boot_but_an_upgrade_does_not(run: Run) -> None:
    _, leader, follower = form_pair(run, is_invited=True)
    leader.terminate()
    succeeds(follower, "wait", f"--member={leader.name}=left", "--timeout=30s")
    # Older versions compare the first ID with the kernel's, and do not save the second one.
    kernel = Path("/proc/sys/kernel/random/boot_id").read_bytes().strip()
    for sql, status in (("", 200), ("DELETE FROM network_id", 200), ("UPDATE network_id SET cookie = 'another'", 503),
                        ("UPDATE service_state SET boot_id = ''", 503)):
        wait_until(lambda: get(follower, "healthz/ready")[0] == 200, 30, "readiness")
        follower.terminate(signal.SIGUSR1)
        check_equal(stored(follower, "SELECT boot_id FROM service_state"), [(kernel,)], "the saved boot ID")
        edit_state(follower, sql)
        check_equal(get(follower.start(), "healthz/ready")[0], status, f"readiness after '{sql}'")


@case(budget=180, needs="muster")
def the_return_of_the_agent_ends_the_retry_delay_of_a_role_command(run: Run) -> None:
    agent = run.cluster().add("muster", "a", data=True).start()
    script = 'if [ -n "$MUSTER_LEADER" ]; then echo taken; else test -e "$0"; fi'
    repaired = Path(run.directory, "repaired")
    watch = Background.muster(run, agent, "watch", "--on=unfenced-leader", "--", "sh", "-c", script, str(repaired))
    wait_until(lambda: "taken" in watch.output(), 20, watch.output)
    agent.terminate()
    wait_until(lambda: watch.output().count("retrying in") == 4, 60, watch.output)  # this delay is at least 48 s
    repaired.touch()
    agent.start()
    wait_until(lambda: watch.output().count("taken") == 2, 30, watch.output)

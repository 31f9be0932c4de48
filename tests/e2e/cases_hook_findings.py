"""The log and `muster doctor` report hooks that cannot do their job."""
from pathlib import Path

from harness.cases import case
from harness.recorder import hook
from harness.waiting import check, check_equal, wait_until


def doctor_with(agent, text, *flags):
    """Waits until `muster doctor` prints the text, and returns that run."""
    return wait_until(lambda: [done for done in [agent.cli("doctor", *flags)] if text in done.stdout], 30,
                      lambda: f"{text!r} in {agent.cli('doctor', *flags).stdout!r}", every=0.5)[0]


@case(budget=120, needs="muster")
def a_host_that_lacks_a_hook_on_the_leader_is_named_before_any_event(run):
    pager = hook("page", "user:page", shell=":", only="leader")
    cluster = run.cluster()
    first = cluster.add("muster", "b", config=pager).start()
    standby = cluster.add("muster", "c", config="").start(first)
    done = doctor_with(standby, "note from b: hook page is missing on c", "--all")
    check("copy the hook to c," in done.stdout and "lacks it" not in done.stdout, done.stdout)

    leader = cluster.add("muster", "a", config="").start(first)
    done = doctor_with(first, "hook page is missing on a, c")
    check("nowhere" not in done.stdout + first.log(), "no alarm while the standby runs the hook")
    wait_until(lambda: "hook page is missing on a:" in first.log(), 10, "the warning")

    def configure(agent, text):
        Path(agent.config).write_text(text)
        check_equal(agent.cli("reload").returncode, 0, "the reload")

    configure(leader, pager)
    configure(leader, "")
    first.json("event", "page")
    done = doctor_with(first, "hook page may run nowhere, because the leader a lacks it")
    check_equal(done.returncode, 4, "the exit code")

    for agent in (leader, standby):
        configure(agent, pager)
    wait_until(lambda: "hook page" not in first.cli("doctor", "--all").stdout, 30, "the end of the finding")


@case(budget=90, needs="muster")
def doctor_reports_leadership_hooks_that_do_not_run(run):
    config = ("voter = true\nexpect = 1\n" + hook("unfenced", "unfenced-leader", shell=":")
              + hook("both", "unfenced-leader,leader-acquired,start", shell=":")
              + hook("promote", "start,leader-acquired", shell='test "$MUSTER_EVENT" != start'))
    agent = run.cluster().add("muster", data=True, config=config).start()
    text = doctor_with(agent, "hook promote has not run for a change of leader").stdout
    check("hook unfenced gets no unfenced-leader events" in text and "hook both" not in text, text)


@case(budget=90, needs="muster")
def doctor_reports_a_cluster_in_which_only_priority_0_is_left(run):
    cluster = run.cluster()
    leader = cluster.add("muster", config="election.priority = 1\n").start()
    other = cluster.add("muster", config="election.priority = 0\n").start(leader)
    check_equal(other.cli("wait", "--members=2", "--timeout=20s").returncode, 0, "the join")
    check("priority 0" not in other.cli("doctor").stdout, "no finding while there is a leader")
    leader.terminate()
    doctor_with(other, "there is no leader: every live agent has priority 0")


@case(budget=120, needs="muster")
def doctor_advises_a_replay_only_until_the_letter_is_overtaken(run):
    calls, broken = Path(run.directory, "calls"), Path(run.directory, "broken")
    calls.touch()
    config = hook("pool", "member-join,member-leave", whose="others", retries=0,
                  shell=f"test ! -e {broken} && echo $MUSTER_EVENT >>{calls}")
    cluster = run.cluster()
    agent = cluster.add("muster", data=True, config=config).start()
    peer = cluster.add("muster", data=True).start(agent)
    wait_until(calls.read_text, 20, "the first join")
    broken.touch()
    peer.terminate()
    doctor_with(agent, "muster hooks replay pool --all")
    broken.unlink()
    peer.start(agent)
    check("hooks replay" not in doctor_with(agent, "muster hooks remove pool").stdout, "no advice to replay")
    check_equal(agent.json("hooks", "list", "--dead")["overtaken_by"], "member-join", "the mark")
    wait_until(lambda: agent.json("hooks", "status")["done"] == 2, 20, "the second join")
    seq = agent.json("hooks", "list", "--dead")["seq"]
    left = agent.cli("hooks", "replay", "pool", "--all")
    check(left.returncode == 4 and f"have overtaken them: {seq} " in left.stdout, left)
    agent.json("hooks", "replay", "pool", str(seq))
    wait_until(lambda: calls.read_text().split()[2:] == ["member-leave", "member-join"], 20, calls.read_text)

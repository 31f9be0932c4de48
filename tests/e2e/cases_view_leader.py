"""The leader of a cluster without voters: its events, priorities and commands."""
import re
import shutil
import signal
from pathlib import Path

from cases_clients import muster
from cases_hook_state import lines_of
from cases_member_data import wait_for_finding
from harness.agents import MusterAgent
from harness.background import Background
from harness.cases import Run, case
from harness.enrolment import data_of, form_enrolled, succeeds
from harness.journal import history
from harness.recorder import hook
from harness.waiting import check, check_equal, holds_for, wait_until
from harness.world import World


def recorded_leaders(agent: MusterAgent) -> list[str]:
    return [row["leader"] for row in history(agent) if row["event"] == "unfenced-leader"]


def http_watch(run: Run, agent: MusterAgent, on: str) -> Background:
    stream = Background(run, "curl", "-sN", "--noproxy", "*", "--unix-socket", agent.socket,
                        f"http://localhost/v1/watch?on={on}")
    wait_until(lambda: "id: " in stream.output(), 20, "the start of the stream")
    return stream


@case(budget=90, needs="muster")
def watches_and_the_history_show_the_leader_without_voters(run: Run) -> None:
    cluster = run.cluster()
    a, b, c = agents = [cluster.add("muster", name, data=True) for name in "abc"]
    form_enrolled(agents)
    everything = http_watch(run, c, "all")
    a.terminate()
    wait_until(lambda: '"new_leader":"b"' in everything.output(), 20, everything.output)
    check("b became leader" in succeeds(c, "history").stdout, "the history names the new leader")
    check_equal(recorded_leaders(c), [], "the events that nothing has asked for")

    command = Background.muster(run, b, "watch", "--on=unfenced-leader", "--", "printenv", "MUSTER_LEADER")
    stream = http_watch(run, c, "unfenced-leader")
    wait_until(lambda: command.output() == "b\n" and '"leader":"b"' in stream.output(), 20, "the current leader")
    a.start()
    wait_until(lambda: command.output() == "b\na\n" and '"leader":"a"' in stream.output(), 20, "the next leader")
    wait_until(lambda: '"new_leader":"a"' in everything.output(), 20, everything.output)
    check("unfenced-leader" not in everything.output(), everything.output())

    before = recorded_leaders(c)
    c.terminate()
    c.start()
    wait_until(lambda: recorded_leaders(c) == [*before, "a"], 20, "the event after a restart, without a watch")


@case(budget=90, needs="muster")
def every_new_watch_learns_the_leader_without_voters_and_no_other_hears_it_again(run: Run) -> None:
    cluster, calls = run.cluster(), Path(run.directory, "calls")
    agent = cluster.add("muster", "b", data=True,
                        config=hook("float", "unfenced-leader", shell=f"echo $MUSTER_LEADER >>{calls}")).start()
    wait_until(lambda: lines_of(calls), 20, "the hook")
    succeeds(agent, "event", "earlier")
    on = "unfenced-leader,user"
    commands, streams = [], []

    def heard() -> list[list[str]]:
        return [lines_of(calls), *(each.output().split() for each in commands),
                *(re.findall(r'"leader":"(.)"|earlier', each.output()) for each in streams)]

    for _ in range(2):
        commands.append(Background.muster(run, agent, "watch", f"--on={on}", "--", "printenv", "MUSTER_LEADER"))
        streams.append(http_watch(run, agent, on))
        wait_until(lambda: all(each == ["b"] for each in heard()), 20, lambda: f"b in {heard()}")
    library = muster.Watch(on, path=agent.socket)
    check_equal(library.next(20)["Subject"], "b", "the Python client's first event")
    resumed = muster.Watch(on, after=library.cursor, path=agent.socket)
    resumed_stream = http_watch(run, agent, f"{on}&from={history(agent)[-1]['seq'] + 1}")

    cluster.add("muster", "a").start(agent)
    wait_until(lambda: all(each == ["b", "a"] for each in heard()), 20, lambda: f"b and a in {heard()}")
    check_equal(resumed.next(20)["Subject"], "a", "the first event of a resumed watch")
    wait_until(lambda: re.findall(r'"leader":"(.)"', resumed_stream.output()) == ["a"], 20, resumed_stream.output)
    check_equal(recorded_leaders(agent), ["b", "a"], "the history")


@case(needs="muster")
def a_new_watch_learns_the_leader_without_voters_until_its_command_succeeds(run: Run) -> None:
    agent = run.cluster().add("muster", "a", data=True, config=hook("float", "unfenced-leader", shell="true")).start()
    wait_until(lambda: recorded_leaders(agent), 20, "the hook's event")
    cursor = Path(run.directory, "cursor")
    watch = ("watch", "--on=unfenced-leader", f"--cursor={cursor}", "--retries=0", "--")
    succeeds(agent, *watch, "false", code=1)
    command = Background.muster(run, agent, *watch, "printenv", "MUSTER_LEADER")
    wait_until(lambda: command.output() == "a\n" and cursor.exists(), 20, "the call and the cursor")
    command.close()
    command = Background.muster(run, agent, *watch, "printenv", "MUSTER_LEADER")
    holds_for(lambda: not command.output(), 1, "no repeat after the success")


@case(budget=120, needs=("muster", "root"))
def the_leader_without_voters_publishes_itself_again_after_a_split(run: Run) -> None:
    target = Path(run.directory, "target")
    target.touch()
    world = run.closing(World(2))
    config = hook("float", "unfenced-leader",
                  shell=f'[ "$MUSTER_LEADER" != "$MUSTER_SELF" ] || printf $MUSTER_SELF >{target}')
    first, second = run.cluster().form("muster", "muster", hosts=world.hosts, config=config)
    wait_until(lambda: target.read_text() == first.name, 20, "the first leader")
    world.cut(world.hosts[:1], world.hosts[1:])
    wait_until(lambda: target.read_text() == second.name, 40, "the second leader")
    world.heal()
    wait_until(lambda: target.read_text() == first.name, 50, "the remaining leader")


@case(budget=180, needs=("muster", "root"))
def the_leader_without_voters_publishes_itself_again_after_a_failure_that_it_never_saw(run: Run) -> None:
    calls = Path(run.directory, "calls")
    world, cluster = run.closing(World(2)), run.cluster()
    config = hook("float", "unfenced-leader",
                  shell=f'[ "$MUSTER_LEADER" != "$MUSTER_SELF" ] || echo $MUSTER_SELF >>{calls}')
    # The longer timeout makes sure that only the second agent reaches a verdict.
    first = cluster.add("muster", host=world.hosts[0], config="swim.suspicion_mult = 10\n" + config).start()
    second = cluster.add("muster", host=world.hosts[1], config=config).start(first)
    cluster.converge()

    def is_published(agent: MusterAgent) -> bool:
        return lines_of(calls)[-1:] == [agent.name]

    wait_until(lambda: is_published(first), 20, "the first leader")
    world.cut(world.hosts[:1], world.hosts[1:])
    wait_until(lambda: is_published(second), 40, "the second leader during the cut")
    world.heal()
    wait_until(lambda: is_published(first), 30, "the first leader after the cut")
    cluster.converge()

    # A suspended host neither runs nor receives packets.
    first.send_signal(signal.SIGSTOP)
    world.cut(world.hosts[:1], world.hosts[1:])
    wait_until(lambda: is_published(second), 40, "the second leader during the suspend")
    holds_for(lambda: is_published(second), 10, "the second leader beyond the first one's timeout")
    world.heal()
    first.send_signal(signal.SIGCONT)
    wait_until(lambda: is_published(first), 30, "the first leader after the suspend")


def claim_hook(claims: Path) -> str:
    """Returns a hook that records each event in which its host is the leader, with the host's API socket."""
    return hook("float", "unfenced-leader",
                shell=f'[ "$MUSTER_LEADER" != "$MUSTER_SELF" ] || echo $MUSTER_API >>{claims}')


@case(budget=120, needs=("muster", "root"))
def a_copy_of_the_leader_without_voters_does_not_take_its_role(run: Run) -> None:
    claims, world, cluster = Path(run.directory, "claims"), run.closing(World(3)), run.cluster()
    original, peer = (cluster.add("muster", host=host, data=True, profile="lan", config=claim_hook(claims))
                      for host in world.hosts[:2])
    peer.start(original.start())
    cluster.converge()
    succeeds(original, "tags", "set", "saved=yes")
    clone = run.cluster().add("muster", original.name, host=world.hosts[2], data=True, profile="lan",
                              config=claim_hook(claims))
    original.send_signal(signal.SIGSTOP)
    shutil.copytree(data_of(original), data_of(clone))
    original.send_signal(signal.SIGCONT)
    check_equal(clone.start(peer, wait=False).wait_ended(60), 3, "the exit code of the copy")
    check_equal(set(lines_of(claims)), {original.socket}, "the hosts that took the role")
    succeeds(original, "leader", "--am-i", "--unfenced")


@case(budget=120, needs=("muster", "root"))
def the_leader_without_voters_keeps_its_command_and_its_role_when_it_moves(run: Run) -> None:
    claims, world, cluster = Path(run.directory, "claims"), run.closing(World(2)), run.cluster()
    leader, peer = (cluster.add("muster", host=host, bind="0.0.0.0", profile="lan", config=claim_hook(claims))
                    for host in world.hosts)
    peer.start(leader.start())
    cluster.converge()
    command = Background.muster(run, leader, "run", "--as-leader", "--unfenced", "--",
                                "sh", "-c", "echo working; exec sleep 600")
    wait_until(lambda: "working" in command.output(), 20, command.output)
    leader.ip = f"{world.network}.99"
    world.change_address(world.hosts[0], leader.ip)
    wait_until(lambda: peer.socket in lines_of(claims) and lines_of(claims)[-1] == leader.socket, 60,
               lambda: f"the leader's claim after its stand-in's: {lines_of(claims)}")
    cluster.converge()
    holds_for(lambda: command.process.poll() is None and lines_of(claims)[-1] == leader.socket, 3,
              "the command and the last claim")


@case(budget=90, needs=("muster", "root"))
def a_lone_leader_without_voters_repeats_its_event_once_when_its_lease_arrives(run: Run) -> None:
    claims, world = Path(run.directory, "claims"), run.closing(World(1))
    host = world.hosts[0]
    host.run("ip", "addr", "flush", "dev", "eth0", "scope", "global")
    agent = run.cluster().add("muster", host=host, bind="", data=True, config=claim_hook(claims)).start()
    wait_until(lambda: lines_of(claims), 30, "the claim on loopback")
    host.run("ip", "addr", "add", f"{agent.ip}/24", "dev", "eth0")
    wait_until(lambda: len(lines_of(claims)) > 1, 30, "the claim at the new address")
    holds_for(lambda: len(lines_of(claims)) == 2, 2, "no further claim")


@case(needs="muster")
def doctor_names_the_host_that_keeps_priorities_from_applying(run: Run) -> None:
    cluster = run.cluster()
    a = cluster.add("muster", "a", config="").start()
    check("election.priority" not in a.cli("doctor").stdout, "no note without any priority")
    b = cluster.add("muster", "b", config="election.priority = 200\n").start(a)
    for agent in (a, b):
        wait_for_finding(agent, "election.priority has no effect", "none: a ")
        check_equal(agent.json("leader")["leader"], "a", f"the leader on {agent}")
    a.terminate()
    Path(a.config).write_text("election.priority = 100\n")
    a.start(b)
    for agent in (a, b):
        succeeds(agent, "wait", "--members=2", "--timeout=30s")
        check_equal(agent.json("leader")["leader"], "b", f"the leader on {agent}")
        check("election.priority" not in agent.cli("doctor").stdout, f"no note on {agent}")


@case(budget=120, needs="muster")
def doctor_reports_an_unfenced_command_that_runs_nowhere(run: Run) -> None:
    leader, _ = agents = run.cluster().form("muster", "muster")
    commands = [Background.muster(run, agent, "run", "--as-leader", "--name=cron", "--unfenced", "--",
                                  "sh", "-c", "echo working; exec sleep 600") for agent in agents]

    def is_quiet() -> bool:
        return all("nowhere" not in agent.cli("doctor").stdout for agent in agents)

    wait_until(lambda: "working" in commands[0].output(), 20, commands[0].output)
    holds_for(is_quiet, 7, "no finding while the leader runs the command", every=1)
    commands[0].close()
    for agent in agents:
        wait_for_finding(agent, "the command cron is running nowhere", "muster drain on")
    succeeds(leader, "drain", "on")
    wait_until(lambda: "working" in commands[1].output() and is_quiet(), 30, "the standby taking over", every=0.5)

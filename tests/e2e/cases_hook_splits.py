"""Hooks with `only = "majority"` or `"quorum"` act only on the large side of a split."""
import json
from pathlib import Path

from harness.agents import MusterAgent
from harness.cases import Run, case
from harness.enrolment import form_enrolled, succeeds
from harness.recorder import hook
from harness.waiting import check_equal, wait_until
from harness.world import World

SETTINGS = ("majority", "quorum")


@case(budget=150, needs=("muster", "root"))
def hooks_for_the_large_side_fence_only_a_cut_off_host_and_run_at_its_late_start(run: Run) -> None:
    world, cluster = run.closing(World(3)), run.cluster()
    command = f"echo $MUSTER_EVENT $MUSTER_MEMBER >>{run.directory}/$MUSTER_SELF.$MUSTER_HOOK"
    config = 'voter = true\nexpect = 3\nelection.timing = "steady"\n'
    for only in SETTINGS:
        config += hook(f"fence-{only}", "member-failed", shell=command, only=only, debounce="15s")
        config += hook(f"boot-{only}", "start", shell=command, only=only)
    agents = [cluster.add("muster", host=host, data=True, profile="lan", config=config) for host in world.hosts]
    form_enrolled(agents)
    for agent in agents:
        succeeds(agent, "wait", "--leader", "--voters=3", "--timeout=30s")
    *rest, alone = agents

    def calls(agent: MusterAgent, name: str) -> list[str]:
        files = [Path(run.directory, f"{agent.name}.{name}-{only}") for only in SETTINGS]
        return [line for file in files if file.exists() for line in file.read_text().splitlines()]

    def is_idle(agent: MusterAgent) -> bool:
        return not any(json.loads(line)["waiting"]
                       for line in succeeds(agent, "hooks", "status", "--json").stdout.splitlines())

    world.cut(world.hosts[2:], world.hosts[:2])
    succeeds(alone, "wait", *(f"--member={agent.name}=failed" for agent in rest), "--timeout=30s")
    for agent in rest:
        succeeds(agent, "wait", f"--member={alone.name}=failed", "--timeout=30s")
    world.heal()
    succeeds(alone, "wait", "--members=3", "--leader", "--timeout=30s")
    wait_until(lambda: all(calls(agent, "fence") and is_idle(agent) for agent in rest) and is_idle(alone), 40,
               "the delayed runs")
    for agent in rest:
        check_equal(calls(agent, "fence"), [f"member-failed {alone.name}"] * 2, f"the calls on {agent.name}")
    check_equal(calls(alone, "fence"), [], "the calls on the host that was cut off")

    before = len(calls(alone, "boot"))
    alone.terminate()
    world.cut(world.hosts[2:], world.hosts[:2])
    alone.start()
    wait_until(lambda: not is_idle(alone), 5, "the queued start event")
    world.heal()
    wait_until(lambda: len(calls(alone, "boot")) == before + 2, 20, lambda: calls(alone, "boot"))

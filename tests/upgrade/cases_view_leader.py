"""The leader without voters, in a cluster that mixes the seventh release, or a later one, with the current build."""
import signal
from pathlib import Path

from cases_upgrade import TODAY, use
from harness.cases import Run
from harness.enrolment import form_enrolled
from harness.recorder import hook
from harness.waiting import wait_until
from harness.world import World
from releases import Programs, case_for_each_release


def check_last_claim(run: Run, leading: Programs, following: Programs) -> None:
    world, cluster = run.closing(World(2)), run.cluster()
    claims = Path(cluster.directory, "claims")
    claims.touch()
    config = hook("role", "unfenced-leader",
                  shell=f'[ "$MUSTER_LEADER" != $MUSTER_SELF ] || echo $MUSTER_SELF >>{claims}')
    # The longer timeout makes sure that only the follower reaches a verdict, so the leader sees no join.
    leader = use(cluster.add("muster", "a", host=world.hosts[0], data=True, profile="lan",
                             config="swim.suspicion_mult = 10\n" + config), leading)
    follower = use(cluster.add("muster", "b", host=world.hosts[1], data=True, profile="lan", config=config), following)
    form_enrolled([leader, follower])

    def wait_for_claim(name: str) -> None:
        wait_until(lambda: claims.read_text().split()[-1:] == [name], 60,
                   lambda: f"a last claim by {name}: {claims.read_text().split()}")

    for is_suspended in (False, True):
        wait_for_claim("a")
        cluster.converge()
        if is_suspended:
            leader.send_signal(signal.SIGSTOP)
        world.cut(world.hosts[:1], world.hosts[1:])
        wait_for_claim("b")
        world.heal()
        leader.send_signal(signal.SIGCONT)
    wait_for_claim("a")


@case_for_each_release(budget=180, needs=("muster", "root"))
def a_released_leader_without_voters_takes_its_role_back_from_a_current_agent(run: Run, release: Programs) -> None:
    check_last_claim(run, release, TODAY)


@case_for_each_release(budget=180, needs=("muster", "root"))
def a_current_leader_without_voters_takes_its_role_back_from_a_released_agent(run: Run, release: Programs) -> None:
    check_last_claim(run, TODAY, release)

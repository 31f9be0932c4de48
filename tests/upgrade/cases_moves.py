"""Hosts change their addresses in a cluster of current agents, a release and Serf."""
from cases_upgrade import TODAY, use
from harness.agents import Agent
from harness.cases import Run
from harness.cluster import Cluster
from harness.journal import history
from harness.waiting import check, check_equal, holds_for, wait_until
from harness.world import World
from releases import Programs, case_for_each_release

# The mover is cut off, and the others declare it failed.
OUTAGE = ["Refuting a", "but other probes failed"]


def form_mixed(run: Run, previous: Programs, of_mover: Programs) -> tuple[World, Cluster]:
    """Starts a current agent, a released one, a Serf agent and the mover, in this order."""
    world, cluster = run.closing(World(4)), run.cluster()
    for host, programs in zip(world.hosts, (TODAY, previous, None, of_mover)):
        if programs:
            use(cluster.add("muster", host=host, bind="0.0.0.0", data=True), programs)
        else:
            cluster.add("serf", host=host)
    for agent in cluster.agents:
        agent.start(*cluster.running[:1])
    cluster.converge()
    return world, cluster


def check_move(world: World, cluster: Cluster, address: str) -> None:
    """Gives the last host this address, and checks that all agents accept it."""
    *others, mover = cluster.agents
    world.change_address(world.hosts[-1], address)
    world.heal()
    mover.move_to(address, bind="0.0.0.0")
    if not mover.running:
        mover.start()
    # The others would accept any address once they have reaped the old entry, but would first log a conflict.
    cluster.converge(30)
    holds_for(lambda: all(agent.table()[mover.name][:3:2] == (address, "alive") for agent in others), 3,
              "the mover alive at its new address")
    for agent in others:
        check("conflict" not in agent.log().lower(), lambda: f"{agent} reports a conflict:\n{agent.log_tail()}")


def joins(observer: Agent, mover: Agent) -> list[str]:
    return [row["addr"].rsplit(":", 1)[0] for row in history(observer)
            if row["event"] == "member-join" and row["member"] == mover.name]


def move_in_every_state(run: Run, previous: Programs, of_mover: Programs) -> tuple[list[str], list[str]]:
    """Moves a host while it is alive, after an outage and after a crash.

    Returns its addresses, and those at which the current agent has reported it joining."""
    world, cluster = form_mixed(run, previous, of_mover)
    *others, mover = cluster.agents
    addresses = [mover.ip, *(f"{world.network}.{number}" for number in (97, 98, 99))]
    check_move(world, cluster, addresses[1])
    world.cut(world.hosts[:-1], world.hosts[-1:])
    wait_until(lambda: all(agent.table()[mover.name][2] == "failed" for agent in others), 60, f"{mover} failing")
    check_move(world, cluster, addresses[2])
    mover.kill()
    cluster.converge()
    check_move(world, cluster, addresses[3])
    return addresses, joins(others[0], mover)


@case_for_each_release(budget=180, needs="root", provoking=OUTAGE)
def a_release_and_serf_accept_the_moves_of_a_current_agent(run: Run, previous: Programs) -> None:
    addresses, joined_at = move_in_every_state(run, previous, of_mover=TODAY)
    check_equal(joined_at, addresses, "the joins at the current agent")


@case_for_each_release(budget=180, needs="root", provoking=OUTAGE)
def a_current_agent_accepts_the_moves_of_a_release(run: Run, previous: Programs) -> None:
    addresses, joined_at = move_in_every_state(run, previous, of_mover=previous)
    # The release gossips that its old address is alive, which can cause another join there.
    check_equal(list(dict.fromkeys(joined_at)), addresses, "the addresses of the joins at the current agent")

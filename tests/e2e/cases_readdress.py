"""A host gets another address while its agent runs."""
from harness.cases import case
from harness.waiting import check, wait_until
from harness.world import World


@case(budget=90, needs="root")
def a_member_that_failed_without_an_address_returns_at_its_new_one(run):
    world = run.closing(World(3))
    cluster = run.cluster()
    *others, mover = cluster.form(*["muster"] * 3, hosts=world.hosts, bind="0.0.0.0")
    world.cut(world.hosts[:2], world.hosts[2:])
    wait_until(lambda: all(agent.table()[mover.name][2] == "failed" for agent in others), 40, f"{mover} failing")
    world.change_address(world.hosts[2], "10.77.0.99")
    mover.ip = "10.77.0.99"
    cluster.converge(on=others)
    for agent in others:
        check("name conflict" not in agent.log(), f"{agent} reports no name conflict")

"""Agents that lose most of their cluster (docs/internals/detection.md, "Connectivity")."""
from harness.cases import case
from harness.waiting import check, check_equal, wait_until
from harness.world import World


def connectivity(agent):
    return agent.json("info")["probing"]["connectivity"]


def failed_members(agent):
    return sorted(member["name"] for member in agent.json("members")["members"] if member["status"] == "failed")


@case(budget=180, needs="root")
def a_minority_reports_the_rest_and_returns_without_accusing_it(run):
    world = run.closing(World(8))
    cluster = run.cluster()
    agents = cluster.form(*["muster"] * 8, hosts=world.hosts, profile="lan")
    few, many = agents[:2], agents[2:]
    check_equal(connectivity(few[0]), "connected", "the connectivity of a whole cluster")

    world.cut(world.hosts[:2], world.hosts[2:])
    for observers, subjects in (few, many), (many, few):
        names = sorted(agent.name for agent in subjects)
        wait_until(lambda: all(failed_members(agent) == names for agent in observers), 90, f"the failures of {names}")
    check_equal([connectivity(agent) for agent in few], ["minority"] * 2, "the connectivity of the small side")
    check(connectivity(many[0]) not in ("minority", "isolated"), "the large side is not cut off")
    doctor = few[0].cli("doctor").stdout
    check("fewer than half" in doctor or "in a minority" in doctor, doctor)

    def refutations():
        return [agent.json("info")["probing"]["refutations"] for agent in many]

    before = refutations()
    world.heal()
    cluster.converge()
    check_equal(refutations(), before, "the refutations of the large side")
    wait_until(lambda: connectivity(few[0]) == "connected", 60, "the end of the minority")

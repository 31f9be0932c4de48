"""A host loses an address, or gets another one, while its agent runs."""
from harness.cases import case
from harness.waiting import check, check_equal, wait_until
from harness.world import World

PUBLIC = "198.51.100.3"
MOVED = "advertised address changed"


def advertised(agent):
    return agent.table()[agent.name][0]


def cluster_with_tunnel(run):
    """Three agents that gossip over eth0, the tunnel. The last host's public interface reaches no member."""
    world, cluster = run.closing(World(3)), run.cluster()
    host = world.hosts[2]
    host.run("ip", "link", "add", "pub0", "up", "type", "veth", "peer", "pub1")
    host.run("ip", "link", "set", "pub1", "up")
    host.run("ip", "addr", "add", f"{PUBLIC}/24", "dev", "pub0")
    host.run("ip", "route", "replace", "default", "via", "198.51.100.254")
    # The cases restart an agent without seeds.
    cluster.form(*["muster"] * 3, hosts=world.hosts, bind="0.0.0.0", data=True,
                 config="[cluster]\nrejoin_after_leave = true\n")
    return world, cluster


def tunnel(host, action):
    host.run("ip", "addr", action, f"{host.ip}/24", "dev", "eth0")


def wait_for_failure(agent, others):
    wait_until(lambda: all(other.table()[agent.name][2] == "failed" for other in others), 60, f"{agent} failing")


def check_public_address_is_unknown(agents):
    for agent in agents:
        check(PUBLIC not in agent.log(), lambda: f"{agent} has learned the public address:\n{agent.log_tail()}")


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


@case(budget=120, needs="root")
def a_host_keeps_its_address_while_its_tunnel_is_down(run):
    world, cluster = cluster_with_tunnel(run)
    *others, agent = cluster.agents
    tunnel(world.hosts[2], "del")
    wait_for_failure(agent, others)
    check_equal(advertised(agent), agent.ip, "the address while the tunnel is down")
    tunnel(world.hosts[2], "add")
    cluster.converge(deadline=60)
    check(MOVED not in agent.log(), f"{agent} never changes its address")
    check_public_address_is_unknown(others)


@case(budget=120, needs="root")
def a_host_that_boots_before_its_tunnel_returns_to_its_address(run):
    world, cluster = cluster_with_tunnel(run)
    *others, agent = cluster.agents
    for stop in (agent.terminate, agent.kill):
        stop()
        tunnel(world.hosts[2], "del")
        agent.start()
        wait_until(lambda: advertised(agent) == PUBLIC, 30, f"{agent} using its only address")
        tunnel(world.hosts[2], "add")
        cluster.converge(deadline=60)
    check_public_address_is_unknown(others)


@case(budget=120, needs="root")
def a_host_that_booted_before_its_tunnel_has_not_saved_its_public_address(run):
    world, cluster = cluster_with_tunnel(run)
    *others, agent = cluster.agents
    agent.terminate()
    tunnel(world.hosts[2], "del")
    check_equal(advertised(agent.start()), PUBLIC, "the address before the tunnel is up")
    agent.terminate()
    tunnel(world.hosts[2], "add")
    check_equal(advertised(agent.start()), agent.ip, "the address after the restart")
    cluster.converge(deadline=60)
    check_public_address_is_unknown(others)


@case(budget=180, needs="root")
def a_host_moves_to_an_interface_on_which_members_answer_and_returns(run):
    world, cluster = run.closing(World(2)), run.cluster()
    first = cluster.add("muster", host=world.hosts[0], bind="0.0.0.0").start()
    agent = cluster.add("muster", host=world.hosts[1], bind="0.0.0.0").start()
    check_equal(agent.cli("join", first.ip).returncode, 0, "the exit code of the join")
    cluster.converge()
    host = world.hosts[1]
    tunnel(host, "del")
    # With no seeds and no live member, only the agent's own pings can find the new network.
    wait_for_failure(first, [agent])
    host.run("ip", "link", "add", "eth1", "up", "type", "veth", "peer", "eth1", "netns", world.hosts[0].namespace)
    world.hosts[0].run("ip", "addr", "add", "10.88.0.1/24", "dev", "eth1")
    world.hosts[0].run("ip", "link", "set", "eth1", "up")
    world.hosts[0].run("ip", "route", "add", "10.88.0.2", "dev", "eth1", "src", first.ip)
    host.run("ip", "addr", "add", "10.88.0.2/24", "dev", "eth1")
    host.run("ip", "route", "add", "default", "via", "10.88.0.1")
    agent.ip = "10.88.0.2"
    cluster.converge(deadline=60)
    tunnel(host, "add")
    agent.ip = host.ip
    cluster.converge(deadline=60)

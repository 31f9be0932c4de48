"""A host loses an address, or gets another one, while its agent runs."""
from harness.cases import case
from harness.enrolment import form_enrolled, succeeds
from harness.waiting import check, check_equal, holds_for, wait_until
from harness.world import World

PUBLIC = "198.51.100.3"
MOVED = "advertised address changed"
DROP_UDP = "table inet lossy { chain input { type filter hook input priority 0; meta l4proto udp drop; }; }\n"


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
def a_host_that_is_cut_off_does_not_return_at_its_old_address(run):
    world, cluster = run.closing(World(2)), run.cluster()
    peer, mover = cluster.form("muster", "muster", hosts=world.hosts, bind="0.0.0.0", data=True)
    host = world.hosts[1]
    tunnel(host, "del")
    wait_for_failure(mover, [peer])
    wait_for_failure(peer, [mover])
    mover.ip = host.ip = f"{world.network}.99"
    tunnel(host, "add")
    mover.cli("join", peer.ip)
    cluster.converge()
    wait_until(lambda: f"rejoined at {mover.ip}:" in peer.log(), 20, "the join")
    check_equal(peer.log().count("rejoined at"), 1, "the number of joins")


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


@case(budget=120, needs="root")
def an_ipv6_cluster_follows_a_new_prefix_but_not_a_short_deprecation(run):
    world, cluster = run.closing(World(3)), run.cluster()

    def set_prefix(prefix, lifetime):
        for number, host in enumerate(world.hosts, 1):
            host.run("ip", "addr", "replace", f"{prefix}::{number}/64", "dev", "eth0", "nodad",
                     "preferred_lft", lifetime)

    set_prefix("2001:db8:a", "forever")     # beside the unique local address of each host
    for number, host in enumerate(world.hosts, 1):
        host.run("ip", "-4", "addr", "flush", "dev", "eth0")
        cluster.add("muster", namespace=host.namespace, ip=f"2001:db8:a::{number}", bind="", profile="lan")
    for agent in cluster.agents:
        agent.start(*(other for other in cluster.agents if other is not agent))
    cluster.converge()
    set_prefix("2001:db8:b", "forever")
    for lifetime, seconds in (("0", 4), ("forever", 2)):
        set_prefix("2001:db8:a", lifetime)
        holds_for(lambda: not any(MOVED in agent.log() for agent in cluster.agents), seconds, "no agent moves")
    set_prefix("2001:db8:a", "0")
    for agent in cluster.agents:
        agent.ip = agent.ip.replace(":a:", ":b:")
    cluster.converge(deadline=60)
    for number, host in enumerate(world.hosts, 1):
        host.run("ip", "addr", "del", f"2001:db8:a::{number}/64", "dev", "eth0")
    check_equal(cluster.agents[0].cli("reachability").returncode, 0, "the exit code of the reachability test")


@case(budget=120, needs="root")
def an_agent_on_an_interface_follows_its_lease_but_not_to_a_second_subnet(run):
    world, cluster = run.closing(World(2)), run.cluster()
    host = world.hosts[1]
    host.run("ip", "addr", "add", "10.88.0.2/24", "dev", "eth0")
    _, agent = cluster.form("muster", "muster", hosts=world.hosts, bind="", extra=["--interface=eth0"])
    check("address is gone" not in agent.cli("doctor").stdout, "doctor reports no lost address")
    tunnel(host, "del")
    holds_for(lambda: MOVED not in agent.log(), 3, f"{agent} stays off the second subnet")
    report = agent.cli("doctor").stdout
    check("address is gone" in report and "restart" in report, f"doctor reports the lost address: {report}")
    agent.ip = host.ip = f"{world.network}.99"
    tunnel(host, "add")
    cluster.converge(deadline=60)
    check("address is gone" not in agent.cli("doctor").stdout, "the finding ends with the move")


def renumber_two_hosts(run):
    world, cluster = run.closing(World(2)), run.cluster()
    first, second = (cluster.add("muster", host=host, bind="", data=True, profile="lan") for host in world.hosts)
    form_enrolled(cluster.agents)
    check_equal(succeeds(second, "join", first.ip).stderr, "", "the warnings of an ordinary join")
    for host in world.hosts:
        tunnel(host, "del")
    for number, (host, agent) in enumerate(zip(world.hosts, cluster.agents), 101):
        agent.ip = host.ip = f"{world.network}.{number}"
        tunnel(host, "add")
    return world, cluster, first, second


@case(needs="root")
def a_join_while_both_hosts_are_moving_warns(run):
    _, _, first, second = renumber_two_hosts(run)
    check("repeat the join" in succeeds(second, "join", first.ip).stderr, "the immediate join warns")


def renumber_until_both_have_failed(run):
    world, cluster, first, second = renumber_two_hosts(run)
    for agent, peer in ((first, second), (second, first)):
        succeeds(agent, "wait", f"--member={peer.name}=failed", "--timeout=30s")
        wait_until(lambda: advertised(agent) == agent.ip, 20, f"the new address of {agent}")
    return world, cluster, first, second


@case(budget=180, needs="root")
def one_join_reunites_two_hosts_that_have_just_moved(run):
    _, cluster, first, second = renumber_until_both_have_failed(run)
    succeeds(second, "join", first.ip)
    cluster.converge()


@case(budget=180, needs="root")
def a_join_after_both_hosts_have_moved_warns_until_it_takes_effect(run):
    world, cluster, first, second = renumber_until_both_have_failed(run)
    # The hosts repeat their moves to each other over UDP.
    for host in world.hosts:
        host.run("nft", "-f", "-", stdin=DROP_UDP)
    check("repeat the join" in succeeds(second, "join", first.ip).stderr, "the early join warns")
    check(f"muster join {first.ip}" in second.cli("doctor").stdout, "doctor advises a join")
    for host in world.hosts:
        host.run("nft", "delete", "table", "inet", "lossy")
    wait_until(lambda: not succeeds(second, "join", first.ip).stderr, 90, "a join without a warning", every=5)
    cluster.converge()

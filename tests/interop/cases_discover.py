"""Discovery by mDNS. Every agent runs in a network namespace, so no multicast reaches the machine's own network."""
import socket

from harness import namespaces
from harness.cases import case
from harness.waiting import check, check_equal, holds_for, wait_until
from harness.world import World


def add(cluster, host, *flags, discover="prod", bind="", **options):
    return cluster.add("muster", host=host, bind=bind, profile="lan", extra=[f"--discover={discover}", *flags],
                       **options)


def add_serf(cluster, host, discover="prod"):
    return cluster.add("serf", host=host, profile="lan", extra=[f"-discover={discover}", "-iface=eth0"])


def drop(host, rule):
    host.run("nft", f"add rule inet faults arriving {rule} drop")


def wait_for_doctor(agent, text):
    wait_until(lambda: text in agent.cli("doctor").stdout, 20, f"'{text}' in the output of doctor")


def wait_for_leader(agent):
    check_equal(agent.cli("wait", "--leader", "--timeout=30s", timeout=40).returncode, 0, "the wait for a leader")


@case(needs="root")
def discover_finds_a_running_serf(run):
    world, cluster = run.closing(World(3)), run.cluster()
    drop(world.hosts[0], "udp sport 5353")      # Serf gets no response to its own queries
    add_serf(cluster, world.hosts[0]).start()
    for host in world.hosts[1:]:
        add(cluster, host).start().wait_for_log("gossip has no key")
    cluster.converge()


@case(needs="root")
def discover_responds_to_serf(run):
    world, cluster = run.closing(World(3)), run.cluster()
    drop(world.hosts[0], "udp dport 5353")      # Serf gets no query
    for host in world.hosts[1:]:
        add(cluster, host, name=f"web.{host.ip}").start()
    add_serf(cluster, world.hosts[0]).start()
    cluster.converge()


@case(needs="root")
def discover_keeps_clusters_with_different_names_apart(run):
    world, cluster = run.closing(World(3)), run.cluster()
    # Serf listens in its first second, while the others announce themselves.
    add_serf(cluster, world.hosts[0], discover="test").start()
    add(cluster, world.hosts[1], discover="Prod").start()
    wait_for_doctor(add(cluster, world.hosts[2]).start(), "no other agent has responded")
    holds_for(lambda: all(len(agent.table()) == 1 for agent in cluster.agents), 2, "the clusters were merged")


@case(needs="root")
def discover_bootstraps_voters_whose_network_comes_up_late(run):
    world, cluster = run.closing(World(3)), run.cluster()
    for host in world.hosts:
        host.run("ip", "addr", "flush", "dev", "eth0")
        host.run("ip", "link", "set", "eth0", "down")
        wait_for_doctor(add(cluster, host, "--voter", "--expect=3", data=True).start(), "no suitable interface")
    for host in world.hosts:
        host.run("ip", "link", "set", "eth0", "up")
        host.run("ip", "addr", "add", f"{host.ip}/24", "dev", "eth0")
    cluster.converge()
    for agent in cluster.agents:
        wait_for_leader(agent)
        agent.terminate()
        agent.start()
        cluster.converge()
    for agent in cluster.agents:
        wait_for_leader(agent)
        wait_for_doctor(agent, "no problems")


@case(needs="root")
def discover_lets_a_single_voter_lead_only_after_a_search(run):
    world, cluster = run.closing(World(1)), run.cluster()
    world.switch.run("ip", "link", "set", "port1", "down")
    wait_until(lambda: "NO-CARRIER" in world.hosts[0].run("ip", "link"), 20, "the loss of the carrier")
    agent = add(cluster, world.hosts[0], "--voter", "--expect=1", data=True).start()
    check(agent.cli("wait", "--leader", "--timeout=8s").returncode != 0, "the voter bootstrapped without a network")
    world.switch.run("ip", "link", "set", "port1", "up")
    wait_for_leader(agent)


@case(needs="root", budget=120)
def discover_searches_again_when_a_cable_is_plugged_in(run):
    world, cluster = run.closing(World(3)), run.cluster()
    # This turns off the other ways of bringing the member back.
    config = '[cluster]\nretry_first = "1h"\nseed_retry_max = "1h"\n'
    first, *others = (add(cluster, host, config=config).start() for host in world.hosts)
    cluster.converge()
    world.switch.run("ip", "link", "set", "port1", "down")
    wait_until(lambda: all(agent.table()[first.name][2] == "failed" for agent in others), 70, "the failure")
    wait_for_doctor(first, "no suitable interface")
    world.switch.run("ip", "link", "set", "port1", "up")
    cluster.converge()
    wait_until(lambda: "mDNS" not in first.cli("doctor").stdout, 20, "the end of the problem")


@case(needs="root")
def discover_merges_groups_that_formed_apart(run):
    world, cluster = run.closing(World(4)), run.cluster()
    world.cut(world.hosts[:2], world.hosts[2:])
    for host in world.hosts:
        add(cluster, host, bind="0.0.0.0").start()
    wait_until(lambda: all(len(agent.table()) == 2 for agent in cluster.agents), 20, "two groups")
    holds_for(lambda: all(len(agent.table()) == 2 for agent in cluster.agents), 5, "the groups met across the cut")
    world.heal()
    cluster.converge()


@case(needs="root")
def discover_needs_only_port_5353_and_advertises_the_shared_network(run):
    world, cluster = run.closing(World(3)), run.cluster()
    for host in world.hosts:
        drop(host, "udp dport != { 5353, 7946 }")
        host.run("ip", "link", "add", "nat0", "up", "type", "veth", "peer", "nat1")
        host.run("ip", "link", "set", "nat1", "up")
        host.run("ip", "addr", "add", "10.0.2.15/24", "dev", "nat0")
        host.run("ip", "route", "replace", "default", "via", "10.0.2.2")
    for host in world.hosts[:2]:
        add(cluster, host).start()
    cluster.converge()
    confined = add(cluster, world.hosts[2], "--interface=nat0").start()
    wait_for_doctor(confined, "no other agent has responded")
    check_equal(list(confined.table()), [confined.name], "the members of the agent on another interface")


@case(needs="root")
def discover_works_on_ipv6_only_hosts(run):
    world, cluster = run.closing(World(2)), run.cluster()
    for host in world.hosts:
        host.run("ip", "-4", "addr", "flush", "dev", "eth0")
        add(cluster, None, namespace=host.namespace, ip=host.ipv6).start()
    cluster.converge()


@case(needs="root")
def discover_shares_its_port_and_reports_a_program_that_does_not(run):
    world, cluster = run.closing(World(1)), run.cluster()
    namespace = world.hosts[0].namespace
    first, second = (add(cluster, None, namespace=namespace, ip=ip, bind=ip, rpc=False)
                     for ip in ("127.0.0.2", "127.0.0.3"))
    with namespaces.inside(namespace):
        other = run.closing(socket.socket(type=socket.SOCK_DGRAM))
    other.bind(("", 5353))
    wait_for_doctor(first.start(), "cannot use UDP port 5353 on lo")
    other.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    second.start()
    cluster.converge()
    wait_until(lambda: "5353" not in first.cli("doctor").stdout, 30, "the retry")
    other.settimeout(20)
    other.sendto(b"unicast", ("127.0.0.1", 5353))
    wait_until(lambda: other.recv(1500) == b"unicast", 20, "the other program's own packet")


@case(needs="root")
def discover_is_not_blamed_for_a_dead_peer(run):
    world, cluster = run.closing(World(2)), run.cluster()
    agent = add(cluster, world.hosts[0]).start()
    wait_for_doctor(agent, "no other agent has responded")
    peer = add(cluster, world.hosts[1]).start()
    cluster.converge()
    peer.kill()
    cluster.converge()
    holds_for(lambda: "mDNS" not in agent.cli("doctor").stdout, 10, "doctor blames multicast", every=1)

"""The addresses that an agent binds, advertises and finds, on hosts with several addresses or unusual settings."""
import socket
import struct
import subprocess
import sys

from harness import namespaces
from harness.agents import PORT, command_in
from harness.cases import case
from harness.waiting import check, check_equal, wait_until
from harness.world import World

ANY = ""        # the harness appends the port, which gives the default bind

# Responds to SRV queries with the targets "hangs" and "seed", and ignores all other queries.
NAME_SERVER = r"""
import socket, struct
server = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
server.bind(("127.0.0.1", 53))
print(flush=True)
while True:
    query, client = server.recvfrom(512)
    end = query.index(0, 12) + 5
    if query[end - 3] == 33:
        records = [b"\xc0\x0c" + struct.pack(">HHIH3H", 33, 1, 5, 6 + len(name), 0, 0, 7946) + name
                   for name in (b"\5hangs\0", b"\4seed\0")]
        server.sendto(query[:2] + struct.pack(">5H", 0x8180, 1, 2, 0, 0) + query[12:end] + b"".join(records), client)
"""


def advertised(agent):
    return agent.table()[agent.name][0]


@case(needs="root")
def the_first_agent_learns_its_address_from_a_join_and_keeps_it(run):
    world, cluster = run.closing(World(2)), run.cluster()
    for host in world.hosts:
        host.run("sysctl", "-qw", "net.ipv6.bindv6only=1")
        host.run("ip", "link", "add", "nat0", "type", "bridge")
        host.run("ip", "addr", "add", "10.0.2.15/24", "dev", "nat0")
        host.run("ip", "link", "set", "nat0", "up")
        host.run("ip", "route", "replace", "default", "via", "10.0.2.2")
    first, second = (cluster.add("muster", host=host, bind=ANY, data=True).start() for host in world.hosts)
    check_equal(advertised(first), "10.0.2.15", "the address before the join")
    check_equal(second.cli("join", first.ip).returncode, 0, "the exit code of the join")
    cluster.converge()
    first.terminate()
    check_equal(advertised(first.start()), first.ip, "the address after a restart")


@case(needs="root")
def a_join_over_ipv6_from_an_ipv4_member_keeps_the_ipv4_address(run):
    world, cluster = run.closing(World(2)), run.cluster()
    here, there = world.hosts
    first = cluster.add("muster", host=here, bind=ANY).start()
    second = cluster.add("muster", host=there, bind=ANY, extra=[f"--advertise={there.ip}"]).start(here.ipv6)
    wait_until(lambda: second.name in first.table(), 20, "the join")
    check_equal(advertised(first), first.ip, "the address after the join")


@case(needs="root")
def ipv6_only_hosts_advertise_their_stable_addresses(run):
    world, cluster = run.closing(World(2)), run.cluster()
    for host in world.hosts:
        host.run("ip", "-4", "addr", "flush", "dev", "eth0")
        host.run("ip", "addr", "add", f"{host.ipv6}:1/64", "dev", "eth0", "nodad", "preferred_lft", "0")
        cluster.add("muster", namespace=host.namespace, ip=host.ipv6, bind=ANY)
    first, second = cluster.agents
    check_equal(advertised(first.start()), first.ip, "the address of an agent without seeds")
    second.start(first)
    cluster.converge()


@case(needs="root")
def an_srv_seed_is_joined_while_other_lookups_hang(run):
    world, cluster = run.closing(World(2)), run.cluster()
    host = world.hosts[1]
    host.resolve({"seed": world.hosts[0].ip})
    with open(f"/etc/netns/{host.namespace}/resolv.conf", "w") as file:
        file.write("nameserver 127.0.0.1\noptions timeout:30 attempts:5\n")
    command = command_in(host.namespace, sys.executable, "-c", NAME_SERVER)
    with subprocess.Popen(command, stdout=subprocess.PIPE) as server:
        try:
            check(server.stdout.readline(), "the name server did not start")
            first = cluster.add("muster", host=world.hosts[0], bind=ANY, extra=["--interface=eth0"]).start()
            second = cluster.add("muster", host=host, bind=ANY, extra=["--join=hangs", "--join=_gossip._tcp.test"])
            check_equal(first.json("info")["address"]["bind"], f"{first.ip}:{PORT}", "the interface's address")
            second.start()
            wait_until(lambda: first.name in second.table(), 25, "the join through the SRV record")
        finally:
            server.kill()


@case(needs="root")
def an_srv_target_is_not_looked_up_in_the_search_domains(run):
    world, cluster = run.closing(World(1)), run.cluster()
    host = world.hosts[0]
    host.resolve({})
    with open(f"/etc/netns/{host.namespace}/resolv.conf", "w") as file:
        file.write("nameserver 127.0.0.1\nsearch wildcard.test\noptions ndots:5\n")
    with namespaces.inside(host.namespace):
        server = run.closing(socket.socket(type=socket.SOCK_DGRAM))
    server.bind(("127.0.0.1", 53))
    server.settimeout(20)
    cluster.add("muster", host=host, extra=["--join=_gossip._tcp.test."]).start()
    query, client = server.recvfrom(512)
    target = b"\4seed\4test\0"
    record = b"\xc0\x0c" + struct.pack(">HHIH3H", 33, 1, 5, 6 + len(target), 0, 0, PORT) + target
    server.sendto(query[:2] + struct.pack(">5H", 0x8180, 1, 1, 0, 0) + query[12:] + record, client)
    check_equal(server.recv(512)[12:-4], target, "the name in the next query")


@case(needs="root")
def an_address_of_global_scope_is_preferred(run):
    world, cluster = run.closing(World(2)), run.cluster()
    for host, flags in zip(world.hosts, ([], ["--interface=eth0"])):
        host.run("ip", "route", "del", "default")
        host.run("ip", "addr", "add", "192.0.2.8/32", "dev", "eth0", "scope", "host")
        host.run("ip", "addr", "add", "192.0.2.9/32", "dev", "eth0", "scope", "link")
        check_equal(advertised(cluster.add("muster", host=host, bind=ANY, extra=flags).start()), host.ip, "the address")

"""An agent starts before its host's network, as it does on most boots with DHCP."""
import json
import random
import shutil
from pathlib import Path

from harness.agents import PORT, MusterAgent, host_port
from harness.cases import Run, case
from harness.cluster import Cluster
from harness.enrolment import data_of, form_enrolled, succeeds
from harness.recorder import hook
from harness.waiting import check, check_equal, holds_for, wait_until
from harness.world import Host, World

ANY = ""        # the harness appends the port, which gives the default bind
REJOIN_SECONDS = 15
RECORDER = """
[[hook]]
name = "record"
on = "member-join, member-leave, member-failed"
shell = 'echo "$MUSTER_EVENT $MUSTER_MEMBER $MUSTER_ADDR" >> {path}'
"""


def add_agent(cluster: Cluster, host: Host, *flags: str) -> MusterAgent:
    """Adds an agent with the default settings, and a hook that records the members' addresses."""
    name = f"n{len(cluster.agents) + 1}"
    path = Path(cluster.directory, f"{name}.calls")
    path.touch()
    return cluster.add("muster", name, host=host, bind=ANY, data=True, profile="lan", extra=flags,
                       config=RECORDER.format(path=path))


def calls(observer: MusterAgent, subject: MusterAgent) -> list[tuple[str, str]]:
    """Returns the event and the address of each call of the observer's hook about `subject`."""
    lines = Path(observer.directory, f"{observer.name}.calls").read_text().splitlines()
    return [(event, address) for event, name, address in map(str.split, lines) if name == subject.name]


def wait_for_join_call(observer: MusterAgent, subject: MusterAgent, ip: str) -> None:
    wait_until(lambda: calls(observer, subject)[-1:] == [("member-join", host_port(ip))], 30,
               lambda: f"a join at {ip} in the calls on {observer}: {calls(observer, subject)}")


def findings(agent: MusterAgent) -> str:
    return str(json.loads(agent.cli("--format=json", "doctor").stdout)["findings"])


def remove_addresses(host: Host) -> None:
    host.run("ip", "addr", "flush", "dev", "eth0", "scope", "global")


def grant_lease(host: Host, ip: str) -> None:
    host.run("ip", "addr", "add", f"{ip}/24", "dev", "eth0")


def wait_for_return(cluster: Cluster, agent: MusterAgent) -> None:
    def is_back() -> bool:
        return all(other.table()[agent.name][:3] == (agent.ip, PORT, "alive") and
                   agent.table().get(other.name, ())[2:3] == ("alive",) for other in cluster.agents)

    wait_until(is_back, REJOIN_SECONDS, f"{agent} back in its cluster", every=0.25)


def boot(cluster: Cluster, host: Host, agent: MusterAgent, rng: random.Random) -> None:
    """Starts the agent without a network, and then brings the network up in a random order."""
    steps = {"link": "link set eth0 up",
             "ipv4": f"addr add {agent.ip}/24 dev eth0",
             "ipv6": f"addr add {host.ipv6}/64 dev eth0 nodad",
             "bridge": "addr add 172.17.0.1/16 dev docker0"}
    remove_addresses(host)
    host.run("ip", "-batch", "-", stdin="link set eth0 down\naddr flush dev docker0\n")
    needs_address = "--interface=eth0" in agent.extra
    if not needs_address:
        agent.start()
    done: set[str] = set()
    for step in rng.sample(sorted(steps), len(steps)):
        pause = rng.choice((0, 0.3, 1.5, 3, 6))
        print(f"    {step} after {pause} s")
        holds_for(lambda: needs_address or agent.running, pause, f"{agent} keeps running")
        host.run("ip", *steps[step].split())
        done.add(step)
        if needs_address and "link" in done and done & {"ipv4", "ipv6"}:
            needs_address = False
            agent.start()
        if done >= {"link", "ipv4"}:
            wait_for_return(cluster, agent)


@case(budget=240, needs="root")
def a_host_whose_network_comes_up_in_any_order_rejoins_at_its_lease(run: Run) -> None:
    rng = random.Random(run.seed)
    world, cluster = run.closing(World(rng.choice((2, 3)))), run.cluster()
    host = rng.choice(world.hosts)
    host.run("ip", "link", "add", "docker0", "up", "type", "bridge")
    flags = rng.choice(([], [], ["--interface=eth0"]))
    agents = [add_agent(cluster, each, *flags) for each in world.hosts]
    agent = agents[world.hosts.index(host)]
    if rng.choice((False, True)):
        form_enrolled(agents)
    else:
        for each in agents:
            each.extra += [f"--join={seed.ip}" for seed in world.hosts]
            each.start()
    cluster.converge()
    leases = {host_port(agent.ip)}
    for number, stop in enumerate(rng.sample((agent.terminate, agent.kill), 2)):
        succeeds(agent, "tags", "set", f"boot={number}")     # returns once the state is on disk
        stop()
        agent.ip = rng.choice((agent.ip, f"{world.network}.{100 + number}"))
        leases.add(host_port(agent.ip))
        print(f"{agent} boots after {stop.__name__}() with {agent.extra}")
        boot(cluster, host, agent, rng)
        for observer in agents:
            wait_for_join_call(observer, agent, agent.ip)
            # An agent that is confined to an interface listens on its IPv6 address until the lease.
            allowed = leases | {host_port(host.ipv6)} if flags and observer is agent else leases
            check_equal({address for _, address in calls(observer, agent)} - allowed, set(),
                        f"the wrong addresses of {agent} on {observer}")
            check("name conflict" not in observer.log(), f"{observer} reports no name conflict")
        found = findings(agent)
        check("refuses to send" not in found and "advertised address" not in found, f"outdated findings: {found}")


@case(needs="root")
def an_interface_that_gets_ipv6_before_its_lease_joins_over_ipv4(run: Run) -> None:
    world, cluster = run.closing(World(2)), run.cluster()
    first, agent = (add_agent(cluster, host, "--interface=eth0") for host in world.hosts)
    host = world.hosts[1]
    host.run("ip", "-4", "addr", "flush", "dev", "eth0")
    agent.start(first.start())
    grant_lease(host, host.ip)
    cluster.converge()
    check_equal(agent.json("info")["address"]["bind"], host_port(host.ip), "the bind address")
    succeeds(first, "join", host.ip)
    succeeds(first, "reachability")


@case(needs="root")
def an_ipv6_cluster_on_an_interface_ignores_a_late_lease(run: Run) -> None:
    world, cluster = run.closing(World(2)), run.cluster()
    for host in world.hosts:
        host.run("ip", "-4", "addr", "flush", "dev", "eth0")
        add_agent(cluster, host, "--interface=eth0").ip = host.ipv6
    first, second = cluster.agents
    second.start(first.start())
    cluster.converge()
    for host in world.hosts:
        grant_lease(host, host.ip)
    holds_for(lambda: first.table() == second.table() == cluster.expected(), 6, "both agents stay on IPv6")


@case(budget=120, needs="root")
def a_cluster_that_gets_no_lease_any_more_moves_to_ipv6(run: Run) -> None:
    world, cluster = run.closing(World(2)), run.cluster()
    first, second = (add_agent(cluster, host) for host in world.hosts)
    second.start(first.start())
    cluster.converge()
    rng = random.Random(run.seed)
    for host, agent in zip(world.hosts, cluster.agents):
        succeeds(agent, "tags", "set", "saved=yes")
        rng.choice((agent.terminate, agent.kill))()
        host.run("ip", "-4", "addr", "flush", "dev", "eth0")
        agent.ip, agent.tags = host.ipv6, {"saved": "yes"}
    second.start(first.start())
    cluster.converge()


@case(needs="root")
def a_lone_host_without_a_lease_runs_its_hooks_and_a_cluster_on_loopback(run: Run) -> None:
    world, cluster = run.closing(World(1)), run.cluster()
    host = world.hosts[0]
    agent = add_agent(cluster, host).start()
    agent.terminate()
    remove_addresses(host)
    wait_for_join_call(agent.start(), agent, "127.0.0.1")
    other = cluster.add("muster", host=host, rpc=False, extra=["--bind=:7947"]).start("127.0.0.1")
    for each in (agent, other):
        succeeds(each, "wait", "--members=2", "--timeout=30s")
        succeeds(each, "reachability")


@case(budget=150, needs="root")
def a_host_that_waits_for_its_lease_pages_only_for_peers_that_are_down(run: Run) -> None:
    world, cluster = run.closing(World(3)), run.cluster()
    agent, healthy, dead = (add_agent(cluster, host) for host in world.hosts)
    form_enrolled(cluster.agents)
    cluster.converge()
    agent.terminate()
    dead.kill()
    pages = Path(run.directory, "pages")
    pages.touch()
    with open(agent.config, "a") as file:
        file.write(hook("page", "member-failed", only="leader", shell=f"echo $MUSTER_MEMBER >>{pages}"))
    remove_addresses(world.hosts[0])
    agent.start()
    wait_until(lambda: "member-failed" in dict(calls(agent, healthy)), 30, "the end of the start-up period")
    grant_lease(world.hosts[0], agent.ip)
    wait_until(lambda: pages.read_text() and agent.json("hooks", "status", "page")["waiting"] == 0, 60, "the page",
               every=0.5)
    check_equal(pages.read_text().split(), [dead.name], "the pages")


@case(budget=150, needs="root")
def a_sole_voter_that_waits_for_its_lease_pages_nobody(run: Run) -> None:
    world, cluster = run.closing(World(2)), run.cluster()
    voter, peer = add_agent(cluster, world.hosts[0], "--voter", "--expect=1"), add_agent(cluster, world.hosts[1])
    form_enrolled(cluster.agents)
    succeeds(voter, "wait", "--leader", "--timeout=30s")
    voter.terminate()
    pages = Path(run.directory, "pages")
    with open(voter.config, "a") as file:
        file.write(hook("page", "member-failed", only="leader", shell=f"echo $MUSTER_MEMBER >>{pages}"))
    remove_addresses(world.hosts[0])
    voter.start()
    wait_until(lambda: "member-failed" in dict(calls(voter, peer)), 30, "the end of the start-up period")
    succeeds(voter, "leader", "--am-i", "--wait", "--timeout=30s")
    holds_for(lambda: not pages.exists(), 15, "no page during the wait")
    grant_lease(world.hosts[0], voter.ip)
    wait_for_return(cluster, voter)
    wait_until(lambda: voter.json("hooks", "status", "page")["waiting"] == 0, 60, "an empty queue", every=0.5)
    check(not pages.exists(), "no page after the wait")


@case(budget=150, needs="root")
def a_leader_whose_lease_is_very_late_leads_after_the_wait_and_runs_its_start_hook(run: Run) -> None:
    world, cluster = run.closing(World(2)), run.cluster()
    leader, _ = (add_agent(cluster, host) for host in world.hosts)
    form_enrolled(cluster.agents)
    succeeds(leader, "tags", "set", "saved=yes")
    leader.kill()  # After a crash, the move to loopback takes longest.
    started = Path(run.directory, "started")
    with open(leader.config, "a") as file:
        file.write(hook("boot", "start", only="leader", shell=f"touch {started}"))
    remove_addresses(world.hosts[0])
    check("waiting for" in succeeds(leader.start(), "leader", code=4).stdout, "the reason for having no leader")
    wait_until(started.exists, 90, lambda: f"the hook: {leader.json('hooks', 'status', 'boot')}", every=1)
    succeeds(leader, "leader", "--am-i", "--unfenced")


@case(budget=150, needs="root")
def a_member_whose_lease_is_very_late_uses_loopback_meanwhile(run: Run) -> None:
    world, cluster = run.closing(World(2)), run.cluster()
    first, agent = (add_agent(cluster, host) for host in world.hosts)
    form_enrolled(cluster.agents)
    agent.terminate()
    remove_addresses(world.hosts[1])
    check("waiting for the network" in findings(agent.start()), "doctor reports the wait")
    check("check the link and DHCP" in findings(agent), "doctor advises no permanent change")
    wait_until(lambda: agent.table()[agent.name][0] == "127.0.0.1", 90, "the end of the wait", every=1)
    check("refuses to send" in findings(agent), "doctor reports the missing route")
    earlier = len(calls(first, agent))
    agent.ip = f"{world.network}.100"
    grant_lease(world.hosts[1], agent.ip)
    wait_for_return(cluster, agent)
    wait_for_join_call(first, agent, agent.ip)
    check_equal(len(calls(first, agent)), earlier + 1, "the number of calls on the peer")


@case(needs="root")
def a_cloned_disk_is_detected_when_its_lease_arrives(run: Run) -> None:
    world, cluster = run.closing(World(3)), run.cluster()
    first, original = (add_agent(cluster, host) for host in world.hosts[:2])
    original.start(first.start())
    cluster.converge()
    succeeds(original, "tags", "set", "saved=yes")
    original.kill()
    host = world.hosts[2]
    clone = run.cluster().add("muster", original.name, host=host, bind=ANY, data=True, profile="lan")
    shutil.copytree(data_of(original), data_of(clone))
    wait_for_return(cluster, original.start(first))
    remove_addresses(host)
    clone.start(first)
    holds_for(lambda: clone.running, random.Random(run.seed).choice((0, 2, 7)), "the clone keeps running")
    grant_lease(host, host.ip)
    clone.wait_for_log("the data directory is a copy")
    holds_for(lambda: first.table()[original.name][:3] == (original.ip, PORT, "alive"), 3, "the original stays")
    check("member-leave" not in dict(calls(first, original)), "the clone announces no leave for the original")


def fall_back_to_link_local(host: Host, ip: str) -> None:
    """Configures the host as avahi-autoipd does while DHCP does not answer."""
    host.run("ip", "-4", "addr", "flush", "dev", "eth0")
    host.run("ip", "addr", "add", f"{ip}/16", "dev", "eth0", "scope", "link")
    host.run("ip", "route", "add", "default", "dev", "eth0", "metric", "1002")


@case(budget=90, needs="root")
def peers_never_see_the_link_local_address_of_a_member_that_waits_for_its_lease(run: Run) -> None:
    world, cluster = run.closing(World(3)), run.cluster()
    world.hosts[0].run("ip", "route", "add", "169.254.0.0/16", "dev", "eth0")
    first = add_agent(cluster, world.hosts[0]).start()
    booters = {add_agent(cluster, host, *flags).start(first): host
               for host, flags in zip(world.hosts[1:], ([], ["--interface=eth0"]))}
    cluster.converge()
    for number, (agent, host) in enumerate(booters.items()):
        succeeds(agent, "tags", "set", "saved=yes")
        agent.terminate()
        wait_until(lambda: first.table()[agent.name][2] == "left", 20, f"{agent} leaving")
        remove_addresses(host)
        fall_back_to_link_local(host, f"169.254.7.{number + 1}")
    for agent in booters:
        check("waiting for the network" in findings(agent.start(first)), f"doctor reports the wait of {agent}")
    holds_for(lambda: all(first.table()[agent.name][2] == "left" for agent in booters), 3, "no host joins yet")
    for number, (agent, host) in enumerate(booters.items()):
        agent.ip, agent.tags = f"{world.network}.{100 + number}", {"saved": "yes"}
        grant_lease(host, agent.ip)
    cluster.converge()
    check("169.254." not in first.log(), lambda: f"{first} has seen a link-local address:\n{first.log_tail()}")


@case(needs="root")
def a_cluster_on_link_local_addresses_does_not_wait_for_a_lease(run: Run) -> None:
    world, cluster = run.closing(World(3)), run.cluster()
    for number, (host, flags) in enumerate(zip(world.hosts, ([], [], ["--interface=eth0"])), 1):
        host.ip = f"169.254.7.{number}"
        remove_addresses(host)
        fall_back_to_link_local(host, host.ip)
        add_agent(cluster, host, *flags).start("169.254.7.1")
    cluster.converge()
    for agent, host in zip(cluster.agents[1:], world.hosts[1:]):
        succeeds(agent, "tags", "set", "saved=yes")
        agent.terminate()
        agent.ip = agent.ip.replace(".7.", ".8.")
        fall_back_to_link_local(host, agent.ip)
        wait_for_return(cluster, agent.start(cluster.agents[0]))


@case(needs="root")
def a_renamed_clone_that_boots_before_its_lease_announces_no_leave(run: Run) -> None:
    world, cluster = run.closing(World(3)), run.cluster()
    first, original = (add_agent(cluster, host) for host in world.hosts[:2])
    original.start(first.start())
    cluster.converge()
    succeeds(original, "tags", "set", "saved=yes")
    original.kill()
    host = world.hosts[2]
    clone = run.cluster().add("muster", "renamed", host=host, bind=ANY, data=True, profile="lan")
    shutil.copytree(data_of(original), data_of(clone))
    wait_for_return(cluster, original.start(first))
    remove_addresses(host)
    clone.start(first)
    holds_for(lambda: clone.running, 4, "the clone keeps running while its first pings are lost")
    grant_lease(host, host.ip)
    clone.wait_for_log("this data directory is a copy")
    wait_for_join_call(first, clone, clone.ip)
    holds_for(lambda: "member-leave" not in dict(calls(first, original)), 4, "the original is not reported as left")


@case(needs="root")
def a_tentative_ipv6_address_is_not_advertised(run: Run) -> None:
    world, cluster = run.closing(World(1)), run.cluster()
    host = world.hosts[0]
    remove_addresses(host)
    # Duplicate address detection cannot run without a carrier.
    world.switch.run("ip", "link", "set", "port1", "down")
    wait_until(lambda: "NO-CARRIER" in host.run("ip", "link", "show", "eth0"), 10, "the loss of the carrier")
    host.run("ip", "-batch", "-", stdin=f"link set eth0 down\nlink set eth0 up\naddr add {host.ipv6}/64 dev eth0\n")
    agent = add_agent(cluster, host).start()
    check("tentative" in host.run("ip", "addr", "show", "eth0"), "the address is tentative")
    check_equal(agent.table()[agent.name][0], "127.0.0.1", "the advertised address")
    world.switch.run("ip", "link", "set", "port1", "up")
    wait_for_join_call(agent, agent, host.ipv6)


def form_ipv6_cluster(run: Run) -> tuple[World, Cluster]:
    """Forms a cluster of three hosts that have only IPv6. The last has `interface`."""
    world, cluster = run.closing(World(3)), run.cluster()
    for host, flags in zip(world.hosts, ([], [], ["--interface=eth0"])):
        host.run("ip", "-4", "addr", "flush", "dev", "eth0")
        host.run("sysctl", "-q", "net.ipv6.conf.eth0.accept_dad=1", "net.ipv6.conf.eth0.dad_transmits=2")
        add_agent(cluster, host, *flags).ip = host.ipv6
    form_enrolled(cluster.agents)
    cluster.converge()
    return world, cluster


def restart_ipv6(host: Host, flags: str = "") -> str:
    """Gives the host its address again, and returns a second one that is usable at once."""
    second = host.ipv6.replace("::", "::bad:")
    host.run("ip", "-batch", "-", stdin=f"addr flush dev eth0 scope global\naddr add {host.ipv6}/64 dev eth0 {flags}\n"
                                        f"addr add {second}/64 dev eth0 nodad\n")
    return second


@case(budget=150, needs="root")
def a_host_with_two_ipv6_addresses_keeps_its_own_while_that_is_tentative(run: Run) -> None:
    world, cluster = form_ipv6_cluster(run)
    first, automatic, confined = cluster.agents

    def check_return(agent: MusterAgent) -> None:
        wait_until(lambda: "tentative" not in hosts[agent].run("ip", "addr"), 20, "the end of the detection")
        wait_for_return(cluster, agent)
        for observer in (first, agent):
            check_equal({address for _, address in calls(observer, agent)}, {host_port(agent.ip)},
                        f"the addresses of {agent} on {observer}")
        check("advertised address changed" not in agent.log(), f"{agent} has not moved")

    hosts = dict(zip(cluster.agents, world.hosts))
    for agent in (automatic, confined):
        restart_ipv6(hosts[agent])
        check_return(agent)
        for flags in ("", "nodad"):
            agent.terminate()
            restart_ipv6(hosts[agent], flags)
            check_return(agent.start())
    automatic.terminate()
    remove_addresses(hosts[automatic])
    restart_ipv6(hosts[automatic.start()])
    check_return(automatic)


@case(budget=120, needs="root")
def a_previous_ipv6_address_that_proves_to_be_a_duplicate_is_dropped(run: Run) -> None:
    world, cluster = form_ipv6_cluster(run)
    for agent, host in zip(cluster.agents[1:], world.hosts[1:]):
        agent.terminate()
        world.switch.run("ip", "addr", "add", f"{host.ipv6}/64", "dev", "br0", "nodad")
        agent.ip = restart_ipv6(host)
        wait_for_return(cluster, agent.start())


@case(budget=120, needs="root")
def an_interface_returns_from_a_virtual_address_when_its_lease_is_back(run: Run) -> None:
    world, cluster = run.closing(World(2)), run.cluster()
    first, agent = (add_agent(cluster, host, "--interface=eth0") for host in world.hosts)
    host, virtual = world.hosts[1], f"{world.network}.100"
    host.run("sysctl", "-q", "net.ipv4.conf.eth0.promote_secondaries=1")
    grant_lease(host, virtual)
    form_enrolled(cluster.agents)
    host.run("ip", "addr", "del", f"{host.ip}/24", "dev", "eth0")
    wait_for_join_call(first, agent, virtual)
    grant_lease(host, host.ip)
    wait_for_join_call(first, agent, host.ip)

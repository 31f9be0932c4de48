"""Agents with default timing on links that are slow or partly cut."""
from harness.background import Background
from harness.cases import case
from harness.enrolment import form_enrolled, succeeds
from harness.router import CUT, Link, RoutedWorld
from harness.services import provide
from harness.waiting import check_equal, holds_for, wait_until

PORT = 8080


def add_agents(run, world, *configs):
    cluster = run.cluster()
    return [cluster.add("muster", host=host, config=config, profile="lan", data=True)
            for host, config in zip(world.hosts, configs, strict=True)]


def wait_for_all(agents):
    for agent in agents:
        succeeds(agent, "wait", f"--members={len(agents)}", "--timeout=30s")


def form(run, world, *configs):
    first, *rest = agents = add_agents(run, world, *configs)
    first.start()
    for agent in rest:
        agent.start(first)
    wait_for_all(agents)
    return agents


def wait_for_picks(agent, backends):
    def picks():
        return set(agent.cli("pick", "web", "-n", "9").stdout.split())

    expected = {f"{backend.ip}:{PORT}" for backend in backends}
    wait_until(lambda: picks() == expected, 30, lambda: f"the picks {expected} on {agent}, but {picks()}", every=0.25)


@case(budget=40, needs="root")
def kv_put_is_confirmed_at_a_round_trip_of_600_ms(run):
    world = run.closing(RoutedWorld(3))
    writer, *readers = form(run, world, "", "", "")
    world.router.set_both_ways(world.hosts, world.hosts, Link(delay=0.3))

    succeeds(writer, "kv", "put", "release", "v7", "--wait")
    for reader in readers:
        check_equal(succeeds(reader, "kv", "get", "release").stdout.strip(), "v7", f"the value on {reader}")


@case(budget=40, needs="root")
def a_lock_is_kept_while_its_renewals_are_delayed_by_1200_ms(run):
    ttl = 10
    world = run.closing(RoutedWorld(2))
    leader, member = form(run, world, "voter = true\nexpect = 1\n", "")
    holder = Background.muster(run, member, "lock", "backup", f"--ttl={ttl}s", "--",
                               "sh", "-c", "echo job started; exec sleep 100")
    wait_until(lambda: "job started" in holder.output(), 30, "the start of the job")
    world.router.set_one_way([member], [leader], Link(delay=1.2))

    holds_for(lambda: holder.process.poll() is None, 2 * ttl, lambda: f"the holder exited:\n{holder.output()}")
    succeeds(leader, "lock", "backup", "--no-wait", "--", "true", code=4)


@case(budget=40, needs="root")
def a_backend_behind_a_cut_pair_is_not_picked_until_the_repair(run):
    world = run.closing(RoutedWorld(3))
    for host in world.hosts[1:]:
        run.closing(host.listen(PORT))
    web = provide("web", PORT, check="tcp")
    proxy, near, far = form(run, world, "", web, web)
    working = Link(delay=0.02)
    world.router.set_both_ways(world.hosts, world.hosts, working)
    wait_for_picks(proxy, [near, far])

    world.router.set_both_ways([proxy], [far], CUT)
    wait_for_picks(proxy, [near])
    wait_for_picks(near, [near, far])
    succeeds(proxy, "wait", f"--member={far.name}", "--timeout=10s")

    world.router.set_both_ways([proxy], [far], working)
    wait_for_picks(proxy, [near, far])


@case(budget=40, needs="root")
def an_invited_host_restarts_and_rejoins_at_a_round_trip_of_1200_ms(run):
    world = run.closing(RoutedWorld(3))
    *others, distant = agents = add_agents(run, world, "", "", "")
    form_enrolled(agents)
    distant.terminate()
    for agent in others:
        succeeds(agent, "wait", f"--member={distant.name}=left", "--timeout=30s")
    world.router.set_both_ways([distant], others, Link(delay=0.6))

    distant.start()
    wait_for_all(agents)

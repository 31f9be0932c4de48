"""Query outcomes and the retries of key queries, in a cluster with a release and Serf."""
import base64
import concurrent.futures
import pathlib

from cases_upgrade import KEY, TODAY, use
from harness.waiting import check, check_equal, holds_for, wait_until
from harness.world import World
from releases import case_for_each_release


def keyring_of(run, agent):
    return pathlib.Path(run.directory, f"{agent.name}.keyring")


def mixed_cluster(run, previous, hosts=(None,) * 3, handlers=()):
    """Returns a current agent, a released one and a Serf agent, which share a key."""
    cluster = run.cluster()
    agents = [cluster.add(kind, host=host, profile="lan", tags={"role": role})
              for kind, role, host in zip(("muster", "muster", "serf"), ("web", "webdb", "db"), hosts)]
    use(agents[1], previous)
    for agent in agents:
        keyring = keyring_of(run, agent)
        keyring.touch(0o600)
        keyring.write_text(f'["{KEY}"]')
        agent.extra.append(f"--keyring={keyring}" if agent.kind == "muster" else f"-keyring-file={keyring}")
        agent.extra += [f"--event-handler={handler}" for handler in handlers]
        agent.start(*cluster.running[:1])
    cluster.converge()
    return agents


@case_for_each_release(budget=90)
def both_versions_exchange_query_outcomes(run, previous):
    new, old, serf = mixed_cluster(run, previous)
    use(new, TODAY)
    for agent, client in (old, TODAY), (new, previous), (new, TODAY):
        text = agent.cli("query", "load", "--relay-factor=2", by=client).stdout
        for member, reason in (new, "no hook"), (old, "no hook"), (serf, "only its ack"):
            check(f"no answer from {member.name}: {reason}" in text, text)


@case_for_each_release(budget=90, provoking=["Error invoking script", "Error writing payload"])
def a_release_and_serf_answer_a_query_that_requires_all_hooks(run, previous):
    agents = new, old, _ = mixed_cluster(run, previous, handlers=["query=echo logged", "query:bad=exit 1"])
    use(new, TODAY)
    for agent, client in (old, TODAY), (new, previous), (new, TODAY):
        done = agent.cli("query", "good", "--require-all", "--timeout=30s", by=client)
        check_equal(done.returncode, 0, f"the exit code of {done}")
        check(all(f"response from {each.name}: logged" in done.stdout for each in agents), done.stdout)
    done = new.cli("query", "bad", "--require-all", "--timeout=30s", by=TODAY)
    check(done.returncode == 4 and f"no answer from {new.name}: hook" in done.stdout, done)


# A probe can fall into the cut.
@case_for_each_release(budget=90, needs="root", provoking=["Refuting a suspect message", "but other probes failed"])
def a_key_query_is_repeated_after_its_responses_were_lost(run, previous):
    world = run.closing(World(3))
    agents = mixed_cluster(run, previous, world.hosts)
    key = base64.b64encode(b"n" * 32).decode()
    with concurrent.futures.ThreadPoolExecutor() as pool:
        for action in "install", "remove":
            world.cut_one_way(world.hosts[1:], world.hosts[:1])
            command = pool.submit(agents[0].cli, "keys", action, key)
            wait_until(lambda: all((key in keyring_of(run, each).read_text()) == (action == "install")
                                   for each in agents),
                       30, "the change in every keyring")
            holds_for(lambda: not command.done(), 0.2, "the command waits for the responses")
            world.heal()
            check_equal(command.result().returncode, 0, f"the exit code of {command.result()}")


@case_for_each_release(budget=90)
def a_direct_copy_does_not_repeat_an_event_or_a_query_at_a_release_or_at_serf(run, previous):
    new, old, serf = mixed_cluster(run, previous)
    streams = [run.closing(agent.events("user,query")) for agent in (new, old, serf)]

    def names(stream):
        return sorted(record["Name"] for _, record in list(stream.records))

    def has_arrived(name):
        return all(name in names(stream) for stream in streams)

    def is_idle():
        return not any(int(agent.rpc.stats()["serf"][queue]) for agent in (new, old, serf)
                       for queue in ("event_queue", "query_queue", "intent_queue"))

    sent = [(kind, f"{kind}-{number}") for kind in ("event", "query") for number in range(3)]
    for kind, name in sent:
        wait_until(is_idle, 30, "idle gossip")
        flags = ["--timeout=1s"] if kind == "query" else []
        check_equal(new.cli(kind, name, *flags).returncode, 0, f"the exit code for {name}")
        wait_until(lambda: has_arrived(name), 30, f"{name} on every agent")
    wait_until(is_idle, 30, "the end of the gossip")
    check_equal([names(stream) for stream in streams], [[name for _, name in sent]] * 3, "the deliveries")

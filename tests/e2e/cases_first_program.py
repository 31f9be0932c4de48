"""The sharded cache of docs/clients.md, under requests."""
import concurrent.futures
import http.client
import itertools
import pathlib
import sys
import threading

from harness.agents import BINARIES, ROOT
from harness.background import Background
from harness.cases import case
from harness.enrolment import form_enrolled, succeeds
from harness.services import call
from harness.waiting import check, check_equal, holds_for, wait_until

RING = '[[ring]]\nname = "cache"\nservice = "cache"\n'


def python_on(agent):
    return {"MUSTER_API": agent.socket, "PYTHONPATH": f"{ROOT}/agent/client"}


def start_cache(run, agent):
    return Background(run, BINARIES["muster"], "service", "run", "cache", "--port=9000", "--", sys.executable,
                      f"{ROOT}/docs/examples/clients/cache.py", agent.ip, environment=python_on(agent))


def wait_for_owners(agent, hosts):
    def addresses():
        return sorted(agent.json("ring", "owners", "--ring=cache", "key", "-n9", "--addresses")["addresses"])

    wait_until(lambda: agent.cli("ring", "owners", "--ring=cache", "key").returncode == 0, 40, "an owner")
    wait_until(lambda: addresses() == sorted(f"{host.ip}:9000" for host in hosts), 40, addresses)


def statuses_until(stop, agent):
    statuses = []
    for number in itertools.islice(itertools.cycle(range(50)), 5000):
        connection = http.client.HTTPConnection(agent.ip, 9000, timeout=20)
        connection.request("PUT", f"/key-{number}", b"value")
        statuses.append(connection.getresponse().status)
        connection.close()
        if stop.wait(0.03):
            break
    return statuses


@case(budget=150, needs="muster")
def the_example_cache_fails_no_request_while_it_grows_shrinks_and_loses_a_host(run):
    cluster = run.cluster()
    first, second, third = agents = [cluster.add("muster", data=True, profile="lan", config=RING) for _ in range(3)]
    form_enrolled(agents)
    entry, stopped = start_cache(run, first), start_cache(run, second)
    wait_for_owners(first, [first, second])
    stop = threading.Event()
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        requests = pool.submit(statuses_until, stop, first)
        try:
            holds_for(lambda: not requests.done(), 10, "the requests while the agents are new")
            lost = start_cache(run, third)
            wait_for_owners(first, agents)
            stopped.process.terminate()
            stopped.wait()
            wait_for_owners(first, [first, third])
            check("did not answer" not in entry.output(), f"a planned stop needed a retry: {entry.output()}")
            third.kill()
            lost.close()
            wait_for_owners(first, [first])
        finally:
            stop.set()
    check_equal(set(requests.result()), {200}, "the statuses")
    wait_until(lambda: "runs the report" in entry.output(), 20, "the task on the last host")


@case(needs="muster")
def a_reload_adds_a_ring_but_does_not_change_one(run):
    agent = run.cluster().add("muster", config="# no ring\n").start()
    for config, changed, needs_restart in ((RING, ['ring "cache" added'], []),
                                           (RING + '[[ring]]\nname = "all"\n', ['ring "all" added'], []),
                                           (RING + "replicas = 2\n", [], ["[[ring]]"])):
        pathlib.Path(agent.config).write_text(config)
        reply = call(agent, "reload")
        check_equal((reply["Changed"], reply["NeedsRestart"]), (changed, needs_restart), "the reload")
    check_equal(succeeds(agent, "ring", "owners", "key", "--ring=all", "--addresses").stdout,
                f"key: {agent.name} at {agent.ip}\n", "the owner in the new ring")


@case(needs="muster")
def lead_in_python_names_a_call_that_works(run):
    cluster = run.cluster()
    agent = cluster.add("muster").start()

    def output_of(code):
        process = Background(run, sys.executable, "-c", f"import muster; print({code})", environment=python_on(agent))
        process.wait()
        return process.output().splitlines()[-1]

    check('muster.leader()["Self"]' in output_of("muster.lead('job')"), "the remedy without voters")
    check_equal(output_of('muster.leader()["Self"]'), "True", "that remedy")
    cluster.add("muster", data=True, extra=["--voter", "--expect=1"]).start(agent)
    succeeds(agent, "wait", "--voters=1", "--leader", "--timeout=30s")
    check("muster.lock()" in output_of("muster.lead('job')"), "the remedy on a member that does not vote")
    check_equal(output_of("muster.lock('job').left() > 0"), "True", "that remedy")

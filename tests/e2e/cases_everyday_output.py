"""What the commands print for guessed arguments, services and drains."""
import signal

from cases_lock_api import STEADY, VOTER
from cases_locks import TIMEOUT, expect
from harness.cases import case
from harness.waiting import check, check_equal, wait_until


def wait_for_text(agent, command, text):
    wait_until(lambda: text in agent.cli(*command.split()).stdout, TIMEOUT, f"{text!r} in muster {command}")


@case(needs="muster", budget=120)
def list_stays_a_name_and_gets_a_hint_if_nothing_has_it(run):
    agent = run.cluster().add("muster", data=True, config=STEADY, extra=list(VOTER)).start()
    expect(agent, "lock other --keep -- true", 0)
    for command in ("locks", "services"):
        done = expect(agent, f"{command} list --json", 0, f"use 'muster {command}'")
        check(done.stdout.endswith("[]}\n"), f"an empty list: {done}")
    expect(agent, "lock list --keep -- true", 0)
    expect(agent, "tags set svc.list=80/up", 0)
    for command in ("locks", "services"):
        check_equal(expect(agent, f"{command} list", 0, agent.name).stderr, "", "the hint")


@case(needs="muster", budget=120)
def history_explain_and_top_name_a_drain_and_hide_the_service_counter(run):
    cluster = run.cluster()
    observer = cluster.add("muster").start()
    config = '[[provide]]\nname = "web"\nport = 80\ncheck = "ttl"\nttl = "10m"\n'
    host = cluster.add("muster", config=config).start(observer)
    expect(host, "service pass web", 0)
    wait_for_text(observer, "top --once", "web 1/1 healthy")
    expect(host, "drain on", 0)
    for command, text in (("history", ":80 was drained"), (f"explain {host.name}", "muster drain off"),
                          ("top --once", "web 0/1 healthy, 1 drained")):
        wait_for_text(observer, command, text)
        output = expect(observer, command, 0).stdout
        check("muster.svc" not in output and "unhealthy" not in output, output)
    expect(observer, "history --json", 0, '"muster.svc"')
    expect(host, "drain off", 0)
    wait_for_text(observer, f"explain {host.name}", "What to do: nothing")


@case(needs="muster", budget=60)
def a_restarted_agent_does_not_say_that_a_healthy_peer_had_failed(run):
    cluster = run.cluster()
    peer = cluster.add("muster").start()
    agent = cluster.add("muster", data=True).start(peer)
    agent.wait_for_log(f"member {peer.name} joined")
    agent.terminate(signal.SIGUSR1)
    agent.start().wait_for_log("known from this agent's previous run")
    for text in (agent.log(), agent.cli("history").stdout, agent.cli("explain", peer.name).stdout):
        check("previous status: failed" not in text, text)

"""The ring `default` exists beside the configured rings."""
import signal
from pathlib import Path

from harness.cases import case
from harness.enrolment import succeeds
from harness.waiting import check, check_equal, wait_until

CACHE = '[[ring]]\nname = "cache"\nservice = "cache"\n'


def shown(agent):
    ring = agent.json("ring", "show")
    return ring["ring"], ring["fingerprint"], len(ring["members"])


@case(budget=120, needs="muster")
def a_first_ring_leaves_the_default_ring_and_only_a_configured_default_replaces_it(run):
    cluster = run.cluster()
    first = cluster.add("muster", config="# no ring\n").start()
    second = cluster.add("muster").start(first)
    wait_until(lambda: shown(first)[2] == 2, 30, "both members in the ring")
    before, since = shown(first), first.json("ring", "show")["since"]

    Path(first.config).write_text(CACHE)
    succeeds(first, "reload")
    check_equal((shown(first), first.json("ring", "show")["since"][:19]), (before, since[:19]), "after a reload")
    check_equal(first.json("ring", "show", "--ring=cache")["members"], [], "the members of the new ring")
    first.terminate(signal.SIGUSR1)
    first.start(second)
    wait_until(lambda: shown(first) == before, 30, "the same ring after a restart")
    check("disagree" not in first.cli("doctor").stdout, "doctor reports a ring that only one host has")

    Path(first.config).write_text(CACHE + '[[ring]]\nname = "default"\nfilter = {role = "none"}\n')
    succeeds(first, "reload")
    wait_until(lambda: shown(first)[2] == 0, 30, "the configured default ring")

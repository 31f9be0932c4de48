"""The hook of hooks.md that fences a failed host, and spares one that has returned."""
import shlex
import tomllib

from harness.waiting import check_equal
from recipes import block, impatient, scene

SURVIVORS = ("n1", "n2")
FENCE = """#!/bin/sh
test ! -e /mnt/broken || exit
echo "$MUSTER_SELF fences $1" >> /mnt/fenced
"""


def wait_for_hook(hosts, condition):
    for name in SURVIVORS:
        hosts.until(name, f"muster hooks status --json | jq -e '{condition}'", 90)


def fenced(hosts):
    return sorted(hosts.must("n1", "cat /mnt/fenced").splitlines())


@scene("place 3 invited")
def a_retried_run_spares_a_host_that_has_returned_and_a_crash_is_fenced_once(hosts):
    hosts.must("n1", "touch /mnt/fenced")
    for name in hosts.names:
        hosts.write(name, "/usr/local/bin/fence", FENCE)
        hosts.write(name, "/etc/muster/conf.d/fence.toml", block("hooks.md", "Fence a failed host"))
        hosts.must(name, "chmod +x /usr/local/bin/fence; muster reload; muster hooks test fence")

    # While the program is broken, only a run that does not start it can succeed.
    hosts.must("n1", "touch /mnt/broken")
    hosts.perform("kill n3")
    wait_for_hook(hosts, ".failed > 0")
    hosts.perform("start n3")
    wait_for_hook(hosts, ".done == 1 and .waiting == 0")
    check_equal(fenced(hosts), [], "the calls for a test and for a host that has returned")

    hosts.must("n1", "rm /mnt/broken")
    hosts.perform("kill n3")
    wait_for_hook(hosts, ".done == 2 and .waiting == 0")
    check_equal(fenced(hosts), [f"{name} fences n3" for name in SURVIVORS], "the calls for a crash")


@scene("place 1 invited")
def only_a_timeout_of_the_wait_fences(hosts):
    script = impatient(tomllib.loads(block("hooks.md", "Fence a failed host"))["hook"][0]["shell"])
    hosts.write("n1", "/usr/local/bin/fence", FENCE)
    hosts.must("n1", "chmod +x /usr/local/bin/fence; touch /mnt/fenced")

    def run_hook(member):
        return hosts.run("n1", f"MUSTER_SELF=n1 MUSTER_MEMBER={member} sh -c {shlex.quote(script)}")[0]

    check_equal((run_hook("--help"), fenced(hosts)), (0, ["n1 fences --help"]), "a name that looks like an option")
    hosts.must("n1", ": > /mnt/fenced")
    hosts.perform("kill n1")
    check_equal((run_hook("n2"), fenced(hosts)), (1, []), "a run after a crash of the agent")

"""The hook of hooks.md that fences a failed host, and spares one that has returned."""
from harness.waiting import check_equal
from recipes import block, scene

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

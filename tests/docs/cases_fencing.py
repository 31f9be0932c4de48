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


def install_on_first_host(hosts):
    hosts.must("n1", "touch /mnt/fenced")
    hosts.write("n1", "/usr/local/bin/fence", FENCE)
    hosts.write("n1", "/etc/muster/conf.d/fence.toml", block("hooks.md", "Fence a failed host"))
    hosts.must("n1", "chmod +x /usr/local/bin/fence; muster reload")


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


@scene("place 3 invited")
def a_host_that_is_removed_during_the_wait_is_fenced_and_so_is_the_next(hosts):
    install_on_first_host(hosts)
    for runs, removal in enumerate(("force-leave", "force-leave --prune"), 1):
        hosts.perform("kill n3")
        hosts.until("n1", "muster hooks status --json | jq -e '.running > 0'", 90)
        hosts.must("n1", f"muster {removal} n3")
        hosts.until("n1", f"muster hooks status --json | jq -e '.done == {runs} and .failed == 0'", 90)
        check_equal(fenced(hosts), ["n1 fences n3"] * runs, f"the calls after {removal}")
        hosts.perform("start n3")
        hosts.until("n1", "muster wait --members 3 --timeout 1s")


@scene("place 3 invited")
def an_agent_that_is_cut_off_during_the_wait_fences_no_host_until_it_is_back(hosts):
    install_on_first_host(hosts)
    hosts.perform("kill n3")
    hosts.until("n1", "muster hooks status --json | jq -e '.running > 0'", 90)
    hosts.perform("cut n1")
    hosts.perform("start n3")
    hosts.until("n1", "muster wait --member n2=failed --timeout 1s", 90)
    hosts.until("n1", "muster hooks status --json | jq -e '.running == 0 and .waiting == 0'", 90)
    check_equal(fenced(hosts), [], "the calls on the small side")

    hosts.perform("heal")
    for name in hosts.names:
        hosts.until(name, "muster wait --members 3 --timeout 1s", 90)
    hosts.perform("kill n3")
    hosts.until("n1", "test -s /mnt/fenced", 90)
    check_equal(fenced(hosts), ["n1 fences n3"], "the calls for a later crash")


@scene("place 3 invited")
def a_doubt_about_the_side_does_not_stop_a_retry_that_the_agent_allows(hosts):
    # With `quorum`, or after failures one at a time, the large side can have fewer than half of the members.
    script = impatient(tomllib.loads(block("hooks.md", "Fence a failed host"))["hook"][0]["shell"])
    hosts.write("n1", "/usr/local/bin/fence", FENCE)
    hosts.must("n1", "chmod +x /usr/local/bin/fence; touch /mnt/fenced")
    hosts.perform("kill n2")
    hosts.perform("kill n3")
    hosts.until("n1", "muster wait --member n2=failed --member n3=failed --timeout 1s", 90)
    for attempt, expected in (1, (1, [])), (2, (0, ["n1 fences n2"])):
        hook = f"MUSTER_SELF=n1 MUSTER_MEMBER=n2 MUSTER_ATTEMPT={attempt} sh -c {shlex.quote(script)}"
        status = hosts.run("n1", hook)[0]
        check_equal((status, fenced(hosts)), expected, f"attempt {attempt}")


@scene("place 2 invited")
def an_error_of_the_wait_fences_no_host(hosts):
    script = tomllib.loads(block("hooks.md", "Fence a failed host"))["hook"][0]["shell"]
    hosts.write("n1", "/usr/local/bin/fence", FENCE)
    hosts.must("n1", "chmod +x /usr/local/bin/fence; touch /mnt/fenced")
    hosts.perform("kill n2")
    hosts.until("n1", "muster wait --member n2=failed --timeout 1s")

    def hook(member, text=impatient(script)):
        return f"MUSTER_SELF=n1 MUSTER_MEMBER={member} sh -c {shlex.quote(text)}"

    def check_spared(status, what):
        check_equal((status, fenced(hosts)), (1, []), what)

    check_equal((hosts.run("n1", hook("n1"))[0], fenced(hosts)), (0, []), "a host that is alive")
    check_spared(hosts.run("n1", hook("''"))[0], "a name that the command rejects")
    hosts.perform("pause n1")
    check_spared(hosts.run("n1", hook("n2"))[0], "an agent that does not answer")
    hosts.perform("go-on n1")

    # The restarted agent lists n2 as failed without knowing. The first wait lasts until the crash.
    waiting = hook("n2", script.replace("--timeout 10s", "--timeout 5m").replace("--timeout 1s", "--timeout 1m"))
    hosts.must("n1", f"(set +e; {waiting}; echo $? > /mnt/status) &> /dev/null &")
    hosts.until("n1", """ss -xp | grep '"muster"'""")
    hosts.perform("kill n1")
    hosts.perform("start n1")
    hosts.until("n1", "test -s /mnt/status")
    check_spared(int(hosts.must("n1", "cat /mnt/status")), "an agent that crashes during the wait")

    hosts.must("n1", hook("n2"))
    hosts.must("n1", hook("--help"))  # It is taken for the name of a removed host, and not for an option.
    check_equal(fenced(hosts), ["n1 fences --help", "n1 fences n2"], "the calls after a timeout")

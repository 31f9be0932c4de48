"""`muster ring owners -`, which reads its keys from a pipe."""
import json
import subprocess

from harness.agents import BINARIES, ENVIRONMENT
from harness.cases import case
from harness.enrolment import succeeds
from harness.waiting import check_equal, wait_until

KEYS = [f"key:{number}" for number in range(50)]


def start_three(run):
    cluster = run.cluster()
    config = '[[ring]]\nname = "flat"\nalgorithm = "rendezvous"\nreplicas = 2\n'
    first = cluster.add("muster", config=config, tags={"zone": "a", "weight": "2"}).start()
    rest = [cluster.add("muster", tags={"zone": zone}).start(first) for zone in "ab"]
    for ring in "default", "flat":
        wait_until(lambda: len(first.json("ring", "show", f"--ring={ring}")["members"]) == 3, 30, "three members")
    return first, *rest


@case(budget=90, needs="muster")
def piped_keys_have_the_owners_that_the_agent_gives_them(run):
    agent, *_ = start_three(run)
    for options in "", "--ring=flat", "-n 2 --distinct-zones", "-n 9 --addresses", "--addresses --json":
        command = "ring", "owners", *options.split()
        check_equal(succeeds(agent, *command, "-", input="\n\n".join(KEYS)).stdout,
                    succeeds(agent, *command, *KEYS).stdout, f"the owners with {options!r}")


@case(budget=90, needs="muster")
def each_piped_key_is_answered_at_once_and_from_the_first_ring(run):
    agent, leaving, _ = start_three(run)
    with subprocess.Popen([BINARIES["muster"], f"--api={agent.socket}", "--json", "ring", "owners", "-"], text=True,
                          stdin=subprocess.PIPE, stdout=subprocess.PIPE, env=ENVIRONMENT) as lookup:
        def owners_of(key):
            print(key, file=lookup.stdin, flush=True)
            return json.loads(lookup.stdout.readline())

        before = [owners_of(key) for key in KEYS]
        leaving.terminate()
        wait_until(lambda: len(agent.json("ring", "show")["members"]) == 2, 30, "the change of the ring")
        check_equal([owners_of(key) for key in KEYS], before, "the owners after the change")
    check_equal(lookup.returncode, 0, "the exit code")

"""Commands that read standard input, with a pseudo-terminal in place of a pipe."""
import os
import pty

from harness.agents import BINARIES, run_in
from harness.cases import case
from harness.enrolment import Admin, form_enrolled, identity_of, succeeds
from harness.waiting import check, check_equal

CTRL_D = "\x04"


def typed(keys: str, *command: str, code: int = 0) -> str:
    """Types `keys` to a command and returns its output. A command that waits for more times out."""
    keyboard, terminal = pty.openpty()
    try:
        os.write(keyboard, keys.encode())
        done = run_in(None, *command, stdin=terminal, timeout=40)
    finally:
        os.close(keyboard)
        os.close(terminal)
    check_equal(done.returncode, code, f"the exit code of {command}: {done.stderr}")
    return done.stdout


def pasted(text: str, agent, *arguments: str) -> str:
    return typed(text + CTRL_D, BINARIES["muster"], f"--api={agent.socket}", *arguments)


@case(budget=60, needs="muster")
def one_ctrl_d_ends_an_invitation_and_an_admin_key(run):
    cluster = run.cluster()
    first, second = (cluster.add("muster", data=True) for _ in range(2))
    admin = Admin(first)
    first.start()
    invitation = pasted(admin.key.read_text(), first, "invite", second.name, "--admin-key=-")
    pasted(invitation, second, "enrol", f"--identity={identity_of(second)}")
    check_equal(identity_of(second).read_text(), invitation, "the identity")


@case(budget=60, needs="muster")
def one_ctrl_d_ends_the_input_for_a_dash(run):
    old_key, new_key = (run_in(None, BINARIES["muster"], "keygen").stdout.strip('[]"\n') for _ in range(2))
    agent = run.cluster().add("muster", data=True, config=f'encrypt_key = "{old_key}"\n').start()
    for store, verb in (("kv", "put"), ("data", "set")):
        pasted("one\ntwo\n", agent, store, verb, "k", "-")
        check_equal(succeeds(agent, store, "get", "k").stdout, "one\ntwo\n", f"the value in {store}")
    check_equal(pasted("a\nb\n", agent, "ring", "owners", "-"), f"a: {agent.name}\nb: {agent.name}\n", "the owners")
    check_equal(pasted("{{#members}}{{name}}{{/members}}\n", agent, "render", "-"), f"{agent.name}\n", "the text")
    pasted("v1\n", agent, "event", "deploy", "-")
    pasted("v1\n", agent, "query", "load", "-", "--timeout=1s")
    for verb, key in (("install", new_key), ("use", new_key), ("remove", old_key)):
        pasted(f"{key}\n", agent, "keys", verb, "-")


@case(budget=60, needs="muster")
def one_ctrl_d_ends_a_configuration(run):
    for text, arguments, expected in (('node = "n1"', ("--config=-", "--ephemeral", "--validate"), "is valid"),
                                      ('{"node_name": "n1"}', ("import-serf", "-"), '"n1"'),
                                      ('{"service": {"name": "web", "port": 80}}', ("import-consul", "-"), '"web"')):
        output = typed(f"{text}\n{CTRL_D}", BINARIES["musterd"], *arguments)
        check(expected in output, f"the output of {arguments}: {output}")


@case(budget=120, needs="muster")
def enter_or_ctrl_d_answers_the_question_of_evict(run):
    cluster = run.cluster()
    first, second = (cluster.add("muster", data=True, extra=["--voter", "--expect=2"]) for _ in range(2))
    admin = form_enrolled([first, second])
    succeeds(first, "wait", "--leader", "--timeout=60s")
    evict = (BINARIES["muster"], f"--api={first.socket}", "evict", second.name, f"--admin-key={admin.key}")
    for refusal in ("\n", "n\n", CTRL_D):
        typed(refusal, *evict, code=1)
    typed("y\n", *evict)

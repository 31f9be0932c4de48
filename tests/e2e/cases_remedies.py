"""The commands that messages suggest exist, and fit the situation."""
import functools
import pathlib
import re

from cases_hook_findings import doctor_with
from cases_hosts import new_agents
from harness.agents import BINARIES, ROOT, run_in
from harness.cases import case
from harness.enrolment import form_enrolled, succeeds
from harness.waiting import check, check_equal

SUGGESTION = re.compile(r"(?:[`'(]|\b(?:[Rr]un|[Ss]ee|with|use) )muster ((?:[a-z][a-z-]*\b ?){1,2})([^`'\n;,.)]*)")


def messages():
    """Yields each string literal of the product, with adjacent ones joined."""
    for folder in ("agent", "cli", "daemon"):
        for path in pathlib.Path(ROOT, folder).rglob("*.cpp"):
            joined = re.sub(r'"\s*\n\s*"', "", path.read_text())
            yield from re.findall(r'"((?:[^"\\\n]|\\.)*)"', re.sub(r"(?m)^\s*//.*", "", joined))


@functools.cache
def help_of(*words):
    done = run_in(None, BINARIES["muster"], "help", *words)
    return done.stdout if done.returncode == 0 else None


@case(needs="muster")
def suggested_commands_and_their_options_exist(run):
    suggestions = {match for text in messages() for match in SUGGESTION.findall(text.replace("\\n", "\n"))}
    check(len(suggestions) > 50, f"only {len(suggestions)} suggestions were found")
    unknown = []
    for command, rest in sorted(suggestions):
        words = command.split()
        text = help_of(*words) or help_of(words[0])
        options = re.findall(r"--[a-z-]+", rest.partition("muster ")[0].partition(" or ")[0])
        if not text or any(option not in text + help_of() for option in options):
            unknown.append(command + rest)
    check_equal(unknown, [], "the suggestions that the help lacks")


@case(budget=120, needs="muster")
def doctor_has_one_remedy_for_a_crashed_host_and_quotes_its_name(run):
    cluster = run.cluster()
    first, second = new_agents(cluster, 2, rpc=False)
    crashed = cluster.add("muster", "web;1", data=True, rpc=False)
    form_enrolled([first, second, crashed])
    crashed.kill()
    succeeds(first, "wait", f"--member={crashed.name}=failed", "--timeout=60s")
    for flags in (), ("--all",):
        text = doctor_with(first, "(failed at", *flags).stdout
        check_equal(re.findall(r"muster (?:evict|force-leave) \S+", text), [r"muster evict $'web\x3b1'"], text)


@case(needs="muster")
def a_join_between_an_invited_host_and_one_without_a_key_names_the_invitation(run):
    invited, stranger = new_agents(run.cluster(), 2, rpc=False)
    form_enrolled([invited])
    stranger.start()
    for agent, seed in (stranger, invited), (invited, stranger):
        error = succeeds(agent, "join", seed.ip, code=1).stderr
        check("invite and enrol" in error and "keyring" in error, error)

"""Every command and option that a message suggests exists."""
import functools
import pathlib
import re

from harness.agents import BINARIES, ROOT, run_in
from harness.cases import case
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

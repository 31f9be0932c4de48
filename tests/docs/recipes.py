"""Support for the cases_*.py files, which test the manual's recipes while something else is broken."""
import dataclasses
import os
import pathlib
import re
from collections.abc import Callable

import documents
from harness.agents import ROOT

SCENES = []


@dataclasses.dataclass
class Call(documents.Step):
    function: Callable = None


def scene(place):
    """Registers a function as a scene. It is called with the hosts that the directive `place` creates."""
    def register(function):
        code = function.__code__
        steps = [documents.Step(code.co_firstlineno, "verb", place),
                 Call(code.co_firstlineno, "call", function.__name__, function=function)]
        SCENES.append(documents.Scene(f"{os.path.relpath(code.co_filename, ROOT)}:{function.__name__}", steps))
        return function
    return register


def text_after(page, heading):
    text = pathlib.Path(ROOT, "docs", page).read_text()
    return re.split(rf"(?m)^#+ {re.escape(heading)}$", text)[1]


def block(page, heading, word=""):
    """Returns the page's first code block after the heading that contains `word`."""
    return next(each for each in re.findall(r"(?ms)^```.*?\n(.*?)^```", text_after(page, heading)) if word in each)


def alert_hook(name):
    """Returns a hook from docs/examples/alerts, without the file's opening comment."""
    return re.sub(r"\A(#.*\n)+\n", "", pathlib.Path(ROOT, "docs/examples/alerts", f"{name}.toml").read_text())


def impatient(text):
    """Shortens the timeouts of a block that is expected to time out."""
    return re.sub(r"--retry \d+", "--retry 1", re.sub(r"--timeout \w+", "--timeout 2s", text))


def paste(hosts, name, text):
    """Runs a block as a user's shell does, which continues after a failure. Returns the exit code and the output."""
    return hosts.run(name, f"set +e +o pipefail\n{text}")

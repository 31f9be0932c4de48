"""Variables and input of commands run by Serf-style handlers, [[hook]] tables, `muster watch` and `muster run`."""
import os
import pathlib
import re

from harness.agents import BINARIES
from harness.cases import Run

from .items import ANY, Surface
from .programs import FOREIGN_CURSOR, Background, json_lines, write_file
from .scenario import Scenario

# Saves the environment, standard input and descriptor 3 of one call in files named CALLER.PID.*.
RECORDER = """#!/bin/sh
call=$(dirname "$0")/calls/$1.$$
cat >"$call.stdin"
[ "$1" != hook-fd3 ] || cat <&3 >"$call.fd3"
env -0 >"$call.env"
: >"$call.done"
"""
HOOKS = """
[[hook]]
name = "hook"
on = "all"
run = ["{recorder}", "hook"]
[[hook]]
name = "hook-fd3"
on = "start"
json = "fd3"
run = ["{recorder}", "hook-fd3"]
[[hook]]
name = "hook-json"
on = ["start", "user", "conflict", "member-join", "member-leave", "member-failed", "member-update", "member-reap",
      "member-suspect", "member-cleared", "leader-acquired", "leader-lost", "new-leader", "quorum-lost",
      "quorum-regained", "members-missing", "members-back", "ring-changed"]
json = "stdin"
run = ["{recorder}", "hook-json"]
[[hook]]
name = "hook-overflow"
on = "user:flood,gap"
queue = 1
shell = "until [ -e {recorder}.go ]; do sleep 0.1; done; {recorder} hook-overflow"
"""
JSON_INPUTS = {"hook-json": ".stdin", "hook-fd3": ".fd3"}
FORMS = {ANY: "", "fingerprint": "[0-9a-f]{16}", "integer": r"\d+", "time": r"\d{4}-\d\d-\d\dT[\d:.]+Z",
         "address": r"[\d.]+", "address:port": r"[\d.]+:\d+", "tags": r"[^=,]+=[^,]*(,[^=,]+=[^,]*)*"}
# Whether these are set depends on whether a leader is known when the hook starts, so they are not listed per event.
LEADER_VARIABLES = ("MUSTER_LEADER", "MUSTER_TERM")


def form(text: str) -> str:
    return next((name for name, pattern in FORMS.items() if re.fullmatch(pattern, text)), "string")


def read(path: pathlib.Path) -> str:
    return path.read_text(encoding="utf-8", errors="replace")


def add_call(surface: Surface, done: pathlib.Path) -> None:
    caller = done.name.partition(".")[0]
    if caller in JSON_INPUTS:
        for record in json_lines(read(done.with_suffix(JSON_INPUTS[caller]))):
            surface.add_value(f"{caller}: ", record)
        return
    variables = dict(entry.split("=", 1) for entry in read(done.with_suffix(".env")).split("\0") if entry)
    event = variables.get("MUSTER_EVENT", "")
    name = f"{caller}<{event}>" if event else caller
    for key, value in variables.items():
        if key.startswith(("MUSTER_", "SERF_")) and (not key.startswith("SERF_TAG_") or key == "SERF_TAG_ROLE"):
            kind = {"MUSTER_VERSION": "string", "SERF_EVENT": value}.get(key, form(value))
            surface.add(f"{caller if key in LEADER_VARIABLES else name} ${key}", kind)
    stdin = read(done.with_suffix(".stdin"))
    if event in ("user", "query"):
        if stdin in ("payload\n", "x\n"):
            surface.add(f"{name} stdin", "payload and newline")
        return
    for line in stdin.splitlines():
        for column, value in enumerate(line.split("\t"), 1):
            surface.add(f"{name} stdin column {column}", form(value))


def make_recorder(run: Run) -> tuple[str, pathlib.Path]:
    """Returns the path of the recorder, and the folder in which it saves its calls."""
    calls = pathlib.Path(run.directory, "calls")
    calls.mkdir()
    recorder = write_file(run, "recorder", RECORDER)
    os.chmod(recorder, 0o700)
    return recorder, calls


def collect(run: Run, surface: Surface) -> None:
    recorder, calls = make_recorder(run)
    scenario = Scenario(run, f'event_handler = ["{recorder} serf-handler"]\n', HOOKS.format(recorder=recorder))

    def was_called(caller: str, variable: str) -> bool:
        return any(variable in read(done.with_suffix(".env")).split("\0") for done in calls.glob(f"{caller}.*.done"))

    def wait_for_call(caller: str, variable: str) -> None:
        scenario.wait(lambda: was_called(caller, variable), f"a call of {caller} with {variable}")

    def query_is_recorded() -> bool:
        scenario.ask("query", "load", "x", "--timeout=300ms")  # A hook that misses the deadline is killed.
        return all(was_called(caller, "MUSTER_EVENT=query") for caller in ("serf-handler", "hook"))

    for stage in scenario.stages():
        if stage == "recovered":
            break
        if stage == "healthy":
            scenario.wait(query_is_recorded, "a call of each hook for a query")
    for _ in range(3):
        scenario.retry("event", "flood", "payload")
    scenario.wait(lambda: scenario.ask("hooks", "status", "hook-overflow")[0]["lost"], "a full hook queue")
    write_file(run, "recorder.go", "")
    wait_for_call("hook-overflow", "MUSTER_EVENT=resync")
    scenario.retry("event", "last", "payload")
    scenario.wait_for_event("user")

    Background(run, BINARIES["muster"], f"--api={scenario.a.socket}", "watch",
               f"--cursor={write_file(run, 'cursor', FOREIGN_CURSOR)}", "--", recorder, "watch")
    wait_for_call("watch", "MUSTER_USER_EVENT=last")
    scenario.retry("run", "--as-leader", "--no-wait", "--", "sh", "-c", f"{recorder} run </dev/null")
    for done in calls.glob("*.done"):
        add_call(surface, done)

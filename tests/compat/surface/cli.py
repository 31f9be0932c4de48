"""Exit codes of the muster commands and the fields that they print with --format json."""
import itertools
import time
from typing import Any

from harness.agents import BINARIES, MusterAgent
from harness.cases import Run
from harness.waiting import wait_until

from .items import Surface
from .programs import COMMAND_LIMIT, DEADLINE, FOREIGN_CURSOR, KEY, OTHER_KEY, Background, json_lines, write_file
from .scenario import NOT_UTF8, Scenario

GROUPS = ("data", "drain", "hooks", "jobs", "keys", "kv", "leader", "ring", "service", "tags", "voters")
# Commands that run in every stage after the first.
READS = ("leader", "voters list", "info", "doctor", "ring show", "ring show --ring=slow", "hooks list",
         "hooks status")


class Cli:
    def __init__(self, scenario: Scenario, surface: Surface) -> None:
        self.scenario, self.surface = scenario, surface

    def add_output(self, line: str, output: str) -> list[Any]:
        """Adds the JSON output under the name of the command, without its arguments."""
        words = line.split()
        name = " ".join(itertools.takewhile(lambda word: word[0] != "-", words[:2 if words[0] in GROUPS else 1]))
        records = json_lines(output)
        for record in records:
            self.surface.add_value(f"{name}{' --dead' if '--dead' in words else ''}: ", record)
        return records

    def read(self, line: str) -> list[Any]:
        return self.add_output(line, self.scenario.a.cli("--format=json", *line.split(), timeout=COMMAND_LIMIT).stdout)

    def run(self, line: str, when: str = "", until: int | None = None, agent: MusterAgent | None = None,
            **values: object) -> list[Any]:
        """Adds the output and exit code of a command. `values` fill the {placeholders} in `line`.

        With `until`, the command is repeated until it exits with that code. Use this where an election or a query
        timeout on a busy machine can change the result.
        """
        deadline = time.monotonic() + DEADLINE / 3
        for attempt in itertools.count():
            words = line.format(attempt=attempt, **values).split()
            done = (agent or self.scenario.a).cli("--format=json", *words, timeout=COMMAND_LIMIT)
            if until in (None, done.returncode) or time.monotonic() > deadline:
                break
            if agent is None or until != 0:     # the other commands are meant for `b` as the leader
                self.scenario.return_leadership()
            time.sleep(0.1)
        self.surface.add(f"exit code of {line}{when and f' ({when})'}", done.returncode)
        return self.add_output(line, done.stdout)

    def follow(self, line: str, lines: int = 1) -> None:
        """Adds the first lines that a streaming command prints."""
        child = Background(self.scenario.run, BINARIES["muster"], f"--api={self.scenario.a.socket}", "--format=json",
                           *line.split())
        self.scenario.wait(lambda: child.output().count("\n") >= lines, f"output of `muster {line}`")
        child.close()
        self.add_output(line, child.output())

    def add_null(self, line: str, field: str, when: str) -> None:
        """Adds a field that is documented to be null in this state."""
        for record in self.read(line):
            self.surface.add(f"{line}: .{field} ({when})", "null" if record.get(field, "") is None else "not null")


def alone(cli: Cli) -> None:
    for line in ("version", "keygen", "config", "drain status", "drain on --for=1h", "drain on",
                 "ring export", "explain unknown", "force-leave unknown", "hooks test answer", "hooks test failing",
                 "hooks replay failing 9999", "hooks drop failing 9999", "wait --members=9 --timeout=10ms",
                 "leader --wait --timeout=10ms", "run --as-leader --no-wait -- true", "leader resign",
                 "release unknown"):
        cli.run(line, "alone")
    cli.run("ring owners key", "drained", until=4)
    cli.add_null("drain status", "until", "drained without a limit")
    cli.run("drain on --for=1h")
    cli.run("drain status", "drained")
    cli.run("drain off")
    cli.run("keygen --keyring={path}", path=f"{cli.scenario.run.directory}/new.keyring")
    cli.run("members", "no agent", agent=cli.scenario.b)


def rotate_keys(cli: Cli) -> bool:
    done = cli.scenario.a.cli("--format=json", "keys", "rotate", "--show", timeout=COMMAND_LIMIT)
    if done.returncode != 0:
        cli.read("keys rotate --resume")
    cli.add_output("keys rotate", done.stdout)
    return bool(done.returncode == 0)


def healthy(cli: Cli) -> None:
    scenario = cli.scenario
    for line in ("members", "members --at={newest}", "ring show --at={newest}", "ring diff --at=1",
                 "ring diff --without=b", "ring diff --with=new:1", "ring export", "ring owners key {binary}", "rtt b",
                 "tags set key=value", "tags delete key", "event name payload", "hooks list --dead", "join {b}",
                 "hooks replay failing --all"):
        cli.run(line, newest=scenario.ask("history")[-1]["seq"], binary=NOT_UTF8, b=scenario.b.ip)
    cli.run("join {unused}", unused=scenario.cluster.address())
    cli.run("join {b} {unused}", b=scenario.b.ip, unused=scenario.cluster.address())
    scenario.wait_for_event("user")
    cli.run("hooks drop failing {seq}", seq=scenario.add_dead_letter())
    scenario.wait(lambda: any(line.get("type") == "response" for line in cli.run("query load --timeout=300ms")),
                  "a query response")
    for line in ("wait --members=3 --timeout=5s", "trace", "reachability", "ring status", "keys list", "keys status",
                 "leader", "leader --am-i", "voters list", "voters target 2", "run --as-leader --no-wait -- true"):
        cli.run(line, until=0)
    for line in ("keys install {other}", "keys use {other}", "keys use {first}", "keys remove {other}"):
        cli.run(line, until=0, first=KEY, other=OTHER_KEY)
    cli.run("keys remove {primary}", until=1, primary=KEY)
    wait_until(lambda: rotate_keys(cli), COMMAND_LIMIT, "an uninterrupted key rotation")
    cli.run("ring status --ring=slow", "rings differ")
    cli.run("run --as-leader --no-wait -- false", until=1)
    cli.run("leader --am-i", "follower", until=4, agent=scenario.b)
    cli.run("voters target 2", "follower", until=4, agent=scenario.b)
    cli.run("leader transfer b", until=0)
    cli.run("leader transfer a", until=0, agent=scenario.b)
    # Changes of the voters are 10 s apart. On success these commands print the same fields as `voters target`.
    for line in ("voters add unknown", "voters remove unknown", "voters replace b unknown"):
        cli.run(line, until=1)


def suspect(cli: Cli) -> None:
    for line, code in (("reachability", 4), ("keys list", 3), ("keys status", 4)):
        cli.run(line, "a member is silent", until=code)


def failed(cli: Cli) -> None:
    cli.run("explain peer")
    cli.run("doctor", "name conflict")


def no_quorum(cli: Cli) -> None:
    for line in ("leader", "leader check-token 9999", "trace --timeout=200ms", "ring status --timeout=200ms"):
        cli.run(line, "no quorum, a member is silent")
    cli.add_null("leader", "leader", "no quorum")


def recovered(cli: Cli) -> None:
    scenario = cli.scenario
    cli.add_output("voters recover", scenario.recovery)
    history = cli.run("history")
    cli.follow("watch --from=0", len(history))
    cli.follow(f"watch --cursor={write_file(scenario.run, 'cursor', FOREIGN_CURSOR)}")
    for line in ("history --follow", "members --watch", "monitor"):
        cli.follow(line)
    cli.run("leader check-token {current}", until=0, current=scenario.ask("leader")[0]["term"])
    cli.run("leader check-token 1", "old token", until=4)
    cli.run("run --as-leader --no-wait --once=key{attempt} -- true", "new key", until=0)
    cli.run("run --as-leader --no-wait --once=key0 -- true", "used key", until=4)
    cli.run("ring status --ring=slow --timeout=200ms", "pending change")
    cli.run("force-leave --prune b")
    scenario.append_config('[[hook]]\nname = "new"\non = "user"\nshell = "true"\n[journal]\nkeep = "1h"\n')
    cli.run("reload")


def two_clusters(cli: Cli) -> None:
    cli.run("leader resign", until=0)
    cli.run("leader reset --force", until=0)
    cli.run("leave")


STAGES = {"alone": alone, "healthy": healthy, "suspect": suspect, "failed": failed, "no quorum": no_quorum,
          "recovered": recovered, "two clusters": two_clusters}


def collect(run: Run, surface: Surface) -> None:
    cli = Cli(Scenario(run), surface)
    for stage in cli.scenario.stages():
        for line in READS if stage != "alone" else ():
            cli.read(line)
        for member in cli.read("members")[0].get("members", []):
            surface.add(f"members: .members[].status = {member.get('status')}", "value")
        if stage in STAGES:
            STAGES[stage](cli)

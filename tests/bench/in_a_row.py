#!/usr/bin/env python3
"""Times each command that changes something ten times in a row, through the CLI and through HTTP.

    tests/bench/in_a_row.py [--only REGEX] [AGENTS...]      (default: 5 50)

Prints the slowest first. A command that waits on a timer shows a median far above its first run. Where another host can
see the change, the time lasts until it does. A slow command is repeated for only 12 s. Needs root.
"""
import argparse
import base64
import contextlib
import dataclasses
import http.client
import itertools
import json
import os
import re
import socket
import statistics
import sys
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "interop"))

from compare.consul_api import TOKEN, keep_in_memory, receive, register, send  # noqa: E402
from compare.fleet import Fleet  # noqa: E402
from harness.cases import output_of  # noqa: E402
from harness.enrolment import Admin, data_of, succeeds  # noqa: E402
from harness.services import call, provide  # noqa: E402
from harness.waiting import check, wait_until  # noqa: E402
from idle import encrypt  # noqa: E402

RUNS, BUDGET_SECONDS, REST_SECONDS, VOTERS = 10, 12, 1, 3
CONFIG = f'consul_token = "{TOKEN}"\n' + provide("web", 80, check="ttl", ttl="1h") + """
[[hook]]
name = "fails"
on = "user:fail"
shell = "grep -q pass"
retries = 0

[[hook]]
name = "answers"
on = "query:ping"
shell = "true"
"""
NUMBERS = itertools.count(1)

Step = Callable[[int], Any]  # gets a number that no other run has, and that rises by one


@dataclasses.dataclass(frozen=True)
class Command:
    name: str
    cli: Step | None = None
    http: Step | None = None
    before: Step | None = None  # not timed
    seen: Step | None = None    # returns true once another host has the change


def post(agent: Any, command: str, **fields: Any) -> Any:
    with contextlib.closing(http.client.HTTPConnection("localhost")) as connection:
        connection.sock = socket.socket(socket.AF_UNIX)
        connection.sock.connect(agent.socket)
        connection.sock.settimeout(60)
        connection.request("POST", f"/v1/commands/{command}", json.dumps(fields))
        response = connection.getresponse()
        body = response.read()
    check(response.status == 200, f"{command}: {response.status} {body!r}")
    return json.loads(body)


def member_commands(agents: list[Any]) -> Iterator[Command]:
    other, here = agents[-2:]

    def record() -> Any:
        return call(other, "members-filtered", Name=here.name)["Members"][0]

    def has_data(number: int) -> bool:
        return f'"{number}"' in json.dumps(call(other, "data", Member=here.name, Key="key"))

    def has_setting(number: int) -> bool:
        return bool(call(other, "kv-get", Key="key")["Value"] == str(number))

    yield Command("tags set", lambda n: succeeds(here, "tags", "set", f"n={n}"),
                  lambda n: post(here, "tags", Tags={"n": str(n)}), seen=lambda n: record()["Tags"].get("n") == str(n))
    yield Command("drain", lambda n: succeeds(here, "drain", "on" if n % 2 else "off"),
                  lambda n: post(here, "drain", On=bool(n % 2)), seen=lambda n: record()["Drained"] == bool(n % 2))
    succeeds(here, "drain", "off")
    yield Command("data set", lambda n: succeeds(here, "data", "set", "key", str(n)),
                  lambda n: post(here, "data-set", Key="key", Value=str(n)), seen=has_data)
    yield Command("data remove", lambda n: succeeds(here, "data", "remove", "key"),
                  lambda n: post(here, "data-delete", Key="key"), lambda n: post(here, "data-set", Key="key", Value=""))
    yield Command("kv put", lambda n: succeeds(here, "kv", "put", "key", str(n)),
                  lambda n: post(here, "kv-put", Key="key", Value=str(n)), seen=has_setting)
    yield Command("kv put --wait", lambda n: succeeds(here, "kv", "put", "key", str(n), "--wait"),
                  lambda n: post(here, "kv-put", Key="key", Value=str(n), Wait="10s"))
    yield Command("kv remove --wait", lambda n: succeeds(here, "kv", "remove", "key", "--wait"),
                  lambda n: post(here, "kv-delete", Key="key", Wait="10s"))
    yield Command("event", lambda n: succeeds(here, "event", "deploy", str(n)),
                  lambda n: post(here, "event", Name="deploy", Payload=str(n)))
    yield Command("query", lambda n: succeeds(here, "query", "ping"))
    yield Command("join", lambda n: succeeds(here, "join", other.ip), lambda n: post(here, "join", Existing=[other.ip]))
    yield Command("release", lambda n: succeeds(here, "release"), lambda n: post(here, "release-hold", Node=here.name))
    yield Command("reload", lambda n: succeeds(here, "reload"), lambda n: post(here, "reload"))
    yield Command("backup", lambda n: succeeds(here, "backup", f"{here.directory}/backup"))
    yield Command("trace", lambda n: succeeds(here, "trace"))


def service_commands(agents: list[Any]) -> Iterator[Command]:
    other, here = agents[-2:]

    def instance() -> Any:
        return next(each for each in call(other, "services", Name="web")["Instances"] if each["Member"] == here.name)

    def is_up_if_odd(number: int) -> bool:
        return (not instance()["Reason"]) == bool(number % 2)

    yield Command("service pass, fail", lambda n: succeeds(here, "service", "pass" if n % 2 else "fail", "web"),
                  lambda n: post(here, "service-report", Name="web", Up=bool(n % 2)), seen=is_up_if_odd)
    succeeds(here, "service", "pass", "web")
    yield Command("service drain", lambda n: succeeds(here, "service", "drain", "off" if n % 2 else "on", "web"),
                  lambda n: post(here, "service-drain", Name="web", Undo=bool(n % 2)), seen=is_up_if_odd)
    yield Command("service tags", lambda n: succeeds(here, "service", "tags", "web", "--reset", f"--add=t{n}"),
                  lambda n: post(here, "service-tags", Name="web", Reset=True, Add=[f"t{n}"]),
                  seen=lambda n: f'"t{n}"' in json.dumps(instance()))
    yield Command("service run", lambda n: succeeds(here, "service", "run", "job", "--port=81", "--", "true"))

    def is_listed(number: int) -> bool:
        return any(each["Service"]["ID"] == f"api-{number}" for each in receive(send(other, "health/service/api"))[1])

    yield Command("Consul's deregister", http=lambda n: receive(send(here, f"agent/service/deregister/api-{n}", 1)),
                  before=lambda n: receive(register(here, "api", n)), seen=lambda n: not is_listed(n))
    yield Command("Consul's register", http=lambda n: receive(register(here, "api", n)), seen=is_listed)


def hook_commands(agents: list[Any]) -> Iterator[Command]:
    here = agents[-1]
    letters: dict[int, int] = {}

    def make_dead_letter(number: int) -> None:
        after = post(here, "history", Limit=1)["Newest"]
        for payload in ("pass", str(number)):  # Several failures in a row would pause the hook.
            post(here, "event", Name="fail", Payload=payload, Coalesce=False)
        letters[number] = wait_until(lambda: post(here, "hooks-dead", From=after + 1)["Letters"], 30, "a dead letter",
                                     every=0.002)[0]["Seq"]

    yield Command("hooks test", lambda n: succeeds(here, "hooks", "test", "answers"),
                  lambda n: post(here, "hooks-test", Hook="answers"))
    yield Command("hooks remove", lambda n: succeeds(here, "hooks", "remove", "fails", str(letters[n])),
                  lambda n: post(here, "hooks-drop", Hook="fails", Seqs=[letters[n]]), make_dead_letter)
    yield Command("hooks replay", lambda n: succeeds(here, "hooks", "replay", "fails", str(letters[n])),
                  lambda n: post(here, "hooks-replay", Hook="fails", Seqs=[letters[n]]), make_dead_letter)


def voter_commands(agents: list[Any]) -> Iterator[Command]:
    here, voters = agents[-1], agents[:VOTERS]

    def leader() -> Any:
        return wait_until(lambda: next((each for each in voters if call(each, "leader")["Self"]), None), 60, "a leader",
                          every=0.002)

    def successor() -> Any:
        return voters[(voters.index(leader()) + 1) % VOTERS].name

    def claim(number: int) -> None:
        post(here, "job-claim", Name=f"job{number}", ID=number, Every="1h", Start=int(time.time()) // 3600 * 3600)

    def hold(number: int) -> None:
        post(here, "lock-hold", Name=f"lock{number}", ID=number, Ttl="2s")

    def keep(number: int) -> None:
        succeeds(here, "lock", f"kept{number}", "--keep", "--", "true")

    succeeds(here, "lock", "first", "--", "true")
    yield Command("lock", lambda n: succeeds(here, "lock", "work", "--", "true"), hold)
    yield Command("lock-release", http=lambda n: post(here, "lock-release", Name=f"lock{n}", ID=n), before=hold)
    yield Command("revoke --no-wait", lambda n: succeeds(here, "revoke", f"lock{n}", "--no-wait"), before=hold)
    yield Command("unlock", lambda n: succeeds(here, "unlock", f"kept{n}"),
                  lambda n: post(here, "lock-unkeep", Name=f"kept{n}"), keep)
    yield Command("lock --keep", lambda n: succeeds(here, "lock", "kept", "--keep", "--", "true"),
                  before=lambda n: succeeds(here, "unlock", "kept"))
    yield Command("once", lambda n: succeeds(here, "once", f"job{n}", "--every=1h", "--", "true"), claim)
    yield Command("jobs remove", lambda n: succeeds(here, "jobs", "remove", f"job{n}"), before=claim)
    yield Command("run", lambda n: succeeds(leader(), "run", "--as-leader", "--hold-off=0s", "--", "true"))
    yield Command("leader transfer", lambda n: succeeds(leader(), "leader", "transfer", successor()),
                  lambda n: post(leader(), "leader-transfer", Node=successor()))
    yield Command("leader resign", lambda n: succeeds(leader(), "leader", "resign", "--hold-off=0s"),
                  lambda n: post(leader(), "leader-resign", HoldOff="0s"), lambda n: leader())
    yield Command("voters lease", lambda n: succeeds(leader(), "voters", "lease", f"{2 + n % 2}s"))


def host_commands(agents: list[Any], admin: Admin) -> Iterator[Command]:
    first, here = agents[0], agents[-1]

    def start(number: int) -> None:
        if here.status == "left":
            here.wait_ended(30)
            here.start()
        succeeds(here, "wait", f"--members={len(agents)}", "--timeout=60s")
        here.status = "left"

    def leave(number: int) -> None:
        start(number)
        succeeds(here, "leave")
        succeeds(first, "wait", f"--member={here.name}=left", "--timeout=60s")

    yield Command("invite", lambda n: admin.invite(first, f"host{n}"))
    yield Command("invite, then hosts", lambda n: succeeds(first, "hosts"),
                  before=lambda n: admin.invite(first, f"host{n}"))
    yield Command("evict", lambda n: first.cli("evict", f"host{n}", "--yes", f"--admin-key={admin.key}", timeout=90),
                  before=lambda n: admin.invite(first, f"host{n}"))
    yield Command("leave", lambda n: succeeds(here, "leave"), lambda n: post(here, "leave"), start)
    yield Command("force-leave --prune", lambda n: succeeds(first, "force-leave", "--prune", here.name),
                  lambda n: post(first, "force-leave", Node=here.name, Prune=True), leave)


def keyring_commands(agents: list[Any]) -> Iterator[Command]:
    here = agents[-1]

    def key(number: int) -> str:
        return base64.b64encode(b"%032d" % number).decode()

    def install(number: int) -> None:
        post(here, "install-key", Key=key(number))

    yield Command("keys remove", lambda n: succeeds(here, "keys", "remove", key(n)),
                  lambda n: post(here, "remove-key", Key=key(n)), install)
    yield Command("keys rotate", lambda n: succeeds(here, "keys", "rotate"))
    yield Command("keys install", lambda n: succeeds(here, "keys", "install", key(n % 5)), lambda n: install(n % 5))
    yield Command("keys use", lambda n: succeeds(here, "keys", "use", key(n % 5)),
                  lambda n: post(here, "use-key", Key=key(n % 5)), lambda n: install(n % 5))


def commands(count: int) -> Iterator[Command]:
    """Starts an invited cluster, and then one with a shared keyring."""
    with Fleet("muster", count, config=CONFIG, data=True) as fleet, contextlib.ExitStack() as stack:
        first, *others = agents = fleet.agents
        for number, agent in enumerate(agents):
            os.chmod(agent.config, 0o600)
            keep_in_memory(stack, data_of(agent))
            agent.extra.append(f"--consul-addr={agent.ip}")
            agent.extra += ["--voter", f"--expect={VOTERS}"] if number < VOTERS else []
        admin = Admin(first)
        first.start()
        for agent in others:
            admin.enrol(first, agent).start()
        succeeds(others[-1], "wait", f"--members={count}", "--leader", "--timeout=60s")
        yield from member_commands(agents)
        yield from service_commands(agents)
        yield from hook_commands(agents)
        yield from voter_commands(agents)
        yield from host_commands(agents, admin)
    with Fleet("muster", count) as fleet:
        encrypt(fleet.agents)
        fleet.gather()
        yield from keyring_commands(fleet.agents)


def times_ms(command: Command, run: Step) -> list[float]:
    time.sleep(REST_SECONDS)
    times: list[float] = []
    while len(times) < RUNS and sum(times) < 1000 * BUDGET_SECONDS:
        number = next(NUMBERS)
        if command.before:
            command.before(number)
        start = time.monotonic()
        run(number)
        if seen := command.seen:
            wait_until(lambda: seen(number), 30, f"the result of {command.name}", every=0.0005)
        times.append(1000 * (time.monotonic() - start))
    return times


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--only", default="", metavar="REGEX", help="only the commands whose names match")
    parser.add_argument("sizes", nargs="*", type=int, default=[5, 50], metavar="AGENTS")
    options = parser.parse_args()
    if not os.environ.get("MUSTER_BENCH_INSIDE"):
        os.environ["MUSTER_BENCH_INSIDE"] = "1"
        os.execvp("unshare", ["unshare", "--net", "--mount", sys.executable, *sys.argv])
    output_of("ip", "link", "set", "lo", "up")
    rows = []
    for count in options.sizes:
        for command in commands(count):
            for interface, run in (("CLI", command.cli), ("HTTP", command.http)):
                if run and re.search(options.only, command.name):
                    times = times_ms(command, run)
                    median = statistics.median(times)
                    rows.append((median, f"{command.name:22} {interface:9} {count:6} {len(times):4} {times[0]:9.1f} "
                                         f"{median:9.1f} {max(times):9.1f}"))
                    print(rows[-1][1], file=sys.stderr, flush=True)
    print(f"{'command':22} interface agents runs  first ms median ms  worst ms")
    print(*(text for _, text in sorted(rows, reverse=True)), sep="\n")


if __name__ == "__main__":
    main()

"""Many agents of one kind, and what their logs tell: the cheapest way to learn from a hundred of them when they knew."""
import bisect
import re
import time

from harness import cases
from harness.cluster import Cluster
from harness.waiting import Expired
from idle import cpu_seconds, switches
from incidents import count_incidents

from .logs import Logs
from .traffic import as_agent

# What a log says of a member: (event, name).
# A serf that heard of a leave only after the member was gone calls it forced.
TOLD = {"serf": re.compile(rb"serf: EventMember(Join|Failed|Leave|Update)(?: \(forced\))?: (\S+)"),
        "muster": re.compile(rb" member (\S+) (joined|rejoined|failed|left|changed)")}
EVENTS = {b"Join": "alive", b"Failed": "failed", b"Leave": "left", b"Update": "changed",
          b"joined": "alive", b"rejoined": "alive"}
GATHERING = 0.002   # seconds between two looks at the logs, at least: a look at many lines is cheaper than many looks
PATIENCE = 0.05     # and at most, for what is not in a log


class Fleet:
    """Agents on loopback addresses with the same settings; "mixed": every other one is a serf. A context: all of them end
    with it."""

    def __init__(self, kind, count, profile="lan", **options):
        self.kind, self.options = kind, {"profile": profile, "log_level": "info", **options}
        self.directory, self._remove = cases.working_directory()
        self.cluster = Cluster("127.90.1", self.directory)
        self.agents = [self.add() for _ in range(count)]
        self.told = []          # (moment, observer, event, subject), as it was seen
        self._logs = Logs(self.directory)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.cluster.close()
        self._logs.close()
        self._remove()

    def add(self):
        kind = ("muster", "serf")[len(self.cluster.agents) % 2] if self.kind == "mixed" else self.kind
        return self.cluster.add(kind, **self.options)

    # ---- what the agents know ----

    def look(self, patience=0):
        """Reads what has come to the logs since; if nothing has, it waits so many seconds for it."""
        for moment, file, lines in self._logs.read(patience):
            observer, kind, _ = file.split(".")
            for found in TOLD[kind].finditer(lines):
                event, name = found.groups() if kind == "serf" else reversed(found.groups())
                self.told.append((moment, observer, EVENTS.get(event, event.decode()), name.decode()))

    def since(self, moment) -> list:
        """What was told from then on."""
        return self.told[bisect.bisect_left(self.told, (moment,)):]

    def until(self, condition, seconds, what):
        """Looks again and again until `condition()` is true; gives its value."""
        deadline = time.monotonic() + seconds
        while not (value := condition()):
            if time.monotonic() > deadline:
                raise Expired(f"{self.kind}: within {seconds} s never saw {what}")
            time.sleep(GATHERING)
            self.look(PATIENCE)
        return value

    def first(self, event, subject, since):
        """When each observer first said so: {observer: moment}."""
        moments = {}
        for moment, observer, what, name in self.since(since):
            if what == event and name == subject and observer != subject:
                moments.setdefault(observer, moment)
        return moments

    def until_all_say(self, event, subject, since, seconds=120):
        """When the first and the last of those that run said it."""
        running = {agent.name for agent in self.agents if agent.running} - {subject}
        moments = self.until(lambda: (found := self.first(event, subject, since)).keys() >= running and found, seconds,
                             f"all saying that {subject} is {event}")
        return min(moments.values()), max(moments.values())

    def until_none_is_missed(self, since, seconds):
        """When the last of those whom somebody has said to have failed since then was back with it."""
        missed, heard, last = set(), len(self.told) - len(self.since(since)), None

        def none():
            nonlocal heard, last
            new, heard = self.told[heard:], len(self.told)
            for moment, observer, event, name in new:
                if event == "failed":
                    missed.add((observer, name))
                elif event == "alive":
                    missed.discard((observer, name))
                    last = moment
            return not missed and last

        return self.until(none, seconds, "some failing, and all being back")

    def false_failures(self) -> int:
        """Returns the number of distinct failures that were reported of the agents that still run."""
        running = {agent.name for agent in self.agents if agent.running}
        return count_incidents((observer, name) for _, observer, event, name in self.told
                               if event == "failed" and name in running)

    # ---- what is done to them ----

    def gather(self, seconds=300):
        """Starts all at once, each joining the first. Gives when each but the first listed all, in seconds since its
        start, and when the last of all did, since the second was started."""
        first, *others = self.agents
        started = {}
        for number, agent in enumerate(self.agents):
            started[agent.name] = time.monotonic()
            with as_agent(number):
                agent.start(*([first] if agent is not first else []), wait=agent is first)
        known, names, heard = {}, {}, 0

        def complete():
            nonlocal heard
            new, heard = self.told[heard:], len(self.told)
            for moment, observer, event, name in new:
                if event == "alive":
                    names.setdefault(observer, set()).add(name)
                    if len(names[observer]) == len(self.agents):
                        known.setdefault(observer, moment)
            return len(known) == len(self.agents)

        self.until(complete, seconds, "all listing all")
        return ({agent.name: known[agent.name] - started[agent.name] for agent in others},
                max(known.values()) - started[others[0].name])

    def grow(self, group, seconds=300):
        """Starts `group` at a time, and the next ones when each of them counts all who run: their logs may leave out some
        of so much. Gives how long that took."""
        began, running = time.monotonic(), []
        for agent in self.agents:
            with as_agent(len(running)):
                agent.start(*running[:1], wait=not running)
            running.append(agent)
            if len(running) % group == 0 or agent is self.agents[-1]:
                behind = list(running)
                while behind:
                    if behind[-1].answers() and int(behind[-1].rpc.stats()["serf"]["members"]) == len(running):
                        behind.pop()
                    elif time.monotonic() - began > seconds:
                        raise Expired(f"{self.kind}: after {seconds} s {behind[-1].name} does not know {len(running)} members")
                    else:
                        time.sleep(PATIENCE)
        return time.monotonic() - began

    def settle(self):
        """All agree, by what they answer."""
        self.cluster.converge(deadline=300)
        for agent in self.agents:
            agent.close_rpc()

    # ---- what they cost ----

    def cpu(self) -> float:
        return sum(cpu_seconds(agent.process.pid) for agent in self.agents if agent.running)

    def wakes(self) -> int:
        return sum(switches(agent.process.pid) for agent in self.agents if agent.running)

"""The experiments: each runs one kind of agent once, and gives its figures by name (a number, or a list of samples).

What an experiment is told is `Scale`: the full form, or a short one that shows only what is far off.
"""
import dataclasses
import os
import threading
import time

from harness.agents import BINARIES
from harness.rpc import EventStream
from harness.waiting import check_equal
from idle import encrypt, memory

from . import round_trips, traffic, voters
from .fleet import Fleet


@dataclasses.dataclass(frozen=True)
class Row:
    """One line of the table. `bound`: what the ratio ours/theirs is to be at most, or at least if `more` is better; `most`:
    what ours itself is to be at most, where it is a count; `steady`: not so much the machine's that a short run says nothing;
    `against`: their figure, where it is another: ours is then a floor, and the ratio the best that there could be; `own`: the
    ratio is to the median of this other figure of ours instead, such as a floor."""
    figure: str
    title: str
    unit: str
    bound: float = None
    more: bool = False
    at: str = "median"      # or "p90", "p99" or "max", of the samples of all rounds
    most: float = None
    steady: bool = True
    against: str = None
    own: str = None


@dataclasses.dataclass(frozen=True)
class Experiment:
    name: str
    run: object             # (kind, scale) -> {figure: value or samples}
    rows: tuple
    rounds: int = 3
    kinds: tuple = ("muster", "serf")
    waits: bool = False     # for what takes its time whatever the machine does: both kinds may run at once
    beside: bool = False    # and for long, with few agents: it runs beside the others that wait
    theirs_as: str = None   # the experiment in which they do the same: if that has run, they need not again
    on_demand: bool = False  # it runs only when it is named


@dataclasses.dataclass(frozen=True)
class Scale:
    short: bool

    def __call__(self, full, short):
        return short if self.short else full


EXPERIMENTS = {}


def experiment(*rows, **how):
    def mark(function):
        name = function.__name__.replace("_", "-")
        EXPERIMENTS[name] = Experiment(name, function, rows, **how)
        return function
    return mark


def seconds_since(moment):
    return time.monotonic() - moment


# ---- quiet ----

def idle_figures(kind, scale, prepare=lambda agents: None):
    with Fleet(kind, scale(50, 20)) as fleet:
        prepare(fleet.agents)
        fleet.gather()
        fleet.settle()
        time.sleep(15)  # probes offer the joins for repair until 9 s after the last one has spread
        # Counted by themselves: counting costs CPU.
        length = scale(15, 10)
        datagrams, size = traffic.datagrams(length)
        figures = {"datagrams": datagrams / length / len(fleet.agents), "bytes": size / length / len(fleet.agents)}
        cpu, wakes, all_bytes, began = fleet.cpu(), fleet.wakes(), traffic.sent(), time.monotonic()
        time.sleep(scale(60, 10))  # each of 50 agents starts one push/pull a minute
        share = 1 / seconds_since(began) / len(fleet.agents)
        figures |= {"cpu": 100 * (fleet.cpu() - cpu) * share, "wakes": (fleet.wakes() - wakes) * share,
                    "all bytes": (traffic.sent() - all_bytes) * share}
        memories = [memory(agent.process.pid) for agent in fleet.agents]
        figures |= {key: [each[key] / 2**20 for each in memories] for key in ("anonymous", "rss")}
    return figures | ({"floor": 100 * round_trips.idle_floor(scale(50, 20), scale(10, 2))} if kind == "muster" else {})


IDLE = (Row("anonymous", "idle agent, anonymous memory", "MiB", 0.25), Row("rss", "idle agent, RSS", "MiB"),
        Row("cpu", "idle agent, CPU", "% of a core"),
        Row("cpu", "idle agent, CPU, beside a program that only pings and answers", "% of a core", 1.6, own="floor", steady=False),
        Row("wakes", "idle agent wakes up", "times/s", 0.1),
        Row("datagrams", "idle agent sends", "datagrams/s", 1.0),
        Row("bytes", "idle agent sends, in datagrams", "bytes/s", 1.0),
        Row("all bytes", "idle agent sends, with headers and exchanges of state", "bytes/s"))


@experiment(*IDLE, rounds=2)
def idle(kind, scale):
    return idle_figures(kind, scale)


@experiment(*(dataclasses.replace(row, title=row.title.replace("agent", "agent with a keyring")) for row in IDLE), rounds=2)
def idle_encrypted(kind, scale):
    return idle_figures(kind, scale, encrypt)


@experiment(Row("wakes", "an agent that is alone wakes up", "times/s", most=2), rounds=1, waits=True)
def alone(kind, scale):
    with Fleet(kind, 1) as fleet:
        fleet.agents[0].start().close_rpc()
        time.sleep(2)
        wakes, seconds = fleet.wakes(), scale(30, 5)
        time.sleep(seconds)
        return {"wakes": (fleet.wakes() - wakes) / seconds}


# ---- coming and going ----

@experiment(Row("all", "100 join at once, until all list all", "s", 0.35), Row("cpu", "100 join at once, CPU of all", "s", 0.25),
            Row("after", "the same with the 5 s after, in which their gossip ends", "s"),
            Row("start", "floor: 100 musterds only start, and join nobody, CPU of all", "s", against="cpu"), rounds=5)
def join(kind, scale):
    with Fleet(kind, scale(100, 30)) as fleet:
        _, all_know = fleet.gather()
        figures = {"all": all_know, "cpu": fleet.cpu()}
        time.sleep(5)
        figures["after"] = fleet.cpu()
    if kind == "muster":
        with Fleet(kind, scale(100, 30)) as fleet:
            for agent in fleet.agents:
                agent.start(wait=False)
            fleet.until(lambda: len(fleet.told) == len(fleet.agents), 60, "each listing itself")
            figures["start"] = fleet.cpu()
    return figures


@experiment(Row("each", "128 join one seed, until one lists all", "s", 0.35),
            Row("last", "128 join one seed, until the last does", "s", 0.35))
def join_one_seed(kind, scale):
    with Fleet(kind, scale(128, 40)) as fleet:
        each, _ = fleet.gather()
        return {"each": list(each.values()), "last": max(each.values())}


KILLED = "one of 128 killed, until the first knows"


def kills(fleet, scale):
    """Seconds from each SIGKILL to the first who says so; how many were said to have failed and had not."""
    with fleet:
        fleet.gather()
        fleet.settle()
        first, all_know = [], []
        for victim in fleet.agents[1:scale(31, 4)]:
            moment = time.monotonic()
            victim.kill()
            sooner, later = fleet.until_all_say("failed", victim.name, moment)
            first.append(sooner - moment)
            all_know.append(later - moment)
        return {"first": first, "all": all_know, "wrong": fleet.false_failures()}


@experiment(Row("first", KILLED, "s", 1.0), Row("first", KILLED + ", slowest of 30", "s", at="max"),
            Row("first", "the same, beside our own median", "s", 1.15, at="max", own="first"),
            Row("all", "one of 128 killed, until all know", "s"), Row("wrong", "false failures meanwhile", "", most=0), rounds=1, waits=True)
def detection(kind, scale):
    return kills(Fleet(kind, scale(128, 30)), scale)


@experiment(Row("first", KILLED + ", `fast` profile", "s", 0.3), Row("wrong", "false failures meanwhile", "", most=0),
            rounds=1, waits=True, theirs_as="detection")
def detection_fast(kind, scale):
    """Serf has no such profile, and runs at its defaults."""
    return kills(Fleet(kind, scale(128, 30), profile="fast" if kind == "muster" else "lan"), scale)


def quiet(fleet):
    """Until all that was told has been told as often as it is: each piece of news is measured alone."""
    time.sleep(3 if len(fleet.agents) > 10 else 1.5)
    fleet.look()


def news_rows(members, bound=None) -> list:
    titles = {"tag": f"a tag changes, until the last of {members} knows",
              "event": f"a user event, until the last of {members} has it"}
    return [row for figure, title in titles.items() for row in (
        Row(figure, title, "s", bound),
        Row(figure, "the same, 90th percentile", "s", at="p90"),
        Row(figure, "the same, against musterd's median", "s", 2, at="p90", own=figure, steady=False))]


@experiment(*news_rows(5), rounds=1, waits=True)
def news_5(kind, scale):
    return measure_news(kind, 5, scale(40, 5))


@experiment(*news_rows(10), rounds=1, waits=True)
def news_10(kind, scale):
    return measure_news(kind, 10, scale(40, 5))


@experiment(*news_rows(50, 0.04), rounds=1, waits=True)
def news(kind, scale):
    return measure_news(kind, scale(50, 20), scale(40, 5))


def measure_news(kind, members, samples):
    with Fleet(kind, members) as fleet:
        fleet.gather()
        fleet.settle()
        streams = [EventStream(agent.connect, "user") for agent in fleet.agents]
        tag, event = [], []
        for number in range(samples):
            source = fleet.agents[number % len(fleet.agents)]
            quiet(fleet)
            moment = time.monotonic()
            waiting = threading.Thread(target=source.rpc.tags, args=({"number": str(number)},))  # answered when all is sent
            waiting.start()
            tag.append(fleet.until_all_say("changed", source.name, moment)[1] - moment)
            waiting.join()
            quiet(fleet)
            moment, name = time.monotonic(), f"event-{number}"
            source.rpc.ask("event", {"Name": name, "Payload": b"", "Coalesce": False})
            heard = fleet.until(lambda: (moments := [next((at for at, record in list(stream.records) if record["Name"] == name), None)
                                                     for stream in streams]) and None not in moments and moments, 60, "the event")
            event.append(max(heard) - moment)
        return {"tag": tag, "event": event}


@experiment(Row("all", "a leave, until all list it as left", "s", 0.5), Row("ended", "a leave, until its process ends", "s", 0.5), waits=True)
def leave(kind, scale):
    with Fleet(kind, scale(50, 20)) as fleet:
        fleet.gather()
        fleet.settle()
        all_know, ended = [], []
        for leaving in fleet.agents[1:scale(9, 4)]:
            quiet(fleet)
            moment = time.monotonic()
            waiting = threading.Thread(target=lambda: (leaving.leave(), ended.append(seconds_since(moment))))
            waiting.start()
            others = {agent.name for agent in fleet.agents if agent.running} - {leaving.name}
            moments = fleet.until(lambda: (found := fleet.first("left", leaving.name, moment)).keys() >= others and found, 300, "the leave")
            all_know.append(max(moments.values()) - moment)
            waiting.join()
        return {"all": all_know, "ended": ended}


# ---- who is there? ----

def answering(clients, rate=None, cpu=None) -> tuple:
    who = f"{clients} client{'s' * (clients > 1)}"
    return (Row(f"rate {clients}", f"full list of 50 over the RPC, {who}", "answers/s", rate, more=True),
            Row(f"ceiling {clients}", f"floor: a program that only sends those bytes, {who}", "answers/s", against=f"rate {clients}"),
            Row(f"cpu {clients}", f"the agent's CPU for one answer, {who}", "us", cpu),
            Row(f"floor {clients}", f"floor: that program's CPU for one answer, {who}", "us", against=f"cpu {clients}"))


@experiment(*answering(1), Row("rate 1", "1 client, beside the floor program", "answers/s", 0.7, more=True, own="ceiling 1"),
            Row("cpu 1", "CPU for one answer, 1 client, beside the floor program", "us", 1.5, own="floor 1"), *answering(8, 6, 0.1))
def members(kind, scale):
    with Fleet(kind, scale(50, 20)) as fleet:
        fleet.gather()
        fleet.settle()
        quiet(fleet)
        agent, seconds, figures = fleet.agents[0], scale(3, 1), {}
        for clients in (1, 8):
            figures[f"rate {clients}"], figures[f"cpu {clients}"] = round_trips.of_agent(agent, clients, seconds)
            if kind == "muster":
                size = round_trips.answer_size(agent)
                figures[f"ceiling {clients}"], figures[f"floor {clients}"] = round_trips.of_floor(size, clients, seconds)
        return figures


@experiment(Row("run", "`members` as a process, 50 members", "ms", 0.5))
def members_process(kind, scale):
    with Fleet(kind, scale(50, 20)) as fleet:
        fleet.gather()
        fleet.settle()
        agent = fleet.agents[0]
        command = ([BINARIES["muster"], f"--api={agent.socket}", "members"] if kind == "muster" else
                   [BINARIES["serf"], "members", f"-rpc-addr={agent.ip}:7373"])
        nowhere, samples = [(os.POSIX_SPAWN_OPEN, 1, "/dev/null", os.O_WRONLY, 0)], []
        for _ in range(scale(200, 30)):
            began = time.perf_counter()
            _, status = os.waitpid(os.posix_spawn(command[0], command, os.environ, file_actions=nowhere), 0)
            samples.append(1000 * (time.perf_counter() - began))
            check_equal(status, 0, " ".join(command))
        return {"run": samples}


# ---- what is half broken ----

def disagreement(told, names, observers) -> float:
    """Seconds in which some of the observers had one of these members for failed and some had not."""
    gone, split_since, total = {name: set() for name in names}, None, 0
    for moment, observer, event, name in told:
        if name in names and observer in observers and event in ("failed", "alive"):
            (gone[name].add if event == "failed" else gone[name].discard)(observer)
            split = any(0 < len(each) < len(observers) for each in gone.values())
            if split and split_since is None:
                split_since = moment
            elif not split and split_since is not None:
                total, split_since = total + moment - split_since, None
    return total + (seconds_since(split_since) if split_since is not None else 0)


def half_broken(kind, scale, trouble):
    """Ten of a hundred are in trouble: `trouble(fleet, their numbers)` is a generator that changes the rules, and yields for
    how many seconds they stay."""
    count, few = scale(100, 20), scale(10, 2)
    with Fleet(kind, count) as fleet:
        fleet.gather()
        fleet.settle()
        began, numbers = time.monotonic(), range(count - few, count)
        names, observers = {agent.name for agent in fleet.agents[-few:]}, {agent.name for agent in fleet.agents[:-few]}
        try:
            for seconds in trouble(fleet, numbers):
                until = min(time.monotonic() + seconds, began + scale(140, 60))
                fleet.until(lambda: time.monotonic() > until, seconds + 60, "the end")
                if seconds_since(began) >= scale(140, 60):
                    break
            told = fleet.since(began)
            apart = disagreement(told, names, observers)
        finally:
            traffic.heal()
        said = [name for _, observer, event, name in told if event == "failed" and observer in observers]
        last = {(observer, name): event for _, observer, event, name in told
                if observer in observers and name in names and event in ("failed", "alive")}
        return {"bad": sum(name in names for name in said) / len(observers) / few,
                "healthy": sum(name not in names for name in said) / len(observers),
                "out": sum(event == "failed" for event in last.values()) / len(observers), "apart": apart}


def half_broken_rows(trouble):
    return (Row("bad", f"10 of 100 {trouble}: failures said of each, by an observer", "", most=2),
            Row("healthy", "the same, of healthy members", "", most=0), Row("out", "the same, of the 10 gone at the end", ""),
            Row("apart", "the same, observers disagree for", "s"))


@experiment(*half_broken_rows("lose 80% of what they send"), rounds=1, waits=True)
def lossy_out(kind, scale):
    def trouble(_, numbers):
        traffic.lose_from(numbers, 80)
        yield 1000
    return half_broken(kind, scale, trouble)


@experiment(*half_broken_rows("lose 80% of what they are sent"), rounds=1, waits=True)
def lossy_in(kind, scale):
    def trouble(fleet, numbers):
        traffic.lose_to(numbers, 80, lambda number: fleet.agents[number].ip)
        yield 1000
    return half_broken(kind, scale, trouble)


@experiment(*half_broken_rows("hear nothing every other 20 s"), rounds=1, waits=True)
def flip_flop(kind, scale):
    def trouble(fleet, numbers):
        while True:
            traffic.lose_to(numbers, 100, lambda number: fleet.agents[number].ip)
            yield 20
            traffic.heal()
            yield 20
    return half_broken(kind, scale, trouble)


@experiment(Row("heal", "25 and 25 cut apart for 60 s: from the heal until all list all", "s", 0.5), rounds=1, waits=True, beside=True)
def heal(kind, scale):
    half = scale(25, 8)
    with Fleet(kind, 2 * half) as fleet:
        fleet.gather()
        fleet.settle()
        samples = []
        for _ in range(scale(10, 1)):
            fleet.look()
            cut = time.monotonic()
            traffic.cut(range(half), range(half, 2 * half), lambda number: fleet.agents[number].ip)
            time.sleep(scale(60, 30))
            fleet.look()
            traffic.heal()
            began = time.monotonic()
            fleet.until_none_is_missed(cut, 300)
            fleet.settle()      # by what they answer, too; who has failed only now is waited for
            fleet.look()
            samples.append(fleet.until_none_is_missed(cut, 300) - began)
        return {"heal": samples}


# ---- a leader ----

@experiment(Row("failover", "the leader of 3 voters is killed, until both others follow a new one", "s", 0.8), kinds=("muster", "etcd"))
def failover(kind, scale):
    with voters.KINDS[kind]() as three:
        return {"failover": [three.kill_leader() for _ in range(scale(8, 3))]}

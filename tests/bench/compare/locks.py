"""The benchmarks of locks, beside etcd's lock service. Both have three voters on the same disk and default settings.

Each client is a process (lock_client.py) with a persistent connection. The clients are spread evenly over the voters.
gRPC costs a Python client more CPU than muster's API does. So the rows with a bound subtract all of the clients' CPU
time from etcd's times, and none from muster's.
"""
import contextlib
import json
import os
import select
import statistics
import subprocess
import time
import urllib.request

from failover import Lines
from harness.agents import command_in
from harness.cluster import Cluster
from harness.lock_api import SECOND, LockApi
from harness.machine import Syncs
from harness.waiting import check

from . import voters
from .experiments import Row, experiment
from .lock_client import TTL

PYTHON = "/usr/bin/python3"     # the one that finds Debian's python3-grpcio
KINDS = ("muster", "etcd")
CONTENDERS = 8
TIMEOUT = 90
JOBS, KEPT = 1000, 256
YEAR = 365 * 86400


class Client(contextlib.AbstractContextManager):
    """A process of lock_client.py that uses one lock through `voter`."""

    def __init__(self, kind, name, three, voter):
        ordered = sorted(three.voters, key=lambda each: each is not voter)
        addresses = [each if kind == "etcd" else each.socket for each in ordered]
        program = os.path.join(os.path.dirname(__file__), "lock_client.py")
        self.process = subprocess.Popen(command_in(None, PYTHON, "-I", "-B", program, kind, name, *addresses),
                                        stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        self.result()

    def __exit__(self, *_):
        self.process.kill()
        self.process.communicate()

    def start(self, *task):
        print(json.dumps(task), file=self.process.stdin, flush=True)

    def result(self):
        check(select.select([self.process.stdout], [], [], TIMEOUT)[0], f"a lock client was silent for {TIMEOUT} s")
        line = self.process.stdout.readline()
        check(line, "a lock client failed")
        return json.loads(line)

    def run(self, *task):
        self.start(*task)
        return self.result()


def cycle(clients, seconds) -> list:
    """Lets all clients acquire and release their lock at the same time. Returns each one's result."""
    start = time.monotonic() + 0.02
    for client in clients:
        client.start("cycle", start, start + seconds)
    return [client.result() for client in clients]


def uncontended(kind, three, seconds) -> tuple:
    """Returns the median milliseconds of a cycle, averaged over the voters, and the client's CPU time for a cycle."""
    medians, cpu = [], []
    for voter in three.voters:
        with Client(kind, "uncontended", three, voter) as client:
            cycle([client], 0.2)
            result, = cycle([client], seconds)
        medians.append(statistics.median(result["durations"]))
        cpu.append(result["cpu"] / len(result["durations"]))
    return 1000 * statistics.mean(medians), 1000 * statistics.mean(cpu)


def contended(kind, three, seconds) -> float:
    """Returns the handovers per second."""
    with contextlib.ExitStack() as stack:
        clients = [stack.enter_context(Client(kind, "contended", three, three.voters[number % 3]))
                   for number in range(CONTENDERS)]
        cycle(clients, 0.3)
        results = cycle(clients, seconds)
    grants = sorted((granted, number) for number, result in enumerate(results) for granted in result["grants"])
    handovers = sum(before != after for (_, before), (_, after) in zip(grants, grants[1:]))
    elapsed = grants[-1][0] - grants[0][0]
    return handovers / elapsed


def roles(three) -> list:
    """Returns the voters, beginning with the leader."""
    leader = three.agreed(three.voters)
    return sorted(three.voters, key=lambda voter: three.name(voter) != leader)


def transfer(kind, three, leader, successor):
    if kind == "etcd":
        urllib.request.urlopen(f"http://{leader}:2379/v3/maintenance/transfer-leadership",
                               json.dumps({"targetID": three.name(successor)}).encode(), TIMEOUT).close()
        return
    with contextlib.closing(Lines(leader)) as lines:
        error = lines.ask(Command="leader-transfer", Node=successor.name)["Error"]
        check(not error, error)


def grant_after_transfer(kind, three) -> float:
    """Returns the seconds from the request for a transfer until the new leader grants a lock to the third voter."""
    leader, successor, third = roles(three)
    with Client(kind, "transfer", three, third) as client:
        term, _ = client.run("first_grant_after", 0)
        began = time.monotonic()
        client.start("first_grant_after", term)
        transfer(kind, three, leader, successor)
        granted = client.result()[1]
    time.sleep(0.5)
    return granted - began


def grant_after_kill(kind, three) -> float:
    """Returns the seconds from the kill until a survivor gets a lock that was in use just before, and is free."""
    leader, survivor, third = roles(three)
    with Client(kind, "kill", three, survivor) as client:
        term, _ = client.run("first_grant_after", 0)
        began = time.monotonic()
        three.kill(leader)
        client.start("first_grant_after", term)
        # The killed agent has a holder, which cannot outlast its TTL without it.
        three.agreed([survivor, third], but=three.name(leader))
        three.restart(leader)
        granted = client.result()[1]
    three.agreed(three.voters)
    time.sleep(2)       # so that no timer of the start is measured
    return granted - began


NET = "etcd without its clients' CPU time"


@experiment(Row("cycle", "a free lock is acquired and released", "ms"),
            Row("cycle", f"the same, {NET}", "ms", 0.25, against="net cycle"),
            Row("library", "the same with muster.py, which connects for each acquisition", "ms", against="cycle"),
            Row("transfer", "a planned change of leader, until the first new grant", "s", most=0.5),
            kinds=KINDS)
def lock_speed(kind, scale):
    with voters.KINDS[kind]() as three:
        time.sleep(2)
        duration, cpu = uncontended(kind, three, scale(0.6, 0.3))
        figures = {"cycle": duration}
        if kind == "etcd":
            check(cpu < duration, "etcd's clients use too much CPU for a comparison")
            figures["net cycle"] = duration - cpu
        else:
            figures["library"] = uncontended("muster.py", three, 0.3)[0]
        return figures | {"transfer": [grant_after_transfer(kind, three) for _ in range(scale(3, 2))]}


@experiment(Row("handovers", f"handovers of a lock among {CONTENDERS} contenders", "1/s", more=True), kinds=("muster",))
def lock_handovers(kind, scale):
    """etcd is left out. Its rate here is far below what its uncontended time allows, and the cause is unknown."""
    with voters.KINDS[kind]() as three:
        time.sleep(2)
        return {"handovers": contended(kind, three, scale(3, 1))}


@experiment(Row("interrupted", "holders on 3 voters that are interrupted in 20 leader kills", "", most=0),
            Row("grant", "the leader is killed, until the first new grant of a lock in recent use", "s", 1.0),
            Row("long", "the same after a lease of 60 s (etcd's always lasts an hour)", "s", 1.0, against="grant"),
            rounds=1, kinds=KINDS, waits=True)
def lock_failover(kind, scale):
    """Each voter has the holder of one lock, so every kill also takes one holder's own agent away. The killed voter
    is restarted once the others have a new leader."""
    with voters.KINDS[kind]() as three, contextlib.ExitStack() as stack:
        holders = [stack.enter_context(Client("muster.py" if kind == "muster" else kind, f"held{number}", three, voter))
                   for number, voter in enumerate(three.voters)]
        for holder in holders:
            holder.run("hold")
        grants = [grant_after_kill(kind, three) for _ in range(scale(10, 2))]
        after_long = []
        for request_id in range(1, scale(10, 1) + 1):  # a released ID cannot be used again
            if kind == "muster":
                with LockApi(three.voters[0]) as api:
                    api.acquire("kill", request_id, ttl=60)
                    api.release("kill", request_id)
            after_long.append(grant_after_kill(kind, three))
        time.sleep(TTL)     # a lease that the last kill cut off has run out by then
        return {"interrupted": sum(holder.run("interruptions") for holder in holders), "grant": grants,
                "long": after_long}


class CloudVoters(voters.Musters):
    """Five voters with a cloud's host names, whose disks can be slowed down."""

    def begin(self):
        self.cluster = Cluster("127.90.2", self.directory)
        five = [self.cluster.add("muster", name=f"ip-10-120-33-{number}.eu-central-1.compute.internal", data=True,
                                 log_level="info", profile="lan", extra=["--voter", "--expect=5"])
                for number in range(101, 106)]
        self.disks = [Syncs(voter) for voter in five]
        five[0].start()
        for voter in five[1:]:
            voter.start(five[0])
        return five


def succeeds(api, state, command, **fields) -> bool:
    """Repeats a request until its reply has this state. Returns False if it is refused or times out."""
    deadline = time.monotonic() + TIMEOUT
    while not (reply := api.call(command, **fields))["Error"] and time.monotonic() < deadline:
        if reply["State"] == state:
            return True
    return False


def claim(api, name) -> bool:
    return succeeds(api, "claimed", "job-claim", Name=name, ID=1, Start=int(time.time()) // YEAR * YEAR,
                    Every=YEAR * SECOND)


@experiment(Row("refused", f"of {JOBS:,} jobs and {KEPT} kept holds together, those that are refused", "", most=0),
            Row("claim", "one of these jobs is claimed", "ms"), rounds=1, kinds=("muster",))
def lock_capacity(kind, scale):
    """etcd is left out, because it has no such limit."""
    with CloudVoters() as five, LockApi(roles(five)[1]) as api:
        refused, claims = 0, []
        for number in range(scale(JOBS, 100)):
            began = time.monotonic()
            refused += not claim(api, f"nightly-report-{number}")
            claims.append(1000 * (time.monotonic() - began))
        for number in range(scale(KEPT, 20)):
            refused += not succeeds(api, "kept", "lock-keep", **api.acquire(f"reboot-{number}", number + 1))
        return {"refused": refused, "claim": claims}


@experiment(Row("claim", "a job is claimed while synced writes take 400 ms", "s"),
            Row("other", "meanwhile, another lock is acquired and released", "ms", at="p99"),
            Row("terms", "meanwhile, elections", "", most=0),
            Row("interrupted", "meanwhile, interrupted holders", "", most=0), rounds=1, kinds=("muster",))
def lock_slow_disk(kind, scale):
    """etcd is left out. The delay is added in libc, which it does not use."""
    with CloudVoters() as five, contextlib.ExitStack() as stack:
        follower = roles(five)[1]
        api = stack.enter_context(LockApi(follower))
        holder = stack.enter_context(Client("muster.py", "held", five, follower))
        other = stack.enter_context(Client(kind, "other", five, follower))
        holder.run("hold")
        term, _ = other.run("first_grant_after", 0)
        for disk in five.disks:
            disk.take(0.4)
        claims, cycles = [], []
        for number in range(scale(5, 2)):
            began = time.monotonic()
            other.start("cycle", began, began + 0.8)
            check(claim(api, f"job-{number}"), "a job was not claimed")
            claims.append(time.monotonic() - began)
            cycles += [1000 * seconds for seconds in other.result()["durations"]]
        for disk in five.disks:
            disk.take(0)
        return {"claim": claims, "other": cycles, "terms": other.run("first_grant_after", 0)[0] - term,
                "interrupted": holder.run("interruptions")}

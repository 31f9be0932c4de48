"""The address of docs/examples/vip: two hosts that may carry it and a witness; never on both at any instant."""
import os
import signal
import subprocess
import sys
import time

from cases_leader import asked, host_of, leads
from harness.agents import BINARIES, ENVIRONMENT, ROOT, command_in
from harness.cases import Run, case
from harness.waiting import check, check_equal, holds_for, wait_until
from harness.world import World

ADDRESS = "10.77.0.100"
EXAMPLE = os.path.join(ROOT, "docs/examples/vip/vip.py")
BACK_WITHIN = 20        # seconds from a fault until the address answers again

# Whether an address is this host's is asked of the kernel by a bind, about once a millisecond. A line for each change:
# `on` with the last moment at which it was certainly not here, `off` with the first one.
WATCHER = """
import os, socket, sys, time
try:
    os.sched_setscheduler(0, os.SCHED_FIFO, os.sched_param(1))
except OSError:
    pass
held, before = False, time.monotonic()
print("ready", 0, flush=True)
while True:
    asked = time.monotonic()
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as probe:
        try:
            probe.bind((sys.argv[1], 0))
            here = True
        except OSError:
            here = False
    if here and not held:
        print("on", before, flush=True)
    elif held and not here:
        print("off", time.monotonic(), flush=True)
    held = here
    before = asked if not here else before
    time.sleep(0.001)
"""


class Carriers:
    """A witness and two hosts, each of which keeps a `muster run` going as a unit with Restart=always would."""

    def __init__(self, run):
        self.run = run
        self.world = run.closing(World(4))        # the fourth is a client on the same network
        self.cluster = run.cluster()
        self.agents = []
        for number, host in enumerate(self.world.hosts[:3]):
            priority = f"[election]\npriority = {0 if number == 2 else 100}\n"
            self.agents.append(self.cluster.add("muster", host=host, data=True, profile="lan", config=priority,
                                                extra=["--voter", "--expect=3"]))
        for agent in self.agents:
            agent.start(*(() if agent is self.agents[0] else (self.agents[0],)))
        self.cluster.converge()
        self.carriers, self.witness, self.client = self.agents[:2], self.agents[2], self.world.hosts[3]
        self.guards, self.watchers = {}, {}
        run.closing(self)
        for agent in self.carriers:
            output = open(self.changes_of(agent), "wb")
            self.watchers[agent] = subprocess.Popen(command_in(agent.namespace, sys.executable, "-c", WATCHER, ADDRESS),
                                                    stdout=output, start_new_session=True)
            output.close()
        wait_until(lambda: all(self.changes(agent) for agent in self.carriers), 20, "the watchers watching")

    def changes_of(self, agent):
        return f"{self.run.directory}/{agent.name}.address"

    def changes(self, agent):
        with open(self.changes_of(agent)) as file:
            return [(word, float(moment)) for word, moment in (line.split() for line in file if line.endswith("\n"))]

    def keep_running(self):
        for agent in self.carriers:
            guard = self.guards.get(agent)
            if agent.running and (guard is None or guard.poll() is not None):
                with open(f"{self.run.directory}/{agent.name}.vip", "ab") as log:
                    self.guards[agent] = subprocess.Popen(
                        command_in(agent.namespace, BINARIES["muster"], f"--api={agent.socket}", "run", "--as-leader",
                                   "--hold-off", "2s", "--", EXAMPLE, ADDRESS, "eth0"),
                        stdin=subprocess.DEVNULL, stdout=log, stderr=log, env=ENVIRONMENT, start_new_session=True)

    def holder(self, but=None):
        """The host on which the address is now, or None. Ended commands are started again, as a unit would."""
        self.keep_running()
        found = [agent for agent in self.carriers if self.changes(agent)[-1][0] == "on"]
        return found[0] if found and found[0] is not but else None

    def wait_for_holder(self, but=None):
        return wait_until(lambda: self.holder(but), BACK_WITHIN,
                          lambda: f"the address again; {self.leaders()}")

    def leaders(self):
        return [(a.name, asked(a, "leader")) for a in self.agents if a.running]

    def command_of(self, agent):
        """The process of vip.py under this host's guard."""
        found = subprocess.run(["ip", "netns", "pids", agent.namespace], capture_output=True, text=True).stdout.split()
        for pid in found:
            try:
                with open(f"/proc/{pid}/cmdline", "rb") as file:
                    words = file.read().split(b"\0")
            except OSError:
                continue
            if len(words) > 2 and words[1].decode() == EXAMPLE:
                return int(pid)
        return None

    def tenures(self):
        """(from, to, name): the widest time in which each can have had the address, in order."""
        found = []
        for agent in self.carriers:
            since = None
            for word, moment in self.changes(agent):
                if word == "on":
                    since = moment
                elif word == "off":
                    found.append((since, moment, agent.name))
                    since = None
            if since is not None:
                found.append((since, float("inf"), agent.name))
        return sorted(found)

    def close(self):
        for process in [*self.guards.values(), *self.watchers.values()]:
            if process.poll() is None:
                process.kill()
                process.wait()


def never_two(carriers):
    """No two tenures overlap; gives them, and the shortest time between two hosts'."""
    tenures = carriers.tenures()
    shortest = float("inf")
    for one, next_one in zip(tenures, tenures[1:]):
        check(one[1] <= next_one[0],
              lambda: f"{one[2]} had the address until {one[1]:.4f}, {next_one[2]} from {next_one[0]:.4f} on")
        if one[2] != next_one[2]:
            shortest = min(shortest, next_one[0] - one[1])
    return tenures, shortest


def agent_killed(carriers, holder):
    holder.kill()
    return lambda: holder.start(carriers.witness)


def agent_stopped(carriers, holder):
    holder.send_signal(signal.SIGSTOP)
    return lambda: holder.send_signal(signal.SIGCONT)


def host_cut_off(carriers, holder):
    carriers.world.cut([host_of(carriers.world, holder)],
                       [h for h in carriers.world.hosts if h.namespace != holder.namespace])
    return carriers.world.heal


def host_not_heard(carriers, holder):
    carriers.world.cut_one_way([host_of(carriers.world, holder)],
                               [h for h in carriers.world.hosts if h.namespace != holder.namespace])
    return carriers.world.heal


def guard_killed(carriers, holder):
    carriers.guards[holder].kill()
    carriers.guards[holder].wait()
    return lambda: None


def guard_stopped_and_agent_killed(carriers, holder):
    guard = carriers.guards[holder]
    guard.send_signal(signal.SIGSTOP)
    holder.kill()

    def end():
        guard.send_signal(signal.SIGCONT)
        holder.start(carriers.witness)
    return end


def command_stopped_and_host_cut_off(carriers, holder):
    os.kill(carriers.command_of(holder), signal.SIGSTOP)       # it will not hear SIGTERM
    return host_cut_off(carriers, holder)


def command_killed(carriers, holder):
    os.kill(carriers.command_of(holder), signal.SIGKILL)
    return lambda: None


def handed_over(carriers, holder):
    asked(holder, "leader", "resign", "--hold-off=5s")
    return lambda: None


FAULTS = (agent_killed, host_cut_off, agent_stopped, command_stopped_and_host_cut_off, guard_killed, host_not_heard,
          guard_stopped_and_agent_killed, command_killed, handed_over)


@case(budget=330, long_budget=2400, needs="root")
def an_address_is_never_on_two_hosts_and_comes_back_after_every_fault(run):
    carriers = Carriers(run)
    longest = 0
    for turn in range(len(FAULTS) * (10 if run.long else 1)):
        fault = FAULTS[turn % len(FAULTS)]
        holder = carriers.wait_for_holder()
        began = time.monotonic()
        end = fault(carriers, holder)
        # The one that lost it has not got it back by then: the other host has, or this one in a later term.
        wait_until(lambda: any(since > began for since, _, _ in carriers.tenures()) and carriers.holder(), BACK_WITHIN,
                   lambda: f"the address again after {fault.__name__} on {holder}: {carriers.tenures()}; "
                           f"{carriers.leaders()}")
        longest = max(longest, time.monotonic() - began)
        end()
        wait_until(lambda: carriers.keep_running() or all(asked(a, "leader")[0] == 0 for a in carriers.agents), 30,
                   "all following")
        never_two(carriers)
    tenures, shortest = never_two(carriers)
    check(len({name for _, _, name in tenures}) == 2, f"both hosts have had it: {tenures}")
    print(f"    {len(tenures)} tenures; at least {shortest * 1000:.0f} ms between two hosts; "
          f"back after {longest:.1f} s at the longest")


@case(budget=180, needs="root")
def an_address_that_moves_is_reached_at_its_new_host_by_who_knew_the_old_one(run):
    carriers = Carriers(run)
    first = carriers.wait_for_holder()

    def answers():
        reach = command_in(carriers.client.namespace, sys.executable, "-c", REACH, ADDRESS, "7946")
        return subprocess.run(reach).returncode == 0

    def mac_of(agent):
        return host_of(carriers.world, agent).run("cat", "/sys/class/net/eth0/address").strip()

    wait_until(answers, 10, f"{ADDRESS} answering the client")
    check_equal(known_mac(carriers), mac_of(first), "where the client has it")
    end = host_cut_off(carriers, first)
    second = carriers.wait_for_holder(but=first)
    wait_until(answers, 5, f"{ADDRESS} answering the client from {second}")
    check_equal(known_mac(carriers), mac_of(second), "where the client has it now")
    end()
    # The one that comes back takes nothing back.
    holds_for(lambda: carriers.holder() is second, 3, "the address moved again when the first host returned")
    never_two(carriers)


@case(budget=120, needs="root")
def an_address_that_is_deleted_returns(run: Run) -> None:
    carriers = Carriers(run)
    for deletion in (f"address del {ADDRESS}/32 dev vip0", "link del vip0"):
        holder = carriers.wait_for_holder()
        host_of(carriers.world, holder).run("ip", *deletion.split())

        def is_assigned() -> bool:
            carriers.keep_running()
            return any(ADDRESS in host_of(carriers.world, agent).run("ip", "address") for agent in carriers.carriers)
        wait_until(is_assigned, BACK_WITHIN, f"the address after `ip {deletion}`")
    never_two(carriers)


# Status 0 if a host behind the address answers a TCP connection, be it by refusing it.
REACH = """
import socket, sys
try:
    socket.create_connection((sys.argv[1], int(sys.argv[2])), timeout=1).close()
except ConnectionRefusedError:
    pass
except OSError:
    sys.exit(1)
"""


def known_mac(carriers):
    words = carriers.client.run("ip", "neigh", "show", ADDRESS).split()
    return words[words.index("lladdr") + 1] if "lladdr" in words else None


@case(budget=150, needs="root")
def an_address_is_announced_with_the_current_mac_of_its_interface(run: Run) -> None:
    carriers = Carriers(run)
    host = host_of(carriers.world, carriers.wait_for_holder())
    host.run("ip", "link", "set", "eth0", "address", "02:00:00:00:00:99")
    # The client sends nothing, so only an announcement can correct this entry.
    carriers.client.run("ip", "neigh", "replace", ADDRESS, "lladdr", "02:00:00:00:00:01", "nud", "stale", "dev", "eth0")
    for other in carriers.world.hosts[:3]:
        other.run("ip", "neigh", "flush", "dev", "eth0")
    wait_until(lambda: carriers.keep_running() or known_mac(carriers) == "02:00:00:00:00:99", 45,
               lambda: f"the new MAC on the client, which has {known_mac(carriers)}")


@case(budget=150, needs="root")
def without_the_witness_and_one_host_nobody_has_the_address_and_the_witness_never_leads(run):
    carriers = Carriers(run)
    holder = carriers.wait_for_holder()
    other = next(agent for agent in carriers.carriers if agent is not holder)
    check(not leads(carriers.witness), "the witness leads")
    other.kill()
    holds_for(lambda: carriers.holder() is holder, 3, "the address moved, with two of three voters there")
    carriers.witness.kill()
    wait_until(lambda: carriers.holder() is None, 10, "the address gone with the majority")
    holds_for(lambda: carriers.holder() is None, 3, "the address is on a host alone")
    carriers.witness.start(holder)
    carriers.wait_for_holder()
    check(not leads(carriers.witness), "the witness leads")
    never_two(carriers)

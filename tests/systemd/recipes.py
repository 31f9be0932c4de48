"""The manual's units on a bad day and on a good one. They come from the installed examples, or from their page.

Each case needs three running voters, and leaves them running.
"""

import os
import re
import signal
import time
from contextlib import ExitStack
from pathlib import Path

from machines import Failed, wait_until

DOCS = Path(__file__).resolve().parents[2] / "docs"
UNITS = "/etc/systemd/system"
TIMEOUT = 90
CASES = []


def case(what):
    """Registers a case. Its second argument takes what must be undone afterwards, also if the case fails."""
    def register(function):
        def run(world):
            wait_for_voters(world)
            with ExitStack() as cleanup:
                function(world, cleanup)
        CASES.append((what, run))
    return register


def check(condition, what):
    if not condition:
        raise Failed(what)


def wait_for_voters(world):
    for machine in world.machines:
        machine.run("muster", "wait", "--leader", "--voters=3", "--timeout=50s")


def install(machine, example, folder=UNITS, replace=None):
    """Installs a packaged example. `replace` shortens its time limits."""
    source = machine.path(f"/usr/share/doc/muster/examples/{example}")
    text = source.read_text()
    for old, new in (replace or {}).items():
        text = text.replace(old, new)
    machine.write(f"{folder}/{source.name}", text, source.stat().st_mode)
    if folder == UNITS:
        machine.run("systemctl", "daemon-reload")


def log(machine, unit):
    machine.run("journalctl", "--sync")
    return machine.run("journalctl", "--boot", "--unit", unit, "--output=cat")


def wait_for_log(machine, unit, text, count=1):
    wait_until(f"{unit} on {machine.name} logs {text!r}", lambda: log(machine, unit).count(text) >= count, TIMEOUT)


def expect_end(machine, unit, state):
    """Waits until the unit has ended, and checks whether it is "inactive" or "failed"."""
    wait_until(f"{unit} ends on {machine.name}",
               lambda: machine.show(unit, "ActiveState") in ("inactive", "failed"), TIMEOUT)
    check(machine.show(unit, "ActiveState") == state, f"{unit} on {machine.name} is not {state}:\n{log(machine, unit)}")


def holders(machine, lock):
    wait_until("a leader", lambda: machine.status("muster", "locks") == 0, TIMEOUT)
    return [holder["member"] for each in machine.json("muster", "locks", lock, "--json")["locks"]
            for holder in each["holders"]]


def is_leader(machine):
    return machine.status("muster", "leader", "--am-i") == 0


def boot_again(machine):
    machine.power_off()
    machine.boot()
    machine.wait_for_boot()


def is_up(machine):
    return (machine.nspawn.poll() is None
            and machine.run("systemctl", "is-system-running", check=False).strip() in ("running", "degraded"))


def recover(machine):
    if not is_up(machine):
        boot_again(machine)
    machine.run("systemctl", "start", "musterd")


@case("the recipes' cluster starts at boot, and has a lease that outlasts a busy machine's stalls")
def prepare(world, _):
    for machine in world.machines:
        machine.run("systemctl", "enable", "musterd")
    wait_until("the new lease", lambda: world.m1.status("muster", "voters", "lease", "3s", "--forward") == 0)


# ---- Rolling reboots ----

def set_up_reboots(machine, cleanup, voters_timeout="2s"):
    limits = {"--wait 3h": "--wait 15s", "--timeout 5m": f"--timeout {voters_timeout}"}
    for unit in ("rolling-reboot.service", "rolling-reboot-unlock.service", "rolling-reboot.timer"):
        install(machine, f"locks/{unit}", replace=limits)
    machine.run("systemctl", "enable", "--now", "rolling-reboot-unlock")
    machine.run("touch", "/run/reboot-required")
    cleanup.callback(machine.run, "systemctl", "disable", "--now", "rolling-reboot-unlock")
    cleanup.callback(recover, machine)


@case("a rolling reboot fails and releases its slot while a voter is down, and goes ahead when that voter returns")
def reboot_waits_for_voters(world, cleanup):
    host = world.m2
    cleanup.callback(recover, world.m3)
    set_up_reboots(host, cleanup)
    world.m3.run("systemctl", "stop", "musterd")
    wait_until("the voter is missed", lambda: host.status("muster", "wait", "--voters=3", "--timeout=0s") == 3)
    host.run("systemctl", "start", "rolling-reboot")
    wait_until("the unit fails",
               lambda: not is_up(host) or host.status("systemctl", "is-failed", "rolling-reboot") == 0)
    check(is_up(host), "the host has rebooted, and taken the majority")
    wait_for_log(host, "rolling-reboot", "voter m3 is not reachable")
    check(not holders(host, "reboot"), "the failed unit keeps its slot")

    def start_and_wait():
        host.run("systemctl", "start", "rolling-reboot")
        wait_until("the unit waits for the voter", lambda: re.search(
            r"\d muster wait", host.run("systemctl", "status", "--lines=0", "--full", "rolling-reboot")), TIMEOUT)

    install(host, "locks/rolling-reboot.service")
    start_and_wait()
    host.run("systemctl", "stop", "rolling-reboot")
    check(not holders(host, "reboot"), "the stopped unit keeps its slot")

    start_and_wait()
    host.run("systemctl", "kill", "--signal=KILL", "rolling-reboot")
    expect_end(host, "rolling-reboot", "failed")
    check(not holders(host, "reboot"), "the killed unit keeps its slot")

    install(host, "locks/rolling-reboot.service", replace={"unlock reboot ||": "unlock reboot --wait 1s ||"})
    start_and_wait()
    host.run("systemctl", "stop", "musterd")
    expect_end(host, "rolling-reboot", "failed")
    wait_for_log(host, "rolling-reboot", "This host may still keep its slot")
    host.run("systemctl", "start", "musterd")

    start_and_wait()
    world.m3.run("systemctl", "start", "musterd")
    wait_until("the reboot", lambda: host.nspawn.poll() is not None, TIMEOUT)
    check(holders(world.m1, "reboot") == ["m2"], "the rebooting host does not keep its slot")
    boot_again(host)
    wait_until("the slot is released after the boot", lambda: not holders(world.m1, "reboot"), TIMEOUT)
    # A slow machine can only lengthen the time between the unit's start and that of `muster unlock`.
    started, unlocked = (int(host.show("rolling-reboot-unlock", f"{event}TimestampMonotonic"))
                         for event in ("InactiveExit", "ExecMainStart"))
    check(unlocked - started > 5_000_000, "the slot is released before a default check and a proxy's reload can finish")


@case("a rolling reboot fails if another host keeps the slot, and does nothing if no reboot is required")
def reboot_without_a_slot(world, cleanup):
    host = world.m1
    set_up_reboots(host, cleanup)
    install(host, "locks/rolling-reboot.service", replace={"--wait 3h": "--wait 2s"})
    world.m2.run("muster", "lock", "reboot", "--keep", "--", "true")
    cleanup.callback(world.m2.run, "muster", "unlock", "reboot")
    host.run("rm", "/run/reboot-required")
    host.run("systemctl", "start", "rolling-reboot")
    expect_end(host, "rolling-reboot", "inactive")
    host.run("touch", "/run/reboot-required")
    host.run("systemctl", "start", "rolling-reboot")
    expect_end(host, "rolling-reboot", "failed")
    wait_for_log(host, "rolling-reboot", "held by m2 (kept)")


@case("a rolling reboot keeps its slot if `systemctl reboot` fails")
def reboot_that_fails(world, cleanup):
    host = world.m1
    set_up_reboots(host, cleanup)
    cleanup.callback(host.run, "muster", "unlock", "reboot")
    host.write("/usr/local/bin/systemctl", "#!/bin/sh\necho the reboot is inhibited\nexit 1\n", 0o755)
    cleanup.callback(host.path("/usr/local/bin/systemctl").unlink)
    host.run("systemctl", "start", "rolling-reboot")
    wait_for_log(host, "rolling-reboot", "the reboot is inhibited")
    expect_end(host, "rolling-reboot", "failed")
    check(holders(host, "reboot") == ["m1"], "the unit has released its slot, although a reboot may be under way")


# ---- The virtual IP address ----

def set_up_address(world, cleanup):
    """Returns the host with the address, and the other one. Gossip uses host0, and eth0's peer is named `cable`."""
    hosts = world.m1, world.m2
    # An idle leader delays repeated handovers, so do not use one up.
    wait_until("the transfer", lambda: is_leader(world.m1)
               or world.m1.status("muster", "leader", "transfer", "m1", "--forward") == 0, TIMEOUT)
    for host in hosts:
        host.run("ip", "link", "add", "eth0", "up", "type", "veth", "peer", "name", "cable")
        cleanup.callback(host.run, "ip", "link", "delete", "eth0")
        host.run("ip", "link", "set", "cable", "up")
        install(host, "vip/vip.py", "/usr/local/sbin")
        install(host, "vip/vip.service")
        host.run("systemctl", "start", "vip")
        cleanup.callback(host.run, "systemctl", "stop", "vip")
    wait_until("a host has the address", lambda: any(map(has_address, hosts)), TIMEOUT)
    return hosts if has_address(world.m1) else hosts[::-1]


def has_address(host):
    return "10.0.0.100/32" in host.run("ip", "address")


def term(world):
    return re.search(r'"term":\s*(\d+)|$', world.m3.run("muster", "leader", "--json", check=False))[1]


@case("the virtual IP address stays through short losses of its link, and moves when its cable is pulled")
def address_follows_the_link(world, cleanup):
    holder, other = set_up_address(world, cleanup)
    process = holder.show("vip", "MainPID")
    # Together they last longer than vip.py tolerates, and the first ones interrupt its announcements.
    for device in ("eth0", "cable", "cable", "eth0"):
        holder.run("sh", "-ec", f"ip link set {device} down; sleep 1.5; ip link set {device} up; sleep 2")
    check(holder.show("vip", "MainPID") == process and has_address(holder), f"a failover:\n{log(holder, 'vip')}")
    holder.run("ip", "link", "set", "cable", "down")
    wait_until("the address moves", lambda: has_address(other) and not has_address(holder), 45)


@case("two dead links do not keep moving the leader, and the address comes back with the first link")
def address_without_links(world, cleanup):
    hosts = set_up_address(world, cleanup)
    for host in reversed(hosts):
        host.run("ip", "link", "set", "cable", "down")
    wait_until("the address is given up", lambda: not any(map(has_address, hosts)), 45)
    first_seen = {}

    def has_settled():
        # While a host runs `muster run`, a handover to it may only be delayed.
        if any(host.show("vip", "MainPID") != "0" for host in hosts):
            first_seen.clear()
        # A host that has resigned would ask for the leadership again after 10 s.
        return time.monotonic() > first_seen.setdefault(term(world), time.monotonic()) + 12

    wait_until("no host asks for the leadership, and the leader stays", has_settled, 60)
    follower = next(host for host in hosts if not is_leader(host))
    follower.run("ip", "link", "set", "cable", "up")
    wait_until("the address is back", lambda: has_address(follower), TIMEOUT)


# ---- Jobs ----

@case("`muster once` fails again when systemd repeats a failed job")
def once_in_the_journal(world, _):
    world.m1.run("systemd-run", "--unit=backup", "--property=Restart=on-failure",
                 "muster", "once", "backup", "--every=366d", "--", "false")
    wait_for_log(world.m1, "backup", "has already failed on this host")


class Nightly:
    """The example on every host, with a job that follows /root/job, and a date that the case sets."""

    def __init__(self, world, cleanup, limit="2h"):
        self.hosts = world.machines
        for host in self.hosts:
            install(host, "locks/nightly.sh", "/usr/local/sbin", {"=1m 2h": f"=1m {limit}"})
            install(host, "locks/nightly.service")
            install(host, "locks/nightly.timer")
            host.write("/usr/local/bin/nightly", "#!/bin/sh -e\necho start >>/root/runs\n. /root/job\n"
                                                 "echo success >>/root/runs\n", 0o755)
            host.write("/root/runs", "")
            host.write("/root/job", "")
            cleanup.callback(host.path("/usr/local/bin/date").unlink)
            cleanup.callback(host.run, "systemctl", "stop", "nightly.timer", "nightly")
        self.set_day(100)
        world.m1.run("muster", "kv", "remove", "done/nightly", "--wait")

    def set_day(self, day):
        for host in self.hosts:
            host.write("/usr/local/bin/date", f"#!/bin/sh\necho {day * 86400 + 4 * 3600}\n", 0o755)

    def count(self, word):
        return sum(host.path("/root/runs").read_text().count(word) for host in self.hosts)

    def expect_runs(self, starts, successes):
        found = self.count("start"), self.count("success")
        check(found == (starts, successes), f"the job's starts and successes are {found}, not {starts, successes}")

    def start(self, host, job):
        """Starts the job on one host, and queues the other hosts behind it. Returns those."""
        before = self.count("start")
        host.write("/root/job", job)
        host.run("systemctl", "start", "--no-block", "nightly")
        wait_until("the job starts", lambda: self.count("start") > before, TIMEOUT)
        others = [each for each in self.hosts if each is not host]
        for other in others:
            waits = log(other, "nightly").count("waiting for lock")
            other.run("systemctl", "start", "--no-block", "nightly")
            wait_for_log(other, "nightly", "waiting for lock", waits + 1)
        return others


# The job ends when the case creates /root/end.
UNTIL_END = "until rm /root/end 2>/dev/null; do sleep 0.1; done\n"


@case("the nightly job succeeds once a day, after a failed run and after one that outlasts its day")
def job_after_a_failure(world, cleanup):
    nightly = Nightly(world, cleanup)
    others = nightly.start(world.m1, UNTIL_END + "exit 1")
    world.m1.write("/root/end", "")
    expect_end(world.m1, "nightly", "failed")
    for host in others:
        expect_end(host, "nightly", "inactive")
    world.m1.run("systemctl", "start", "nightly")
    nightly.expect_runs(starts=2, successes=1)

    nightly.set_day(101)
    nightly.start(world.m1, UNTIL_END)
    nightly.set_day(102)
    world.m1.write("/root/end", "")
    for host in world.machines:
        expect_end(host, "nightly", "inactive")
    nightly.expect_runs(starts=3, successes=2)
    world.m2.run("systemctl", "start", "nightly")
    nightly.expect_runs(starts=4, successes=3)

    nightly.set_day(50)
    check(world.m2.status("systemctl", "start", "nightly") != 0, "a record from the future counts as a success")


@case("the nightly job moves to another host when the leader crashes while it runs the job")
def job_after_a_crash(world, cleanup):
    nightly = Nightly(world, cleanup)
    leader = wait_until("a leader", lambda: next(filter(is_leader, world.machines), None))
    others = nightly.start(leader, UNTIL_END)
    cleanup.callback(recover, leader)
    os.kill(leader.init, signal.SIGKILL)
    leader.nspawn.wait(TIMEOUT)
    for host in others:
        expect_end(host, "nightly", "inactive")
    nightly.expect_runs(starts=2, successes=1)
    boot_again(leader)
    wait_until("the host has the record", lambda: leader.status("muster", "kv", "get", "done/nightly") == 0, TIMEOUT)
    leader.run("systemctl", "start", "nightly")
    nightly.expect_runs(starts=2, successes=1)


@case("a nightly job that hangs is stopped, and its timer repeats it")
def job_that_hangs(world, cleanup):
    nightly, host = Nightly(world, cleanup, limit="2s"), world.m1
    host.write("/root/job", UNTIL_END)
    check(host.status("systemctl", "start", "nightly") != 0, "the stopped job counts as a success")
    host.write("/root/job", "")
    # Every second stands in for every hour.
    install(host, "locks/nightly.timer", replace={"03..23:15 UTC": "*:*:* UTC\nAccuracySec=1ms"})
    host.run("systemctl", "start", "nightly.timer")
    wait_for_log(host, "nightly", "already succeeded", log(host, "nightly").count("already succeeded") + 1)
    nightly.expect_runs(starts=2, successes=1)
    host.run("systemd-analyze", "verify", "/usr/share/doc/muster/examples/locks/nightly.timer")


# ---- Units that must keep trying ----

@case("the proxy's unit keeps trying while its directory is read-only, and then writes the file and reloads")
def proxy_keeps_trying(world, cleanup):
    host = world.m1
    unit = re.search(r"### Keep it running.*?```ini\n(.*?)```", (DOCS / "proxies.md").read_text(), re.S)[1]
    host.write(f"{UNITS}/web-upstream.service", unit.replace("RestartSec=5", "RestartSec=200ms"))
    host.write("/usr/local/bin/nginx", '#!/bin/sh\necho "$*" >/root/reloaded\n', 0o755)
    host.run("mount", "--mkdir", "-t", "tmpfs", "-o", "ro", "tmpfs", "/etc/nginx/conf.d")
    cleanup.callback(host.run, "umount", "/etc/nginx/conf.d")
    host.run("systemctl", "enable", "--now", "web-upstream")
    cleanup.callback(host.run, "systemctl", "disable", "--now", "web-upstream")
    # By default, systemd gives up after five starts.
    wait_until("more than five restarts", lambda: int(host.show("web-upstream", "NRestarts")) > 6)
    host.run("mount", "-o", "remount,rw", "/etc/nginx/conf.d")
    wait_until("the reload", host.path("/root/reloaded").exists)
    check("upstream web" in host.run("cat", "/etc/nginx/conf.d/web.conf"), "the file has no upstream")


@case("the hook unit fails while its command is not executable, and starts by itself once it is")
def hook_keeps_trying(world, cleanup):
    host = world.m1
    host.write("/etc/muster/hooks.d/late", "#!/bin/sh\ntouch /root/late\n")
    host.write("/etc/muster/hooks.d/late.env", "ON=user:late\n")
    cleanup.callback(host.run, "systemctl", "stop", "musterd-hook@late")
    check(host.status("systemctl", "start", "musterd-hook@late") != 0, "the start counts as a success")
    host.run("chmod", "+x", "/etc/muster/hooks.d/late")
    wait_until("the unit follows the events", host.path("/var/lib/muster-hooks/late/cursor").exists)
    host.run("muster", "event", "late")
    wait_until("the command runs", host.path("/root/late").exists)


@case("the hook unit gives its command a HOME, and logs its failures")
def hook_has_home(world, cleanup) -> None:
    host = world.m1
    host.write("/etc/muster/hooks.d/home", '#!/bin/sh\necho "HOME is $HOME" >&2\nexit 1\n', 0o755)
    host.write("/etc/muster/hooks.d/home.env", "ON=user:home\n")
    cleanup.callback(host.run, "systemctl", "stop", "musterd-hook@home")
    host.run("systemctl", "start", "musterd-hook@home")
    wait_until("the unit follows the events", host.path("/var/lib/muster-hooks/home/cursor").exists)
    host.run("muster", "event", "home")
    wait_until("the output is logged", lambda: "HOME is /root" in host.run("journalctl", "-u", "musterd-hook@home"))

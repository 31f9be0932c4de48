"""`doctor --all` on m2 reports a script of musterd-hook@ that fails on m1. Each case forms its own cluster."""

import subprocess
import time

from credentials import enrol, expect_cluster, reset, restart
from machines import wait_until
from recipes import UNITS, check
from tour import block, shell

NAME = "sync-firewall"
UNIT = f"musterd-hook@{NAME}"
SCRIPT = f"/etc/muster/hooks.d/{NAME}"
STATE = f"/var/lib/muster-hooks/{NAME}"
DROP_INS = f"{UNITS}/{UNIT}.service.d"
OUTPUT = "text-that-only-the-journal-may-have"
CASES = []


def doctor(host):
    """Returns the lines of `doctor --all` that name the hook. Its exit code also depends on the machine's load."""
    done = subprocess.run(host.command("muster", "doctor", "--all"), stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, text=True, timeout=60)
    check(done.returncode in (0, 4) and OUTPUT not in done.stdout, f"doctor's report:\n{done.stdout}")
    return [line for line in done.stdout.splitlines() if NAME in line]


def write_script(host, exit_code):
    host.write(f"{SCRIPT}.new", f"#!/bin/sh\necho {OUTPUT}\nexit {exit_code}\n", 0o755)
    host.run("mv", f"{SCRIPT}.new", SCRIPT)


def expect_note(observer):
    lines = wait_until("doctor names the hook", lambda: doctor(observer), 30)
    check(any("journalctl" in line for line in lines), f"doctor does not say where the output is: {lines}")
    check(all(line.startswith("note from") for line in lines), f"a new failure is more than a note: {lines}")


def expect_no_finding(observer, what, seconds):
    wait_until(f"doctor does not name the hook {what}", lambda: not doctor(observer), seconds)


def fail_and_recover(host, observer, options):
    write_script(host, 0)
    host.write(f"{SCRIPT}.env", f'ON=user:sync\nMORE="{options}"\n')
    host.run("systemctl", "enable", "--now", UNIT)
    wait_until("the hook follows the events", host.path(f"{STATE}/cursor").exists)
    expect_no_finding(observer, "with a healthy hook", 30)

    write_script(host, 1)
    observer.run("muster", "event", "sync", "first")
    expect_note(observer)
    restarts = int(host.show(UNIT, "NRestarts"))

    def still_reported_after_a_restart():
        done = int(host.show(UNIT, "NRestarts")) > restarts
        check(doctor(observer), "the report ends while the unit restarts")
        time.sleep(0.5)
        return done
    wait_until("the unit has restarted", still_reported_after_a_restart, 90)
    write_script(host, 0)
    expect_no_finding(observer, "after the repair", 30)

    write_script(host, 1)
    observer.run("muster", "event", "sync", "second")
    expect_note(observer)
    host.run("systemctl", "disable", "--now", UNIT)
    expect_no_finding(observer, "after the unit was disabled", 75)


def case(who, drop_in, options):
    def run(world):
        host, observer = world.m1, world.m2
        for machine in world.machines:
            reset(machine)
        shell(host, block("muster init"))
        enrol(observer, host, observer.name)
        restart(observer)
        expect_cluster(host, observer)
        host.write(f"{DROP_INS}/user.conf", f"[Service]\n{drop_in}\n")
        host.run("systemctl", "daemon-reload")
        try:
            fail_and_recover(host, observer, options)
        finally:
            host.run("systemctl", "disable", "--now", UNIT)
            host.run("rm", "-rf", DROP_INS, STATE)
            for machine in host, observer:
                reset(machine)
    CASES.append((f"failing hook: doctor on another host reports it until it is repaired or disabled, as {who}", run))


# With the default of five retries, the watch would exit only after about six minutes.
case("root", drop_in="", options="--retries 2")
case("a user that may only read from the socket", drop_in="User=daemon", options="--retries 0")

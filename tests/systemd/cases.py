"""The package on three machines of one cluster, from its installation to its purge. run.sh runs this. The cases are one
story: each begins with what the one before has left."""

import argparse
import json
import re
import subprocess
import sys
import time
import traceback
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import credentials
import failing_hook
import one_host
import open_hosts
import recipes
import runtimes
import scripts
import tour
import user_hooks
from machines import RELEASES, Failed, Machine, base_root, debian, make_bridge, output_of, wait_until

REPOSITORY = Path(__file__).resolve().parents[2]
KEY = "R0gsdSHvTVDdqSICPeL8vmbHa3rU8sAAYhpHGKhmQhM="
CASES = []


def case(what):
    def keep(function):
        CASES.append((what, function))
        return function
    return keep


def check(condition, what):
    if not condition:
        raise Failed(what)


def same(found, expected, what):
    check(found == expected, f"{what}: {found!r}, not {expected!r}")


class World:
    def __init__(self, options):
        self.release = RELEASES.get(options.debian) or debian("debian_release")[0]
        self.folder = REPOSITORY / "build/systemd" / self.release
        self.folder.mkdir(parents=True, exist_ok=True)
        self.build = REPOSITORY / options.build
        version = output_of(self.build / "daemon/musterd", "--version").split()[1]
        head, _, last = version.rpartition(".")
        self.version, self.newer_version = version, f"{head}.{int(last) + 1}"
        self.deb = self.packed()
        self.newer_deb = self.with_version(self.newer_version)
        self.machines = [Machine(f"m{n}", f"10.90.0.{n}", self.folder) for n in (1, 2, 3)]
        self.m1, self.m2, self.m3 = self.machines
        self.single = Machine("single", "10.90.0.4", self.folder)

    def packed(self):
        output_of("cpack", "-G", "DEB", "-B", self.folder, cwd=self.build)
        return self.folder / f"muster_{self.version}_{output_of('dpkg', '--print-architecture').strip()}.deb"

    def with_version(self, version):
        """The same package, as if it were of another version."""
        unpacked = self.folder / "newer"
        output_of("rm", "-rf", unpacked)
        output_of("dpkg-deb", "-R", self.deb, unpacked)
        control = unpacked / "DEBIAN/control"
        control.write_text(re.sub(r"(?m)^Version: .*$", f"Version: {version}", control.read_text()))
        newer = self.folder / "muster_newer.deb"
        output_of("dpkg-deb", "--root-owner-group", "-b", unpacked, newer)
        output_of("rm", "-rf", unpacked)
        return newer

    def start(self, machines):
        make_bridge()
        tarball = base_root(self.folder, self.release, self.deb)
        with ThreadPoolExecutor() as pool:
            list(pool.map(lambda machine: machine.unpack(tarball), machines))
        for machine in machines:
            machine.boot()
        for machine in machines:
            machine.wait_for_boot()

    def configure(self, machine, more=""):
        seeds = ", ".join(f'"{each.address}"' for each in self.machines)
        machine.write("/etc/muster/musterd.toml", f"""
node = "{machine.name}"
advertise = "{machine.address}"
join = [{seeds}]
voter = true
expect = 3
http_socket = "/run/muster/http.sock"
[service]
ready_timeout = "3s"
{more}""", 0o400)
        # As one with a secret in it is to be.
        machine.run("chown", "muster:root", "/etc/muster/musterd.toml")


def seen(machine, name):
    """The status of a member in the eyes of a machine's agent."""
    members = machine.json("muster", "members", "--format", "json")["members"]
    return next((each["status"] for each in members if each["name"] == name), "unknown")


def history(machine, *words):
    said = machine.run("muster", "history", *words, "--format", "json")
    return [json.loads(line) for line in said.splitlines() if line.startswith("{")]


def last_seq(machine):
    return max(each["seq"] for each in history(machine))


def pid_of(machine):
    return int(machine.show("musterd", "MainPID"))


def leader(machine):
    """Who leads, in the words of `muster leader`; none: nobody."""
    found = json.loads(machine.run("muster", "leader", "--format", "json", check=False))
    return found if found.get("leader") else None


# ---- the installation ----

@case("installing the package starts nothing, and enables nothing")
def installed(w):
    for machine in w.machines:
        (machine.root / "root/muster.deb").write_bytes(w.deb.read_bytes())
        machine.run("dpkg", "-i", "/root/muster.deb")
        same(machine.show("musterd", "ActiveState"), "inactive", f"the unit on {machine.name}")
        same(machine.run("systemctl", "is-enabled", "musterd", check=False).strip(), "disabled", "the unit")
    passwd = w.m1.run("getent", "passwd", "muster")
    check(passwd.rstrip().endswith("/usr/sbin/nologin"), f"the user muster has no shell: {passwd}")


@case("without a configuration a start does nothing, and says so")
def unconfigured(w):
    w.m1.run("systemctl", "start", "musterd")
    state = w.m1.show("musterd", "ActiveState", "ConditionResult")
    same((state["ActiveState"], state["ConditionResult"]), ("inactive", "no"), "the unit")


@case("the unit says 1.5 or less to systemd-analyze security")
def exposure(w):
    said = w.m1.run("systemd-analyze", "security", "--no-pager", "musterd.service")
    figure = float(re.search(r"exposure level for musterd.service: ([0-9.]+)", said).group(1))
    print(f"  exposure {figure}")
    check(figure <= 1.5, f"it says {figure}:\n{said}")


# ---- start, ready, status ----

@case("a start with nobody to meet is ready after its time, and says that it is alone")
def first_start(w):
    for machine in w.machines:
        w.configure(machine)
        machine.write("/etc/credstore/musterd.keyring", f'["{KEY}"]', 0o600)
    began = time.monotonic()
    w.m1.run("systemctl", "start", "musterd")
    check(time.monotonic() - began >= 2.5, "it was ready before its time, with nobody there")
    same(w.m1.show("musterd", "ActiveState"), "active", "the unit")
    check(w.m1.status("muster", "info") == 0, "the socket answers when the start is done")
    said = w.m1.run("journalctl", "-u", "musterd", "-o", "cat")
    check("ready without joining a cluster" in said, f"the log does not say that it is alone:\n{said}")


@case("a start with others is ready once it has met one of them")
def other_starts(w):
    for machine in (w.m2, w.m3):
        machine.run("systemctl", "start", "musterd")
        members = machine.json("muster", "members", "--format", "json", "--status", "alive")["members"]
        check(len(members) >= 2, f"ready on {machine.name} with {len(members)} members")
        said = machine.run("journalctl", "-u", "musterd", "-o", "cat")
        check("ready without joining" not in said, f"{machine.name} says that it is alone")


@case("the status names members, leader and quorum")
def status(w):
    expected = r"3 members alive; leader m[123], term \d+; 3 voters reachable, 2 needed"
    for machine in w.machines:
        text = ""

        def told():
            nonlocal text
            text = machine.show("musterd", "StatusText")
            return re.fullmatch(expected, text)
        try:
            wait_until(f"the status of {machine.name}", told)
        except Failed as error:
            raise Failed(f"{error}, {text}") from None


# ---- who it is, and what it may ----

@case("the agent runs as muster, with no capability, no way to more, and a filter of system calls")
def identity(w):
    lines = dict(line.split(":\t", 1) for line in
                 Path(f"/proc/{w.m1.init}/root/proc/{pid_of(w.m1)}/status").read_text().splitlines() if ":\t" in line)
    uid = w.m1.run("id", "-u", "muster").strip()
    same(lines["Uid"].split(), [uid] * 4, "its users")
    for kind in ("CapInh", "CapPrm", "CapEff", "CapBnd", "CapAmb"):
        same(int(lines[kind], 16), 0, kind)
    same(lines["NoNewPrivs"].strip(), "1", "NoNewPrivs")
    same(lines["Seccomp"].strip(), "2", "Seccomp")


@case("owners and modes of its files")
def modes(w):
    expected = {"/run/muster": "755 muster muster", "/run/muster/muster.sock": "660 muster muster",
                "/var/lib/muster": "700 muster muster", "/var/lib/muster/state.db": "600 muster muster",
                "/var/lib/muster/journal.db": "600 muster muster",
                "/var/lib/muster/election.state": "600 muster muster",
                "/var/lib/muster/keyring": "600 muster muster"}
    found = {path: w.m1.run("stat", "-c", "%a %U %G", path).strip() for path in expected}
    same(found, expected, "owners and modes")


@case("the socket is for root and the group: who is in the group reads, and changes nothing")
def access(w):
    w.m1.run("useradd", "--groups", "muster", "reader")
    w.m1.run("useradd", "stranger")
    as_reader = ("setpriv", "--reuid", "reader", "--regid", "reader", "--init-groups")
    as_stranger = ("setpriv", "--reuid", "stranger", "--regid", "stranger", "--init-groups")
    api = ("env", "MUSTER_API=/run/muster/muster.sock", "muster")
    same(w.m1.status(*as_reader, *api, "members"), 0, "a reader reads")
    check(w.m1.status(*as_reader, *api, "tags", "set", "a=b") != 0, "a reader may change tags")
    check(w.m1.status(*as_stranger, *api, "members") != 0, "a stranger may read")
    check(w.m1.status(*as_stranger, "ls", "/var/lib/muster") != 0, "a stranger may look at its state")


def post_status(machine, command, prefix=(), socket="/run/muster/http.sock"):
    """Returns the HTTP status of a command without fields, or 000 if the socket cannot be opened."""
    return machine.run(*prefix, "curl", "-s", "-o", "/dev/null", "-w", "%{http_code}", "-X", "POST", "--unix-socket",
                       socket, f"http://localhost/v1/commands/{command}", check=False).strip()


@case("the HTTP socket has the permissions of the API socket")
def http_access(w):
    for user, command, status in (("root", "tags", "200"), ("reader", "members", "200"), ("reader", "tags", "403"),
                                  ("stranger", "members", "000")):
        as_user = ("setpriv", "--reuid", user, "--regid", user, "--init-groups")
        same(post_status(w.m1, command, as_user), status, f"{command} by {user}")


# ---- keys ----

@case("a credential seeds the keyring once; a key that was rotated away is told, and not used")
def keys(w):
    for machine in w.machines:
        said = machine.run("journalctl", "-u", "musterd", "-o", "cat")
        check("was created from the systemd credential" in said, f"{machine.name} does not say whence:\n{said}")
        check("not encrypted" not in said, f"{machine.name} is not encrypted")
    w.m1.run("muster", "keys", "rotate", timeout=120)
    ring = json.loads(w.m3.path("/var/lib/muster/keyring").read_text())
    check(KEY not in ring and len(ring) == 1, "the first key is still there")
    w.m3.run("systemctl", "restart", "musterd")
    said = w.m3.run("journalctl", "-u", "musterd", "-n", "20", "-o", "cat")
    check("the systemd credential has 1 key missing from /var/lib/muster/keyring" in said, f"it does not say so:\n{said}")
    same(json.loads(w.m3.path("/var/lib/muster/keyring").read_text()), ring, "the keyring after a restart")
    wait_until("m1 and m3 understand each other", lambda: seen(w.m3, "m1") == "alive" == seen(w.m1, "m3"))


@case("keys are in no log, in no memory that is swapped, and nobody of the same user looks into the process")
def secrets(w):
    ring = json.loads(w.m1.path("/var/lib/muster/keyring").read_text())
    everything = w.m1.run("journalctl", "-o", "export")
    for key in (KEY, *ring):
        check(key not in everything, "a key is in the journal")
    pid = pid_of(w.m1)
    status = Path(f"/proc/{w.m1.init}/root/proc/{pid}/status").read_text()
    check(int(re.search(r"VmLck:\s+(\d+)", status).group(1)) > 0, "nothing is locked")
    as_muster = ("setpriv", "--reuid", "muster", "--regid", "muster", "--clear-groups")
    check(w.m1.status(*as_muster, "cat", f"/proc/{pid}/environ") != 0, "its user may read its environment")
    check(w.m1.status(*as_muster, "head", "-c", "1", f"/proc/{pid}/mem") != 0, "its user may read its memory")
    same(w.m1.run("sh", "-c", f"awk '/^Max core/ {{ print $5 }}' /proc/{pid}/limits").strip(), "0", "the limit of cores")


# ---- the journal ----

@case("the journal has a change with its member, from where to where, and a leader with its term")
def journal(w):
    # Of m2's first start, as m1 saw it.
    lines = w.m1.journal("MUSTER_EVENT=member-join", "MUSTER_MEMBER=m2")
    check(lines, "no line of m2's join")
    found = {name: lines[0].get(name) for name in
             ("MUSTER_FROM", "MUSTER_TO", "PRIORITY", "SYSLOG_IDENTIFIER", "_SYSTEMD_UNIT", "_UID")}
    same(found, {"MUSTER_FROM": "none", "MUSTER_TO": "alive", "PRIORITY": "6", "SYSLOG_IDENTIFIER": "musterd",
                 "_SYSTEMD_UNIT": "musterd.service", "_UID": w.m1.run("id", "-u", "muster").strip()}, "its fields")
    check("m2" in lines[0]["MESSAGE"], f"its text: {lines[0]['MESSAGE']}")
    led = [line for each in w.machines for line in each.journal("MUSTER_EVENT=leader-acquired")]
    check(led and all(line["MUSTER_TERM"].isdigit() for line in led), f"no leader's term: {led}")
    warned = w.m1.journal("-u", "musterd", "-p", "warning")
    check(any("ready without joining" in line["MESSAGE"] for line in warned), "a warning has no priority of one")


# ---- hooks, inside and outside ----

@case("hooks and checks in Node and Python run inside the sandbox")
def other_runtimes(w: World) -> None:
    w.configure(w.m1, runtimes.tables())
    w.m1.run("systemctl", "reload", "musterd")
    runtimes.check_all(w.m1)


@case("a hook runs inside the sandbox, as muster, and is told nothing of systemd's")
def hook_inside(w):
    w.configure(w.m1, """
[[hook]]
name = "inside"
on = "user:inside"
shell = "{ id -un; env; touch /usr/here || echo refused; } >/var/lib/muster/inside.new; mv /var/lib/muster/inside.new /var/lib/muster/inside"
""")
    w.m1.run("systemctl", "reload", "musterd")
    wait_until("the hook is known", lambda: "inside" in w.m1.run("muster", "hooks", "status"))
    w.m1.run("muster", "event", "inside", "x")
    report = w.m1.path("/var/lib/muster/inside")
    wait_until("the hook ran", report.exists)
    said = report.read_text().splitlines()
    same(said[0], "muster", "who it runs as")
    same(said[-1], "refused", "a write to /usr")
    check("MUSTER_USER_EVENT=inside" in said, f"it is not given its event: {said}")
    for name in ("NOTIFY_SOCKET", "WATCHDOG_USEC", "WATCHDOG_PID", "CREDENTIALS_DIRECTORY", "MUSTER_CREDENTIAL_COPIES"):
        check(not any(line.startswith(name + "=") for line in said), f"{name} is in its environment")


@case("a hook that needs more runs outside, by musterd-hook@, once for each event")
def hook_outside(w):
    w.m1.write("/etc/muster/hooks.d/audit",
               '#!/bin/sh\necho "$(id -un) $MUSTER_USER_EVENT $SERF_EVENT" >>/root/audit\n', 0o755)
    w.m1.write("/etc/muster/hooks.d/audit.env", "ON=user:audit\n")
    w.m1.run("systemctl", "enable", "--now", "musterd-hook@audit")
    wait_until("it follows", lambda: w.m1.path("/var/lib/muster-hooks/audit/cursor").exists())
    w.m2.run("muster", "event", "audit", "x")
    w.m2.run("muster", "event", "other", "x")
    report = w.m1.path("/root/audit")
    wait_until("it ran", report.exists)
    w.m1.run("systemctl", "restart", "musterd-hook@audit")
    w.m2.run("muster", "event", "audit", "y")
    wait_until("it ran again", lambda: len(report.read_text().splitlines()) == 2)
    same(set(report.read_text().splitlines()), {"root audit user"}, "what it was given")


@case("a hook outside runs as the user that a drop-in names")
def hook_of_a_user(w):
    w.m1.write("/etc/muster/hooks.d/mine", '#!/bin/sh\nid -un >/tmp/mine.new && mv /tmp/mine.new /tmp/mine\n', 0o755)
    w.m1.write("/etc/muster/hooks.d/mine.env", "ON=user:mine\n")
    w.m1.write("/etc/systemd/system/musterd-hook@mine.service.d/user.conf", "[Service]\nUser=stranger\n")
    w.m1.run("systemctl", "daemon-reload")
    w.m1.run("systemctl", "start", "musterd-hook@mine")
    wait_until("it follows", lambda: w.m1.path("/var/lib/muster-hooks/mine/cursor").exists())
    w.m2.run("muster", "event", "mine", "x")
    wait_until("it ran", lambda: w.m1.status("test", "-e", "/tmp/mine") == 0)
    same(w.m1.run("cat", "/tmp/mine").strip(), "stranger", "who it runs as")
    w.m1.run("systemctl", "stop", "musterd-hook@mine")


# ---- reload ----

@case("a reload takes over hooks, and the unit stays as it was")
def reload(w):
    before = pid_of(w.m2)
    w.configure(w.m2, '[[hook]]\nname = "new"\non = "user:new"\nrun = ["/bin/true"]\n')
    w.m2.run("systemctl", "reload", "musterd")
    wait_until("the hook is known", lambda: "new" in w.m2.run("muster", "hooks", "status"))
    wait_until("it is running again", lambda: w.m2.show("musterd", "SubState") == "running")
    same(pid_of(w.m2), before, "the process")


@case("a reload of a configuration with a mistake fails, names it, and changes nothing")
def bad_reload(w):
    w.configure(w.m2, "[service]\nlog_levl = 1\n")
    check(w.m2.status("systemctl", "reload", "musterd") != 0, "the reload succeeds")
    check("musterd.toml:" in w.m2.run("journalctl", "-u", "musterd", "-n", "20", "-o", "cat"),
          "the log does not name the line")
    same(w.m2.show("musterd", "ActiveState"), "active", "the unit")
    check("new" in w.m2.run("muster", "hooks", "status"), "the hook is gone")
    w.configure(w.m2)


@case("a file that only root can read stops the manual's restart, and doctor reports the failed reload")
def unreadable_file(w):
    def reload_failed():
        return "the last reload failed" in w.m2.run("muster", "doctor", check=False)

    manual = (REPOSITORY / "docs/maintain.md").read_text()
    [block] = re.findall(r"```sh\n(musterd [^`]*--validate[^`]*)```", manual)
    path = "/etc/muster/conf.d/private.toml"
    w.m2.run("muster", "reload")
    before = pid_of(w.m2)
    w.m2.write(path, "", 0o600)
    try:
        check(f"cannot read {path}" in w.m2.run("muster", "doctor", check=False), "doctor does not name the file")
        check(not reload_failed(), "doctor reports a failure before the reload")
        check(w.m2.status("bash", "-c", block) != 0, "the block succeeds")
        same(pid_of(w.m2), before, "the process")
        wait_until("doctor reports the failed reload", reload_failed)
        w.m2.run("chmod", "644", path)
        w.m2.run("systemctl", "reload", "musterd")
        wait_until("doctor drops the finding", lambda: not reload_failed())
        w.m2.run("bash", "-c", block)
        check(pid_of(w.m2) != before, "the block does not restart the agent")
    finally:
        w.m2.run("rm", path)
    w.m2.run("muster", "reload")


# ---- restart ----

FLAPS = ("member-failed", "member-leave", "member-join", "member-reap", "conflict")


def incarnation(machine, name):
    members = machine.json("muster", "members", "--format", "json")["members"]
    return next((each["incarnation"] for each in members if each["name"] == name), 0)


def unflapped(w, machine, act):
    """Does `act`, which restarts a machine's agent: it is the same member all the time, and so are the others to it."""
    others = [each for each in w.machines if each is not machine]
    marks = {each.name: last_seq(each) for each in w.machines}
    life = incarnation(machine, machine.name)
    before = pid_of(machine)
    act()
    check(pid_of(machine) not in (0, before), "it is the same process")
    for each in others:
        wait_until(f"{each.name} knows of the new life", lambda m=each: incarnation(m, machine.name) > life)
        found = [event for event in history(each, "--member", machine.name, "--from", marks[each.name] + 1)
                 if event["event"] in FLAPS]
        check(not found, f"{each.name} saw a flap of {machine.name}: {found}")
        wait_until(f"{machine.name} knows {each.name}", lambda m=each: seen(machine, m.name) == "alive")
        found = [event for event in history(machine, "--member", each.name, "--from", marks[machine.name] + 1)
                 if event["event"] in FLAPS]
        check(not found, f"{machine.name} takes its own restart for one of {each.name}: {found}")


@case("a restart is no flap in the eyes of the others")
def restarts(w):
    for _ in range(3):
        unflapped(w, w.m2, lambda: w.m2.run("systemctl", "restart", "musterd"))


@case("just after a restart, the status does not call healthy peers unreachable")
def status_after_restart(w):
    for _ in range(3):
        said = w.m2.run("sh", "-c", "systemctl restart musterd && systemctl show musterd --property=StatusText --value")
        check("unreachable" not in said and "alive" in said, f"the status is {said!r}")


@case("a leader that is restarted hands over: the term rises at once, and nobody misses it")
def leader_restarts(w):
    first = wait_until("a leader", lambda: leader(w.m1))
    machine = next(each for each in w.machines if each.name == first["leader"])
    unflapped(w, machine, lambda: machine.run("systemctl", "restart", "musterd"))
    said = machine.run("journalctl", "-u", "musterd", "-n", "40", "-o", "cat")
    check("this agent resigned as leader" in said, f"it does not hand over:\n{said}")
    wait_until("a later term", lambda: (leader(w.m1) or first)["term"] > first["term"])


# ---- watchdog ----

@case("an agent that stands still is killed by the watchdog, and started again")
def watchdog(w):
    w.m3.write("/etc/systemd/system/musterd.service.d/watchdog.conf", "[Service]\nWatchdogSec=3\n")
    w.m3.run("systemctl", "daemon-reload")
    w.m3.run("systemctl", "restart", "musterd")
    before = pid_of(w.m3)
    w.m3.run("kill" if w.m3.path("/bin/kill").exists() else "sh", *(
        ["-STOP", before] if w.m3.path("/bin/kill").exists() else ["-c", f"kill -STOP {before}"]))
    wait_until("it is another process", lambda: pid_of(w.m3) not in (0, before), 30)
    wait_until("it is ready", lambda: w.m3.show("musterd", "ActiveState") == "active", 30)
    same(w.m3.show("musterd", "NRestarts"), "1", "restarts")
    check("watchdog" in w.m3.run("journalctl", "-u", "musterd", "-n", "60", "-o", "cat").lower(),
          "the log does not speak of the watchdog")
    wait_until("the others see it alive", lambda: seen(w.m1, "m3") == "alive", 60)


@case("an agent that does its work is not killed")
def fed(w):
    before = pid_of(w.m3)
    began = time.monotonic()
    wait_until("three times its watchdog", lambda: time.monotonic() - began > 9, 20)
    same(pid_of(w.m3), before, "the process")


# ---- a name that is taken ----

@case("an agent whose name is another host's ends, and is not started again")
def name_lost(w):
    w.m3.run("systemctl", "stop", "musterd")
    w.m3.run("cp", "-a", "/var/lib/muster", "/root/state")
    config = w.m3.path("/etc/muster/musterd.toml")
    config.write_text(config.read_text().replace('node = "m3"', 'node = "m1"'))
    w.m3.run("systemctl", "start", "--no-block", "musterd")
    wait_until("it ends", lambda: w.m3.show("musterd", "ActiveState") == "failed", 60)
    same(w.m3.show("musterd", "ExecMainStatus", "Result"), {"ExecMainStatus": "3", "Result": "exit-code"}, "its end")
    began = time.monotonic()
    wait_until("longer than it takes to start again", lambda: time.monotonic() - began > 4)
    same(w.m3.show("musterd", "ActiveState"), "failed", "the unit")
    w.configure(w.m3)
    w.m3.run("rm", "-rf", "/var/lib/muster")
    w.m3.run("mv", "/root/state", "/var/lib/muster")
    w.m3.run("systemctl", "start", "musterd")
    wait_until("m1 sees both", lambda: (seen(w.m1, "m1"), seen(w.m1, "m3")) == ("alive", "alive"), 60)


# ---- stop ----

@case("a stop is a leave: the others see left")
def stops(w):
    w.m3.run("systemctl", "stop", "musterd")
    same(w.m3.show("musterd", "Result"), "success", "how it ended")
    for each in (w.m1, w.m2):
        wait_until(f"{each.name} sees it left", lambda m=each: seen(m, "m3") == "left", 15)
    w.m3.run("systemctl", "start", "musterd")
    for each in (w.m1, w.m2):
        wait_until(f"{each.name} sees it back", lambda m=each: seen(m, "m3") == "alive", 30)


@case("with leave_on_shutdown = false a stop is a failure to the others")
def stops_without_leave(w):
    w.configure(w.m3, "leave_on_shutdown = false\n")
    w.m3.run("systemctl", "restart", "musterd")
    w.m3.run("systemctl", "stop", "musterd")
    same(w.m3.show("musterd", "Result"), "success", "how it ended")
    wait_until("m1 sees it failed", lambda: seen(w.m1, "m3") == "failed", 60)
    w.configure(w.m3)
    w.m3.run("systemctl", "start", "musterd")
    wait_until("m1 sees it back", lambda: seen(w.m1, "m3") == "alive", 60)


# ---- the manual's recipes ----

CASES.extend(recipes.CASES)


# ---- upgrade and purge ----

@case("an upgrade restarts the agent, and is no flap in the eyes of the others; a hook may do it")
def upgraded(w):
    (w.m2.root / "root/muster.deb").write_bytes(w.newer_deb.read_bytes())
    w.m2.write("/etc/muster/hooks.d/upgrade", "#!/bin/sh\ndpkg -i /root/muster.deb && touch /root/upgraded\n", 0o755)
    w.m2.write("/etc/muster/hooks.d/upgrade.env", "ON=user:upgrade\n")
    w.m2.run("systemctl", "start", "musterd-hook@upgrade")
    wait_until("it follows", lambda: w.m2.path("/var/lib/muster-hooks/upgrade/cursor").exists())

    def by_hook():
        w.m1.run("muster", "event", "upgrade", "x")
        wait_until("the hook has done it", w.m2.path("/root/upgraded").exists, 60)
    unflapped(w, w.m2, by_hook)
    same(w.m2.run("dpkg-query", "-W", "-f", "${Version}", "muster"), w.newer_version, "the version")
    same(w.m2.show("musterd", "ActiveState"), "active", "the unit")


@case("a container that bind-mounts /run/muster reaches the agent after every kind of restart")
def bind_mount(w):
    w.m2.run("systemd-run", "--unit=container", "--service-type=exec", "-pBindReadOnlyPaths=/run/muster:/mnt",
             "sleep", "infinity")
    in_container = ("nsenter", "--mount", "--target", w.m2.show("container", "MainPID"))
    for restart in ("systemctl restart musterd", "systemctl stop musterd && systemctl start musterd",
                    "systemctl kill --kill-whom=main --signal=KILL musterd", "dpkg -i /root/muster.deb"):
        before = pid_of(w.m2)
        w.m2.run("sh", "-c", restart)
        wait_until(f"a new agent after `{restart}`", lambda old=before: pid_of(w.m2) not in (0, old))
        w.m2.run(*in_container, "muster", "--api", "/mnt/muster.sock", "wait", "--members", "3", "--timeout", "30s")
        same(post_status(w.m2, "members", in_container, "/mnt/http.sock"), "200", "the HTTP socket")
    w.m2.run("systemctl", "stop", "container")
    for each in (w.m1, w.m3):
        wait_until(f"{each.name} sees m2 alive", lambda m=each: seen(m, "m2") == "alive")


@case("agents without seeds or state find each other by mDNS inside the sandbox")
def discovered(w):
    w.m2.run("systemctl", "stop", "musterd-hook@upgrade")   # the gap in the history would run it again
    # The agents restart in turn, so the label keeps the old cluster from contacting the new one.
    for each in w.machines:
        each.run("systemctl", "stop", "musterd")
        each.run("find", "/var/lib/muster", "-mindepth", "1", "!", "-name", "keyring", "-delete")
        each.write("/etc/muster/musterd.toml", 'discover = "test"\nlabel = "new"\nvoter = true\nexpect = 3\n')
        each.run("systemctl", "start", "musterd")
    for each in w.machines:
        each.run("muster", "wait", "--members", "3", "--leader", "--timeout", "30s")


def start_dns_agent(machine, name, address, domain):
    """Starts an agent outside the cluster that resolves web.service.DOMAIN to `address`."""
    machine.write(f"/root/{name}.toml", f'dns_domain = "{domain}"\n'
                  f'[[provide]]\nname = "web"\nport = 80\naddress = "{address}"\ncheck = "none"\n')
    machine.run("systemd-run", f"--unit={name}", "--service-type=notify", "musterd", f"--config=/root/{name}.toml",
                "--ephemeral", f"--api=/run/{name}.sock", f"--bind={address}:17946", f"--dns-addr={address}",
                f"--http-addr={address}:17374", "--allow-unencrypted")


@case("the systemd-resolved recipe sends only muster's domain to the agent, also after restarts")
def resolved(w):
    host = w.m1
    start_dns_agent(host, "dns-agent", "127.0.0.1", "muster.internal")
    start_dns_agent(w.m3, "dns-site", w.m3.address, "site.test")     # stands for the site's resolver
    page = (REPOSITORY / "docs/proxies.md").read_text()
    recipe = re.search(r"### systemd-resolved.*?```ini\n(.*?)```", page, re.S)[1]
    host.write("/etc/systemd/system/muster-dns.service", recipe)
    host.write("/etc/systemd/resolved.conf.d/site.conf", f"[Resolve]\nDNS={w.m3.address}:8600\nFallbackDNS=\n")
    host.run("ln", "-sf", "/run/systemd/resolve/stub-resolv.conf", "/etc/resolv.conf")
    host.run("systemctl", "unmask", "systemd-resolved")
    host.run("systemctl", "start", "systemd-resolved")

    def resolves(domain, address):
        return host.run("getent", "ahostsv4", f"web.service.{domain}", check=False).startswith(f"{address} ")

    host.run("ip", "link", "add", "muster-dns-peer", "type", "bridge")      # makes the unit's first command fail
    host.run("systemctl", "start", "--no-block", "muster-dns")
    wait_until("the failed unit waits for a retry",
               lambda: "auto-restart" in host.run("systemctl", "show", "--property=SubState", "muster-dns"))
    host.run("ip", "link", "delete", "muster-dns-peer")
    wait_until("the service resolves after the retry", lambda: resolves("muster.internal", "127.0.0.1"))

    for step in ("systemctl enable --now muster-dns", "systemctl restart systemd-resolved",
                 "systemctl restart muster-dns", "systemctl stop systemd-resolved && systemctl start systemd-resolved"):
        host.run("sh", "-c", step)
        wait_until(f"the service resolves after `{step}`", lambda: resolves("muster.internal", "127.0.0.1"))
        check(resolves("site.test", w.m3.address), f"another domain does not resolve after `{step}`")
    metrics = host.run("bash", "-c", "exec 3<>/dev/tcp/127.0.0.1/17374; "
                       r"printf 'GET /metrics HTTP/1.0\r\nHost: localhost\r\n\r\n' >&3; cat <&3")
    same(re.findall(r'rcode="REFUSED"} (\d+)', metrics), ["0"], "the agent's queries for other domains")

    host.run("systemctl", "stop", "dns-agent")
    check(resolves("site.test", w.m3.address), "another domain does not resolve while the agent is down")
    check(not resolves("muster.internal", "127.0.0.1"), "the service resolves while the agent is down")
    start_dns_agent(host, "dns-agent", "127.0.0.1", "muster.internal")
    wait_until("the service resolves after the agent's restart", lambda: resolves("muster.internal", "127.0.0.1"))
    host.run("systemctl", "stop", "dns-agent", "muster-dns", "systemd-resolved")
    w.m3.run("systemctl", "stop", "dns-site")
    check("muster-dns" not in host.run("ip", "link"), "the link outlives its unit")


@case("init, invite and enrol form an encrypted cluster without an edited file, and evict removes a host")
def enrolled(w):
    def enrol(machine, *options, readmit=()):
        machine.write("/root/identity", w.m1.run("muster", "invite", machine.name, *readmit), 0o600)
        machine.run("sh", "-c", f"muster enrol {' '.join(options)} < /root/identity")

    for each in w.machines:  # in turn, as above
        each.run("systemctl", "disable", "--now", "musterd")
        each.run("rm", "-rf", "/var/lib/muster", "/etc/muster/musterd.toml", "/etc/credstore/musterd.keyring")
        each.run("muster", "init", f"--node={each.name}") if each is w.m1 else enrol(each)
        each.run("systemctl", "enable", "--now", "musterd")
    w.m1.run("muster", "wait", "--members", "3", "--timeout", "30s")
    # A host that has just joined is "saving" until its disk has the list.
    wait_until("all hosts have stored the list",
               lambda: [host["state"] for host in w.m1.json("muster", "hosts", "--json")["hosts"]] == ["current"] * 3)
    w.m2.run("systemctl", "reload", "musterd")
    w.m1.run("muster", "evict", "m3")
    wait_until("m3 is pruned", lambda: seen(w.m2, "m3") == "unknown")
    w.m1.run("systemctl", "stop", "musterd")
    w.m1.run("systemctl", "start", "musterd")
    enrol(w.m3, "--force", readmit=["--readmit"])
    w.m3.run("systemctl", "restart", "musterd")
    for each in w.machines:
        each.run("muster", "wait", "--members", "3", "--timeout", "30s")


CASES += credentials.CASES + open_hosts.CASES + scripts.CASES + failing_hook.CASES + user_hooks.CASES
case("the README's tour works after the install guide, also where the agent already runs")(tour.follow)
case("a unit that is ordered after the agent reads the cluster's view despite a late link")(tour.start_behind_late_link)


@case("a removal leaves the cluster, and a purge takes the state with it")
def purged(w):
    w.m2.run("dpkg", "-r", "muster")
    for each in (w.m1, w.m3):
        wait_until(f"{each.name} sees it left", lambda m=each: seen(m, "m2") == "left", 15)
    check(w.m2.path("/var/lib/muster/state.db").exists(), "a removal has taken the state")
    w.m2.run("dpkg", "-P", "muster")
    for path in ("/var/lib/muster", "/run/muster", "/usr/bin/musterd", "/usr/lib/systemd/system/musterd.service"):
        check(not w.m2.path(path).exists(), f"{path} is still there")
    check(w.m2.path("/etc/muster/musterd.toml").exists(), "what the administrator wrote is gone")


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--build", default="build/release")
    parser.add_argument("--debian", choices=RELEASES)
    parser.add_argument("--one-host", action="store_true")
    parser.add_argument("--only", metavar="TEXT")
    parser.add_argument("--keep", action="store_true")
    parser.add_argument("--prepare", action="store_true", help="make what needs the network, and end")
    options = parser.parse_args()
    cases = one_host.CASES + ([] if options.one_host else CASES)
    if options.only:
        cases = [CASES[0], *(each for each in CASES[1:] if options.only in each[0])]
        if len(cases) == 1 or options.one_host:
            parser.error("--only takes part of the name of a case of the cluster, and excludes --one-host")
    passed = failed = 0
    try:
        world = World(options)
        if options.prepare:
            base_root(world.folder, world.release, world.deb)
            return 0
    except Failed as error:
        print(f"not so: a package, and a Debian to install it in (is a mirror reachable?)\n  {error}")
        print("0 passed, 1 failed")
        return 1
    machines = [world.single, *([] if options.one_host else world.machines)]
    try:
        began = time.monotonic()
        world.start(machines)
        print(f"the machines run {world.release} ({time.monotonic() - began:.1f} s)", flush=True)
        for what, function in cases:
            began = time.monotonic()
            try:
                function(world)
                passed += 1
                print(f"so: {what} ({time.monotonic() - began:.1f} s)", flush=True)
            except Failed as error:
                failed += 1
                print(f"not so: {what}\n  " + str(error).replace("\n", "\n  "), flush=True)
            except Exception:
                failed += 1
                print(f"not so: {what}\n  " + traceback.format_exc().replace("\n", "\n  "), flush=True)
    except Failed as error:
        failed += 1
        print(f"not so: the machines boot\n  {error}", flush=True)
    finally:
        for machine in machines:
            machine.power_off()
            if not options.keep:
                output_of("rm", "-rf", machine.root, machine.console)
    print(f"{passed} passed, {failed} failed")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())

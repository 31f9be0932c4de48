"""Follows the manual on a single host, before any invitation. Each case continues where the previous one ended."""

from contextlib import contextmanager

from machines import wait_until
from recipes import TIMEOUT, boot_again, check
from tour import block, expect, shell, use_socket

IDENTITY = "/etc/credstore/musterd.identity"
VALIDATE = ("musterd", "--config", "/etc/muster/musterd.toml", "--validate")
CASES = []


def case(what):
    def register(function):
        CASES.append((f"one host: {what}", lambda world: function(world.single, world)))
    return register


def fails(host, *command):
    """Returns the output of a command that must fail."""
    output = host.run("sh", "-c", '! "$@"', "sh", *command)
    check(output, f"{command} fails without a reason")
    return output


@contextmanager
def configured(host, text, mode=0o644):
    host.write("/etc/muster/conf.d/change.toml", text, mode)
    try:
        yield
    finally:
        host.run("rm", "/etc/muster/conf.d/change.toml")


def apply_change(host):
    """Runs the manual's commands for a change that needs a restart. Returns true if all succeed."""
    commands = block("--validate", "docs/maintain.md").replace("--members 3 --leader --voters 3", "--members 1")
    return host.status("bash", "-c", commands) == 0


def expect_rejection(host, reason):
    pid = host.show("musterd", "MainPID")
    fails(host, "systemctl", "reload", "musterd")
    host.run("journalctl", "--sync")
    expect(reason, host.run("journalctl", "--unit=musterd", "--lines=10", "--output=cat"))
    check(not apply_change(host), "the manual's commands succeed")
    check(host.show("musterd", "MainPID") == pid, "the agent has been stopped or restarted")


@case("apt installs the package, and `muster members` then says how to start")
def install(host, world):
    host.path("/root/muster.deb").write_bytes(world.deb.read_bytes())
    host.run("apt", "install", "--yes", "/root/muster.deb")
    host.run("systemctl", "start", "musterd")
    expect("run `muster init`", fails(host, "muster", "members"))


@case("`muster init` starts a cluster in which the host leads and doctor finds no problem")
def init(host, _):
    shell(host, block("muster init"))
    expect("alive", host.run("muster", "members"))
    expect("single is the leader", host.run("muster", "leader"))
    host.run("muster", "doctor")


@case("a stopped agent is not mistaken for a missing configuration")
def stopped(host, _):
    host.run("systemctl", "stop", "musterd")
    output = fails(host, "muster", "members")
    host.run("systemctl", "start", "musterd")
    check("muster init" not in output, output)


@case("the README's hook runs")
def hook(host, _):
    host.write("/etc/muster/conf.d/record.toml", block("[[hook]]"))
    shell(host, block("muster hooks test record", "docs/hooks.md"))
    expect("member-join single", host.path("/var/lib/muster/members.log").read_text())


@case("the README's application uses the socket")
def socket(host, _):
    use_socket(host)
    expect("role=web", host.run("muster", "members"))


@case("`systemctl reload` applies a valid change, and the manual's commands restart the agent")
def valid_change(host, _):
    with configured(host, '[tag]\nzone = "a"\n'):
        host.run("systemctl", "reload", "musterd")
        expect("zone=a", host.run("muster", "members"))
    pid = host.show("musterd", "MainPID")
    check(apply_change(host), "the manual's commands fail")
    check(host.show("musterd", "MainPID") != pid, "the agent has not been restarted")


@case("a typo, a file that only root can read, or a name that the identity lacks stops the manual's restart")
def invalid_changes(host, _):
    with configured(host, 'log_levl = "debug"\n'):
        expect_rejection(host, "log_levl")
    with configured(host, "", 0o600):
        expect_rejection(host, "cannot read /etc/muster/conf.d/change.toml")
    with configured(host, 'node = "other"\n'):
        expect_rejection(host, "other")
    host.run("systemctl", "reload", "musterd")


@case("root's --validate reads the identity, and reports its loss")
def validate(host, _):
    host.run(*VALIDATE)
    host.run("mv", IDENTITY, "/root/identity")
    try:
        expect("identity is missing", fails(host, *VALIDATE))
    finally:
        host.run("mv", "/root/identity", IDENTITY)


def check_reloads_with_socket(host, path, mistake, reason):
    api = f'api = "{path}"\n'
    with configured(host, api):
        host.run("sh", "-c", "systemctl reload musterd && systemctl restart musterd")
    with configured(host, api + '[tag]\nzone = "b"\n'):
        host.run("systemctl", "reload", "musterd")
        wait_until("the new tag", lambda: "zone=b" in host.run("muster", f"--api={path}", "members"))
    with configured(host, api + mistake):
        expect_rejection(host, reason)
    check(apply_change(host), "the agent does not return to the default socket")


@case("an agent with another socket in /run/muster decides the result of a reload")
def renamed_socket(host, _):
    check_reloads_with_socket(host, "/run/muster/other.sock", 'node = "another"\n', "another")


@case("an agent with a socket elsewhere is reloaded too, and a typo fails that reload")
def moved_socket(host, _):
    check_reloads_with_socket(host, "/var/lib/muster/other.sock", 'log_levl = "debug"\n', "log_levl")


@case("the README's last commands ask for voters, and work once the host is one")
def locks(host, _):
    commands = block("muster kv put").replace("n3", host.name)
    expect("voter = true", fails(host, "bash", "-c", commands))
    host.write("/etc/muster/conf.d/voter.toml", "voter = true\nexpect = 1\n")
    check(apply_change(host), "the manual's commands fail")
    shell(host, commands)


def expect_one_reboot(host):
    """Sends the event `reboot`. After the reboot, a second event shows that the hook has got past the first."""
    cursor = host.path("/var/lib/muster-hooks/reboot/cursor")
    wait_until("the hook follows the events", cursor.exists)
    host.run("muster", "event", "reboot", check=False)  # the reboot may kill this command
    wait_until("the reboot", lambda: host.nspawn.poll() is not None, TIMEOUT)
    host.write("/etc/muster/hooks.d/reboot", '#!/bin/sh\necho "$MUSTER_USER_EVENT" >> /root/events\n', 0o755)
    host.write("/etc/muster/hooks.d/reboot.env", "ON=user:reboot,user:next\n")
    events = host.path("/root/events")
    events.write_text("")
    boot_again(host)
    host.run("muster", "event", "next")
    wait_until("the next event", lambda: "next" in events.read_text())
    check(events.read_text() == "next\n", f"after the reboot, the hook ran for {events.read_text().split()}")


@case("MORE gives a root hook a longer shutdown grace than the unit's")
def longer_grace(host, _):
    host.write("/etc/muster/hooks.d/slow", "#!/bin/sh\ntouch /root/began\nsleep 8\ntouch /root/ended\n", 0o755)
    host.write("/etc/muster/hooks.d/slow.env", 'ON=user:slow\nMORE="--shutdown-grace 30s"\n')
    host.run("systemctl", "start", "musterd-hook@slow")
    wait_until("the hook follows the events", host.path("/var/lib/muster-hooks/slow/cursor").exists)
    host.run("muster", "event", "slow")
    wait_until("the hook runs", host.path("/root/began").exists)
    host.run("systemctl", "stop", "musterd-hook@slow")
    check(host.path("/root/ended").exists(), "the stop has interrupted the hook")


@case("a hook unit that schedules a reboot reboots the host once")
def scheduled_reboot(host, _):
    host.write("/etc/muster/hooks.d/reboot", '#!/bin/sh\n[ "$MUSTER_EVENT" = user ] || exit 0\n'
               "systemd-run --on-active=1 --timer-property=AccuracySec=1 systemctl reboot\n", 0o755)
    host.write("/etc/muster/hooks.d/reboot.env", "ON=user:reboot\n")
    host.run("systemctl", "enable", "--now", "musterd-hook@reboot")
    expect_one_reboot(host)


@case("a root hook that is still running when its reboot begins reboots the host once")
def direct_reboot(host, _):
    host.write("/etc/muster/hooks.d/reboot", "#!/bin/sh\nreboot\nsleep 2\n", 0o755)
    expect_one_reboot(host)
    host.power_off()

"""The scripts that the units call, under drop-ins and while the package is replaced.

Each case starts with an m2 that has only the package, and runs an agent and a root hook on it.
"""

import re
from contextlib import ExitStack
from pathlib import Path

from credentials import CONFIG, LXC_DROP_IN, drop_in, expect_cluster, expect_copies, make_keyring, reset
from machines import output_of, wait_until
from one_host import fails
from recipes import UNITS, check
from tour import expect

SCRIPTS = "/usr/libexec/muster"
HOOK = "musterd-hook@home"
HOOK_DROP_IN = f"{UNITS}/{HOOK}.service.d/override.conf"
# The last units that call no script.
OLD_UNITS = sorted(Path(__file__).with_name("units-0.5.5").iterdir())
CASES = []


def case(what):
    def register(function):
        def run(world):
            host = world.m2
            reset(host)
            with ExitStack() as cleanup:
                cleanup.callback(reset, host)
                cleanup.callback(host.run, "rm", "-f", HOOK_DROP_IN)
                cleanup.callback(host.run, "systemctl", "stop", HOOK)
                start(host)
                function(host, world, cleanup)
        CASES.append((f"scripts: {what}", run))
    return register


def start(host):
    """Starts an agent that needs a copy of its secret, and a hook that logs its home directory."""
    host.run("rm", "-rf", "/var/lib/muster-hooks/home")
    host.run("sh", "-c", f"printf '[Service]\\nLoadCredential=\\n' | install -Dm644 /dev/stdin {LXC_DROP_IN}")
    host.write(CONFIG, "")
    make_keyring(host)
    host.write("/etc/muster/hooks.d/home", '#!/bin/sh\necho "$MUSTER_USER_EVENT has HOME=$HOME"\n', 0o755)
    host.write("/etc/muster/hooks.d/home.env", "ON=user\nexport UNUSED=1\n")
    host.run("systemctl", "daemon-reload")
    host.run("systemctl", "start", "musterd", HOOK)
    wait_until("the hook follows the events", host.path("/var/lib/muster-hooks/home/cursor").exists)


def expect_working_units(host, step, home="/root"):
    """Reloads and restarts both units. `step` is a word that no earlier call has used."""
    def logged(text):
        # journald cannot always find the unit of a process that has already exited.
        return lambda: text in host.run("journalctl", f"--since=@{began}", "--output=cat")

    began = host.run("date", "+%s.%6N").strip()
    host.write(CONFIG, 'log_levl = "debug"\n')
    fails(host, "systemctl", "reload", "musterd")
    host.write(CONFIG, f'[tag]\nstep = "{step}"\n')
    host.run("systemctl", "reload", "musterd")
    expect(f"step={step}", host.run("muster", "members"))
    host.run("systemctl", "restart", "musterd")
    expect_cluster(host)
    expect_copies(host, "keyring")
    host.run("systemctl", "restart", HOOK)
    wait_until("the warning about the hook's file", logged("warning: home.env: UNUSED is ignored"))
    host.run("muster", "event", step)
    wait_until(f"the hook has HOME={home}", logged(f"{step} has HOME={home}"))


def pack_without_scripts(world, target):
    """Writes a package of a lower version, with the units of 0.5.5 and today's programs."""
    tree = world.folder / "older"
    output_of("rm", "-rf", tree)
    output_of("dpkg-deb", "-R", world.deb, tree)
    output_of("rm", "-r", tree / "usr/libexec", tree / "DEBIAN/md5sums")
    output_of("cp", *OLD_UNITS, tree / "usr/lib/systemd/system")
    control = tree / "DEBIAN/control"
    control.write_text(re.sub(r"(?m)^Version: .*$", r"\g<0>~older", control.read_text()))
    output_of("dpkg-deb", "--root-owner-group", "-Znone", "-b", tree, target)
    output_of("rm", "-rf", tree)


@case("a host reloads and restarts in the middle of a downgrade and of an upgrade, and after each")
def replaced_package(host, world, _):
    pack_without_scripts(world, host.path("/root/older.deb"))
    host.path("/root/current.deb").write_bytes(world.deb.read_bytes())
    for package in "older", "current":
        host.run("dpkg", "--unpack", f"/root/{package}.deb")
        check(host.path(SCRIPTS).exists() == (package == "current"), f"the wrong scripts for the {package} package")
        expect_working_units(host, f"{package}-unpacked")
        host.run("dpkg", "--configure", "muster")
        expect_working_units(host, f"{package}-configured")


@case("units that were copied from 0.5.5 keep working")
def copied_units(host, _, cleanup):
    for unit in OLD_UNITS:
        host.write(f"{UNITS}/{unit.name}", unit.read_text())
        cleanup.callback(host.run, "rm", f"{UNITS}/{unit.name}")
    host.run("systemctl", "daemon-reload")
    expect_working_units(host, "copied")


@case("the units work under drop-ins that restrict what may be executed, and a hook gets its user's home")
def restricted(host, *_):
    restriction = "NoExecPaths=/\nExecPaths=/usr/bin /usr/lib -/usr/lib64 /etc/muster/hooks.d"
    for step, lines, home in (("user", "User=daemon", "/usr/sbin"), ("home", "Environment=HOME=/srv", "/srv")):
        host.write(HOOK_DROP_IN, f"[Service]\n{restriction}\n{lines}\n")
        drop_in(host, restriction)
        expect_working_units(host, step, home)
    host.write(HOOK_DROP_IN, "[Service]\nDynamicUser=yes\n")
    host.run("systemctl", "daemon-reload")
    expect_working_units(host, "dynamic", home="")  # a dynamic user has no home directory

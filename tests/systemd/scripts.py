"""The scripts that the units call, also under drop-ins.

Each case starts with an m2 that has only the package, and runs an agent and a root hook on it.
"""

from contextlib import ExitStack

from credentials import CONFIG, LXC_DROP_IN, drop_in, expect_cluster, expect_copies, make_keyring, reset
from machines import wait_until
from one_host import fails
from recipes import UNITS
from tour import expect

SCRIPTS = "/usr/libexec/muster"
HOOK = "musterd-hook@home"
HOOK_DROP_IN = f"{UNITS}/{HOOK}.service.d/override.conf"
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

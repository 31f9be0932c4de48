"""No agent runs open by accident, and the manual's ways to a key work as printed.

Each case starts with hosts that have only the package.
"""

import json
import os
import shutil
from collections.abc import Callable
from contextlib import ExitStack
from pathlib import Path
from typing import Any

from credentials import CONFIG, OPEN, expect_cluster, is_encrypted, reset, restart
from machines import Machine, output_of, wait_until
from one_host import IDENTITY, fails
from recipes import check
from tour import REPOSITORY, block, expect, shell

Case = Callable[[Any], None]
CASES: list[tuple[str, Case]] = []


def case(what: str) -> Callable[[Case], None]:
    def register(function: Case) -> None:
        def run(world: Any) -> None:
            try:
                for host in world.machines:
                    reset(host)
                function(world)
            finally:
                for host in world.machines:
                    reset(host)
        CASES.append((f"open hosts: {what}", run))
    return register


@case("the manual's cluster from seeds is encrypted from its first start")
def seeds(world: Any) -> None:
    page = "docs/form-a-cluster.md"
    shell(world.m1, block("muster keygen", page))
    keyring = world.m1.path("/root/keyring").read_text()
    for host in world.machines:
        host.write("/root/keyring", keyring, 0o600)
        host.write(CONFIG, block('join = ["10.0.0.1", ', page).replace("10.0.0.", "10.90.0."))
        shell(host, block("install -m 600", page))
    expect_cluster(*world.machines)


def install_release(host: Machine) -> None:
    """Replaces the package's programs with those of the latest release."""
    programs = Path(output_of("bash", REPOSITORY / "tests/upgrade/build.sh").splitlines()[-1])
    for name in "musterd", "muster":
        host.path(f"/usr/bin/{name}").unlink()
        shutil.copy(programs / name, host.path("/usr/bin"))


@case("an open host that is upgraded without allow_unencrypted says what to do, and keeps its data")
def upgrade(world: Any) -> None:
    host = world.m2
    install_release(host)
    host.write(CONFIG, OPEN)
    restart(host)
    check(not is_encrypted(host), "the release has a key")
    for command in "kv put release v1", "data set route r1", "tags set colour=blue", "event deployed":
        host.run("muster", *command.split())
    host.write(CONFIG, "")
    installation = shell(host, "dpkg -i /root/muster.deb 2>&1")
    wait_until("the unit has failed", lambda: host.show("musterd", "ActiveState") == "failed")
    check(host.show("musterd", "ExecMainStatus") == "2", "the exit code is not 2")
    # The status must not depend on the journal, which can miss the unit of a process that exits at once.
    status = host.run("systemctl", "status", "--full", "--lines=0", "musterd", check=False)
    for text in "no encryption key", "/var/lib/muster/keyring", "allow_unencrypted = true":
        expect(text, status)
        expect(text, installation)

    host.write(CONFIG, OPEN)
    restart(host)
    for command, text in (("kv get release", "v1"), ("data get route", "r1"), ("members", "colour=blue"),
                          ("history", "deployed")):
        expect(text, host.run("muster", *command.split()))
    check("lost" not in host.run("muster", "doctor", check=False), "doctor reports a loss")


def migrate(world: Any, keyring: str) -> None:
    """Starts Serf on m1 and m2, with `keyring` unless that is empty, and follows the manual on m1."""
    host, peer = world.m1, world.m2
    settings = {"retry_join": [peer.address], "retry_interval": "1s"}
    if keyring:
        settings["keyring_file"] = "/etc/serf/keyring"

    def follow(text: str) -> None:
        commands = block(text, "docs/serf.md").replace("10.0.0.1", host.address)
        shell(host, commands.replace("--members 3", "--members 2"))

    with ExitStack() as cleanup:
        for each in peer, host:
            shutil.copy(os.environ["SERF"], each.path("/usr/bin/serf"))
            each.write("/etc/serf/serf.json", json.dumps(settings))
            each.write("/etc/serf/keyring", keyring, 0o600)
            each.run("systemd-run", "--unit=serf", "--collect", "serf", "agent", "-config-dir=/etc/serf",
                     f"-bind={each.address}")
            cleanup.callback(each.run, "systemctl", "stop", "serf", check=False)
        wait_until("Serf has a cluster", lambda: peer.name in host.run("serf", "members", check=False))
        host.run("mkdir", "/etc/muster")  # The package has this folder, but reset() has deleted it.
        follow("musterd import-serf")
        if keyring:
            follow("install -D")
        follow("--validate")
        follow("serf leave")
        host.run("systemctl", "stop", "serf", check=False)
        follow("systemctl enable --now musterd")
        check(is_encrypted(host) == bool(keyring), "the migration has changed the encryption")


@case("the manual's way from Serf works for an open cluster")
def from_open_serf(world: Any) -> None:
    migrate(world, "")


@case("the manual's way from Serf works for a cluster with a keyring")
def from_encrypted_serf(world: Any) -> None:
    migrate(world, json.dumps([world.m1.run("muster", "keygen").strip()]))


@case("root cannot start a newly enrolled host by hand without its identity")
def by_hand(world: Any) -> None:
    shell(world.m1, block("muster init"))
    world.m2.write("/root/identity", world.m1.run("muster", "invite", "m2"), 0o600)
    shell(world.m2, "muster enrol </root/identity")
    expect(f"--identity {IDENTITY}", fails(world.m2, "timeout", "10", "musterd", "--config", CONFIG))
    restart(world.m2)
    expect_cluster(world.m1, world.m2)

"""Follows the install guide and then the README under a real systemd. The commands come from the README itself."""

import json
import re
import time
from pathlib import Path

from machines import BRIDGE, Failed, output_of, wait_until

REPOSITORY = Path(__file__).resolve().parents[2]
UNUSED_IDENTITY = "an identity that its agent does not use"
READER = """[Unit]
Requires=musterd.service
After=musterd.service
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=sh -ec 'muster members --json > /root/members; muster leader --json > /root/leader'
"""


def block(text, page="README.md"):
    """Returns the page's only code block that contains the text."""
    blocks = re.findall(r"(?ms)^```\w[^\n]*\n(.*?)^```", (REPOSITORY / page).read_text())
    [found] = [each for each in blocks if text in each]
    return found


def shell(machine, script, user="root"):
    return machine.run("runuser", "-u", user, "--", "bash", "-ec", script)


def expect(text, output):
    if text not in output:
        raise Failed(f"expected {text!r} in:\n{output}")


def install(machine, *, running):
    machine.run("dpkg", "-P", "muster")
    machine.run("sh", "-c", "rm -rf /etc/muster /etc/credstore/musterd.* /etc/systemd/system/musterd.service.d")
    machine.run("rm", "-f", "/root/muster-admin.key")
    machine.run("dpkg", "-i", "/root/muster.deb")
    if running:
        machine.write("/etc/muster/musterd.toml", "allow_unencrypted = true\n")
        machine.run("systemctl", "enable", "--now", "musterd")


def form_cluster(world):
    """Two of the agents are already running, as they are for a user who tried the service first."""
    for machine in world.machines:
        install(machine, running=machine is not world.m3)
    init, start = block("muster init").split("&&", 1)
    shell(world.m1, init)
    expect(UNUSED_IDENTITY, world.m1.run("muster", "doctor", check=False))
    shell(world.m1, start)
    for machine, line in zip(world.machines[1:], block("muster invite").splitlines()):
        invite, enrol, start = re.fullmatch(r"(.*) n\d \| ssh n\d '(.*?)&&(.*)'", line).groups()
        machine.write("/root/identity", shell(world.m1, f"{invite} {machine.name}"), 0o600)
        shell(machine, f"{enrol} < /root/identity")
        if machine is world.m2:
            expect(UNUSED_IDENTITY, machine.run("muster", "doctor", check=False))
        shell(machine, start)
    for machine in world.machines:
        machine.run("muster", "wait", "--members", "3", "--timeout", "30s")
        machine.run("muster", "doctor")
        expect("m1 is the leader", machine.run("muster", "leader"))


def run_hook(world):
    world.m1.write("/etc/muster/conf.d/record.toml", block("[[hook]]"))
    world.m1.run("muster", "reload")
    world.m3.run("systemctl", "stop", "musterd")
    world.m3.run("systemctl", "start", "musterd")
    log = world.m1.path("/var/lib/muster/members.log")
    wait_until("the hook records both events",
               lambda: log.exists() and log.read_text() == "member-leave m3\nmember-join m3\n")


def use_socket(machine):
    machine.run("userdel", "app", check=False)
    shell(machine, block("useradd"))
    set_tag, list_members = re.findall(r"(?m)^\$ (.*)", block("--unix-socket"))
    expect('"Error":""', shell(machine, set_tag, "app"))
    expect(f'"name":"{machine.name}"', shell(machine, list_members, "app"))


def follow(world):
    form_cluster(world)
    run_hook(world)
    use_socket(world.m1)
    wait_until("another host sees the tag", lambda: "role=web" in world.m2.run("muster", "members"))


def start_behind_late_link(world):
    """Continues with the tour's cluster. The switch forwards m2's packets only 4 s after its agent has started."""
    host = world.m2
    host.write("/etc/systemd/system/reader.service", READER)
    host.run("systemctl", "daemon-reload")
    host.run("muster", "wait", "--members", "3", "--timeout", "30s")
    host.run("systemctl", "stop", "musterd")
    output_of("ip", "link", "set", "vb-m2", "nomaster")
    try:
        host.run("systemctl", "start", "--no-block", "reader")
        wait_until("the agent answers", lambda: host.status("muster", "members") == 0)
        time.sleep(4)
    finally:
        output_of("ip", "link", "set", "vb-m2", "master", BRIDGE)
    wait_until("the reader has finished", lambda: host.show("reader", "ActiveState") == "active")
    members, leader = (json.loads(host.path(f"/root/{name}").read_text())[name] for name in ("members", "leader"))
    if [each["status"] for each in members] != ["alive"] * 3 or leader != "m1":
        raise Failed(f"the unit read the leader {leader} and the members {members}")
    host.run("systemctl", "stop", "reader")

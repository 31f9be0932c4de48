"""Hooks with `user` under the real units. Each case starts with an m2 that has only the package and a lone agent.

tests/e2e/cases_user_hooks.py has the rules that do not depend on systemd.
"""

import json
import shutil
from pathlib import Path

from credentials import CONFIG, OPEN, reset
from machines import output_of, wait_until
from one_host import VALIDATE, fails
from recipes import TIMEOUT, boot_again, check
from tour import REPOSITORY, block, expect

FILE = "/etc/muster/conf.d/hook.toml"
LOG = "/root/runs"
SOCKET = "musterd-runner.socket"
NGINX = """[Service]
Type=forking
ExecStart=/usr/local/sbin/nginx -e stderr -c /root/nginx.conf
ExecReload=sh -c "kill -HUP $MAINPID"
"""
CASES = []


def case(what, config=""):
    def register(function):
        def run(world):
            host = world.m2
            reset(host)
            host.run("rm", "-f", LOG)
            host.write(CONFIG, OPEN + config)
            host.run("systemctl", "enable", "--now", "musterd")
            try:
                function(host)
            finally:
                reset(host)
        CASES.append((f"user hooks: {what}", run))
    return register


def load(host, shell, on="user:go", user="root", more=""):
    host.write(FILE, f'[[hook]]\nname = "h"\non = "{on}"\nuser = "{user}"\nshell = {json.dumps(shell)}\n{more}')
    host.run("muster", "reload")


def runs(host):
    return host.path(LOG).read_text().split() if host.path(LOG).exists() else []


def runners(host):
    return host.run("systemctl", "list-units", "--plain", "--no-legend", "musterd-runner@*").split()[:1]


def status(host, name="h"):
    """Returns the hook's status, which is empty while the agent is down."""
    output = host.run("muster", "hooks", "status", name, "--json", check=False)
    return json.loads(output) if output.startswith("{") else {}


def kill(host, unit):
    host.run("systemctl", "kill", "--kill-whom=main", "--signal=KILL", unit)


def expect_one_run(host):
    wait_until("the hook has ended", lambda: "end" in runs(host), TIMEOUT)
    wait_until("the queue is empty", lambda: status(host).get("waiting") == 0, TIMEOUT)
    check(runs(host) == ["begin", "end"] and status(host)["failed"] == 0, f"{runs(host)}, {status(host)}")


def install_nginx(host):
    """Starts Debian's nginx with the libraries of this machine that the container lacks. It serves /root/text."""
    program = Path(output_of(REPOSITORY / "tests/support/unpack.sh", "nginx").strip(), "nginx")
    shutil.copy(program, host.path("/usr/local/sbin"))
    lacking = {line.split()[0] for line in host.run("ldd", "/usr/local/sbin/nginx").splitlines() if "not found" in line}
    for words in map(str.split, output_of("ldd", program).splitlines()):
        if words[0] in lacking:
            shutil.copy(words[2], host.path("/usr/local/lib"))
    host.run("ldconfig")
    host.run("mkdir", "-p", "/var/lib/nginx")
    host.write("/etc/systemd/system/nginx.service", NGINX)
    serve(host, "old")
    host.run("systemctl", "daemon-reload")
    host.run("systemctl", "start", "nginx")


def serve(host, text):
    host.write("/root/nginx.conf", "error_log /root/nginx.log notice; events {}\n"
               f"http {{ access_log off; server {{ listen 127.0.0.1:8080; return 200 {text}; }} }}\n")


@case("the manual's hook reloads nginx once for a burst, and no runner exists before it or after it")
def nginx(host):
    install_nginx(host)
    try:
        check(not runners(host), "a host without such a hook has a runner")
        host.write(FILE, block('name = "nginx"', "docs/hooks.md"))
        host.run("muster", "reload")
        serve(host, "new")
        host.write("/etc/muster/conf.d/web.toml",
                   "".join(f'[[provide]]\nname = "s{n}"\nport = {9000 + n}\ncheck = "none"\n' for n in range(11)))
        host.run("muster", "reload")
        wait_until("nginx has its new configuration", lambda: host.run("curl", "-s", "127.0.0.1:8080") == "new")
        wait_until("the queue is empty", lambda: status(host, "nginx")["waiting"] == 0)
        reloads = host.path("/root/nginx.log").read_text().count("(SIGHUP) received")
        check(reloads == 1, f"nginx was reloaded {reloads} times")
        host.run("muster", "hooks", "test", "nginx")
        host.run("rm", FILE)
        host.run("systemctl", "reload", "musterd")
        wait_until("the runner has exited", lambda: not runners(host))
    finally:
        host.run("systemctl", "stop", "nginx")


@case("a hook runs as www-data outside the sandbox, and only the user muster can reach the runner")
def other_user(host):
    host.run("install", "-d", "-o", "www-data", "/srv/site")
    load(host, "id >/srv/site/id; ls -l /proc/self/fd", user="www-data")
    check("socket:" not in host.run("muster", "hooks", "test", "h"), "the hook has the runner's connection")
    expect("uid=33(www-data) gid=33(www-data) groups=33(www-data)\n", host.path("/srv/site/id").read_text())
    expect("muster 600\nroot 700\n", host.run("stat", "-c", "%U %a", "/run/muster-runner.sock", "/run/muster-runner"))
    expect("NoNewPrivs:\t1", host.run("cat", f"/proc/{host.show('musterd', 'MainPID')}/status"))


@case("a file of the user muster can define no such hook, and does not hold back one of root's")
def foreign_file(host):
    host.run("chown", "muster:root", CONFIG)
    host.run("chmod", "400", CONFIG)
    load(host, "id -un")
    expect("root", host.run("muster", "hooks", "test", "h"))
    host.run("chown", "muster", FILE)
    for command in ("muster", "reload"), VALIDATE:
        expect(f"{FILE} belongs to another user", fails(host, *command))
    expect("root", host.run("muster", "hooks", "test", "h"))
    host.run("systemctl", "restart", "musterd")
    expect(f"{FILE} belongs to another user", fails(host, "muster", "doctor"))
    check("muster\n" not in fails(host, "muster", "hooks", "test", "h"), "the hook has run as the agent's user")
    host.run("chown", "root", FILE)
    host.run("chmod", "600", FILE)
    expect(f"chmod a+r {FILE}", host.run(*VALIDATE))


@case("a hook that restarts the agent runs once")
def restarts_agent(host):
    load(host, f"echo begin >>{LOG}; systemctl restart musterd && echo end >>{LOG}")
    pid = host.show("musterd", "MainPID")
    host.run("muster", "event", "go")
    expect_one_run(host)
    check(host.show("musterd", "MainPID") != pid, "the agent has not restarted")


@case("a hook that reinstalls the package runs once")
def reinstalls(host):
    load(host, f"echo begin >>{LOG}; dpkg -i /root/muster.deb && echo end >>{LOG}")
    host.run("muster", "event", "go")
    expect_one_run(host)
    expect("install ok installed", host.run("dpkg", "-s", "muster"))
    host.run("muster", "reload")


@case("a run outlives its agent, but not its runner")
def killed(host):
    load(host, f"echo begin >>{LOG}; echo $$ >/root/pid; trap '' TERM; until rm /root/gate; do sleep 0.1; done; "
               f"echo end >>{LOG}")
    host.run("muster", "event", "go")
    wait_until("the hook runs", lambda: runs(host))
    kill(host, "musterd")
    wait_until("the agent is back", lambda: host.show("musterd", "NRestarts") != "0" and status(host).get("running"))
    host.write("/root/gate", "")
    expect_one_run(host)

    wait_until("one runner is left",
               lambda: host.run("systemctl", "list-units", "--no-legend", "musterd-runner@*").count("\n") == 1)
    host.run("rm", LOG, "/root/pid")
    host.run("muster", "event", "go")
    pid = wait_until("the hook runs", lambda: host.path("/root/pid").exists() and host.path("/root/pid").read_text())
    kill(host, *runners(host))
    wait_until("the retry", lambda: runs(host) == ["begin", "begin"])
    check(host.status("test", "-e", f"/proc/{pid.strip()}") != 0, "the first run is still there")
    host.write("/root/gate", "")
    wait_until("the queue is empty", lambda: status(host)["waiting"] == 0)


@case("leader-lost runs at a power-off, as the first run since the boot", config="voter = true\nexpect = 1\n")
def power_off(host):
    load(host, f"echo $MUSTER_EVENT >>{LOG}", on="leader-lost")
    for expected in ["leader-lost"], ["leader-lost"] * 2:
        host.run("muster", "wait", "--leader", "--timeout=30s")
        host.run("systemctl", "poweroff", "--no-block", check=False)
        wait_until("the power-off", lambda: host.nspawn.poll() is not None, TIMEOUT)
        found = runs(host)
        boot_again(host)
        check(found == expected, f"before the next boot, the hook has run for {found}\n"
              + host.run("journalctl", "--boot=-1", "--lines=40", "--unit=musterd*", check=False))


@case("a hook that reloads a unit during a power-off ends by itself, and a slow run is waited for",
      config='[[provide]]\nname = "web"\nport = 80\ncheck = "none"\n')
def reload_at_power_off(host):
    install_nginx(host)
    slow = f"echo begin >>{LOG}; while test -e /run/muster/muster.sock; do sleep 0.1; done; sleep 2; echo slow >>{LOG}"
    load(host, f"systemctl reload nginx; echo reload >>{LOG}", on="service-down",
         more=f'[[hook]]\nname = "slow"\non = "user"\nuser = "root"\nshell = "{slow}"\n')
    host.run("muster", "event", "go")
    wait_until("the slow hook runs", lambda: runs(host))
    host.run("systemctl", "poweroff", "--no-block", check=False)
    wait_until("the power-off", lambda: host.nspawn.poll() is not None, 90)
    found = runs(host)
    host.path(FILE).unlink()
    boot_again(host)
    check(sorted(found) == ["begin", "reload", "slow"], f"before the next boot, the hooks wrote {found}")


@case("the manual's reboot hook reboots the host once")
def reboot(host):
    host.write(FILE, block('name = "reboot"', "docs/hooks.md").replace("--on-active=10", "--on-active=1"))
    host.run("muster", "reload")
    host.run("muster", "hooks", "test", "reboot")
    check(not host.run("systemctl", "list-timers", "--no-legend", "run-*"), "a test has scheduled a reboot")
    host.run("muster", "event", "reboot", check=False)  # the reboot may kill this command
    wait_until("the reboot", lambda: host.nspawn.poll() is not None, TIMEOUT)
    host.write(FILE,
               f'[[hook]]\nname = "reboot"\non = "user"\nuser = "root"\nshell = "echo $SERF_USER_EVENT >>{LOG}"\n')
    boot_again(host)
    host.run("muster", "event", "next")
    wait_until("the next event", lambda: "next" in runs(host))
    check(runs(host) == ["next"], f"after the reboot, the hook ran for {runs(host)}")


@case("an upgrade from a version without the runner needs only a reload, and a removal stops the runner")
def upgrade_and_removal(host):
    host.run("systemctl", "stop", SOCKET)
    host.run("dpkg", "-i", "/root/muster.deb")
    load(host, "true")
    host.run("dpkg", "-r", "muster")
    try:
        check(host.show(SOCKET, "ActiveState") == "inactive", "the socket is still active")
        check(host.status("test", "-e", "/run/muster-runner.sock") != 0, "the socket's file is still there")
        wait_until("the runner has exited", lambda: not runners(host))
    finally:
        host.run("dpkg", "-i", "/root/muster.deb")


@case("`muster hooks test` points to the unit of a script in hooks.d, and denies only other names")
def unit_hook(host):
    host.write("/etc/muster/hooks.d/audit", "#!/bin/sh\n", 0o755)
    for command in "test", "status":
        expect("systemctl status musterd-hook@audit", fails(host, "muster", "hooks", command, "audit"))
        expect("there is no hook", fails(host, "muster", "hooks", command, "other"))

"""The service uses its installed secret, whether or not systemd passes credentials.

m1 behaves like an image of LXC, and m2 is an ordinary host. Each case starts with hosts that have only the package.
"""

from machines import wait_until
from one_host import IDENTITY, fails
from recipes import check
from tour import block, expect, shell

KEYRING = "/etc/credstore/musterd.keyring"
COPIES = "/run/muster-credentials"
CONFIG = "/etc/muster/musterd.toml"
OPEN = "allow_unencrypted = true\n"
DROP_INS = "/etc/systemd/system/musterd.service.d"
LXC_DROP_IN = "/run/systemd/system/service.d/zzz-lxc-service.conf"
CASES = []


def reset(host):
    host.run("systemctl", "disable", "--now", "musterd")
    host.run("rm", "-rf", "/var/lib/muster", "/run/muster", "/etc/muster", "/root/muster-admin.key", IDENTITY, KEYRING,
             DROP_INS, LXC_DROP_IN)
    host.run("systemctl", "daemon-reload")


def case(what):
    def register(function):
        def run(world):
            for host in world.machines:
                reset(host)
            shell(world.m1, f"printf '[Service]\\nLoadCredential=\\n' >/root/lxc; "
                            f"install -Dm644 /root/lxc {LXC_DROP_IN}; systemctl daemon-reload")
            try:
                function(world.m1, world.m2)
            finally:
                reset(world.m1)
        CASES.append((f"credentials: {what}", run))
    return register


def drop_in(host, lines, name="override"):
    host.write(f"{DROP_INS}/{name}.conf", f"[Service]\n{lines}\n")
    host.run("systemctl", "daemon-reload")


def restart(*hosts):
    for host in hosts:
        host.run("systemctl", "restart", "musterd")


def enrol(host, inviter, name, options="", readmit=()):
    host.write("/root/identity", inviter.run("muster", "invite", name, *readmit), 0o600)
    shell(host, f"muster enrol {options} </root/identity")


def make_keyring(host, path=KEYRING):
    host.path(path).parent.mkdir(mode=0o700, exist_ok=True)
    host.run("muster", "keygen", "--keyring", path)
    return host.path(path).read_text()


def is_encrypted(host, *flags):
    return host.json("muster", *flags, "info", "--json")["serf"]["encrypted"] == "true"


def expect_cluster(*hosts):
    for host in hosts:
        host.run("muster", "wait", f"--members={len(hosts)}", "--timeout=30s")
        check(is_encrypted(host), f"{host.name} does not encrypt")


def expect_copies(host, *names, user="muster"):
    found = shell(host, f"test ! -e {COPIES} || find {COPIES} -printf '%f %u %m\\n'").splitlines()
    expected = ["muster-credentials root 755", *(f"{name} {user} 400" for name in names)] if names else []
    check(sorted(found) == sorted(expected), f"{host.name} has {found}, not {expected}")


def expect_failed_start(host, reason, lines=""):
    drop_in(host, f"Restart=no\n{lines}")
    fails(host, "systemctl", "start", "musterd")
    wait_until("the unit has failed", lambda: host.show("musterd", "ActiveState") == "failed")
    host.run("journalctl", "--sync")
    # journald cannot always find the unit of a process that has already exited.
    expect(reason, host.run("journalctl", "--lines=20", "--output=cat"))
    expect_copies(host)


@case("`muster init` works in a container, and its copy lasts through a reload and a restart until the stop")
def first_host(container, ordinary):
    shell(container, block("muster init"))
    container.run("muster", "doctor")
    container.run("systemctl", "reload", "musterd")
    restart(container)
    enrol(ordinary, container, "m2")
    restart(ordinary)
    expect_cluster(container, ordinary)
    expect_copies(container, "identity")
    expect_copies(ordinary)
    check("unknown variable" not in container.run("journalctl", "--unit=musterd"), "the unit causes a warning")

    for host in container, ordinary:
        host.run("systemd-run", "--unit=outside", "--service-type=notify", "musterd", "--ephemeral", "--node=outside",
                 "--bind=127.0.0.1:7950", "--api=/run/outside.sock")
        uses_secret = is_encrypted(host, "--api=/run/outside.sock")
        host.run("systemctl", "stop", "outside")
        check(not uses_secret, "an agent outside the unit uses the service's secret")
    container.run("systemctl", "stop", "musterd")
    expect_copies(container)


@case("a container starts without a secret, and each `muster enrol` takes effect at the next restart")
def invited_host(container, ordinary):
    container.write(CONFIG, OPEN)
    restart(container)
    check(not is_encrypted(container), "the agent has a key")
    expect_copies(container)
    shell(ordinary, block("muster init"))
    enrol(container, ordinary, "m1")
    restart(container)
    expect_cluster(container, ordinary)
    ordinary.run("muster", "evict", "m1", "--yes")
    enrol(container, ordinary, "m1", "--force", ["--readmit"])
    restart(container)
    expect_cluster(container, ordinary)


@case("an enrolled container that has run alone under a unit without copies joins after an upgrade")
def upgraded_host(container, ordinary):
    shell(ordinary, block("muster init"))
    enrol(container, ordinary, "not-the-host-name")
    drop_in(container, "ExecStartPre=\nEnvironment=")
    fails(container, "systemctl", "restart", "musterd")
    container.write(CONFIG, OPEN)
    restart(container)
    check(not is_encrypted(container), "the agent has a key")
    container.run("rm", "-r", DROP_INS)
    container.run("dpkg", "-i", "/root/muster.deb")
    expect_cluster(container, ordinary)


@case("a container uses a shared keyring, and an agent without the key cannot join it")
def shared_keyring(container, ordinary):
    keyring = make_keyring(container)
    for host in container, ordinary:
        host.write(CONFIG, OPEN if host is ordinary else "")
        restart(host)
    fails(ordinary, "muster", "join", container.address)
    ordinary.write(KEYRING, keyring, 0o600)
    restart(ordinary)
    ordinary.run("muster", "join", container.address)
    container.run("systemctl", "reload", "musterd")
    restart(container)
    expect_cluster(container, ordinary)
    expect_copies(container, "keyring")
    expect_copies(ordinary)


@case("a named identity file and a drop-in's credential take precedence over the installed identity")
def identity_precedence(container, ordinary):
    for host in container, ordinary:
        shell(host, f"muster init && install -o muster -m 400 {IDENTITY} /etc/muster/identity")
        host.write(IDENTITY, "damaged", 0o600)
        host.write(CONFIG, 'identity = "/etc/muster/identity"\n')
        restart(host)
        expect_cluster(host)
        host.write(CONFIG, "")
        make_keyring(host)
        drop_in(host, "LoadCredential=identity:/etc/muster/identity", "zzzz-after-lxc")
        restart(host)
        expect_cluster(host)
    expect_copies(container, "keyring")
    expect_copies(ordinary)


@case("a named keyring file takes precedence over the installed keyring")
def keyring_precedence(container, ordinary):
    make_keyring(container)
    ordinary.write(CONFIG, "")
    container.write("/etc/muster/keyring", make_keyring(ordinary), 0o600)
    container.run("chown", "muster", "/etc/muster/keyring")
    container.write(CONFIG, f'keyring = "/etc/muster/keyring"\njoin = ["{ordinary.address}"]\n')
    restart(ordinary, container)
    expect_cluster(container, ordinary)


@case("drop-ins that set User= and replace ExecStart= keep the secret")
def drop_ins(container, ordinary):
    for host in container, ordinary:
        host.write(CONFIG, "")
        make_keyring(host)
        restart(host)
        host.run("rm", "/var/lib/muster/keyring")
        drop_in(host, f"User=daemon\nExecStart=\nExecStart=/usr/bin/musterd --config {CONFIG} --tag own=line")
        restart(host)
        expect_cluster(host)
        expect("own=line", host.run("muster", "members"))
    expect_copies(container, "keyring", user="daemon")
    expect_copies(ordinary)


@case("drop-ins that replace the search path and the runtime directory keep the secret")
def other_drop_ins(container, ordinary):
    for host in container, ordinary:
        host.write(CONFIG, 'api = "/run/other/api.sock"\n')
        make_keyring(host)
        drop_in(host, "Environment=PATH=/opt\nExecSearchPath=/opt\nRuntimeDirectory=\nRuntimeDirectory=other")
        restart(host)
        check(is_encrypted(host, "--api=/run/other/api.sock"), f"{host.name} does not encrypt")
        host.run("systemctl", "stop", "musterd")
        expect("success", host.show("musterd", "Result"))
        expect_copies(host)


@case("a container whose secret is unusable does not start, names the cause and keeps no copy")
def unusable_secret(container, _):
    container.write(CONFIG, "")
    container.write(IDENTITY, "damaged", 0o600)
    expect_failed_start(container, f"{COPIES}/identity: ")
    expect_failed_start(container, f"{IDENTITY}, so the agent gets it as {COPIES}/identity")
    container.path(KEYRING).mkdir()
    expect_failed_start(container, f"cannot copy {KEYRING}")
    container.run("rm", "-r", IDENTITY, KEYRING)
    container.write(KEYRING, "", 0o600)
    expect_failed_start(container, f"{COPIES}/keyring: ")
    container.run("rm", KEYRING)
    make_keyring(container)
    remedy = f"Environment=MUSTER_CREDENTIAL_COPIES={COPIES}"
    expect_failed_start(container, f"add {remedy} to your drop-in", "Environment=")
    drop_in(container, f"Environment=\n{remedy}")
    restart(container)
    expect_cluster(container)

"""The release files: their contents, and agents that run from them."""
import base64
import os
import re
import shutil
import signal
import zipfile
from pathlib import Path

from harness.agents import ROOT, run_in
from harness.cases import case, output_of
from harness.enrolment import Admin
from harness.waiting import check, check_equal, wait_until
from harness.world import World
from release_files import (DIST, FOREIGN, NATIVE, ChrootedAgent, ContainerAgent, EmulatedAgent, release_file,
                           unpack_image, unpack_tarball)

COMPILED_IN = ("libasio", "libboost", "libcli11", "libfmt", "libkainjow", "libmsgpack", "libre2", "libspdlog",
               "libstdc++", "libtomlplusplus", "libtsl", "libxxhash", "nlohmann")
LINKED_STATICALLY = (*COMPILED_IN, "libc6", "libevent", "libsqlite3", "nettle", "/usr/share/common-licenses/LGPL-2.1")


def check_notices(prefix, names):
    text = (prefix / "share/doc/muster/THIRD-PARTY").read_text()
    check_equal([name for name in names if f"======== {name}" not in text], [], f"missing notices in {prefix}")
    check("Permission is hereby granted" in text.split("======== libboost")[1][:300], "the text of Boost's licence")


def succeeds(agent, *arguments):
    done = agent.cli(*arguments, timeout=70)
    check_equal(done.returncode, 0, f"the exit code of {arguments} on {agent}: {done.stderr}")
    return done.stdout


@case()
def every_release_file_has_a_checksum(run):
    done = run_in(None, "sha256sum", "--check", "SHA256SUMS", cwd=DIST)
    check_equal(sorted(done.stdout.splitlines()), sorted(f"{path.name}: OK" for path in DIST.glob("muster*")), "sums")
    check_equal(len(done.stdout.splitlines()), 6, "the number of files")


@case()
def the_tarballs_have_the_unit_the_man_pages_and_the_licences(run):
    for arch in (NATIVE, FOREIGN):
        root = unpack_tarball(run, arch)
        check("ExecStart=/usr/local/bin/musterd " in (root / "lib/systemd/system/musterd.service").read_text(),
              "the unit starts the program in /usr/local")
        for path in ("lib/sysusers.d/muster.conf", "share/man/man8/musterd.8", "share/doc/muster/LICENSE"):
            check((root / path).is_file(), f"{path} is missing for {arch}")
        units = "".join(unit.read_text() for unit in root.glob("lib/systemd/system/*"))
        check_equal(set(re.findall(r"/usr/local/libexec/muster/(\S+)", units)),
                    {script.name for script in root.glob("libexec/muster/*")}, "the scripts that the units call")
        listing = output_of("tar", "--numeric-owner", "-tvf", release_file(f"*-{arch}.tar.gz")).splitlines()
        check_equal({tuple(line.split()[:2]) for line in listing if "/libexec/" in line},
                    {("drwxr-xr-x", "0/0"), ("-rwxr-xr-x", "0/0")}, "the modes and owners of the scripts")
        check_notices(root, LINKED_STATICALLY)


@case()
def the_package_is_dynamic_and_has_the_licences_as_does_the_wheel(run):
    package, root = release_file("*.deb"), Path(run.directory, "package")
    root.mkdir(parents=True)
    output_of("dpkg", "-x", package, root)
    check_notices(root / "usr", COMPILED_IN)
    check("libsqlite3" in output_of("dpkg", "--field", package, "Depends"), "the package uses the host's SQLite")
    with zipfile.ZipFile(release_file("*.whl")) as wheel:
        check(any(name.endswith("/LICENSE") for name in wheel.namelist()), "the wheel has the licence")


@case(needs="root")
def the_images_are_small_and_have_the_licences(run):
    for arch in (NATIVE, FOREIGN):
        check(release_file(f"*-{arch}.oci.tar").stat().st_size <= 15_000_000, "the image has at most 15 MB")
        check_notices(unpack_image(run, arch) / "rootfs/usr", (*LINKED_STATICALLY, "busybox", "tini"))


@case(needs="root")
def no_file_of_the_tarballs_and_images_has_a_library_search_path(run):
    for arch in (NATIVE, FOREIGN):
        for root in (unpack_tarball(run, arch), unpack_image(run, arch) / "rootfs"):
            output_of("bash", Path(ROOT, "tests/install/no_rpath.sh"), root)


@case(needs="root")
def a_static_agent_does_not_load_the_name_service_modules_of_its_host(run):
    root = unpack_tarball(run, NATIVE)
    (root / "etc").mkdir()
    (root / "etc/nsswitch.conf").write_text("passwd: trap files\ngroup: trap files\nhosts: trap files\n")
    os.mkfifo(root / "lib/libnss_trap.so.2")  # a program that opens it hangs
    shutil.copy("/etc/passwd", root / "etc")
    for user, status in (("nobody", 0), ("no-such-user", 2)):
        (root / "musterd.toml").write_text(f'[[provide]]\nname = "web"\nport = 80\ncheck = "attached"\nuser = "{user}"')
        done = run_in(None, "chroot", root, "/bin/musterd", "--config=/musterd.toml", "--validate")
        check_equal(done.returncode, status, f"the exit code for {user}: {done.stderr}")

    hosts, cluster = run.closing(World(2)).hosts, run.cluster()
    cluster.add("muster", host=hosts[0]).start()
    (root / "etc/hosts").write_text(f"{hosts[0].ip} seed.test\n")
    ChrootedAgent(root, cluster, "static", hosts[1]).start("seed.test")
    cluster.converge()


@case(needs="root")
def the_container_is_unprivileged_and_reaps_the_orphans_of_its_hooks(run):
    host, bundle = run.closing(World(1)).hosts[0], unpack_image(run, NATIVE)
    (bundle / "rootfs/etc/muster/conf.d/hook.toml").write_text(
        '[[hook]]\nname = "orphan"\non = "user"\nshell = "sleep 1 & echo $! > /run/muster/orphan"\n')
    agent = ContainerAgent(bundle, run.cluster(), "container", host).start()
    check_equal(os.stat(agent.socket).st_uid, 7946, "the agent's user")
    check("Read-only" in agent.execute("sh", "-c", "touch /tmp/file").stderr, "the root is read-only")
    succeeds(agent, "event", "deploy")
    record = bundle / "run/orphan"
    orphan = wait_until(lambda: record.exists() and record.read_text().strip(), 20, "the hook")
    wait_until(lambda: agent.execute("test", "!", "-e", f"/proc/{orphan}").returncode == 0, 20, "the orphan's removal")


@case(budget=180, needs="root")
def a_static_an_emulated_and_a_containerised_agent_form_one_cluster(run):
    world, cluster = run.closing(World(3)), run.cluster()
    native, foreign, bundle = unpack_tarball(run, NATIVE), unpack_tarball(run, FOREIGN), unpack_image(run, NATIVE)
    config = (f'encrypt_key = "{base64.b64encode(os.urandom(32)).decode()}"\n'
              '[[provide]]\nname = "web"\nport = 80\ncheck = "none"\n')
    for folder in (native, foreign, bundle / "rootfs/etc/muster"):
        (folder / "musterd.toml").write_text(config)
    voter = ("--voter", "--expect=3")
    # `char` is unsigned on arm64, so a name and a key have bytes above 127.
    static = ChrootedAgent(native, cluster, "édge", world.hosts[0], *voter, "--config=/musterd.toml").start()
    emulated = EmulatedAgent(foreign, cluster, "emulated", world.hosts[1], *voter,
                             f"--config={foreign}/musterd.toml").start(static)
    container = ContainerAgent(bundle, cluster, "container", world.hosts[2], *voter).start(static)

    def check_agreement():
        # `--members` would also count a suspect, which may still fail just after a repair.
        alive = [f"--member={agent.name}=alive" for agent in cluster.agents]
        for agent in cluster.agents:
            succeeds(agent, "wait", *alive, "--leader", "--timeout=60s")
            wait_until(lambda: len(agent.json("ring", "show")["members"]) == 3, 60, f"the full ring on {agent}")
        answers = {(agent.json("ring", "show")["fingerprint"], succeeds(agent, "ring", "owners", "clé", "-n3"),
                    succeeds(agent, "pick", "web", "--key=clé", "-n3")) for agent in cluster.agents}
        check_equal(len(answers), 1, f"the number of distinct answers in {answers}")
        succeeds(container, "lock", "deploy", "--", "true")

    check_agreement()
    for agent in cluster.agents:
        check_equal(agent.terminate(signal.SIGUSR1), 0, f"the exit code of {agent}")
        agent.start()
    check_agreement()
    world.cut(world.hosts[2:], world.hosts[:2])
    succeeds(emulated, "wait", "--member=container=failed", "--timeout=60s")
    world.heal()
    check_agreement()
    check_equal(container.terminate(), 0, "the container's exit code")
    succeeds(static, "wait", "--member=container=left", "--timeout=60s")


@case(budget=120, needs="root")
def a_container_joins_with_an_identity_and_evicts_a_host(run):
    hosts, cluster, bundle = run.closing(World(3)).hosts, run.cluster(), unpack_image(run, NATIVE)
    first, evicted = (cluster.add("muster", data=True, host=host) for host in hosts[:2])
    admin = Admin(first)
    first.start()
    for name, path in ((evicted.name, Path(run.directory, "identity")), ("container", bundle / "rootfs/etc/identity")):
        path.write_text(admin.invite(first, name))
        path.chmod(0o644)
    evicted.extra = [f"--identity={run.directory}/identity"]
    evicted.start()
    container = ContainerAgent(bundle, cluster, "container", hosts[2], "--identity=/etc/identity").start()
    succeeds(container, "wait", "--members=3", "--timeout=30s")
    shutil.copy(admin.key, bundle / "run/admin-key")
    (bundle / "run/admin-key").chmod(0o644)
    succeeds(container, "evict", evicted.name, "--admin-key=/run/muster/admin-key")
    check_equal([host["name"] for host in first.json("hosts")["hosts"]], ["container", first.name], "the listed hosts")
    succeeds(container, "init", "--force", "--admin-key=/run/muster/new-key", "--identity=/run/muster/identity")
    done = container.execute("sh", "-c", "muster enrol --force --identity=/run/muster/identity < /etc/identity")
    check_equal(done.returncode, 0, f"the exit code of enrol: {done.stderr}")

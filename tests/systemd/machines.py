"""Machines: Debian containers that systemd has booted, on one bridge. All that is started here ends with this
process (run.sh gives it namespaces of its own)."""

import hashlib
import json
import shutil
import subprocess
import time
from pathlib import Path

from cgroups import Cgroup

# What a machine has beside the package's dependencies: a manager, its bus, and what looks at them.
BASE = ["curl", "systemd", "systemd-sysv", "dbus", "iproute2", "init-system-helpers", "systemd-resolved",
        "nodejs", "python3-minimal"]
# What only takes time at a boot, or waits for a terminal.
MASKED = ["console-getty.service", "apt-daily.timer", "apt-daily-upgrade.timer", "dpkg-db-backup.timer",
          "e2scrub_all.timer", "fstrim.timer", "systemd-logind.service", "systemd-update-utmp.service",
          "systemd-resolved.service",
          # On Debian 13, systemd-networkd would take over host0.
          "systemd-networkd.service", "systemd-networkd.socket", "systemd-networkd-wait-online.service"]
RELEASES = {"12": "bookworm", "13": "trixie"}
BRIDGE = "muster0"


class Failed(Exception):
    """What was to happen did not."""


def output_of(*command, **options):
    done = subprocess.run(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                          text=True, **options)
    if done.returncode != 0:
        raise Failed(f"{' '.join(map(str, command))}: status {done.returncode}\n{done.stdout}")
    return done.stdout


def wait_until(what, condition, seconds=30):
    """The first true answer of `condition`; an answer that is not true yet is in the error."""
    deadline = time.monotonic() + seconds
    while True:
        answer = condition()
        if answer:
            return answer
        if time.monotonic() > deadline:
            raise Failed(f"not in {seconds} s: {what} (last: {answer!r})")
        time.sleep(0.1)


def debian(function, *arguments):
    """Returns the words that a function of tests/support/debian.sh prints."""
    script = Path(__file__).parents[1] / "support/debian.sh"
    return output_of("bash", "-c", f'source "$0" && {function}', script, *arguments).split()


def base_root(folder, release, deb):
    """Returns a tarball of the Debian release with the package's dependencies. It is made once for each list of them."""
    depends = output_of("dpkg-deb", "-f", deb, "Depends").strip()
    key = hashlib.sha256("\n".join([*BASE, *MASKED, depends]).encode()).hexdigest()[:12]
    tarball = folder / f"root-{key}.tar"
    if tarball.exists():
        return tarball
    root = folder / "debootstrap"
    shutil.rmtree(root, ignore_errors=True)
    print(f"debootstrap, into {tarball}", flush=True)
    output_of("debootstrap", "--variant=minbase", f"--include={','.join(BASE)}", release, root,
              *debian("debian_mirror"))
    # Unlike debootstrap, apt finds a library that this release has renamed, such as libnettle8t64.
    for words in (["update"], ["satisfy", "--yes", "--no-install-recommends", depends]):
        debian('in_debian "$@"', root, "DEBIAN_FRONTEND=noninteractive", "apt-get", *words)
    for pattern in ("var/cache/apt/archives/*.deb", "var/cache/apt/*.bin", "var/lib/apt/lists/*_*"):
        for file in root.glob(pattern):
            file.unlink()
    for unit in MASKED:
        (root / "etc/systemd/system" / unit).symlink_to("/dev/null")
    for file in ("etc/machine-id", "etc/hostname"):
        (root / file).unlink(missing_ok=True)
    for old in folder.glob("root-*.tar"):
        old.unlink()
    output_of("tar", "-C", root, "-cf", folder / "root.new", ".")
    (folder / "root.new").rename(tarball)
    shutil.rmtree(root)
    return tarball


def make_bridge():
    for command in (f"link set lo up", f"link add {BRIDGE} type bridge", f"link set {BRIDGE} up"):
        output_of("ip", *command.split())


class Machine:
    def __init__(self, name, address, folder):
        self.name = name
        self.address = address
        self.root = folder / name
        self.console = folder / f"{name}.console"
        self.nspawn = None
        self.init = None
        self.cgroup = None

    def unpack(self, tarball):
        shutil.rmtree(self.root, ignore_errors=True)
        self.root.mkdir(parents=True)
        output_of("tar", "-C", self.root, "-xf", tarball)
        (self.root / "etc/hostname").write_text(self.name + "\n")

    def boot(self):
        self.cgroup = Cgroup(self.name)
        with open(self.console, "w") as console:
            self.nspawn = subprocess.Popen(
                ["systemd-nspawn", "-q", "-D", self.root, "-b", f"--machine={self.name}", "--register=no",
                 # A container is not allowed to lock memory, as any process of a host is, without more.
                 "--capability=CAP_IPC_LOCK", "--keep-unit", f"--network-bridge={BRIDGE}", "--link-journal=no", "--console=pipe"],
                stdin=subprocess.DEVNULL, stdout=console, stderr=console, preexec_fn=self.cgroup.enter)

    def wait_for_boot(self):
        children = Path(f"/proc/{self.nspawn.pid}/task/{self.nspawn.pid}/children")

        def started():
            if self.nspawn.poll() is not None:
                raise Failed(f"{self.name} does not boot:\n{self.console.read_text()[-2000:]}")
            # The outer process of nspawn has a child that becomes the machine's first process.
            for child in children.read_text().split():
                try:
                    name = Path(f"/proc/{child}/comm").read_text().strip()
                except (FileNotFoundError, ProcessLookupError):
                    continue  # nspawn's helper process has just exited
                if name == "systemd":
                    self.init = int(child)
                    return True
            return False
        wait_until(f"{self.name} has started systemd", started, 60)
        # After a reboot, units that need the network are part of the boot.
        self.run("ip", "address", "add", f"{self.address}/24", "dev", "host0")
        self.run("ip", "link", "set", "host0", "up")
        wait_until(f"{self.name} is up", lambda: self.run("systemctl", "is-system-running", check=False).strip()
                   in ("running", "degraded"), 60)

    def command(self, *words):
        return ["nsenter", "--target", str(self.init), "--mount", "--uts", "--ipc", "--net", "--pid", "--cgroup",
                "--root", "--wd", "env", "-i", "PATH=/usr/sbin:/usr/bin:/sbin:/bin", "LC_ALL=C",
                "DEBIAN_FRONTEND=noninteractive", *map(str, words)]

    def run(self, *words, check=True, timeout=60):
        done = subprocess.run(self.command(*words), stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, timeout=timeout)
        text = done.stdout.decode(errors="replace")
        if check and done.returncode != 0:
            raise Failed(f"{self.name}: {' '.join(map(str, words))}: status {done.returncode}\n{text}"
                         + self.last_words())
        return text

    def status(self, *words):
        """The exit status of a command."""
        return subprocess.run(self.command(*words), stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL,
                              stderr=subprocess.DEVNULL, timeout=60).returncode

    def last_words(self):
        done = subprocess.run(self.command("journalctl", "-n", "15", "-o", "short-monotonic", "--no-pager"),
                              stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        return done.stdout.decode(errors="replace")

    def json(self, *words):
        return json.loads(self.run(*words))

    def show(self, unit, *properties):
        """A property of a unit; of several, all of them."""
        said = self.run("systemctl", "show", unit, *(f"-p{each}" for each in properties))
        values = dict(line.split("=", 1) for line in said.splitlines() if "=" in line)
        return values[properties[0]] if len(properties) == 1 else values

    def path(self, path):
        return self.root / path.lstrip("/")

    def write(self, path, text, mode=0o644):
        file = self.path(path)
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text)
        file.chmod(mode)

    def journal(self, *words):
        """Lines of the journal, each an object."""
        self.run("journalctl", "--sync")
        return [json.loads(line) for line in self.run("journalctl", "-o", "json", *words).splitlines()
                if line.startswith("{")]

    def power_off(self):
        if self.nspawn is not None and self.nspawn.poll() is None:
            self.nspawn.terminate()
            try:
                self.nspawn.wait(15)
            except subprocess.TimeoutExpired:
                self.nspawn.kill()
                self.nspawn.wait()
        if self.cgroup is not None:
            self.cgroup.remove()
            self.cgroup = None

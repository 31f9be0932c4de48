"""The hosts on which a document's commands are run as they are written.

Each is a network namespace on one switch (10.0.0.N, called nN), with a name, processes and files of its own: what is
below / is this machine's, and what is written there stays in memory and goes with the host. The programs are in
/usr/bin.
`systemctl` and `journalctl` are stand-ins for the one service (stand_in.sh): the real ones are for tests/systemd.
"""
import os
import shutil
import signal
import subprocess
import tempfile

from harness.agents import BINARIES, ENVIRONMENT, ROOT
from harness.cases import Skipped
from harness.waiting import check, wait_until
from harness.world import World

HERE = os.path.dirname(os.path.abspath(__file__))

# Run in the host's namespaces as their first process: $1 its directory, $2 its name.
SETUP = r"""
set -e
mount --make-rprivate /
mount -t tmpfs tmpfs "$1"
mkdir "$1/files" "$1/work" "$1/root"
mount -t overlay overlay -o "lowerdir=/,upperdir=$1/files,workdir=$1/work" "$1/root"
root=$1/root
mount --rbind /dev "$root/dev"
mount -t proc proc "$root/proc"
mount -t sysfs sysfs "$root/sys"
mount -t cgroup2 cgroup2 "$root/sys/fs/cgroup" 2>/dev/null || true
mount --bind "$3" "$root/mnt"
mount -t tmpfs tmpfs "$root/tmp"
mount -t tmpfs tmpfs "$root/run"
mkdir -p "$root/run/muster" "$root/etc/muster/conf.d" "$root/var/lib/muster"
mount -t tmpfs -o size=1m tmpfs "$root/var/lib/muster"
hostname "$2"
exec chroot "$root" /bin/bash -c 'cd /root; touch /run/ready; while :; do sleep 1000 & wait; done'
"""

TRIAL = r"""
set -e
mount --make-rprivate /
mount -t tmpfs tmpfs "$1"
mkdir "$1/files" "$1/work" "$1/root"
mount -t overlay overlay -o "lowerdir=/,upperdir=$1/files,workdir=$1/work" "$1/root"
"""


class Place:
    def __init__(self, count, voters=False, empty=False, invited=False):
        self.names = [f"n{n}" for n in range(1, count + 1)]
        self.directory = tempfile.mkdtemp(prefix="muster-docs-", dir="/tmp")
        self.world, self.pids, self.holders, self.running = None, {}, [], []
        try:
            self.world = World(count, network="10.0.0")
            self._share()
            for name, host in zip(self.names, self.world.hosts):
                self._open(name, host)
            if invited:
                self._invite(voters)
            elif not empty:
                self._form(voters)
        except BaseException:
            self.close()
            raise

    def _share(self):
        """What all hosts see below /mnt: the programs, the sources."""
        self.shared = os.path.join(self.directory, "shared")
        os.mkdir(self.shared)
        for program in ("musterd", "muster", "serf"):
            shutil.copy(BINARIES[program], self.shared)
        shutil.copy(os.path.join(HERE, "stand_in.sh"), self.shared)
        shutil.copy(os.path.join(HERE, "mail_server.py"), self.shared)
        build = os.path.dirname(os.path.dirname(os.path.abspath(BINARIES["muster"])))
        subprocess.run(["cmake", "--install", build, "--component", "client", "--prefix", f"{self.shared}/client"],
                       check=True, capture_output=True)
        for example in ("docs/examples", "systemd"):
            shutil.copytree(os.path.join(ROOT, example), os.path.join(self.shared, os.path.basename(example)))

    def _open(self, name, host):
        own = os.path.join(self.directory, name)
        os.mkdir(own)
        holder = subprocess.Popen(
            ["setpriv", "--pdeathsig", "KILL", "ip", "netns", "exec", host.namespace, "unshare", "--mount", "--uts",
             "--ipc", "--pid", "--fork", "--kill-child", "bash", "-c", SETUP, "bash", own, name, self.shared],
            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, start_new_session=True,
            env=ENVIRONMENT)
        self.holders.append(holder)

        def first_process():
            check(holder.poll() is None, lambda: f"the host {name} did not come up: {holder.stdout.read().decode()}")
            try:
                with open(f"/proc/{holder.pid}/task/{holder.pid}/children") as file:
                    children = file.read().split()
            except OSError:
                return None
            return children and os.path.exists(f"/proc/{children[0]}/root/run/ready") and children[0]
        self.pids[name] = wait_until(first_process, 20, f"the host {name}", every=0.02)
        hosts = "127.0.0.1 localhost\n" + "".join(f"10.0.0.{n} n{n}\n" for n in range(1, 10))
        self.write(name, "/etc/hosts", hosts)
        self.must(name, "grep -q ^muster: /etc/passwd || echo muster:x:990:990::/:/bin/false >> /etc/passwd; "
                        "cp /mnt/musterd /mnt/muster /mnt/serf /usr/bin/; for name in systemctl journalctl; do "
                        "install -m 755 /mnt/stand_in.sh /usr/local/bin/$name; done; mkdir -p /usr/share/doc/muster; "
                        "cp -r /mnt/examples /usr/share/doc/muster/; "
                        "cp /mnt/systemd/musterd.toml /usr/share/doc/muster/examples/; cp -r /mnt/client/* /usr/; ldconfig")

    def _form(self, voters):
        for name in self.names:
            text = f"""join = [{', '.join(f'"10.0.0.{n}"' for n in range(1, min(len(self.names), 3) + 1))}]\n"""
            if voters:
                text += f"voter = true\nexpect = {len(self.names)}\n"
            self.write(name, "/etc/muster/musterd.toml", text)
            self.perform(f"open {name}")
        for name in self.names:
            self.must(name, "systemctl start musterd")
        self._wait_for_cluster(voters)

    def _invite(self, voters: bool) -> None:
        """Forms the cluster as the README does. n1 has the admin key, and at most three hosts vote."""
        voting = self.names[:3] if voters else []
        for name in voting:
            self.write(name, "/etc/muster/conf.d/voter.toml", f"voter = true\nexpect = {len(voting)}\n")
        self.must("n1", "muster init && systemctl start musterd")
        for name in self.names[1:]:
            self.must("n1", f"muster invite {name} > /mnt/identity")
            self.must(name, "muster enrol < /mnt/identity && systemctl start musterd")
        self._wait_for_cluster(voters)

    def _wait_for_cluster(self, voters: bool) -> None:
        for name in self.names:
            self.until(name, f"muster wait --members {len(self.names)} --timeout 1s")
        if voters:
            self.until("n1", "muster leader")

    # ---- what is done on a host ----

    def _command(self, name, text):
        return ["nsenter", "--target", self.pids[name], "--mount", "--uts", "--ipc", "--pid", "--net",
                f"--root=/proc/{self.pids[name]}/root", f"--wd=/proc/{self.pids[name]}/root/root",
                "setpriv", "--pdeathsig", "KILL", "bash", "-e", "-o", "pipefail", "-c", text]

    def run(self, name, text, timeout=60):
        """(exit status, what it printed)."""
        done = subprocess.run(self._command(name, text), stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, text=True, errors="surrogateescape", timeout=timeout,
                              env=self._environment())
        return done.returncode, done.stdout

    @staticmethod
    def _environment():
        return {**{k: v for k, v in ENVIRONMENT.items() if k in ("LANG", "TERM")}, "HOME": "/root",
                "PATH": "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"}

    def must(self, name, text):
        status, said = self.run(name, text)
        check(status == 0, f"on {name}, `{text}` ended with {status}: {said}")
        return said

    def until(self, name, text, seconds=60):
        last = []

        def succeeded():
            last[:] = self.run(name, text)
            return last[0] == 0
        wait_until(succeeded, seconds, lambda: f"on {name}, `{text}` succeeding; it ended with {last[0]}: {last[1]}")

    def begin(self, name, text):
        """Something that goes on: (process, file of its output)."""
        output = tempfile.TemporaryFile(dir=self.directory)
        process = subprocess.Popen(self._command(name, text), stdin=subprocess.DEVNULL, stdout=output,
                                   stderr=subprocess.STDOUT, start_new_session=True, env=self._environment())
        self.running.append(process)
        return process, output

    def write(self, name, path, text):
        full = f"/proc/{self.pids[name]}/root{path}"
        os.makedirs(os.path.dirname(full), exist_ok=True)
        with open(full, "w") as file:
            file.write(text)

    # ---- verbs of `<!-- test: ... -->` ----

    def perform(self, verb):
        word, _, rest = verb.partition(" ")
        name, _, text = rest.partition(" ")
        if word == "run":
            self.must(name, text)
        elif word == "until":
            self.until(name, text)
        elif word == "copy":
            target, path = text.split()
            self.must(name, f"cp -p {path} /mnt/copied")
            self.must(target, f"mv /mnt/copied {path}")
        elif word == "open":
            self.write(name, "/etc/muster/conf.d/open.toml", "allow_unencrypted = true\n")
        elif word == "kill":
            self.must(name, "systemctl kill --signal=KILL musterd")
        elif word == "start":
            self.must(name, "systemctl start musterd")
        elif word == "stop":
            self.must(name, "systemctl stop musterd")
        elif word == "pause":
            self.must(name, "kill -STOP $(cat /run/musterd.pid)")
        elif word == "go-on":
            self.must(name, "kill -CONT $(cat /run/musterd.pid)")
        elif word == "cut":
            here = self.world.hosts[self.names.index(name)]
            self.world.cut([here], [host for host in self.world.hosts if host is not here])
        elif word == "lead":
            wait_until(lambda: self.run(name, "muster leader --am-i")[0] == 0 or
                       [self.run(other, f"muster leader transfer {name}") for other in self.names] is None,
                       60, f"{name} leading", every=1)
        elif word == "heal":
            self.world.heal()
        elif word == "fill":
            self.run(name, "dd if=/dev/zero of=/var/lib/muster/other bs=4k; true")
        elif word == "serf":
            self.begin(name, f"exec serf agent -node={name} -bind=10.0.0.{name[1:]} -rpc-addr=127.0.0.1:7373")
            self.until(name, "serf info -rpc-addr=127.0.0.1:7373")
        else:
            raise AssertionError(f"`test: {verb}` is not known")

    def close(self):
        for process in self.running:
            if process.poll() is None:
                process.send_signal(signal.SIGKILL)
                process.wait()
        for holder in self.holders:
            holder.kill()           # and with it the first process of the host, and all others
            holder.wait()
        if self.world is not None:
            self.world.close()
        shutil.rmtree(self.directory, ignore_errors=True)


def can_run():
    """A sentence why not, or None."""
    try:
        World(1, network="10.0.0").close()
    except Skipped as reason:
        return str(reason)
    with tempfile.TemporaryDirectory(prefix="muster-docs-", dir="/tmp") as directory:
        trial = subprocess.run(["unshare", "--mount", "--uts", "--pid", "--fork", "bash", "-c", TRIAL, "bash",
                                directory], capture_output=True, text=True)
    return f"no files of its own for a host here: {trial.stderr.strip()}" if trial.returncode else None

"""Unpacks the release files, and runs agents from them."""
import json
import os
import platform
import subprocess
from pathlib import Path

from harness.agents import ROOT, MusterAgent, run_in
from harness.cases import output_of

DIST = Path(ROOT, "build/dist")
NATIVE, FOREIGN, EMULATOR = (("amd64", "arm64", "qemu-aarch64") if platform.machine() == "x86_64" else
                             ("arm64", "amd64", "qemu-x86_64"))


def release_file(pattern):
    (path,) = DIST.glob(pattern)
    return path


def unpack_tarball(run, arch):
    folder = Path(run.directory, arch)
    folder.mkdir(parents=True)
    output_of("tar", "-C", folder, "--strip-components=1", "-xf", release_file(f"*-{arch}.tar.gz"))
    return folder


def unpack_image(run, arch):
    """Returns the folder of a runtime bundle."""
    layout, bundle = Path(run.directory, f"layout-{arch}"), Path(run.directory, f"bundle-{arch}")
    layout.mkdir(parents=True)
    output_of("tar", "-C", layout, "-xf", release_file(f"*-{arch}.oci.tar"))
    name = output_of("umoci", "ls", "--layout", layout).strip()
    output_of("umoci", "unpack", "--image", f"{layout}:{name}", bundle)
    return bundle


class PackagedAgent(MusterAgent):
    """An agent with default settings, and permission to run open. Subclasses define how its programs start."""

    def __init__(self, cluster, name, host, *flags):
        super().__init__(name, host.ip, cluster.directory, namespace=host.namespace, profile="lan", rpc=False,
                         extra=flags)
        cluster.agents.append(self)

    def flags(self, seeds):
        access = [] if any(flag.startswith("--identity") for flag in self.extra) else ["--allow-unencrypted"]
        return [f"--node={self.name}", *(f"--join={seed}" for seed in seeds), *access, *self.extra]


class ChrootedAgent(PackagedAgent):
    """Runs in a root that has only the tarball's files."""

    def __init__(self, root, *arguments):
        super().__init__(*arguments)
        self.root, self.socket = root, f"{root}/run/muster/muster.sock"

    def command(self, seeds):
        return ["chroot", self.root, "/bin/musterd", *self.flags(seeds)]

    def cli(self, *arguments, **options):
        return run_in(None, "chroot", self.root, "/bin/muster", *arguments, **options)


class EmulatedAgent(PackagedAgent):
    def __init__(self, root, *arguments):
        super().__init__(*arguments)
        self.root = root

    def command(self, seeds):
        return [EMULATOR, self.root / "bin/musterd", f"--api={self.socket}", f"--data-dir={self.root}/data",
                *self.flags(seeds)]

    def cli(self, *arguments, **options):
        return run_in(None, EMULATOR, self.root / "bin/muster", f"--api={self.socket}", *arguments, **options)


class ContainerAgent(PackagedAgent):
    """Runs the image under runc, with a read-only root and without capabilities. runc forwards signals to it."""

    def __init__(self, bundle, *arguments):
        super().__init__(*arguments)
        self.bundle, self.id = bundle, f"muster-test-{os.getpid()}"
        self.runc = ["runc", f"--root={bundle}/state"]
        self.socket = f"{bundle}/run/muster.sock"
        self.spec = json.loads((bundle / "config.json").read_text())
        self.entrypoint = self.spec["process"]["args"]
        self.spec["root"]["readonly"] = True
        self.spec["process"] |= {"terminal": False, "capabilities": {}}
        # runc enters the namespace itself, because `ip netns exec` would hide the cgroups from it.
        network = next(entry for entry in self.spec["linux"]["namespaces"] if entry["type"] == "network")
        network["path"], self.namespace = f"/run/netns/{self.namespace}", None
        for name, path in (("run", "/run/muster"), ("data", "/var/lib/muster")):
            output_of("cp", "-a", f"{bundle}/rootfs{path}", bundle / name)
            volume = next(mount for mount in self.spec["mounts"] if mount["destination"] == path)
            volume |= {"type": "bind", "source": str(bundle / name), "options": ["bind"]}

    def command(self, seeds):
        self.spec["process"]["args"] = self.entrypoint + self.flags(seeds)
        (self.bundle / "config.json").write_text(json.dumps(self.spec))
        return [*self.runc, "run", f"--bundle={self.bundle}", self.id]

    def execute(self, *command, **options):
        return run_in(None, *self.runc, "exec", self.id, *command, stdin=subprocess.DEVNULL, **options)

    def cli(self, *arguments, **options):
        return self.execute("muster", *arguments, **options)

    def stop(self):
        run_in(None, *self.runc, "delete", "--force", self.id)
        super().stop()

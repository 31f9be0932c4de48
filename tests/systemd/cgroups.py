"""Gives each container a cgroup. Otherwise units of the same name would share one, and stop each other's processes."""

import os
import time
from pathlib import Path

ROOT = Path("/sys/fs/cgroup")


def own_cgroups() -> list[Path]:
    """Returns this process's cgroup in each hierarchy in which systemd tracks processes."""
    mounts = {"name=systemd": ROOT / "systemd", "": ROOT / "unified" if (ROOT / "unified").exists() else ROOT}
    entries = (line.split(":", 2) for line in Path("/proc/self/cgroup").read_text().splitlines())
    folders = (mounts[controllers] / path.lstrip("/") for _, controllers, path in entries if controllers in mounts)
    return [folder for folder in folders if (folder / "cgroup.procs").exists()]


class Cgroup:
    def __init__(self, machine: str) -> None:
        name = f"muster-test-{machine}-{os.urandom(4).hex()}"
        self.folders = [parent / name for parent in own_cgroups()]
        for folder in self.folders:
            folder.mkdir()

    def enter(self) -> None:
        """Moves the calling process into the cgroup."""
        for folder in self.folders:
            (folder / "cgroup.procs").write_text("0")

    def remove(self) -> None:
        """Removes the cgroup and its children. The processes of a killed container may need a moment to exit."""
        deadline = time.monotonic() + 10
        for folder in self.folders:
            for child, _, _ in os.walk(folder, topdown=False):
                while Path(child, "cgroup.procs").read_text() and time.monotonic() < deadline:
                    time.sleep(0.1)
                os.rmdir(child)

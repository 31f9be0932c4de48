"""The file of `--write` keeps everything that its readers rely on."""
import os
import pathlib
import shutil
import struct
import subprocess
import tempfile

from harness.agents import BINARIES, RPC_PORT
from harness.cases import case
from harness.waiting import check, check_equal

NOBODY = 65534


def acl(user) -> bytes:
    """Returns the kernel's form of u::rw,u:USER:r,g::rw,m::rw,o::-."""
    entries = (1, 6, -1), (2, 4, user), (4, 6, -1), (16, 6, -1), (32, 0, -1)
    return struct.pack("<I", 2) + b"".join(struct.pack("<HHi", *entry) for entry in entries)


def metadata(path):
    status = path.stat()
    return status.st_uid, status.st_gid, status.st_mode, {name: os.getxattr(path, name) for name in os.listxattr(path)}


class Writer:
    """Runs `muster render --write` in a folder that every user can write to."""

    def __init__(self, run):
        self.agent, = run.cluster().form("muster")
        self.folder = pathlib.Path(tempfile.mkdtemp())
        self.folder.chmod(0o777)
        self.program = shutil.copy(BINARIES["muster"], self.folder)

    def old_file(self, name, mode=0o660):
        path = self.folder / name
        path.write_text("the old content")
        os.chown(path, 1234, NOBODY)
        path.chmod(mode)
        return path

    def write(self, name, *flags, script='exec "$@"', text="new"):
        """Runs the command through `script`, in a mount namespace of its own."""
        done = subprocess.run(["unshare", "-m", "sh", "-ec", script, "sh", self.program, "render", "-",
                               f"--rpc-addr={self.agent.rpc_ip}:{RPC_PORT}", f"--write={name}", *flags],
                              input=text, text=True, capture_output=True, cwd=self.folder, timeout=60)
        check_equal(done.returncode, 0, f"the exit code after {done.stderr!r}")
        check_equal(list(self.folder.glob(".*")), [], "temporary files")
        return done

    def close(self):
        shutil.rmtree(self.folder)


@case(needs="root")
def a_written_file_keeps_its_metadata_and_links(run):
    writer = run.closing(Writer(run))
    plain, labelled, linked, pinned, other = map(writer.old_file,
                                                 ("plain", "labelled", "linked", "pinned", "plain.new"))
    os.setxattr(labelled, "system.posix_acl_access", acl(33))
    os.setxattr(labelled, "trusted.label", b"a\0b")
    os.setxattr(writer.folder, "system.posix_acl_default", acl(44))
    os.link(linked, writer.folder / "backup")
    for path, flags, atomic in ((plain, (), True), (labelled, (), True), (linked, (), True),
                                (pinned, ["--in-place"], False)):
        before, inode = metadata(path), path.stat().st_ino
        check_equal("warning" in writer.write(path, *flags).stderr, path == linked, f"a warning about {path.name}")
        check_equal((path.read_text(), metadata(path), path.stat().st_ino != inode), ("new", before, atomic), path.name)
    check_equal(other.read_text(), "the old content", "a neighbouring file")

    for name, target in ("valid", "plain"), ("dangling", "missing/file"), ("loop", "loop"):
        link = writer.folder / name
        link.symlink_to(target)
        writer.write(name, text=name)
        check_equal((link.is_symlink(), link.read_text()), (name == "valid", name), "the link")


@case(needs="root")
def a_written_file_may_be_a_mount_point_and_survives_a_full_disk(run):
    writer = run.closing(Writer(run))
    source = writer.old_file("source")
    (writer.folder / "etc").mkdir()
    small_disk = "mount -t tmpfs -o size=4k none etc; "
    for mode in "rw", "ro":
        writer.write("etc/hosts", text=mode, script=small_disk + "touch etc/hosts; mount --bind source etc/hosts; "
                     f'mount -o remount,{mode} etc; "$@"')
        check_equal(source.read_text(), mode, "the mounted file")
    for flags in (), ["--in-place"]:
        done = writer.write("etc/hosts", *flags, text="x" * 9000,
                            script=small_disk + 'echo old >etc/hosts; "$@" || cat etc/hosts; ls -A etc')
        check(done.stdout == "old\nhosts\n" and "no space" in done.stderr.lower(), f"{done}")


@case(needs="root")
def a_written_file_of_another_user_is_replaced_with_a_warning(run):
    writer = run.closing(Writer(run))
    for mode, flags, owner in ((0o660, ["--in-place"], 1234), (0o660, (), NOBODY), (0o640, (), NOBODY),
                               (0o400, (), NOBODY)):
        path = writer.old_file("file", mode)
        done = writer.write(path, *flags, script=f'setpriv --reuid={NOBODY} --regid={NOBODY} --clear-groups "$@"')
        check_equal((path.read_text(), path.stat().st_uid, path.stat().st_mode & 0o777),
                    ("new", owner, mode), oct(mode))
        check_equal("could not keep its owner" in done.stderr, owner == NOBODY, f"the warning in {done.stderr!r}")

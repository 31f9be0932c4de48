"""What a musterd has of its machine for itself: a disk that can be full or slow, and a wall clock that can be stepped.

Each is made before the agent's first start.
"""
import contextlib
import os
import subprocess


class Disk:
    """A small file system for the agent's data directory. Needs root."""

    def __init__(self, agent, size="8m"):
        agent.data = True
        self.directory = os.path.join(agent.directory, f"{agent.name}.data")
        self.ballast = os.path.join(self.directory, "ballast")
        os.makedirs(self.directory)
        subprocess.run(["mount", "-t", "tmpfs", "-o", f"size={size}", "tmpfs", self.directory], check=True)

    def fill(self):
        with open(self.ballast, "wb", buffering=0) as ballast, contextlib.suppress(OSError):
            while ballast.write(b"x" * 4096):
                pass

    def remount(self, options):
        subprocess.run(["mount", "-o", f"remount,{options}", self.directory], check=True)

    def free(self):
        with contextlib.suppress(FileNotFoundError):
            os.unlink(self.ballast)

    def close(self):
        subprocess.run(["umount", "--lazy", self.directory], check=True)


def shimmed(directory, variable, value):
    """Returns the command prefix that preloads machine_shim.c with one of its variables set."""
    source = os.path.join(os.path.dirname(os.path.abspath(__file__)), "machine_shim.c")
    shim = os.path.join(directory, "machine_shim.so")
    if not os.path.exists(shim):
        subprocess.run(["cc", "-shared", "-fPIC", "-O1", "-o", shim, source, "-ldl"], check=True)
    # A musterd with sanitizers wants to be loaded first.
    asan = ":".join(filter(None, [os.environ.get("ASAN_OPTIONS"), "verify_asan_link_order=0"]))
    return ["env", f"LD_PRELOAD={shim}", f"ASAN_OPTIONS={asan}", f"{variable}={value}"]


def debian_buffers(directory):
    """Returns the command prefix that limits socket buffers as Debian's default net.core.rmem_max does."""
    return shimmed(directory, "BUFFER_SHIM", 212992)


class Number:
    """One that machine_shim.c, which is preloaded into the agent, reads at every call."""

    def __init__(self, agent, variable):
        self.path = os.path.join(agent.directory, f"{agent.name}.{variable}")
        self.say(0)
        agent.under += shimmed(agent.directory, variable, self.path)

    def say(self, number):
        with open(self.path + ".new", "w") as file:
            file.write(str(number))
        os.replace(self.path + ".new", self.path)


class Clock(Number):
    """The agent's wall clock: the machine's, and as many seconds as it was stepped to."""

    def __init__(self, agent):
        super().__init__(agent, "CLOCK_SHIM")

    def step(self, seconds):
        self.say(seconds)


class Syncs(Number):
    """How long the agent's disk takes to say that something is on it."""

    def __init__(self, agent):
        agent.data = True
        super().__init__(agent, "DISK_SHIM")

    def take(self, seconds):
        self.say(round(seconds * 1000))

    def hang(self):
        self.take(1_000_000)

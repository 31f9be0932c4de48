"""What the network namespace that we run in has sent, and faults in it.

An agent is known by its group: a stream to a loopback address comes from 127.0.0.1, whoever opened it. What is to be
lost is marked as it leaves and dropped as it arrives: what is dropped on its way out is an error of its sender's.
"""
import contextlib
import ctypes
import json
import os
import signal
import subprocess
import time

FIRST_GROUP = 20000
HEADERS = 28    # of a datagram: IP's and UDP's
PR_SET_PDEATHSIG = 1    # prctl.h


@contextlib.contextmanager
def as_agent(number):
    """Whatever is started here is the agent of this number, counted from 0, to the rules below."""
    os.setegid(FIRST_GROUP + number)
    try:
        yield
    finally:
        os.setegid(0)
        # With another group the kernel forgets that we are to end with who started us, and all agents with us.
        if os.getpid() == 1:
            ctypes.CDLL(None).prctl(PR_SET_PDEATHSIG, signal.SIGKILL)


def own_network():
    """From now on this process, and whoever it starts, has a loopback of its own."""
    CLONE_NEWNET = 0x40000000  # sched.h; os.unshare came with Python 3.12
    if ctypes.CDLL(None, use_errno=True).unshare(CLONE_NEWNET) != 0:
        raise OSError(ctypes.get_errno(), "cannot have a network of its own")
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)


def sent() -> int:
    """Bytes of all packets, with their headers."""
    with open("/proc/self/net/dev") as file:
        loopback = next(line for line in file if line.strip().startswith("lo:")).split(":")[1].split()
    return int(loopback[8])


def datagrams(seconds) -> tuple:
    """(datagrams, bytes in them) that are sent meanwhile."""
    subprocess.run(["nft", "-f", "-"], input="""table ip sizes {
        counter datagrams { }
        chain leaving { type filter hook output priority 0; meta l4proto udp counter name datagrams; }
    }""", text=True, check=True)
    time.sleep(seconds)
    told = subprocess.run(["nft", "-j", "list", "counter", "ip", "sizes", "datagrams"], stdout=subprocess.PIPE, check=True).stdout
    subprocess.run(["nft", "delete", "table", "ip", "sizes"], check=True)
    counter = next(item["counter"] for item in json.loads(told)["nftables"] if "counter" in item)
    return counter["packets"], counter["bytes"] - counter["packets"] * HEADERS


def _lose(*matches, before=()):
    # What we ask the agents ourselves is never lost.
    lines = ("table ip faults {",
             "chain leaving {", "type filter hook output priority 0;", "tcp sport 7373 accept", "tcp dport 7373 accept", *before,
             *(f"{match} meta mark set 1" for match in matches), "}",
             "chain arriving {", "type filter hook input priority 0;", "meta mark 1 drop", "}", "}")
    subprocess.run(["nft", "-f", "-"], input="\n".join(lines) + "\n", text=True, check=True)


def _groups(numbers) -> str:
    return "{ " + ", ".join(str(FIRST_GROUP + number) for number in numbers) + " }"


def _some(percent) -> str:
    return f"numgen random mod 100 < {percent}" if percent < 100 else ""


def lose_from(numbers, percent):
    """So many of a hundred packets that these agents send are lost."""
    _lose(f"meta skgid {_groups(numbers)} {_some(percent)}")


def lose_to(numbers, percent, address_of):
    """So many of a hundred packets that these agents are sent are lost. A stream that they opened ends at 127.0.0.1 like
    everybody's: it is known by who opened it."""
    _lose(f"ip daddr {{ {', '.join(map(address_of, numbers))} }} {_some(percent)}", f"ct direction reply ct mark 1 {_some(percent)}",
          before=(f"meta l4proto tcp ct direction original meta skgid {_groups(numbers)} ct mark set 1",))


def cut(some, others, address_of):
    """Nothing gets from the one side to the other."""
    _lose(*(f"meta skgid {_groups(sources)} ip daddr {{ {', '.join(address_of(each) for each in targets)} }}"
            for sources, targets in ((some, others), (others, some))))


def heal():
    """Nothing is lost any more, if anything was."""
    subprocess.run(["nft", "-f", "-"], input="table ip faults\ndelete table ip faults\n", text=True, check=True)

#!/usr/bin/python3
"""vip.py ADDRESS INTERFACE: assigns ADDRESS to this host until this process exits.

The address is on a tun device that belongs to this process. The kernel removes both when the process exits, even after
SIGKILL, so no cleanup is needed. The script announces the address on INTERFACE by gratuitous ARP. Linux answers ARP
requests there for the addresses of all its devices. If something deletes the address, the script adds it again.
If INTERFACE has no link at the start, or loses it for LINK_TIMEOUT, the script fails so that another host takes over.

Run it as root under `muster run --as-leader`, which stops it before the lease expires. See README.md. IPv4 only.
"""
import errno
import fcntl
import ipaddress
import os
import signal
import socket
import struct
import subprocess
import sys
import time

DEVICE = "vip0"
TUNSETIFF, IFF_TUN, IFF_NO_PI = 0x400454CA, 0x0001, 0x1000
SIOCGIFADDR, SIOCGIFFLAGS, IFF_RUNNING = 0x8915, 0x8913, 0x40
CHECK_INTERVAL = 1      # seconds
LINK_TIMEOUT = 5        # seconds; a shorter loss of the link is not worth a failover
TOLD_AFTER = (0, 0.1, 0.5, 1, 2)      # seconds; then every 30, in case a switch missed them


def own_device():
    """Creates the tun device, which exists while the returned descriptor is open. No child inherits it."""
    descriptor = os.open("/dev/net/tun", os.O_RDWR | os.O_CLOEXEC)
    fcntl.ioctl(descriptor, TUNSETIFF, struct.pack("16sH22x", DEVICE.encode(), IFF_TUN | IFF_NO_PI))
    return descriptor


def has_address(address: ipaddress.IPv4Address) -> bool:
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as probe:
        try:
            return fcntl.ioctl(probe, SIOCGIFADDR, struct.pack("16s24x", DEVICE.encode()))[20:24] == address.packed
        except OSError:
            return False


def has_link(wire: socket.socket, interface: str) -> bool:
    reply = fcntl.ioctl(wire, SIOCGIFFLAGS, struct.pack("16s24x", interface.encode()))
    return bool(struct.unpack_from("H", reply, 16)[0] & IFF_RUNNING)


def set_address(address: ipaddress.IPv4Address) -> None:
    """Makes it the device's only address. Fails if the device was deleted, so that the unit restarts the script."""
    subprocess.run(["ip", "-4", "address", "flush", "dev", DEVICE], check=True)
    subprocess.run(["ip", "address", "add", f"{address}/32", "dev", DEVICE], check=True)
    subprocess.run(["ip", "link", "set", DEVICE, "up"], check=True)


def tell_neighbours(wire, address):
    """Sends a gratuitous ARP request and a reply, because some hosts accept only one of them."""
    mac = wire.getsockname()[4]      # it can change, as at the failover of a bond
    try:
        for operation in (1, 2):
            wire.send(b"\xff" * 6 + mac + struct.pack("!HHHBBH", 0x0806, 1, 0x0800, 6, 4, operation) +
                      mac + address.packed + b"\xff" * 6 + address.packed)
    except OSError as error:
        if error.errno not in (errno.ENETDOWN, errno.ENOBUFS):      # the link may return within LINK_TIMEOUT
            raise


def main():
    if len(sys.argv) != 3:
        sys.exit("usage: vip.py ADDRESS INTERFACE")
    address, interface = ipaddress.IPv4Address(sys.argv[1]), sys.argv[2]
    ending = {signal.SIGTERM, signal.SIGINT}
    signal.pthread_sigmask(signal.SIG_BLOCK, ending)
    wire = socket.socket(socket.AF_PACKET, socket.SOCK_RAW)
    wire.bind((interface, 0))
    if not has_link(wire, interface):
        sys.exit(f"{interface} has no link, so {address} was not added to this host")
    device = own_device()
    set_address(address)
    print(f"{address} was added to this host (term {os.environ.get('MUSTER_TERM', 'unknown')})", flush=True)
    began, told = time.monotonic(), 0
    link_lost_at = None
    while True:
        if has_link(wire, interface):
            if link_lost_at is not None:      # the neighbours may have missed the announcements
                began, told, link_lost_at = time.monotonic(), 0, None
        elif link_lost_at is None:
            link_lost_at = time.monotonic()
        elif time.monotonic() - link_lost_at >= LINK_TIMEOUT:
            sys.exit(f"{interface} has lost its link, so {address} was removed from this host")
        if not has_address(address):
            set_address(address)
            print(f"{address} was deleted by another program, and has been added again", flush=True)
            began, told = time.monotonic(), 0
        next_time = TOLD_AFTER[told] if told < len(TOLD_AFTER) else 30 * (told - len(TOLD_AFTER) + 1)
        remaining = began + next_time - time.monotonic()
        if remaining <= 0:
            tell_neighbours(wire, address)
            told += 1
        if signal.sigtimedwait(ending, min(max(0, remaining), CHECK_INTERVAL)):
            break
    os.close(device)
    print(f"{address} was removed from this host", flush=True)


main()

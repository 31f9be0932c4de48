#!/usr/bin/python3
"""vip.py ADDRESS INTERFACE: this host has ADDRESS for as long as this process lives, and not a moment longer.

The address is put on a tun device that belongs to this process: when it ends, by whatever (SIGKILL, too), the kernel takes
the device away, and the address with it. Nothing has to be run for that, so nothing can fail to run. The neighbours on
INTERFACE are told by gratuitous ARP; Linux answers their ARP requests there for addresses of all its devices.

Run it as root by `muster run --as-leader`, which ends it before the lease does: README.md. IPv4 only.
"""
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
TOLD_AFTER = (0, 0.1, 0.5, 1, 2)      # seconds; then every 30: a switch may have been away


def own_device():
    """The device, for as long as the descriptor is open: no child inherits it."""
    descriptor = os.open("/dev/net/tun", os.O_RDWR | os.O_CLOEXEC)
    fcntl.ioctl(descriptor, TUNSETIFF, struct.pack("16sH22x", DEVICE.encode(), IFF_TUN | IFF_NO_PI))
    return descriptor


def tell_neighbours(wire, mac, address):
    """The address is at this MAC: as a request and as a reply, since some heed only one of them."""
    for operation in (1, 2):
        wire.send(b"\xff" * 6 + mac + struct.pack("!HHHBBH", 0x0806, 1, 0x0800, 6, 4, operation) +
                  mac + address.packed + b"\xff" * 6 + address.packed)


def main():
    if len(sys.argv) != 3:
        sys.exit("usage: vip.py ADDRESS INTERFACE")
    address, interface = ipaddress.IPv4Address(sys.argv[1]), sys.argv[2]
    ending = {signal.SIGTERM, signal.SIGINT}
    signal.pthread_sigmask(signal.SIG_BLOCK, ending)
    wire = socket.socket(socket.AF_PACKET, socket.SOCK_RAW)
    wire.bind((interface, 0))
    mac = wire.getsockname()[4]
    device = own_device()
    subprocess.run(["ip", "address", "add", f"{address}/32", "dev", DEVICE], check=True)
    subprocess.run(["ip", "link", "set", DEVICE, "up"], check=True)
    print(f"{address} was added to this host (term {os.environ.get('MUSTER_TERM', 'unknown')})", flush=True)
    began, told = time.monotonic(), 0
    while True:
        tell_neighbours(wire, mac, address)
        told += 1
        next_time = TOLD_AFTER[told] if told < len(TOLD_AFTER) else 30 * (told - len(TOLD_AFTER) + 1)
        if signal.sigtimedwait(ending, max(0, began + next_time - time.monotonic())):
            break
    os.close(device)
    print(f"{address} was removed from this host", flush=True)


main()

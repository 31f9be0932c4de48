"""What one change costs one agent in a busy cluster: CPU time and bytes written to disk."""
import os
import time
from concurrent.futures import ThreadPoolExecutor

from harness.rpc import Rpc, RpcError

from .experiments import Row, experiment
from .fleet import Fleet

RATE = 5        # changes per second
DRAIN = 16      # seconds after the last change, in which its gossip ends and deferred writes are made


def disk_bytes(fleet) -> int:
    """Bytes that the agents have caused to be written to storage, including their logs (proc(5), write_bytes)."""
    total = 0
    for agent in fleet.agents:
        with open(f"/proc/{agent.process.pid}/io") as file:
            total += int(dict(line.split(": ") for line in file)["write_bytes"])
    return total


def keep_state(agent):
    if agent.kind == "muster":
        agent.data = True
    else:
        agent.extra.append(f"-snapshot={os.path.join(agent.directory, agent.name)}.snapshot")


def send_event(rpc, number):
    rpc.ask("event", {"Name": "deploy", "Payload": f"version {number}".encode(), "Coalesce": False})


def change_tag(rpc, number):
    try:
        rpc.tags({"version": str(number)})
    except RpcError as error:
        # Serf stops waiting after 5 s, but the tag is set and its gossip continues.
        if "timeout waiting for update broadcast" not in str(error):
            raise


def cost(fleet, change, seconds, idle_cpu) -> tuple:
    """Makes changes at each agent in turn. Returns microseconds of CPU above `idle_cpu` (in cores for the whole
    fleet) and KiB written, both for one change at one agent."""
    count, clients = RATE * seconds, [Rpc(agent.connect) for agent in fleet.agents]
    cpu, written, began = fleet.cpu(), disk_bytes(fleet), time.monotonic()
    # A tag change is answered only when its gossip is over, so the calls overlap.
    with ThreadPoolExecutor(len(clients)) as pool:
        calls = []
        for number in range(count):
            time.sleep(max(0.0, began + number / RATE - time.monotonic()))
            if number >= len(clients):
                calls[number - len(clients)].result()
            calls.append(pool.submit(change, clients[number % len(clients)], number))
        for call in calls:
            call.result()
    time.sleep(DRAIN)
    cpu = fleet.cpu() - cpu - idle_cpu * (time.monotonic() - began)
    written = disk_bytes(fleet) - written
    for client in clients:
        client.close()
    handled = count * len(fleet.agents)
    return 1e6 * cpu / handled, written / 1024 / handled


def rows(figure, what) -> tuple:
    return (Row(f"{figure} cpu", f"{what} among 30, {RATE} a second: CPU of one agent", "us", 0.3, steady=False),
            Row(f"{figure} disk", "the same, written to disk by one agent", "KiB", most=4))


@experiment(*rows("event", "a user event"), *rows("tag", "a tag change"), rounds=1)
def change_cost(kind, scale):
    with Fleet(kind, scale(30, 10)) as fleet:
        for agent in fleet.agents:
            keep_state(agent)
        fleet.gather()
        fleet.settle()
        time.sleep(11)      # musterd reconciles its journal 10 s after it starts
        cpu, began = fleet.cpu(), time.monotonic()
        time.sleep(scale(5, 3))
        idle_cpu = (fleet.cpu() - cpu) / (time.monotonic() - began)
        figures = {}
        for figure, change in (("event", send_event), ("tag", change_tag)):
            figures[f"{figure} cpu"], figures[f"{figure} disk"] = cost(fleet, change, scale(20, 10), idle_cpu)
        return figures

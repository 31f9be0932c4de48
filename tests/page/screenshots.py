"""Takes screenshots of the page with 12 real agents, and with 1,000 simulated members. Run it as root:

    PYTHONPATH=tests/interop unshare --net /usr/bin/python3 tests/page/screenshots.py DIRECTORY

docs/page.png is made with `pngquant --nofs --force --output docs/page.png DIRECTORY/12-readme.png`.
"""
import argparse
import base64
import contextlib
import os
import socket
import subprocess
import tempfile
import threading
import time

from browser import Browser, serving
from harness import services
from harness.cluster import Cluster
from harness.waiting import wait_until
from simulated import PATIENT, SimulatedMembers, fleet

HOSTS = ["db-1", "db-2", "db-3", "web-1", "web-2", "web-3", "web-4", "cache-1", "cache-2", "worker-1", "worker-2",
         "worker-3"]
PORTS = {"db": ("postgres", 5432), "web": ("web", 8080), "cache": ("redis", 6379)}
VERSIONS = {"db": "16.4", "web": "2.14.0", "cache": "7.2.5", "worker": "2.14.0"}
DESKTOP, LAPTOP, PHONE = (1440, 1040), (1280, 800), (390, 844)


def add_agent(cluster, name):
    role, number = name.split("-")
    zone = (int(number) - 1) % 3
    options = {"ip": f"10.0.{zone + 1}.{11 + HOSTS.index(name)}", "log_level": "info", "rpc": False,
               "tags": {"role": role, "zone": f"eu-1{'abc'[zone]}", "version": VERSIONS[role]},
               "config": services.provide(*PORTS[role], check="none") if role in PORTS else ""}
    if role == "db":
        options |= {"extra": ("--voter", "--expect=3"), "data": True}
    return serving(cluster, name, **options) if name == HOSTS[0] else cluster.add("muster", name, **options)


def hold_locks(clients, stop):
    """Repeats each client's request, which keeps its lease or its place in the queue."""
    while not stop.wait(0.5):
        for number, (agent, name, limit) in enumerate(clients, 1):
            services.call(agent, "lock-hold", Name=name, ID=str(number), Limit=limit)


def small_cluster(cluster, stack):
    """Gives a cluster a minute and a half of history. The pauses spread it over the timeline."""
    agents = {name: add_agent(cluster, name) for name in HOSTS}
    first = agents["db-1"].start()
    for name in HOSTS[1:-1]:
        agents[name].start(first)
        time.sleep(0.7)
    time.sleep(12)
    for name in ("web-1", "web-2"):
        agents[name].cli("drain", "on")
        time.sleep(8)
        agents[name].cli("tags", "set", "version=2.15.0")
        time.sleep(3)
        agents[name].cli("drain", "off")
        time.sleep(3)
    agents["worker-3"].start(first)
    time.sleep(5)
    agents["cache-2"].kill()
    time.sleep(12)
    agents["web-3"].cli("drain", "on")
    stop = threading.Event()
    clients = [(agents["web-3"], "deploy", 1), (agents["web-4"], "deploy", 1),
               (agents["worker-1"], "reindex", 2), (agents["worker-2"], "reindex", 2)]
    thread = threading.Thread(target=hold_locks, args=(clients, stop))
    thread.start()
    stack.callback(thread.join)
    stack.callback(stop.set)
    time.sleep(8)
    return first


def large_cluster(cluster, stack):
    agent = serving(cluster, "bastion-1.prod.example.net", config=PATIENT, log_level="info", rpc=False).start()
    simulated = stack.enter_context(contextlib.closing(SimulatedMembers(agent, cluster.address())))
    members = list(fleet(999).items())
    for start in range(0, len(members), 200):
        simulated.announce(dict(members[start:start + 200]))
        time.sleep(2)
    for name, tags in members[100:900:160]:
        simulated.fail(name)
        time.sleep(1)
    simulated.announce({name: tags | {"muster": "1d"} for name, tags in members[5:8]})
    time.sleep(3)
    return agent


def capture(browser, url, path, size, scheme="light", whole_page=True):
    browser.resize(*size)
    browser.prefer(scheme)
    browser.driver.get(url)
    wait_until(lambda: browser.rows() and browser.texts("#changes li") and browser.texts("svg.ring") and
               "Waiting for the" not in browser.text("main"), 60, lambda: f"a complete page: {browser.console()}")
    height = browser.js("return document.documentElement.scrollHeight") if whole_page else size[1]
    clip = {"x": 0, "y": 0, "width": size[0], "height": height, "scale": 1}
    image = browser.driver.execute_cdp_cmd("Page.captureScreenshot", {"captureBeyondViewport": True, "clip": clip})
    with open(path, "wb") as file:
        file.write(base64.b64decode(image["data"]))
    print(path, flush=True)


def capture_all(agent, prefix):
    with contextlib.closing(Browser()) as browser:
        capture(browser, agent.url, f"{prefix}-readme.png", DESKTOP, whole_page=False)
        capture(browser, agent.url, f"{prefix}-desktop.png", DESKTOP)
        capture(browser, agent.url + "?group=zone", f"{prefix}-grouped-dark.png", DESKTOP, "dark")
        member = next(iter(browser.rows()))
        capture(browser, f"{agent.url}?member={member}&at=10s&tag.version=2.14.0", f"{prefix}-past.png", LAPTOP)
        capture(browser, agent.url, f"{prefix}-phone.png", PHONE)
        capture(browser, agent.url + "?group=role", f"{prefix}-phone-grouped-dark.png", PHONE, "dark")


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("directory")
    parser.add_argument("--only", choices=("12", "1000"), help="take the screenshots of one cluster")
    options = parser.parse_args()
    if [name for _, name in socket.if_nameindex()] != ["lo"]:
        parser.error("this script adds addresses, so run it in a new network namespace with `unshare --net`")
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    subprocess.run(["ip", "address", "add", "10.0.0.1/16", "dev", "lo"], check=True)
    os.makedirs(options.directory, exist_ok=True)
    for size, build in (("12", small_cluster), ("1000", large_cluster)):
        if options.only in (None, size):
            with tempfile.TemporaryDirectory() as directory, contextlib.ExitStack() as stack:
                cluster = stack.enter_context(contextlib.closing(Cluster("10.0.9", directory)))
                capture_all(build(cluster, stack), os.path.join(options.directory, size))


if __name__ == "__main__":
    main()

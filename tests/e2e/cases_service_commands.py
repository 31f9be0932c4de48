"""`muster services --watch`, `muster service run`, and services in the Python and shell clients."""
import os
import pathlib
import re
import signal
import socket
import sys

from harness.agents import BINARIES, ENVIRONMENT, ROOT, run_in
from harness.background import Background
from harness.cases import case
from harness.waiting import check, check_equal, holds_for, wait_until
from harness.world import World

CLIENT = os.path.join(ROOT, "agent/client")

sys.path.insert(0, CLIENT)
import muster  # noqa: E402

LOST_CONTACT = "the agent has lost contact with most members; keeping the servers that it can reach"

# Listens once the file `listen` exists. Its child ignores SIGTERM, and so outlives it.
SERVER = """
import os, signal, socket, sys, time
if os.fork() == 0:
    signal.signal(signal.SIGTERM, signal.SIG_IGN)
    while not os.path.exists("release"):
        time.sleep(0.05)
    sys.exit()
signal.signal(signal.SIGHUP, lambda *_: print("got SIGHUP", flush=True))
print("pid", os.getpid(), flush=True)
while not os.path.exists("listen"):
    time.sleep(0.05)
listener = socket.create_server((sys.argv[1], 8080))
while True:
    listener.accept()[0].close()
"""


def wait_for_pick(agent, output):
    wait_until(lambda: agent.cli("pick", "web").stdout == output, 40, f"`muster pick` printing {output!r}")


def wait_for_output(process, text):
    wait_until(lambda: text in process.output(), 40, lambda: f"{text!r} in:\n{process.output()}")


@case(needs="muster")
def a_restarted_agent_never_empties_the_proxy_configuration(run):
    cluster = run.cluster()
    backend = cluster.add("muster", tags={"svc.web": "8080/up"}).start()
    proxy = cluster.add("muster").start(backend)
    file, loaded = pathlib.Path(run.directory, "web.conf"), pathlib.Path(run.directory, "loaded")
    loaded.touch()
    watch = Background.muster(run, proxy, "services", "web", "--format=nginx", f"--write={file}", "--watch", "--",
                              "sh", "-c", "test -e works && cat web.conf >>loaded")
    wait_for_output(watch, "sh failed (exit code 1); retrying")
    pathlib.Path(run.directory, "works").touch()
    healthy = f"upstream web {{\n    server {backend.ip}:8080 weight=1;\n}}\n"
    wait_until(lambda: loaded.read_text().endswith(healthy), 40, "the command being retried")
    loaded.write_text("")
    inode = file.stat().st_ino
    text = pathlib.Path(run.directory, "web.txt")
    text_watch = Background.muster(run, proxy, "services", "web", "--healthy", f"--write={text}", "--watch")
    wait_until(text.exists, 40, text_watch.output)

    # The agent returns alone: first with a seed that does not answer, and then as a cluster of its own.
    proxy.kill()
    backend.kill()
    proxy.start(cluster.address())
    wait_for_output(watch, "not joined")
    proxy.kill()
    proxy.start()
    for each in (watch, text_watch):
        wait_for_output(each, "until the agent lists a healthy instance")
    check(backend.ip in text.read_text(), text.read_text)
    check_equal((file.read_text(), file.stat().st_ino, loaded.read_text()), (healthy, inode, ""), "the file")

    # Once the agent has listed a healthy instance, the watch follows it again, also down to none.
    backend.start(proxy)
    for each in (watch, text_watch):
        wait_for_output(each, "is up to date")
    backend.cli("drain", "on")
    wait_until(lambda: loaded.read_text() == healthy.replace("weight=1", "down"), 40, loaded.read_text)
    watch.process.terminate()
    check_equal(watch.wait(), 0, "the exit code after SIGTERM")


@case(needs="muster")
def an_agent_that_leaves_with_the_only_instance_keeps_the_proxy_configuration(run):
    agent, _ = run.cluster().form("muster", "muster")
    agent.cli("tags", "set", "svc.web=8080/up")
    file = pathlib.Path(run.directory, "web.conf")
    watch = Background.muster(run, agent, "services", "web", "--format=nginx", f"--write={file}", "--watch")
    wait_until(file.exists, 40, watch.output)
    agent.terminate()
    wait_for_output(watch, "no agent answers")
    check("weight=1" in file.read_text(), file.read_text)


@case(budget=120)
def a_proxy_in_a_cluster_of_two_fails_over_to_its_own_server(run):
    proxy, peer = run.cluster().form("muster", "muster")
    file = pathlib.Path(run.directory, "web.conf")

    def wait_for_servers(*agents):
        wanted = sorted(f"{agent.ip}:8080" for agent in agents)
        wait_until(lambda: file.exists() and servers() == wanted, 60,
                   lambda: f"the servers {wanted}: {watch.output()}")

    def servers():
        return sorted(re.findall(r"server (\S+) weight", file.read_text()))

    listener = run.closing(socket.create_server((peer.ip, 8080), backlog=4096))
    for agent in (proxy, peer):
        agent.cli("tags", "set", "svc.web=8080/up")
    watch = Background.muster(run, proxy, "services", "web", "--healthy", "--format=nginx", f"--write={file}",
                              "--watch")
    wait_for_servers(proxy, peer)
    # The peer's server keeps its traffic for as long as it accepts connections.
    peer.kill()
    wait_until(lambda: proxy.table()[peer.name][2] == "failed", 60, "the peer's failure")
    wait_for_output(watch, LOST_CONTACT)
    wait_for_servers(proxy, peer)
    holds_for(lambda: len(servers()) == 2, 2, file.read_text)
    listener.close()
    wait_for_servers(proxy)
    # A server that refuses connections is not used even if there is no other.
    proxy.cli("tags", "set", "svc.web=8080/down")
    wait_for_servers()
    run.closing(socket.create_server((peer.ip, 8080), backlog=4096))
    wait_for_servers(peer)


@case(needs="muster")
def wait_does_not_count_a_reserve(run):
    cluster = run.cluster()
    observer = cluster.add("muster", config="connection_tests = false\n").start()
    peer = cluster.add("muster", tags={"svc.web": "8080/up"}).start(observer)
    check_equal(observer.cli("wait", "--service=web", "--timeout=20s").returncode, 0, "the wait for a live instance")
    peer.kill()
    wait_until(lambda: observer.table()[peer.name][2] == "failed", 60, "the peer's failure")
    check_equal(observer.cli("pick", "web").returncode, 0, "the pick of the reserve")
    done = observer.cli("wait", "--service=web", "--timeout=100ms")
    check(done.returncode == 3 and "only a reserve" in done.stdout, f"wait ended with {done.returncode}: {done.stdout}")


@case(budget=180, needs="root")
def an_isolated_proxy_keeps_the_servers_that_it_can_reach(run):
    world = run.closing(World(4))
    proxy, *backends = run.cluster().form(*["muster"] * 4, hosts=world.hosts)
    file = pathlib.Path(run.directory, "web.conf")
    command = ("services", "web", "--healthy", "--format=nginx", f"--write={file}", "--watch")

    def wait_for(*conditions):
        wait_until(lambda: proxy.cli("wait", *conditions, "--timeout=5s").returncode == 0, 90, " ".join(conditions))

    for backend, host in zip(backends, world.hosts[1:]):
        run.closing(host.listen(8080))
        backend.cli("tags", "set", "svc.web=8080/up")
    wait_for("--service=web", "--count=3")
    watch = Background.muster(run, proxy, *command)
    wait_until(file.exists, 40, watch.output)
    before = file.read_text(), file.stat().st_mtime_ns
    check_equal(before[0].count("weight"), 3, "the number of servers")

    world.block_gossip(world.hosts[0])
    wait_for(*(f"--member={backend.name}=failed" for backend in backends))
    wait_for_output(watch, LOST_CONTACT)
    watch.process.terminate()
    watch.wait()
    watch = Background.muster(run, proxy, *command)
    wait_for_output(watch, LOST_CONTACT)
    world.heal()
    wait_for_output(watch, "the agent is in contact with the members again")
    check_equal((file.read_text(), file.stat().st_mtime_ns), before, "the file")

    # With a majority, the agent drops the server of a failed member although it accepts connections.
    backends[0].kill()
    wait_until(lambda: file.read_text().count("weight") == 2, 60, file.read_text)


@case(needs="muster")
def an_agent_that_is_its_own_seed_lists_services(run):
    agent = run.cluster().add("muster")
    agent.start(agent)
    wait_until(lambda: agent.cli("services").returncode == 0, 40, "an empty list of services")


@case(needs="muster")
def service_run_follows_the_port_the_agent_and_the_process(run):
    agent = run.cluster().add("muster", config='[[provide]]\nname = "web"\nport = 8080\ncheck = "attached"\n')
    command = ("service", "run", "web", "--linger=50ms", "--", sys.executable, "-c", SERVER, agent.ip)
    service = Background.muster(run, agent, *command)
    wait_for_output(service, "pid ")       # it starts without an agent
    pid = int(service.output().split("pid ")[1].split()[0])
    agent.start()
    check_equal(agent.cli("pick", "web").returncode, 4, "`muster pick` before the port is open")
    pathlib.Path(run.directory, "listen").touch()
    wait_for_pick(agent, f"{agent.ip}:8080\n")
    agent.kill()
    agent.start()
    wait_for_pick(agent, f"{agent.ip}:8080\n")

    os.kill(pid, signal.SIGKILL)
    wait_for_pick(agent, "")
    pathlib.Path(run.directory, "release").touch()
    check_equal(service.wait(), 128 + 9, "the exit code of a killed command")

    service = Background.muster(run, agent, *command)
    wait_for_pick(agent, f"{agent.ip}:8080\n")
    service.process.send_signal(signal.SIGHUP)
    wait_for_output(service, "got SIGHUP")
    service.process.terminate()
    check_equal(service.wait(), 128 + 15, "the exit code after the linger time")
    wait_for_pick(agent, "")


@case(needs="muster")
def the_python_and_shell_clients_offer_and_find_services(run):
    agent = run.cluster().add("muster", config='[[provide]]\nname = "job"\nport = 9\ncheck = "ttl"\nttl = "1h"\n',
                              tags={"svc.web.six": "80/down/1/::1", "addr": "1", "port": "2", "zone": "a"}).start()
    path = agent.socket
    environment = ENVIRONMENT | {"MUSTER_API": path,
                                 "PATH": f"{os.path.dirname(BINARIES['muster'])}:{os.environ['PATH']}"}

    def shell(line):
        done = run_in(None, "sh", "-c", f". {CLIENT}/muster.sh; {line}", env=environment)
        return done.returncode, done.stdout

    def wait_for_ports(name, ports, **options):
        wait_until(lambda: [each["Port"] for each in muster.pick(name, path=path, **options)] == ports, 40,
                   f"the ports {ports} of {name}")

    check_equal(muster.pick("web", path=path), [], "a pick without a healthy instance")
    check_equal([shell("muster_services web"), shell("muster_pick web")], [(0, ""), (4, "")], "the same in sh")
    with muster.Attachment("web.a", 8080, weight=3, path=path):
        wait_for_ports("web", [8080], key=b"\xff", count=2, tags={"zone": "a"})
        agent.kill()
        agent.start()
        wait_for_ports("web", [8080], by="nearest")
        check_equal([(each["ID"], each["Weight"], each["Reason"]) for each in muster.services("web", path=path)],
                    [("a", 3, ""), ("six", 1, "down")], "all instances")
        agent.cli("tags", "set", "svc.web.six=80/up/1/::1")
        check_equal(shell("muster_services web"), (0, f"{agent.ip}:8080\n[::1]:80\n"), "the healthy instances in sh")
    wait_for_ports("web", [80], count=2)

    muster.report("job", True, path=path)
    wait_for_ports("job", [9])
    check_equal(shell("muster_report job sh -c 'exit 7'"), (4, ""), "a failed check in sh")
    wait_for_ports("job", [])
    check("exit code 7" in agent.cli("services", "--local").stdout, "`muster services --local` lacks the note")
    for refused in (lambda: muster.pick("Web", path=path), lambda: muster.report("web", True, path=path),
                    lambda: muster.Attachment("other", path=path)):
        try:
            refused()
        except muster.Error:
            continue
        check(False, "an invalid request did not raise muster.Error")

"""Hosts in network namespaces that each offer the service `web`, and the faults that can happen to them."""
import signal

from consumers import CONSUL_PORT, HTTP_PORT
from harness.services import provide
from harness.waiting import check, check_equal, wait_until
from harness.world import World

PROXY, PRIMARY = 0, 1


class Site:
    """Hosts are identified by their index. The consumers run on the host PROXY.

    With `instance_tags`, the instance on the host PRIMARY has the tag `primary`, and the others have `replica`.
    """

    def __init__(self, run, hosts, port, instance_tags, config, zones):
        self.run, self.port = run, port
        self.world, cluster = run.closing(World(hosts)), run.cluster()
        self.hosts, self.agents, self.servers = self.world.hosts, [], {}
        for index, host in enumerate(self.hosts):
            role = "primary" if index == PRIMARY else "replica"
            instance = provide("web", port, interval="1s", timeout="10s", rise=1, fall=1,
                               tags=[role] if instance_tags else [])
            tags = {"role": role, "zone": zones[index]} if zones else {"role": role}
            self.agents.append(cluster.add("muster", host=host, config=config + instance, tags=tags, log_level="info",
                                           data=index == PROXY))
            self.start_server(index)
        self.proxy = self.agents[PROXY]
        ip = self.proxy.ip
        self.proxy.extra += [f"--dns-addr={ip}", f"--http-addr={ip}:{HTTP_PORT}", f"--consul-addr={ip}:{CONSUL_PORT}"]
        self.seeds = self.agents[:2]
        for agent in self.agents:
            agent.start(*self.seeds)

    def endpoints(self, indexes) -> frozenset:
        return frozenset(f"{self.hosts[index].ip}:{self.port}" for index in indexes)

    def members_with(self, status) -> set:
        """Returns the hosts that have this status in the proxy's member list."""
        names = {name for name, member in self.proxy.table().items() if member[2] == status}
        return {index for index, agent in enumerate(self.agents) if agent.name in names}

    def start_server(self, index):
        self.servers[index] = self.run.closing(self.hosts[index].listen(self.port))

    def stop_server(self, index):
        self.servers.pop(index).close()

    def block_gossip(self):
        self.world.block_gossip(self.hosts[PROXY])

    def block_gossip_between(self, *side):
        """Blocks the gossip between the hosts in `side` and the others."""
        hosts = [self.hosts[index] for index in side]
        self.world.cut_gossip(hosts, [host for host in self.hosts if host not in hosts])

    def partition(self, *side):
        """Drops all packets between the hosts in `side` and the others."""
        hosts = [self.hosts[index] for index in side]
        self.world.cut(hosts, [host for host in self.hosts if host not in hosts])

    def heal(self):
        # The hosts are repaired one by one, so the proxy's side comes last. Otherwise it would
        # rejoin early, and then rightly suspect a host that is still cut off.
        self.world.heal(self.hosts[::-1])

    def crash(self, index):
        """Stops a host. Connections to it time out, as they do after a power failure."""
        self.world.cut_one_way(self.hosts, [self.hosts[index]])
        self.agents[index].kill()
        self.stop_server(index)

    def restart_proxy_agent(self):
        self.proxy.terminate(signal.SIGUSR1)
        self.proxy.start(*self.seeds)

    def hold_out(self, index):
        """Pauses an agent twice, each time until the others have declared it failed."""
        agent = self.agents[index]
        others = [each for each in self.agents if each is not agent]

        def wait_for(status):
            wait_until(lambda: all(each.table()[agent.name][2] == status for each in others), 60,
                       f"{agent} with the status {status}")

        for _ in range(2):
            wait_for("alive")
            agent.send_signal(signal.SIGSTOP)
            wait_for("failed")
            agent.send_signal(signal.SIGCONT)
        wait_until(lambda: any(each["name"] == agent.name and each.get("held_out")
                               for each in self.proxy.json("members")["members"]), 60, f"{agent} held out", every=0.25)

    def release(self, index):
        check_equal(self.proxy.json("release", self.agents[index].name), {"released": True}, "the release")

    def check_no_connection_test(self):
        """Checks that the proxy's host has never connected to a running server on another host."""
        for index, server in self.servers.items():
            server.setblocking(False)
            while index != PROXY:
                try:
                    connection, (source, _) = server.accept()
                except BlockingIOError:
                    break
                connection.close()
                check(source != self.proxy.ip, f"the proxy's host connected to {self.hosts[index]}:{self.port}")

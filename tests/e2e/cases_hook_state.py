"""Files that hooks and watches maintain end up right, through the procedures of docs/maintain.md."""
import json
import random
import shutil
import signal
from pathlib import Path

from harness.agents import BINARIES, PORT, MusterAgent, run_in
from harness.background import Background
from harness.cases import Run, case
from harness.enrolment import data_of, form_enrolled, identity_of, succeeds
from harness.journal import history
from harness.recorder import hook
from harness.waiting import check, check_equal, holds_for, wait_until
from harness.world import Host, World

ON = "member-join,member-leave,member-failed"


def lines_of(file: Path) -> list[str]:
    return file.read_text().splitlines() if file.exists() else []


def rewrite(file: Path) -> str:
    """Returns a script that writes `muster members` to the file."""
    return (f'list=$({BINARIES["muster"]} members --status alive) && '
            f'echo "$list" | awk "NR > 1 {{ print \\$1, \\$2 }}" >{file}.new && mv {file}.new {file}')


def edit(file: Path) -> str:
    """Returns a script that adds or removes the event's member. A leave must have the address of the join."""
    return f"""touch {file}; line="$MUSTER_MEMBER $MUSTER_ADDR"
        case $MUSTER_EVENT in
            resync) awk '{{ print $1, $2 ":{PORT}" }}' ;;
            member-join) grep -vxF "$line" {file}; echo "$line" ;;
            *) grep -vxF "$line" {file} ;;
        esac >{file}.new; mv {file}.new {file}"""


class Site:
    """Three invited hosts. Each keeps three hosts files, and the leader keeps a pool and runs deploys."""

    def __init__(self, run: Run, has_voters: bool) -> None:
        self.run, self.has_voters = run, has_voters
        self.random = random.Random(run.seed)
        self.world, self.cluster = run.closing(World(4)), run.cluster()
        self.pool_calls, self.deploys = Path(run.directory, "pool"), Path(run.directory, "deploys")
        self.hosts: dict[MusterAgent, Host] = {}
        self.watches: dict[MusterAgent, Background] = {}
        self.steps: list[str] = []
        self.last_address = 100
        self.admin = form_enrolled([self.install(host) for host in self.world.hosts[:3]])
        for agent in self.hosts:
            self.watch(agent)

    def files_of(self, host: Host) -> Path:
        return Path(self.run.directory, host.namespace)

    def install(self, host: Host) -> MusterAgent:
        files = self.files_of(host)
        files.mkdir(exist_ok=True)
        config = ("voter = true\nexpect = 3\n" if self.has_voters else "") + "".join([
            hook("rewritten", ON, shell=rewrite(files / "rewritten")),
            hook("edited", ON, shell=edit(files / "edited")),
            hook("pool", ON, only="leader",
                 shell=f"echo $MUSTER_SELF,$MUSTER_EVENT,$MUSTER_MEMBER,$MUSTER_ADDR >>{self.pool_calls}"),
            hook("deploy", "user:deploy", only="leader", shell=f"cat >>{self.deploys}")])
        agent = self.cluster.add("muster", host=host, bind="0.0.0.0", data=True, profile="lan", config=config)
        self.hosts[agent] = host
        return agent

    def watch(self, agent: MusterAgent) -> None:
        """Starts what musterd-hook@ runs."""
        files = self.files_of(self.hosts[agent])
        first = [] if (files / "cursor").exists() else ["--from=1"]
        self.watches[agent] = Background.muster(self.run, agent, "watch", f"--on={ON}", f"--cursor={files}/cursor",
                                                *first, "--", "sh", "-c", rewrite(files / "watched"))

    def start(self, agent: MusterAgent) -> None:
        self.watch(agent.start())

    def start_with_a_late_link(self, agent: MusterAgent) -> None:
        self.world.cut([self.hosts[agent]], self.world.hosts)
        self.start(agent)
        holds_for(lambda: [row[2] for row in agent.table().values()].count("alive") == 1, 2, f"{agent} being alone")
        self.world.heal()

    def stop(self, agent: MusterAgent, number: int = signal.SIGTERM) -> None:
        self.watches.pop(agent).close()
        agent.terminate(number)

    def erase(self, agent: MusterAgent) -> None:
        shutil.rmtree(data_of(agent))
        identity_of(agent).unlink()
        for file in self.files_of(self.hosts[agent]).iterdir():
            file.unlink()

    def peer_of(self, agent: MusterAgent) -> MusterAgent:
        return self.random.choice([each for each in self.hosts if each is not agent and each.running])

    def replace_voter(self, old: MusterAgent, new: MusterAgent) -> None:
        if self.has_voters:
            command = ("voters", "replace", old.name, new.name, "--forward")
            wait_until(lambda: new.cli(*command, timeout=60).returncode == 0, 90, f"{new} replacing {old}", every=1)

    def pool(self) -> list[str]:
        last = {member: (event, address)
                for _, event, member, address in (line.split(",") for line in lines_of(self.pool_calls))}
        return [f"{member} {address}" for member, (event, address) in last.items() if event == "member-join"]

    def faults(self) -> dict[str, list[str]]:
        found = {f"{name} on {agent.name}": lines_of(self.files_of(host) / name)
                 for agent, host in self.hosts.items() for name in ("rewritten", "edited", "watched")}
        found["pool"] = self.pool()
        expected = sorted(f"{agent.name} {host.ip}:{PORT}" for agent, host in self.hosts.items())
        faults = {name: lines for name, lines in found.items() if sorted(lines) != expected}
        return faults if lines_of(self.deploys) == self.steps else faults | {"deploys": lines_of(self.deploys)}

    def is_calm(self) -> bool:
        return all(json.loads(line)["waiting"] == 0 for agent in self.hosts
                   for line in succeeds(agent, "--format=json", "hooks", "status").stdout.splitlines())

    def check_after(self, step: str) -> None:
        self.steps.append(f"{len(self.steps)} {step}")
        voters = ["--leader", "--voters=3"] if self.has_voters else []
        for agent in self.hosts:
            succeeds(agent, "wait", "--members=3", *voters, "--timeout=80s")
        succeeds(self.random.choice(list(self.hosts)), "event", "deploy", self.steps[-1])
        wait_until(lambda: self.is_calm() and not self.faults(), 60, every=0.5,
                   what=lambda: f"calm on {list(self.hosts)} after {self.steps}; wrong: {self.faults()}")


def reboot_with_a_late_link(site: Site, agent: MusterAgent) -> None:
    succeeds(agent, "drain", "on")
    site.stop(agent)
    site.start_with_a_late_link(agent)
    succeeds(agent, "drain", "off")


def restart(site: Site, agent: MusterAgent) -> None:
    site.stop(agent, signal.SIGUSR1)
    site.start(agent)


def change_address(site: Site, agent: MusterAgent) -> None:
    site.last_address += 1
    agent.ip = f"{site.world.network}.{site.last_address}"
    site.world.change_address(site.hosts[agent], agent.ip)
    peer = site.peer_of(agent)
    wait_until(lambda: peer.table()[agent.name][:3] == (agent.ip, PORT, "alive"), 60, f"{peer} seeing {agent}")


def miss_a_change_of_address(site: Site, agent: MusterAgent) -> None:
    site.stop(agent)
    change_address(site, site.peer_of(agent))
    site.start(agent)


def replace(site: Site, agent: MusterAgent) -> None:
    peer = site.peer_of(agent)
    new = site.install(next(host for host in site.world.hosts if host not in site.hosts.values()))
    site.start(site.admin.enrol(peer, new))
    succeeds(new, "wait", "--members=4", "--timeout=60s")
    succeeds(agent, "drain", "on")  # a leader cannot remove itself
    site.replace_voter(agent, new)
    site.stop(agent)
    site.admin.run(peer, "evict", agent.name)
    site.erase(agent)
    del site.hosts[agent]


def rebuild(site: Site, agent: MusterAgent) -> None:
    peer = site.peer_of(agent)
    site.stop(agent, signal.SIGKILL)
    succeeds(peer, "wait", f"--member={agent.name}=failed", "--timeout=60s")
    site.erase(agent)
    site.start(site.admin.enrol(peer, agent))


def rename(site: Site, agent: MusterAgent) -> None:
    peer = site.peer_of(agent)
    new = site.admin.enrol(peer, site.install(site.hosts.pop(agent)))
    site.stop(agent, signal.SIGUSR1)
    data_of(agent).rename(data_of(new))
    site.start(new)
    succeeds(peer, "wait", f"--member={new.name}=alive", f"--member={agent.name}=left", "--timeout=60s")
    site.replace_voter(agent, new)
    site.admin.run(peer, "evict", agent.name)


def restore(site: Site, agent: MusterAgent) -> None:
    archive = Path(site.run.directory, f"backup{len(site.steps)}")
    succeeds(agent, "backup", str(archive))
    site.stop(agent, signal.SIGKILL)
    done = run_in(None, BINARIES["musterd"], "restore", str(archive), f"--data-dir={data_of(agent)}")
    check_equal(done.returncode, 0, f"the exit code of the restore: {done.stderr}")
    site.start_with_a_late_link(agent)


PROCEDURES = [reboot_with_a_late_link, restart, change_address, miss_a_change_of_address, replace, rebuild, rename,
              restore]


def maintain(run: Run, has_voters: bool, steps: int) -> None:
    site = Site(run, has_voters)
    site.check_after("form")
    procedures = PROCEDURES * (3 if run.long else 1)
    site.random.shuffle(procedures)
    for procedure in procedures if run.long else procedures[:steps]:
        agent = site.random.choice(list(site.hosts))
        procedure(site, agent)
        site.check_after(f"{procedure.__name__} {agent.name}")


@case(budget=400, long_budget=1200, needs=("muster", "root"))
def hosts_files_and_a_pool_stay_right_through_maintenance_without_voters(run: Run) -> None:
    maintain(run, has_voters=False, steps=len(PROCEDURES))


@case(budget=400, long_budget=1500, needs=("muster", "root"))
def hosts_files_and_a_pool_stay_right_through_maintenance_with_voters(run: Run) -> None:
    maintain(run, has_voters=True, steps=4)  # a new voter takes 30 s


@case(budget=120, needs="muster")
def member_hooks_and_watches_wait_for_a_peer_that_returns_after_the_others(run: Run) -> None:
    file = Path(run.directory, "rewritten")
    cluster = run.cluster()
    agent = cluster.add("muster", data=True, config=hook("rewritten", ON, shell=rewrite(file)))
    early, late = (cluster.add("muster", data=True) for _ in range(2))
    form_enrolled(cluster.agents)
    wait_until(lambda: len(lines_of(file)) == 3, 20, "the first list")
    last = history(agent)[-1]["seq"]
    agent.terminate()
    for peer in (early, late):
        peer.kill()
    early.start()
    succeeds(agent.start(), "wait", "--members=2", "--timeout=30s")
    stream = Background(run, "curl", "-sN", "--noproxy", "*", "--unix-socket", agent.socket,
                        f"http://localhost/v1/watch?on=member-join&from={last + 1}")
    holds_for(lambda: "member-join" not in stream.output() or any(row.get("to") == "failed" for row in history(agent)),
              2, "no event while the member list and the history differ")
    late.start()
    wait_until(lambda: "member-join" in stream.output(), 30, "the agent's own join on the stream")
    wait_until(lambda: agent.json("hooks", "status")["waiting"] == 0 and len(lines_of(file)) == 3, 30,
               lambda: f"all hosts in {lines_of(file)}")


@case(budget=90, needs=("muster", "root"))
def a_hosts_file_loses_its_own_old_address_and_its_former_peers(run: Run) -> None:
    file = Path(run.directory, "edited")
    world, cluster = run.closing(World(2)), run.cluster()
    agent = cluster.add("muster", host=world.hosts[0], bind="0.0.0.0", data=True,
                        config=hook("edited", ON, shell=edit(file)))
    peer = cluster.add("muster", host=world.hosts[1]).start(agent.start())
    cluster.converge()
    stream = agent.events(ON)
    agent.ip = f"{world.network}.99"
    world.change_address(world.hosts[0], agent.ip)
    lines = [f"{each.name} {each.ip}:{PORT}" for each in (agent, peer)]
    wait_until(lambda: sorted(lines_of(file)) == lines and stream.seen("member-join", agent.name), 40,
               lambda: lines_of(file))
    check(stream.seen("member-leave", agent.name), "the stream has the leave before the join")
    agent.terminate()
    peer.kill()
    agent.start()
    wait_until(lambda: lines_of(file) == lines[:1], 30, lambda: lines_of(file))


@case(budget=90, needs=("muster", "root"))
def the_journal_does_not_defer_the_leave_and_join_of_its_own_move(run: Run) -> None:
    file, world = Path(run.directory, "edited"), run.closing(World(1))
    agent = run.cluster().add("muster", host=world.hosts[0], bind="0.0.0.0", data=True,
                              config=hook("edited", ON, shell=edit(file))).start()
    # The write at the end of the start-up period could hide the deferral of one move, but not of two.
    for ip in (f"{world.network}.98", f"{world.network}.99"):
        agent.ip = ip
        world.change_address(world.hosts[0], ip)
        wait_until(lambda: agent.table()[agent.name][0] == ip, 30, "the move")
        wait_until(lambda: lines_of(file) == [f"{agent.name} {ip}:{PORT}"], 7, "the calls before a deferral would end")


@case(budget=120, needs=("muster", "root"))
def quorum_hooks_of_a_voter_that_was_cut_off_report_the_loss_and_then_the_leader(run: Run) -> None:
    world, cluster = run.closing(World(3)), run.cluster()
    command = f"echo $MUSTER_EVENT $MUSTER_QUORUM $MUSTER_LEADER >>{run.directory}/$MUSTER_SELF.calls"
    config = 'voter = true\nexpect = 3\nelection.timing = "steady"\n' + hook("quorum", "quorum-*", shell=command)
    agents = [cluster.add("muster", host=host, data=True, profile="lan", config=config) for host in world.hosts]
    form_enrolled(agents)
    for agent in agents:
        succeeds(agent, "wait", "--leader", "--timeout=30s")
    leader = agents[0].json("leader")["leader"]
    voter, host = next((agent, host) for agent, host in zip(agents, world.hosts) if agent.name != leader)
    calls = Path(run.directory, f"{voter.name}.calls")
    world.cut([host], [other for other in world.hosts if other is not host])
    wait_until(lambda: lines_of(calls)[-1:] == ["quorum-lost no"], 40, lambda: lines_of(calls))
    world.heal()
    wait_until(lambda: lines_of(calls)[-1:] == [f"quorum-regained yes {leader}"], 40, lambda: lines_of(calls))

"""The script of docs/leader.md leaves the role on the leader alone, as a hook and as a watch."""
import re
import signal
from pathlib import Path

from harness.agents import BINARIES, MusterAgent
from harness.background import Background
from harness.cases import Run, case
from harness.enrolment import form_enrolled, succeeds
from harness.recorder import hook
from harness.waiting import check, wait_until

PAGE = (Path(__file__).resolve().parents[2] / "docs/leader.md").read_text(encoding="utf-8")
SCRIPT, UNFENCED_SCRIPT = re.findall(r"file=/etc/muster/role\n(.*?)```", PAGE, re.DOTALL)
EVENTS, UNFENCED_EVENTS = re.findall(r'^on = "(.*)"$', PAGE, re.MULTILINE)
CALLERS = ("hook", "watch")
TIMEOUT = 60


class Hosts:
    """Each host runs the script from a hook and from a watch. It fails while the file HOST.broken exists."""

    def __init__(self, run: Run, names: str, script: str, on: str, config: str = "") -> None:
        self.folder = Path(run.directory)
        script = (f"cd {self.folder}; PATH={Path(BINARIES['muster']).parent}:$PATH\n"
                  "[ ! -e $MUSTER_SELF.broken ] || { touch $MUSTER_SELF.$MUSTER_HOOK.failed; exit 1; }\n"
                  + script.replace("/var/lib/muster/", "$MUSTER_SELF.$MUSTER_HOOK.")
                  + "[ $? = 0 ] && echo $MUSTER_SELF.$MUSTER_HOOK.* >$MUSTER_SELF.$MUSTER_HOOK.after-$MUSTER_EVENT\n")
        cluster = run.cluster()
        config += hook("hook", on, shell=script)
        self.agents = [cluster.add("muster", name, data=True, profile="lan", config=config) for name in names]
        form_enrolled(self.agents)
        for agent in self.agents:
            Background.muster(run, agent, "watch", "--from=0", f"--on={on}", "--", "sh", "-c", script)

    def files(self, agent: MusterAgent, suffix: str) -> list[Path]:
        return [self.folder / f"{agent.name}.{caller}.{suffix}" for caller in CALLERS]

    def wait_for_one_primary(self) -> MusterAgent:
        def find() -> MusterAgent | None:
            primaries = sorted(self.folder.glob("*.primary"))
            return next((agent for agent in self.agents if primaries == self.files(agent, "primary")
                         and agent.cli("leader", "--am-i", "--unfenced").returncode == 0), None)

        return wait_until(find, TIMEOUT, lambda: f"only the leader in {list(self.folder.glob('*.primary'))}", every=0.2)


def three_voters(run: Run) -> Hosts:
    return Hosts(run, "abc", SCRIPT, EVENTS, 'voter = true\nexpect = 3\nelection.timing = "steady"\n')


@case(budget=180, needs="muster")
def the_role_script_does_not_promote_a_former_leader_at_a_retry(run: Run) -> None:
    hosts = three_voters(run)
    leader = hosts.wait_for_one_primary()
    other = next(agent for agent in hosts.agents if agent is not leader)
    wait_until(lambda: all(map(Path.exists, hosts.files(other, "after-start"))), TIMEOUT, "the calls for start")
    broken = hosts.folder / f"{other.name}.broken"
    broken.touch()
    succeeds(leader, "leader", "transfer", other.name)
    wait_until(lambda: all(map(Path.exists, hosts.files(other, "failed"))), TIMEOUT, "the failed promotion")
    succeeds(other, "leader", "transfer", leader.name)
    broken.unlink()
    wait_until(lambda: all(map(Path.exists, hosts.files(other, "after-leader-lost"))), TIMEOUT, "the late calls")
    for listing in hosts.files(other, "after-leader-acquired"):
        check("primary" not in listing.read_text(), f"the late call has promoted {other}")
    hosts.wait_for_one_primary()


@case(budget=240, needs="muster")
def the_role_script_follows_the_leader_through_a_failed_restart_a_power_cut_and_a_shutdown(run: Run) -> None:
    hosts = three_voters(run)
    first = hosts.wait_for_one_primary()
    first.terminate(signal.SIGUSR1)
    hosts.wait_for_one_primary()
    first.start()
    for stop in (signal.SIGKILL, signal.SIGTERM):
        former = hosts.wait_for_one_primary()
        for agent in hosts.agents:
            agent.close_rpc()
            agent.send_signal(stop)
        for agent in hosts.agents:
            agent.wait_ended(TIMEOUT)
        if stop == signal.SIGTERM:
            wait_until(lambda: not list(hosts.folder.glob("*.hook.primary")), TIMEOUT, "no role on a stopped host")
        others = [agent.start() for agent in hosts.agents if agent is not former]
        succeeds(others[0], "wait", "--leader", f"--timeout={TIMEOUT}s")
        former.start()
    hosts.wait_for_one_primary()


@case(budget=180, needs="muster")
def the_role_script_follows_the_leader_of_two_hosts_without_voters(run: Run) -> None:
    hosts = Hosts(run, "ab", UNFENCED_SCRIPT, UNFENCED_EVENTS)
    first, second = hosts.agents
    for stop in (first.kill, first.terminate):
        check(hosts.wait_for_one_primary() is first, "the lowest name leads")
        stop()
        wait_until(lambda: all(map(Path.exists, hosts.files(second, "primary"))), TIMEOUT, "the takeover")
        succeeds(first.start(), "wait", "--members=2", f"--timeout={TIMEOUT}s")
    check(hosts.wait_for_one_primary() is first, "the role has returned")

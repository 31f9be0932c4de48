"""One table of scenarios, in which every consumer must use the same instances (docs/internals/routing.md).

Each scenario is a case with its own cluster. Every host offers one instance, and the consumers run on host 0.
"""
import concurrent.futures
import dataclasses
import enum
from typing import Callable, Collection, Optional

from consumers import Lookup, Routes
from harness.cases import case
from harness.waiting import check, holds_for, wait_until
from routing_site import PRIMARY, PROXY, Site


class Restart(enum.Enum):
    """What happens if the proxy's agent restarts after a step."""
    CHANGES_NOTHING = enum.auto()
    LOSES_INSTANCE_TAGS = enum.auto()   # the consumers that need them are not ready, and the files keep their servers


@dataclasses.dataclass(frozen=True)
class Step:
    """An event and the state after it. The collections hold indexes of hosts."""
    name: str
    action: Callable[[Site], None]
    used: Collection[int]
    failed: Collection[int] = ()            # in the proxy's member list; all other members are alive
    backups: Collection[int] = ()
    primary: Optional[bool] = None          # the lookup by tag finds PRIMARY; by default, if it is in `used`
    restart: Optional[Restart] = None

    def hosts(self, tag) -> tuple:
        """Returns the hosts that a lookup uses, and its backups."""
        if not tag:
            return self.used, self.backups
        has_primary = PRIMARY in self.used if self.primary is None else self.primary
        return {PRIMARY} if has_primary else (), ()


@dataclasses.dataclass(frozen=True)
class Scenario:
    name: str
    hosts: int
    steps: list
    instance_tags: bool = True
    port: int = 8080
    config: str = ""
    zones: tuple = ()
    backups: Collection[int] = ()           # at the start


SAME, LOSES_TAGS = Restart.CHANGES_NOTHING, Restart.LOSES_INSTANCE_TAGS
ALL_23, MINORITY = set(range(23)), {0, 2, 3}

SCENARIOS = [
    Scenario("23_hosts_with_blocked_gossip_a_partition_and_a_crash", 23, [
        Step("gossip is blocked", Site.block_gossip, ALL_23, failed=ALL_23 - {PROXY}, restart=LOSES_TAGS),
        Step("gossip is repaired", Site.heal, ALL_23),
        Step("the proxy is in a minority", lambda site: site.partition(*MINORITY), MINORITY, failed=ALL_23 - MINORITY,
             restart=SAME),
        Step("the partition heals", Site.heal, ALL_23),
        Step("a host crashes", lambda site: site.crash(22), ALL_23 - {22}, failed={22}, restart=SAME),
    ]),
    Scenario("2_hosts_with_blocked_gossip", 2, instance_tags=False, steps=[
        Step("gossip is blocked", Site.block_gossip, {0, 1}, failed={1}, restart=SAME),
        Step("the peer's server stops", lambda site: site.stop_server(1), {0}, failed={1}),
        Step("the peer's server starts", lambda site: site.start_server(1), {0, 1}, failed={1}),
        Step("gossip is repaired", Site.heal, {0, 1}),
    ]),
    Scenario("2_hosts_with_a_partition", 2, [
        Step("the proxy is cut off", lambda site: site.partition(PROXY), {0}, failed={1}, restart=SAME),
        Step("the partition heals", Site.heal, {0, 1}),
    ]),
    Scenario("2_hosts_with_a_crash", 2, [
        Step("the peer crashes", lambda site: site.crash(1), {0}, failed={1}, restart=SAME),
    ]),
    Scenario("3_hosts_with_blocked_gossip", 3, [
        Step("gossip is blocked", Site.block_gossip, {0, 1, 2}, failed={1, 2}, restart=LOSES_TAGS),
        Step("gossip is repaired", Site.heal, {0, 1, 2}),
    ]),
    Scenario("3_hosts_with_partitions", 3, [
        Step("the proxy is cut off", lambda site: site.partition(PROXY), {0}, failed={1, 2}, restart=SAME),
        Step("the partition heals", Site.heal, {0, 1, 2}),
        Step("a replica is cut off", lambda site: site.partition(2), {0, 1}, failed={2}, restart=SAME),
    ]),
    Scenario("3_hosts_with_two_crashes", 3, [
        Step("a replica crashes", lambda site: site.crash(2), {0, 1}, failed={2}, restart=SAME),
        Step("the primary crashes", lambda site: site.crash(1), {0}, failed={1, 2}, restart=SAME),
    ]),
    Scenario("a_preferred_zone", 3, config='prefer_tag = "zone"\n', zones=("east", "west", "east"), backups={1}, steps=[
        Step("one local server stops", lambda site: site.stop_server(0), {2}, backups={1}, primary=True, restart=SAME),
        Step("gossip is blocked", Site.block_gossip, {2}, failed={1, 2}, backups={1}, primary=True),
        Step("the other local server stops", lambda site: site.stop_server(2), {1}, failed={1, 2}),
        Step("a local server starts", lambda site: site.start_server(0), {0}, failed={1, 2}, backups={1}, primary=True),
    ]),
    Scenario("an_untested_port", 3, port=3306, steps=[
        Step("gossip is blocked", Site.block_gossip, {0}, failed={1, 2}, primary=True),
        Step("the local server stops", lambda site: site.stop_server(0), {1, 2}, failed={1, 2}),
        Step("no server has been tested", Site.check_no_connection_test, {1, 2}, failed={1, 2}),
    ]),
    Scenario("a_minority_with_blocked_gossip", 5, instance_tags=False, steps=[
        Step("gossip is blocked", lambda site: site.block_gossip_between(0, 1), set(range(5)),
             failed={2, 3, 4}, restart=SAME),
    ]),
    # No hold expires during this scenario.
    Scenario("a_held_out_primary", 3, config='[cluster]\nhold_time = "10m"\n', steps=[
        Step("the primary is held out", lambda site: site.hold_out(1), {0, 2}, failed={1}, primary=True),
        Step("its server stops", lambda site: site.stop_server(1), {0, 2}, failed={1}),
        Step("its server starts", lambda site: site.start_server(1), {0, 2}, failed={1}, primary=True),
        Step("it is released", lambda site: site.release(1), {0, 1, 2}),
    ]),
]


class Checker:
    """Compares the answers of all consumers with the state that a step describes."""

    def __init__(self, run, site, tags):
        self.site = site
        self.lookups = [Lookup(run, site.proxy, tag) for tag in tags]
        self.consumers = [lookup.start_consumers() for lookup in self.lookups]

    def read_all(self) -> dict:
        """Returns each consumer's answer. The lookups run in parallel, because Consul's API delays a 503 by 5 s."""
        with concurrent.futures.ThreadPoolExecutor() as threads:
            groups = threads.map(lambda group: [(each, each.read()) for each in group], self.consumers)
            return dict(answer for group in groups for answer in group)

    def expect(self, step, previous=None, lacks_instance_tags=False):
        """Waits for the state after `step`, and checks that it lasts.

        Meanwhile, no answer may be empty if one of its instances is in use both after `previous` and after `step`.
        """
        name = f"'{step.name}' and a restart" if previous is step else f"'{step.name}'"
        differences = []

        def agrees():
            differences.clear()
            # The members are read first. Otherwise an answer from before the fault was detected could match.
            failed, alive = self.site.members_with("failed"), self.site.members_with("alive")
            if failed != set(step.failed) or len(failed | alive) != len(self.site.hosts):
                differences.append(f"the member list: failed {sorted(failed)}, alive {sorted(alive)}")
            for consumer, seen in self.read_all().items():
                used, backups = step.hosts(consumer.tag)
                expected = consumer.view_of(Routes(self.site.endpoints(used), self.site.endpoints(backups)))
                if lacks_instance_tags and consumer.needs_instance_tags:
                    expected = None
                if previous and set(previous.hosts(consumer.tag)[0]) & set(used):
                    check(seen != Routes(), lambda: f"{consumer} was empty during {name}\n{self.watch_logs()}")
                if seen != expected:
                    differences.append(f"{consumer}: {seen or 'not ready'}, instead of {expected or 'not ready'}")
            return not differences

        def report():
            return "\n    ".join([f"a lasting agreement after {name}:", *differences, self.watch_logs()])

        wait_until(agrees, 120, report, every=0.5)
        holds_for(agrees, 1, report, every=0.5)

    def watch_logs(self) -> str:
        return "".join(f"--- {' '.join(watch.process.args[5:])}\n{watch.output()}"
                       for lookup in self.lookups for watch in lookup.watches)


def run_scenario(run, scenario):
    site = Site(run, scenario.hosts, scenario.port, scenario.instance_tags, scenario.config, scenario.zones)
    checker = Checker(run, site, (None, "primary") if scenario.instance_tags else (None,))
    previous = Step("the start", lambda site: None, set(range(scenario.hosts)) - set(scenario.backups),
                    backups=scenario.backups, primary=True)
    checker.expect(previous)
    for step in scenario.steps:
        step.action(site)
        checker.expect(step, previous)
        if step.restart:
            site.restart_proxy_agent()
            checker.expect(step, step, lacks_instance_tags=step.restart is LOSES_TAGS)
        previous = step


def add_case(scenario):
    def function(run):
        run_scenario(run, scenario)

    function.__name__ = f"all_consumers_agree_on_{scenario.name}"
    case(budget=120 + 60 * len(scenario.steps), needs=("muster", "root"))(function)


for each in SCENARIOS:
    add_case(each)

"""The annex, member data and registrations in clusters that include a release."""
import time

from cases_upgrade import TODAY, asked, leader_of, use
from harness.cases import Run
from harness.lock_api import SECOND as ONE_SECOND, LockApi
from harness.services import call, provide
from harness.waiting import check, check_equal, wait_until
from releases import Programs, case_for_each_release


def healthy(agent):
    return {each["Service"] for each in call(agent, "services", Healthy=True).get("Instances", [])}


def value_on(agent, owner):
    return agent.cli("data", "get", "k", "--member", owner.name).stdout


@case_for_each_release(budget=240)
def the_annex_stays_enabled_through_a_rolling_upgrade_and_downgrade(run: Run, previous: Programs) -> None:
    cluster = run.cluster()
    voters = [use(cluster.add("muster", data=True, profile="lan", extra=["--voter", "--expect=3"]), previous)
              for _ in range(3)]
    for index, voter in enumerate(voters):
        voter.start(*voters[:index])
    wait_until(lambda: asked(leader_of(voters), "voters", "enable-annex")[0] == 0, 30, "the annex")
    period = {"Start": int(time.time()), "Every": 86400 * ONE_SECOND}
    names: list[str] = []
    for programs in (TODAY, previous):
        for voter in voters:
            with LockApi(leader_of(voters)) as client:
                # The total exceeds the 8 kept holds that fit without the annex.
                for _ in range(2):
                    names.append(f"name-{len(names)}")
                    client.until("kept", "lock-keep", **client.acquire(names[-1], len(names), ttl=5))
                    client.until("claimed", "job-claim", Name=names[-1], ID=1, **period)
            voter.kill()
            use(voter, programs).start(*(other for other in voters if other is not voter))
            leader = leader_of(voters)
            with LockApi(leader) as client:
                for name in names:
                    client.until("taken", "job-claim", Name=name, ID=2, **period)
                    check(asked(leader, "locks", name)[1]["locks"][0]["holders"][0]["kept"], f"the kept hold {name}")


@case_for_each_release(budget=180)
def member_data_and_registrations_survive_an_upgrade_and_a_downgrade(run: Run, previous: Programs) -> None:
    cluster = run.cluster()
    readers = [use(cluster.add("muster"), programs) for programs in (previous, TODAY)]
    readers[1].start(readers[0].start())
    services = {f"web-{number}" for number in range(30)}
    owner = cluster.add("muster", data=True, config="extra_instances = true\nconsul_writes_without_token = true\n"
                        + "".join(provide(name, 80, check="none") for name in sorted(services)))
    owner.extra.append(f"--consul-addr={owner.ip}")
    value = ""
    for step, programs in enumerate((previous, TODAY, previous)):
        use(owner, programs).start(*readers)
        check_equal(value_on(owner, owner), value, "the stored value")
        value, name = str(step) * 2000, f"registered-{step}"
        services.add(name)
        check_equal(owner.cli("data", "set", "k", value).stderr, "", "the write")
        for command, fields in (("service-register", {"Name": name, "Port": 81, "InstanceTags": ["blue"]}),
                                ("service-sync", {})):
            check_equal(call(owner, command, **fields)["Error"], "", f"the error of {command}")
        for reader in readers:
            wait_until(lambda: value_on(reader, owner) == value and healthy(reader) == services, 60,
                       lambda: f"the value and the instances on {reader}, which has {healthy(reader)}")
            check_equal(len(call(reader, "services", InstanceTags=["blue"])["Instances"]), step + 1, "tagged instances")
        owner.kill()

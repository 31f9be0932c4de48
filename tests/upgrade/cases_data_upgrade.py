"""Member data, descriptions and extra instances in a cluster with Serf and the released versions."""
import json

from cases_upgrade import use
from harness.cases import case
from harness.services import call, provide, report
from harness.waiting import check, check_equal, wait_until
from releases import FIRST, SECOND, case_for_each_release

KEPT = [f"web-{number}" for number in range(12)]


def service_tags(agent, owner):
    return {key: value for key, value in agent.table().get(owner.name, [{}])[-1].items() if key.startswith("svc.")}


def healthy(agent):
    return {each["Service"] for each in call(agent, "services", Healthy=True).get("Instances", [])}


def value_on(agent, owner):
    return agent.cli("data", "get", "k", "--member", owner.name).stdout


def upgrade(agent):
    del agent.command, agent.cli
    return agent


@case(budget=180)
def serf_and_the_first_two_releases_keep_their_instances_while_others_use_member_data(run):
    cluster = run.cluster()
    serf = cluster.add("serf").start()
    first, second = (use(cluster.add("muster"), programs).start(serf) for programs in (FIRST, SECOND))
    reader = cluster.add("muster").start(first)
    owner = cluster.add("muster", data=True, config="".join(provide(name, 80, check="none") for name in KEPT))
    use(owner, SECOND).start(second)
    wait_until(lambda: healthy(second) == set(KEPT), 40, "the instances before the upgrade")
    before = service_tags(second, owner)

    # The added instances come first, both in the file and by name.
    added = [f"api-{number}" for number in range(50)]
    owner.terminate()
    with open(owner.config, "w") as file:
        file.write("extra_instances = true\n")
        file.writelines(provide(name, 80, check="none", tags=["blue"], **{"meta.v": "2"}) for name in added + KEPT[1:])
        file.write(provide(KEPT[0], 80, check="ttl", ttl="1h"))
    upgrade(owner)
    for value in ("a" * 10240, "b" * 10240):
        owner.start(serf)
        report(owner, KEPT[0], True)
        check_equal(owner.cli("data", "set", "k", value).stderr, "", "the write")
        wait_until(lambda: value_on(reader, owner) == value and healthy(reader) == set(added + KEPT), 60, "the data")
        for old in (serf, first, second):
            wait_until(lambda: old.table()[owner.name] == owner.table()[owner.name], 40, f"the tags on {old}")
            check(before.items() <= service_tags(old, owner).items(), f"{old} has {service_tags(old, owner)}")
        check(set(KEPT) <= healthy(second), f"the release lists {healthy(second)}")
        listed = json.loads(use(reader, SECOND).cli("services", "--format=json").stdout)["instances"]
        upgrade(reader)
        check_equal(len(listed), len(added + KEPT), "the released command with the current agent")
        owner.kill()
    refused = type(second).cli(second, "data", "list")
    check(refused.returncode == 1 and "upgrade" in refused.stderr, f"{refused}")


@case_for_each_release((FIRST, SECOND), budget=120)
def member_data_is_withdrawn_by_a_downgrade_and_returns_with_the_upgrade(run, programs):
    owner, reader = run.cluster().form("muster", "muster", data=True)
    owner.cli("data", "set", "k", "v")
    owner.cli("tags", "set", "role=web")
    wait_until(lambda: value_on(reader, owner) == "v", 40, "the value")
    owner.terminate()
    use(owner, programs).start(reader)
    wait_until(lambda: reader.table()[owner.name][2:] == ("alive", {"role": "web"}), 40, "only the user's tag")
    check_equal(call(reader, "data")["Members"], [], "the data after the downgrade")
    owner.terminate()
    upgrade(owner).start(reader)
    wait_until(lambda: value_on(reader, owner) == "v", 40, "the value after the upgrade")

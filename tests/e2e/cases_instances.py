"""Instance tags, meta and extra instances (docs/services.md)."""
import json
import pathlib
import signal
import urllib.request
from typing import Any

from harness.cases import case
from harness.services import call, provide, report, states, wait_for_states
from harness.waiting import check, check_equal, wait_until

FILLERS = "".join(provide(f"app-{number}", 9000 + number, check="none") for number in range(60))


def crowded_host(port: int = 80) -> str:
    """Returns a configuration in which `website` is an extra instance."""
    return ("extra_instances = true\n" + FILLERS + provide("website", port, check="ttl", ttl="1h", tags=["a", "b"]) +
            'meta = {"app.version" = "2"}\n')


def website_events(agent: Any) -> list[str]:
    records = map(json.loads, agent.cli("history", "--format=json", "--since=1h").stdout.splitlines())
    return [each.get("reason") or "up" for each in records if each.get("service") == "website"]


@case(needs="muster")
def extra_instances_are_listed_picked_and_discovered_by_their_tags(run: Any) -> None:
    cluster = run.cluster()
    ip = cluster.address()
    reader = cluster.add("muster", ip=ip, config=f'http_addr = "{ip}:8000"\n').start()
    owner = cluster.add("muster", config=crowded_host()).start(reader)
    report(owner, "website", True)
    wait_until(lambda: list(states(reader).values()) == ["healthy"] * 61, 45, "all instances")

    for agent, local in ((reader, False), (owner, True)):
        listed, = call(agent, "services", InstanceTags=["b"], Meta={"app.version": "2"}, Local=local)["Instances"]
        check_equal((listed["Service"], listed["Extra"], listed["Tags"].get("muster.data")), ("website", True, None),
                    "the selected instance")
    check_equal(call(reader, "pick", Name="website", InstanceTags=["a"])["Instances"][0]["Port"], 80, "the pick")
    check_equal(call(reader, "pick", Name="website", InstanceTags=["c"])["Code"], "no-instance", "another tag")
    check("ignores its 1 extra instance" in call(reader, "pick", Name="website", Key="k")["Error"], "a pick by key")
    report(owner, "website", False)
    wait_until(lambda: "website 0/1" in reader.cli("top", "--once").stdout, 20, "the extra instance in `muster top`")

    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    with opener.open(f"http://{ip}:8000/v1/sd?instance_tag=b,a", timeout=20) as response:
        group, = json.load(response)
    check_equal([group["labels"][f"__meta_muster_{name}"] for name in ("instance_tags", "meta_app_version")],
                [",a,b,", "2"], "the labels")
    with opener.open(f"http://{ip}:8000/v1/services?meta.app.version=2", timeout=20) as response:
        check_equal([each["instance_tags"] for each in json.load(response)["instances"]], [["a", "b"]], "the list")


@case(budget=120, needs="muster")
def extra_instances_keep_their_traffic_and_events_through_restarts(run: Any) -> None:
    cluster = run.cluster()
    reader = cluster.add("muster", data=True).start()
    owner = cluster.add("muster", config=crowded_host(), data=True).start(reader)

    def expect(*events: str) -> None:
        wait_until(lambda: website_events(reader) == list(events), 45, lambda: f"{events}: {website_events(reader)}")

    def is_picked() -> bool:
        reply = call(reader, "pick", Name="website")
        check(reply.get("Code") in (None, "not-joined"), f"a pick failed: {reply}")
        return not reply["Error"]

    report(owner, "website", True)
    expect("up")
    for agent, peer in ((owner, reader), (reader, owner)):
        for stop in (signal.SIGUSR1, signal.SIGKILL):
            agent.terminate(stop)
            agent.start(peer)
            wait_until(is_picked, 20, "a pick", every=0.001)
    expect("up")

    reader.terminate(signal.SIGUSR1)
    report(owner, "website", False)
    reader.start(owner)
    expect("up", "down")
    pathlib.Path(owner.config).write_text(crowded_host(port=81))
    owner.cli("reload")
    report(owner, "website", True)
    expect("up", "down", "up")
    wait_until(lambda: call(reader, "pick", Name="website")["Instances"][0]["Port"] == 81, 20, "the new port")
    owner.cli("leave")
    expect("up", "down", "up", "left")


@case(needs="muster")
def extra_instances_need_their_option(run: Any) -> None:
    agent = run.cluster().add("muster", config=provide("web", 80, check="none")).start()
    pathlib.Path(agent.config).write_text(FILLERS)
    check("extra_instances = true" in json.dumps(call(agent, "reload")), "the error names the option")
    wait_for_states(agent, {f"web@{agent.name}": "healthy"})

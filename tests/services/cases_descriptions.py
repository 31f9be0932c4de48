"""Instance tags, meta and extra instances in `muster services`, `muster pick`, proxy files and DNS."""
import pathlib

from dig import answers, status
from harness.agents import PORT
from harness.background import Background
from harness.cases import case
from harness.waiting import check, check_equal, wait_until
from harness.world import World


def provide(port, more="") -> str:
    return f'[[provide]]\nname = "web"\nid = "{port}"\nport = {port}\ncheck = "none"\n{more}\n'


@case(needs="muster")
def services_and_pick_show_and_select_by_instance_tags_and_meta(run):
    cluster = run.cluster()
    agent = cluster.add("muster").start()
    config = (provide(80, 'tags = ["blue", "a,b"]\nmeta = {version = "2"}')
              + provide(81, f'tags = ["{"x" * 60}", "blue", "\\u001b"]') + provide(82))
    owner = cluster.add("muster", config=config).start(agent)
    cells = [['blue,"a,b"', "version=2"], ["blue,\\x1b", "(+1)", "-"], ["-", "-"]]
    wait_until(lambda: [line.split()[5:] for line in agent.cli("services", "--healthy").stdout.splitlines()[1:]]
               == cells, 30, lambda: agent.cli("services").stdout)
    for flags, ports in ((["--instance-tag=blue"], [80, 81]), (["--instance-tag=blue", "--instance-tag=a,b"], [80]),
                         (["--meta=version=2"], [80]), (["--meta=version=", "--instance-tag=blue"], [81])):
        check_equal([each["port"] for each in agent.json("services", *flags)["instances"]], ports, f"services {flags}")
        check_equal(sorted(agent.cli("pick", "web", "-n", "5", *flags).stdout.split()),
                    [f"{owner.ip}:{port}" for port in ports], f"pick {flags}")
    check_equal(agent.cli("pick", "web", "--instance-tag=green").returncode, 4, "the exit code without a match")


@case(needs="muster")
def extra_instances_reach_proxies_and_dns_and_a_pick_by_key_reports_them(run):
    cluster = run.cluster()
    agent = cluster.add("muster")
    agent.extra.append(f"--dns-addr={agent.ip}")
    config = "extra_instances = true\n" + "".join(provide(8000 + n) for n in range(60))
    cluster.add("muster", config=config).start(agent.start())
    wait_until(lambda: len(answers(agent, "web.service.muster.internal", "SRV")) == 60, 30, "all SRV records")
    check_equal(agent.cli("services", "web", "--format=haproxy").stdout.count("weight"), 60, "the servers")
    extras = agent.cli("services").stdout.count("(extra)")
    pick = agent.cli("pick", "web", "--key=k", "-n", "60")
    check(extras > 0 and pick.stderr.endswith(f"has {extras}\n"), f"a warning about {extras} instances: {pick.stderr}")
    check_equal(len(pick.stdout.split()), 60 - extras, "the picked instances")


@case(budget=150, needs=("root", "muster"))
def missing_descriptions_empty_no_proxy_file_and_leave_plain_names_alone(run):
    world, cluster = run.closing(World(3)), run.cluster()
    seed = cluster.add("serf", host=world.hosts[0]).start()     # serves no member data
    owner = cluster.add("muster", host=world.hosts[1], config=provide(80, 'tags = ["blue"]')).start(seed)
    agent = cluster.add("muster", host=world.hosts[2], extra=[f"--dns-addr={world.hosts[2].ip}"]).start(seed)
    file = pathlib.Path(run.directory, "web.servers")
    write = ("services", "web", "--instance-tag=blue", "--format=nginx-servers", f"--write={file}")
    watch = Background.muster(run, agent, *write, "--watch")
    servers, plain = f"    server {owner.ip}:80 weight=1;\n", "web.service.muster.internal"
    wait_until(lambda: file.exists() and file.read_text() == servers, 30, watch.output)

    world.hosts[1].run("nft", "add", "rule", "inet", "faults", "arriving", "tcp", "dport", str(PORT), "drop")
    agent.kill()
    agent.start(seed)
    wait_until(lambda: answers(agent, plain) == [owner.ip], 30, "the name without a tag")
    tagged = status(agent, f"blue.{plain}")
    if "not ready" in agent.cli(*write).stderr:     # a slow machine may be past that stage
        check_equal(tagged, "SERVFAIL", "the name with a tag while the agent is loading")
    check_equal(agent.cli("services", "web", "--format=nginx-servers").stdout, servers, "the unfiltered servers")
    check_equal(agent.cli("services").stdout.split()[-2:], ["?", "?"], "the unknown tags and meta")
    wait_until(lambda: status(agent, f"blue.{plain}") == "NXDOMAIN", 30, "the end of loading")
    wait_until(lambda: "fetched the missing instances" in watch.output(), 30, watch.output)
    once = agent.cli(*write)
    check(once.returncode == 1 and f"lacks the data of {owner.name}" in once.stderr, once.stderr)
    check_equal(file.read_text(), servers, "the file")

    world.heal()
    wait_until(lambda: answers(agent, f"blue.{plain}") == [owner.ip], 90, "the name with a tag")
    wait_until(lambda: watch.output().endswith("is up to date\n"), 30, watch.output)

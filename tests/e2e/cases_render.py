"""`muster render`, and the templates in docs/examples/templates."""
import base64
import configparser
import json
import pathlib
import urllib.parse

from harness.agents import ROOT
from harness.background import Background
from harness.cases import case
from harness.waiting import check, check_equal, wait_until
from harness.world import World

ODD_TEXT = "a b\n[Peer]\r\"'\\ #{{x}} $(y) %41 \u2028\uffff\x7f ü"


def write_template(run, text) -> str:
    path = pathlib.Path(run.directory, "template")
    path.write_text(text)
    return str(path)


def wait_for_output(process, text):
    wait_until(lambda: text in process.output(), 60, lambda: f"{text!r} in:\n{process.output()}")


def wait_for_words(file, words):
    wait_until(lambda: file.exists() and sorted(file.read_text().split()) == sorted(words), 60,
               lambda: f"{words} in {file.exists() and file.read_text()!r}")


@case(needs="muster")
def render_examples_stay_well_formed_whatever_the_tags_contain(run):
    import yaml  # The quick tests load this module without that package.

    agents = agent, peer, odd = run.cluster().form("muster", "muster", "muster")
    key = base64.b64encode(bytes(range(224, 256))).decode()
    agent.cli("tags", "set", f"wg_key={key}", "wg_ip=10.9.0.1")
    peer.cli("tags", "set", f"wg_key={key}", "wg_ip=10.9.0.2")
    odd.cli("tags", "set", f"wg_key={key}", f"wg_ip={ODD_TEXT}")
    wait_until(lambda: agent.cli("members").stdout.count("wg_ip") == 3, 40, "the tags")

    def example(name, *flags):
        done = agent.cli("render", f"{ROOT}/docs/examples/templates/{name}.mustache", *flags)
        check_equal((done.returncode, done.stderr), (0, ""), name)
        return done.stdout

    check_equal(sorted(example("hosts").splitlines()[1:]),
                sorted(f"{each.ip} {each.name}.cluster.internal" for each in agents), "the hosts")
    peers = configparser.ConfigParser()     # rejects a second [Peer]
    peers.read_string(example("wireguard"))
    check_equal(dict(peers["Peer"]),
                {"publickey": key, "allowedips": "10.9.0.2/32", "endpoint": f"{peer.ip}:51820"}, "the peer")
    hosts = yaml.safe_load(example("ansible", "--escape=line"))["muster"]["hosts"]
    check_equal(hosts[peer.name],
                {"ansible_host": peer.ip, "muster_tags": {"wg_key": key, "wg_ip": "10.9.0.2"}}, "the host")
    tag = hosts[odd.name]["muster_tags"]["wg_ip"]
    check(tag.startswith("a b") and "{" not in tag, f"a tag with its spaces and without Jinja: {tag}")
    check_equal(urllib.parse.unquote(tag), ODD_TEXT, "the tag")

    template = write_template(run, '[{{#members}}"{{tags.wg_ip}}"{{^last}},{{/last}}{{/members}}]')
    text = agent.cli("render", template, "--escape=json").stdout
    check(ODD_TEXT in json.loads(text) and json.loads(text) == yaml.safe_load(text), text)


@case(needs="muster")
def render_follows_each_of_the_services_that_it_names(run):
    agent, = run.cluster().form("muster")
    file = pathlib.Path(run.directory, "output")
    agent.cli("tags", "set", "svc.a=1/up", "svc.b=2/up", "svc.c=3/up")
    template = write_template(run, "".join("{{#services.X}}{{port}} {{/services.X}}".replace("X", x) for x in "ca"))
    Background.muster(run, agent, "render", template, f"--write={file}", "--watch")
    wait_for_words(file, ["1", "3"])
    agent.cli("tags", "set", "svc.c=4/up")
    wait_for_words(file, ["1", "4"])


@case(needs="muster")
def render_leaves_the_file_alone_after_a_mistake(run):
    agent, = run.cluster().form("muster")
    file = pathlib.Path(run.directory, "output")
    file.write_text("old")
    for text, flag, error in (("{{#members}}", "--watch", "line 1"),
                              ("{{#services}}{{prot}}{{/services}}", "--watch", "'prot'"),
                              ("", "--healthy", "empty"), ("x", "--name=(", "name")):
        done = agent.cli("render", write_template(run, text), f"--write={file}", flag)
        check(done.returncode != 0 and error in done.stderr, f"{done}")
    for template, error in ((file, "overwrite the template"), (run.directory, "cannot read"),
                            (f"{file}.no", "cannot read")):
        done = agent.cli("render", str(template), f"--write={file}")
        check(done.returncode != 0 and error in done.stderr, f"{done}")
    check_equal(file.read_text(), "old", "the file")
    done = agent.cli("render", write_template(run, "{{self.tags.rol}}"))
    check(done.returncode == 0 and "no member has the tag 'rol'" in done.stderr, f"{done}")


@case(budget=240, needs="root")
def render_keeps_its_file_through_an_isolation_and_a_restart(run):
    world = run.closing(World(3))
    agent, stays, dies = run.cluster().form(*["muster"] * 3, hosts=world.hosts)
    file, loaded = pathlib.Path(run.directory, "output"), pathlib.Path(run.directory, "loaded")
    template = write_template(run, "{{#members}}{{name}} {{/members}}{{#services.web}}{{port}}{{/services.web}}")
    command = ("render", template, "--status=alive", "--healthy", f"--write={file}", "--watch",
               "--", "cp", "output", "loaded")
    watch = Background.muster(run, agent, *command)
    wait_for_words(loaded, [agent.name, stays.name, dies.name])
    run.closing(world.hosts[2].listen(8080))
    dies.cli("tags", "set", "svc.web=8080/up")
    wait_for_words(loaded, [agent.name, stays.name, dies.name, "8080"])
    written = file.stat().st_mtime_ns

    world.block_gossip(world.hosts[0])
    wait_until(lambda: agent.cli("members").stdout.count("failed") == 2, 90, "both peers failing")
    wait_for_output(watch, "lost contact")
    watch.process.terminate()
    check_equal(watch.wait(), 0, "the exit code after SIGTERM")
    watch = Background.muster(run, agent, *command)
    wait_for_output(watch, "lost contact")
    world.heal()
    wait_for_output(watch, "the agent is in contact with the members again")

    agent.terminate()
    wait_for_output(watch, "no agent answers")
    world.block_gossip(world.hosts[0])  # or its peers may find it before the watch reconnects
    agent.start()       # without a seed, so it is alone at first
    wait_for_output(watch, "until the agent reaches other members")
    world.heal()
    agent.cli("join", stays.ip)
    wait_until(lambda: watch.output().endswith("is up to date\n"), 60, watch.output)
    check_equal(file.stat().st_mtime_ns, written, "the time of the last write")

    dies.kill()
    wait_for_words(loaded, [agent.name, stays.name])


@case(needs="muster")
def one_run_of_render_lists_the_dead_peer_of_two_hosts_as_failed(run):
    agent, peer = run.cluster().form("muster", "muster")
    peer.kill()
    check_equal(agent.cli("wait", f"--member={peer.name}=failed", "--timeout=40s", timeout=50).returncode, 0, "wait")
    template = write_template(run, "{{#members}}{{name}}={{status}}{{/members}}")
    for member, status in ((agent, "alive"), (peer, "failed")):
        check_equal(agent.cli("render", template, f"--status={status}").stdout, f"{member.name}={status}", "the output")

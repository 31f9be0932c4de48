"""HTTP on the API's socket, the owners' addresses, the lease, and what an operator sees of failed hooks and hosts."""
from harness.cases import Run
from harness.recorder import hook
from harness.services import call, provide

from .documents import collect_http_socket
from .hooks import add_call
from .hosts import add_command, initialise
from .items import Surface
from .single_voter import SingleVoter

TABLES = (provide("web", 80, address="10.0.0.1", check="none") + '[[ring]]\nname = "web"\nservice = "web"\n'
          + hook("failing", "start", shell="echo output; exit 3", retries=0))


def collect_owners(voter: SingleVoter) -> None:
    owners = voter.cli.run("ring owners key --ring=web --addresses", until=0)
    voter.surface.add("the address of an owner with a service", owners[0]["addresses"])
    voter.site.get("/v1/ring/owners?key=a&ring=web&addresses=true")
    for api in voter.apis:
        api.call("ring-owners", {"Ring": "web", "Keys": ["a"], "Addresses": True})


def collect_lease(voter: SingleVoter) -> None:
    voter.cli.run("voters lease 2s", until=0)
    for api in voter.apis:
        api.call("voters-change", {"Action": "lease", "Lease": 2 * 10**9})


def collect_readmission(voter: SingleVoter) -> None:
    for line in ("invite b --admin-key={key}", "evict b --yes --admin-key={key}",
                 "invite b --unless-evicted --admin-key={key}", "invite b --readmit --admin-key={key}"):
        add_command(voter.surface, voter.a, line)
    voter.add_events()


def collect_status(voter: SingleVoter) -> None:
    voter.cli.run("kv put key value --wait")
    voter.cli.run("hooks status failing")
    for section in ("hosts", "kv"):
        voter.surface.add_value(f"info: .{section}", voter.a.json("info")[section])
    for api in voter.apis:
        api.call("hooks")
    voter.site.add_metrics("muster_(hosts|kv)_")


def collect_notes(voter: SingleVoter) -> None:
    """Needs an invited host that has never joined."""
    voter.wait(lambda: any("notes" in report for report in voter.cli.read("doctor")), "the notes")
    voter.wait(lambda: any("absent" in report for report in voter.cli.read("doctor --all")), "the absent host")
    voter.site.get("/v1/doctor?notes=true")
    voter.site.add_metrics("muster_host_absent")


def collect_unfenced_leader(voter: SingleVoter) -> None:
    """Uses a second cluster, which has no voters."""
    config = (hook("hook", "unfenced-leader", run=[voter.recorder, "unfenced"])
              + hook("hook-json", "unfenced-leader", run=[voter.recorder, "hook-json.unfenced"], json="stdin"))
    cluster = voter.run.cluster()
    agent = cluster.add("muster", "a", data=True, config=config).start()
    peer = cluster.add("muster", "b").start(agent)
    agent.json("wait", "--members=2", "--timeout=15s")
    peer.kill()
    for caller in ("unfenced", "hook-json.unfenced"):
        add_call(voter.surface, voter.wait(lambda: list(voter.calls.glob(f"{caller}.*.done")), "the leader")[0])
    voter.wait(lambda: agent.table()["b"][2] == "failed", "the failure of b")
    voter.surface.add_value("json doctor: .Notes", call(agent, "doctor")["Notes"])


def collect(run: Run, surface: Surface) -> None:
    voter = SingleVoter(run, surface, ("host-readmitted",), TABLES, prepare=lambda agent: initialise(surface, agent))
    collect_readmission(voter)
    collect_owners(voter)
    collect_status(voter)
    collect_notes(voter)
    collect_http_socket(surface, voter.a.socket)
    collect_lease(voter)
    collect_unfenced_leader(voter)

"""Commands that run on another member, and changes to an instance's tags."""
from harness.cases import Run
from harness.lock_api import SECOND
from harness.recorder import hook
from harness.services import provide

from .items import Surface
from .single_voter import SingleVoter

TABLES = (provide("web", 80, check="none", tags=["replica"]) + hook("good", "query:good", shell="echo yes")
          + hook("bad", "query:bad", shell="exit 3"))
# These run on `b`, with `--member=a`.
COMMANDS = ("services", "service tags web --reset", "service tags unknown --reset", "service drain on web --for=1h",
            "service drain off web", "query good --require-all --timeout=15s", "query bad --require-all --timeout=15s",
            "drain status", "drain on --for=1h", "drain off")


def collect_rpc(voter: SingleVoter) -> None:
    for api in voter.apis:
        api.call("service-tags", {"Name": "web", "ID": "", "Add": ["a"], "Remove": ["b"], "Reset": True})
        api.call("service-drain", {"Name": "web", "For": 3600 * SECOND})
        api.call("forward", {"Name": "drain-status", "Members": ["b"], "Request": {}, "Timeout": 15 * SECOND})
        api.call("forward", {"Name": "drain-status", "All": True})


def collect_declared_tags(voter: SingleVoter) -> None:
    for api in voter.apis:
        api.call("services", {"Name": "web", "Local": True})


def collect(run: Run, surface: Surface) -> None:
    voter = SingleVoter(run, surface, ("service-tags",), TABLES)
    other = voter.cluster.add("muster", "b", profile="lan", config='remote_access = "read"\n').start(voter.a)
    other.json("wait", "--members=2", "--leader", "--service=web", "--timeout=15s")
    voter.cli.run("service tags web --add=primary --remove=replica")
    voter.add_events()
    voter.cli.run("tags list")
    voter.cli.run("voters target 1 --forward", until=0, agent=other)
    for line in COMMANDS:
        voter.cli.run(f"{line} --member=a", agent=other)
    for line in ("drain status --member=b", "drain on --member=b"):
        voter.cli.run(line, "remote_access is read")
    voter.cli.run("drain on --member=unknown")
    # The findings, and so the exit code, depend on the machine's load.
    for member in voter.ask("doctor", "--all")[0]["members"]:
        surface.add_value("doctor --all: .members[]", member | {"findings": member["findings"][:0]})
    collect_rpc(voter)
    collect_declared_tags(voter)

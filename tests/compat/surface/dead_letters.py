"""A dead letter that a later event has overtaken."""
import json

from harness.cases import Run
from harness.recorder import hook
from harness.services import call

from .items import Surface
from .scenario import Scenario


def collect(run: Run, surface: Surface) -> None:
    config = hook("failing", "user:deploy", shell='[ "$(cat)" = v2 ]', retries=0)
    agent = run.cluster().add("muster", data=True, config=config).start()
    agent.json("event", "deploy", "v1")
    Scenario.wait(lambda: agent.json("hooks", "status")["dead"], "the dead letter")
    agent.json("event", "deploy", "v2")
    surface.add_value("hooks list --dead: .overtaken_by",
                      Scenario.wait(lambda: agent.json("hooks", "list", "--dead").get("overtaken_by"), "the mark"))
    surface.add_value("json hooks-dead: .Letters[].OvertakenBy",
                      call(agent, "hooks-dead", Hook="failing")["Letters"][0]["OvertakenBy"])
    surface.add_value("json hooks-replay: .Overtaken",
                      call(agent, "hooks-replay", Hook="failing", All=True)["Overtaken"])
    replay = agent.cli("--format=json", "hooks", "replay", "failing", "--all")
    surface.add("exit code of hooks replay --all with an overtaken letter", replay.returncode)
    surface.add_value("hooks replay: .overtaken", json.loads(replay.stdout)["overtaken"])

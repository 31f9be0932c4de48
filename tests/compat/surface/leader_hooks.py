"""A cluster without voters: hooks on its leader, watches of that leader, and hosts without seeds."""
from harness.agents import MusterAgent
from harness.background import Background
from harness.cases import Run
from harness.journal import history
from harness.recorder import hook
from harness.services import call

from .hooks import add_call, make_recorder
from .items import Surface
from .programs import write_file
from .scenario import Scenario


def add_status_field(surface: Surface, agent: MusterAgent, key: str, rpc_key: str) -> None:
    surface.add_value(f"hooks status: .{key}", Scenario.wait(lambda: agent.json("hooks", "status").get(key), key))
    surface.add_value(f"json hooks: .Hooks[].{rpc_key}",
                      Scenario.wait(lambda: call(agent, "hooks")["Hooks"][0].get(rpc_key), rpc_key))


def collect(run: Run, surface: Surface) -> None:
    recorder, calls = make_recorder(run)
    config = hook("page", "user:page", only="leader",
                  shell=f"until [ -e {recorder}.go ]; do sleep 0.1; done; {recorder} leader-hook")
    cluster = run.cluster()
    leader, standby = (cluster.add("muster", name, data=True, profile="lan", config=config).start() for name in "ab")
    call(standby, "join", Existing=[leader.ip])
    cluster.converge()
    forgetful, peer = (cluster.add("muster", name).start() for name in "cd")
    surface.add_value("json join: .Warning", call(forgetful, "join", Existing=[peer.ip])["Warning"])

    standby.json("event", "page", "payload")
    add_status_field(surface, standby, "waiting_reason", "WaitingReason")
    write_file(run, "recorder.go", "")
    add_status_field(surface, standby, "last_skipped", "LastSkipped")
    Background.muster(run, standby, "watch", "--on=unfenced-leader", "--", recorder, "watch")
    for caller in ("leader-hook", "watch"):
        add_call(surface, Scenario.wait(lambda: list(calls.glob(f"{caller}.*.done")), f"a call of {caller}")[0])
    leaders = [change["new_leader"] for change in history(standby) if "new_leader" in change]
    surface.add_value("history: .new_leader", leaders[0])

    leader.kill()
    standby.kill()
    surface.add_value("json watch after a restart: .Paused", call(standby.start(), "watch")["Paused"])

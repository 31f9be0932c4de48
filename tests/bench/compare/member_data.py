"""How soon a member's value reaches all agents. The time includes reading it from each, so it errs on the high side."""
import contextlib
import os
import time

from harness.services import Connection
from harness.waiting import check_equal, wait_until

from .experiments import Row, Scale, experiment
from .fleet import Fleet
from .services import seconds_until

VALUE_SIZE = 10 * 1024


def seconds_to_spread(owner: str, clients: dict[str, Connection]) -> float:
    value = os.urandom(VALUE_SIZE // 2).hex()

    def write() -> None:
        check_equal(clients[owner].call("data-set", Key="value", Value=value)["Error"], "", "the write")

    def has_value(client: Connection) -> bool:
        copies = client.call("data", Member=owner, Wait=True)["Members"]
        return [copy["Data"] for copy in copies] == [{"value": value}]

    def read_everywhere() -> None:
        for name, client in clients.items():
            wait_until(lambda: has_value(client), 60, f"the value of {owner} on {name}", every=0.002)

    return seconds_until(write, read_everywhere)


@experiment(Row("all", "a 10 KiB value is set, until all 50 agents return it", "s", most=0.5),
            rounds=1, kinds=("muster",))
def data_spread(kind: str, scale: Scale) -> dict[str, list[float]]:
    with Fleet(kind, scale(50, 10), data=True) as fleet, contextlib.ExitStack() as stack:
        fleet.gather()
        clients = {agent.name: stack.enter_context(contextlib.closing(Connection(agent))) for agent in fleet.agents}
        time.sleep(3)
        return {"all": [seconds_to_spread(agent.name, clients) for agent in fleet.agents[:scale(21, 3)]]}

"""One voter with default settings, for the features that need no second member."""
from collections.abc import Callable

from harness.agents import MusterAgent
from harness.cases import Run
from harness.recorder import hook

from .cli import Cli
from .hooks import add_call, make_recorder
from .items import Surface
from .rpc import Connection
from .rpc_client import ENCODINGS
from .scenario import HTTP_PORT, Scenario
from .web import Site

DNS_PORT = 8600


class SingleVoter(Scenario):
    """A scenario with only agent `a` and no stages. Its clients add what they see to `surface`."""

    def __init__(self, run: Run, surface: Surface, events: tuple[str, ...], tables: str = "",
                 prepare: Callable[[MusterAgent], None] = lambda agent: None) -> None:
        """Hooks record `events`. `tables` is more configuration, which may use {recorder} and the agent's {ip}.

        `prepare` is called before the agent starts.
        """
        self.run, self.cluster, self.surface, self.events = run, run.cluster(), surface, events
        self.recorder, self.calls = make_recorder(run)
        ip = self.cluster.address()
        config = (f'http_addr = "{ip}:{HTTP_PORT}"\ndns_addr = "{ip}:{DNS_PORT}"\n'
                  + tables.format(recorder=self.recorder, ip=ip)
                  + hook("hook", ",".join(events), run=[self.recorder, "hook"])
                  + hook("hook-json", ",".join(events), run=[self.recorder, "hook-json"], json="stdin"))
        self.a = self.cluster.add("muster", "a", ip=ip, config=config, data=True, profile="lan", tags={"role": "web"},
                                  extra=["--voter", "--expect=1"])
        prepare(self.a)
        self.a.start()
        self.retry("leader", "--am-i")
        self.cli, self.site = Cli(self, surface), Site(self, surface)
        self.apis = [Connection(self, surface, encoding, self.a) for encoding in ENCODINGS]

    def add_events(self) -> None:
        """Waits for all of the events, and adds them as the history and the hooks show them."""
        for event in self.events:
            self.wait_for_event(event)
        for change in self.ask("history"):
            if change["event"] in self.events:
                self.surface.add_value("history: ", change)
        for done in self.calls.glob("*.done"):
            add_call(self.surface, done)

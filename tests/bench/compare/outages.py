"""Outages in which the process survives: a host that goes silent, and one that is paused."""
import signal
import time

from . import traffic
from .experiments import Row, experiment
from .fleet import Fleet

SILENT = "one of 128 goes silent"


@experiment(Row("first", f"{SILENT}, until the first knows", "s", 1.0), Row("all", f"{SILENT}, until all know", "s"),
            Row("wrong", "false failures meanwhile", "", most=0), rounds=1, waits=True)
def detection_silent(kind, scale):
    """A killed process's host refuses packets at once. A crashed host drops them, so every probe must time out."""
    with Fleet(kind, scale(128, 30)) as fleet:
        fleet.gather()
        fleet.settle()
        first, all_know = [], []
        victims = fleet.agents[1:scale(11, 3)]
        for number, victim in enumerate(victims, 1):
            traffic.lose_to([number], 100, lambda each: fleet.agents[each].ip)
            began = time.monotonic()
            victim.kill()
            sooner, later = fleet.until_all_say("failed", victim.name, began)
            first.append(sooner - began)
            all_know.append(later - began)
        traffic.heal()
        return {"first": first, "all": all_know, "wrong": fleet.false_failures()}


@experiment(Row("back", "one of 50 resumes after it was declared failed, until all list it", "s"), rounds=1, waits=True)
def pause(kind, scale):
    with Fleet(kind, scale(50, 20)) as fleet:
        fleet.gather()
        fleet.settle()
        back = []
        for victim in fleet.agents[1:scale(6, 2)]:
            paused = time.monotonic()
            victim.send_signal(signal.SIGSTOP)
            try:
                fleet.until_all_say("failed", victim.name, paused)
            finally:
                resumed = time.monotonic()
                victim.send_signal(signal.SIGCONT)
            back.append(fleet.until_all_say("alive", victim.name, resumed)[1] - resumed)
        return {"back": back}

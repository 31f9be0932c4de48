"""Runs one trial of an event. run_isolated() starts this module."""
import pathlib
import sys

from .cluster import Cluster
from .events import EVENTS, Figures
from .isolation import print_figures


def measure(name: str, number: str, program: str, logs: str) -> Figures:
    event = EVENTS[name]
    cluster = Cluster(program, pathlib.Path(logs))
    return event.run(cluster, *event.trials[int(number)]) | cluster.traffic_figures()


if __name__ == "__main__":
    print_figures(lambda: measure(*sys.argv[1:]))

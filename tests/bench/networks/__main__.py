"""Compares musterd with Serf and etcd on slow and partly broken networks, all with default settings."""
import argparse
import concurrent.futures
import dataclasses
import json
import math
import pathlib
import statistics
import sys
import tempfile
import time
from typing import Optional

from availability.events import Figures
from availability.isolation import MAX_STALL, START_INTERVAL, run_isolated

from .conditions import NETWORKS

# Each column has a title, a program and a figure.
COMPARISON = [("False failures", "musterd", "false_failures"), ("Serf", "serf", "false_failures"),
              ("Locks lost", "musterd", "locks_lost"), ("etcd", "etcd", "locks_lost"),
              ("Without a lock, s", "musterd", "unlocked"), ("etcd", "etcd", "unlocked")]
ROUTING = [("Until unused, s", "musterd", "unused"), ("Live backends withdrawn", "musterd", "withdrawn"),
           ("Connection tests, busiest agent", "musterd", "tests"), ("Requests", "musterd", "requests"),
           ("Failed", "musterd", "failed"), ("Delayed", "musterd", "delayed")]
BASELINES = {"false_failures": "serf", "locks_lost": "etcd"}  # the program whose result is musterd's target


@dataclasses.dataclass
class Trial:
    network: str
    program: str
    seconds: int
    figures: Optional[Figures] = None  # None unless the trial was completed

    def run(self, logs: pathlib.Path) -> None:
        folder = tempfile.mkdtemp(prefix=f"{self.network}-{self.program}-", dir=logs)
        self.figures = run_isolated(f"{self.network} {self.program}", "networks.trial", self.network, self.program,
                                    str(self.seconds), folder)


def values(trials: list[Trial], program: str, figure: str) -> list[float]:
    return [trial.figures[figure] for trial in trials
            if trial.program == program and trial.figures and figure in trial.figures]


def summarize(trials: list[Trial], program: str, figure: str) -> tuple[str, bool]:
    """Returns a table cell for the trials of one network, and whether its median meets the target."""
    if any(trial.figures is None for trial in trials if trial.program == program):
        return "incomplete", False
    results = values(trials, program, figure)
    if not results:
        return "", True
    median = statistics.median(results)
    text = f"{round(median, 1):,g}"
    if figure == "unused" and median >= trials[0].seconds:
        text, median = f"over {trials[0].seconds}", math.inf
    elif min(results) != max(results):
        text += f" ({round(min(results), 1):,g}–{round(max(results), 1):,g})"
    if figure in BASELINES:
        target = max(values(trials, BASELINES[figure], figure), default=math.inf)
    else:
        target = NETWORKS[trials[0].network].targets.get(figure, math.inf)
    return (text, True) if median <= target else (f"{text}, **missed** (≤ {target:g})", False)


def report(trials: list[Trial]) -> bool:
    """Prints two Markdown tables. Returns whether every trial was completed and every target is met."""
    passed = True
    for columns in (COMPARISON, ROUTING):
        print(f"| Network | {' | '.join(title for title, _, _ in columns)} |\n|{' --- |' * (1 + len(columns))}")
        for name in dict.fromkeys(trial.network for trial in trials):
            row = [trial for trial in trials if trial.network == name]
            cells = [summarize(row, program, figure) for _, program, figure in columns]
            print(f"| `{name}` | {' | '.join(text for text, _ in cells)} |")
            passed = passed and all(met for _, met in cells)
        print()
    stalled = sum(1 for trial in trials if trial.figures and trial.figures["stall"] > MAX_STALL)
    if stalled:
        print(f"These figures are void: {stalled} trials stalled for over {MAX_STALL} s. Run fewer networks at once.")
    return passed and not stalled


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="tests/bench/networks/run.sh", description=__doc__)
    parser.add_argument("networks", nargs="*", metavar="NETWORK", help="the networks to run (default: all)")
    parser.add_argument("--list", action="store_true", help="list the networks")
    parser.add_argument("--seconds", type=int, default=sys.maxsize, metavar="N", help="measure for at most N seconds")
    parser.add_argument("--only-muster", action="store_true", help="run neither Serf nor etcd")
    parser.add_argument("--json", type=argparse.FileType("w"), metavar="FILE", help="write each trial's figures")
    parser.add_argument("--logs", metavar="FOLDER", help="keep the logs of all processes")
    options = parser.parse_args()
    for name in options.networks:
        if name not in NETWORKS:
            parser.error(f"unknown network '{name}': choose from {', '.join(NETWORKS)}")
    if options.seconds < 1:
        parser.error("--seconds must be at least 1")
    return options


def main() -> int:
    options = parse_options()
    if options.list:
        print("\n".join(f"{name:10} {network.title}" for name, network in NETWORKS.items()))
        return 0
    trials = [Trial(name, program, min(network.seconds, options.seconds))
              for name, network in NETWORKS.items() if name in (options.networks or NETWORKS)
              for program in ("musterd", *(BASELINES.values() if network.compared and not options.only_muster else ()))
              for _ in range(network.trials)]
    with tempfile.TemporaryDirectory() as scratch, concurrent.futures.ThreadPoolExecutor(len(trials)) as pool:
        logs = pathlib.Path(options.logs or scratch).resolve()
        logs.mkdir(parents=True, exist_ok=True)
        running = []
        for trial in trials:
            running.append(pool.submit(trial.run, logs))
            time.sleep(START_INTERVAL * NETWORKS[trial.network].size / 5)  # a larger cluster takes longer to form
        for each in running:
            each.result()
    if options.json:
        with options.json:
            json.dump([dataclasses.asdict(trial) for trial in trials], options.json, indent=1)
    return 0 if report(trials) else 1


sys.exit(main())

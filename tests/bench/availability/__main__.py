"""Measures failed and delayed requests, wrong routes and recovery times during ordinary events."""
import argparse
import concurrent.futures
import dataclasses
import json
import pathlib
import sys
import tempfile
import time
from typing import Any, Optional

from .cluster import RECOVERY_LIMIT
from .events import DEAD, EVENTS, EXCLUDED, Figures, Row
from .isolation import MAX_STALL, START_INTERVAL, run_isolated


@dataclasses.dataclass
class Trial:
    event: str
    number: int
    arguments: tuple[Any, ...]
    program: str
    figures: Optional[Figures] = None  # None unless the trial was completed

    def run(self, logs: pathlib.Path) -> None:
        folder = tempfile.mkdtemp(prefix=f"{self.event}-{self.number}-{self.program}-", dir=logs)
        self.figures = run_isolated(f"{self.event} {self.number} {self.program} {list(self.arguments)}",
                                    "availability.trial", self.event, str(self.number), self.program, folder)


def summarize(row: Row, trials: list[Trial]) -> tuple[str, bool]:
    """Returns one program's table cell, and whether it meets the target."""
    if any(trial.figures is None for trial in trials):
        return "incomplete", False
    results = [trial.figures for trial in trials if trial.figures and row.figure in trial.figures]
    if not results:
        return "", False
    value = row.combine([figures[row.figure] for figures in results])
    text = f"{round(value, 2):,g}"
    if row.figure in ("failed", "delayed"):
        text += f" of {sum(figures['requests'] for figures in results):,}"
    elif row.figure == "seconds" and value >= RECOVERY_LIMIT:
        text = f"over {RECOVERY_LIMIT}"
    return text, row.target is None or value <= row.target


def report_routes(trials: list[Trial]) -> bool:
    """Prints each event's worst times for every consumer. Returns whether all meet their targets."""
    columns = [f"{title}: {row.label}, s (≤ {row.target:g})"
               for title, rows in (("Excluded", EXCLUDED), ("Dead offered", DEAD)) for row in rows]
    print(f"\n| Event | {' | '.join(columns)} |\n|{' --- |' * (1 + len(columns))}")
    passed = True
    for name in dict.fromkeys(trial.event for trial in trials):
        ours = [trial for trial in trials if (trial.event, trial.program) == (name, "musterd")]
        cells = [summarize(row, ours) for row in EXCLUDED + DEAD]
        print(f"| `{name}` | {' | '.join(text if met else f'{text}, **missed**' for text, met in cells)} |")
        passed = passed and all(met for _, met in cells)
    return passed


def report(trials: list[Trial]) -> bool:
    """Prints two Markdown tables. Returns whether every trial was completed and every target is met."""
    passed = all(trial.figures is not None for trial in trials)
    print("| Event | Figure | musterd | Serf | Target |\n| --- | --- | --- | --- | --- |")
    for name in dict.fromkeys(trial.event for trial in trials):
        ours, serfs = ([trial for trial in trials if (trial.event, trial.program) == (name, program)]
                       for program in ("musterd", "serf"))
        title = f"{EVENTS[name].title} (`{name}`, n = {len(ours)})"
        for row in EVENTS[name].rows:
            text, met = summarize(row, ours)
            target = "" if row.target is None else f"≤ {row.target:g}" + ("" if met else ", **missed**")
            print(f"| {title} | {row.label} | {text} | {summarize(row, serfs)[0]} | {target} |")
            title, passed = "", passed and met
    passed = report_routes(trials) and passed
    stalled = sum(1 for trial in trials if trial.figures and trial.figures["stall"] > MAX_STALL)
    if stalled:
        print(f"\nThese figures are void: {stalled} trials stalled for over {MAX_STALL} s. Lower --jobs.")
    return passed and not stalled


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="tests/bench/availability/run.sh", description=__doc__)
    parser.add_argument("events", nargs="*", metavar="EVENT", help="the events to run (default: all)")
    parser.add_argument("--list", action="store_true", help="list the events")
    parser.add_argument("--trials", type=int, metavar="N", help="run only the first N trials of each event")
    parser.add_argument("--jobs", type=int, default=32, metavar="N", help="run N trials at once (default: 32)")
    parser.add_argument("--no-serf", action="store_true", help="run only musterd")
    parser.add_argument("--json", type=argparse.FileType("w"), metavar="FILE", help="write each trial's figures")
    parser.add_argument("--logs", metavar="FOLDER", help="keep the logs of all processes")
    options = parser.parse_args()
    for name in options.events:
        if name not in EVENTS:
            parser.error(f"unknown event '{name}': choose from {', '.join(EVENTS)}")
    if options.jobs < 1 or (options.trials is not None and options.trials < 1):
        parser.error("--jobs and --trials must be at least 1")
    return options


def main() -> int:
    options = parse_options()
    if options.list:
        print("\n".join(f"{name:10} {event.title}" for name, event in EVENTS.items()))
        return 0
    trials = [Trial(name, number, arguments, program)
              for name, event in EVENTS.items() if name in (options.events or EVENTS)
              for number, arguments in enumerate(event.trials[:options.trials])
              for program in (("musterd", "serf") if event.with_serf and not options.no_serf else ("musterd",))]
    with tempfile.TemporaryDirectory() as scratch, concurrent.futures.ThreadPoolExecutor(options.jobs) as pool:
        logs = pathlib.Path(options.logs or scratch).resolve()
        logs.mkdir(parents=True, exist_ok=True)
        running: set[concurrent.futures.Future[None]] = set()
        for trial in trials:
            if len(running) == options.jobs:
                finished = next(concurrent.futures.as_completed(running))
                running.remove(finished)
                finished.result()
            running.add(pool.submit(trial.run, logs))
            time.sleep(START_INTERVAL)
        for each in running:
            each.result()
    if options.json:
        with options.json:
            json.dump([dataclasses.asdict(trial) for trial in trials], options.json, indent=1)
    return 0 if report(trials) else 1


sys.exit(main())

#!/usr/bin/env python3
"""Measures `muster members --at` and `muster ring show --at` in a long history.

    tests/bench/past_views.py [--other MUSTERD MUSTER] [--rounds N] [CHANGES...]

A lone agent starts a journal, which then gets CHANGES user events (default: 50,000 and 500,000), spread over 20 days.
The leader is the same throughout, and the run ends with a crash. Each figure is the median time of the whole command,
for a point near the end of that run.

--other also measures another version's programs, with a journal of their own. The exit code is then 1 if a command
takes more than twice as long as in that version.
"""
import argparse
import contextlib
import os
import sqlite3
import statistics
import sys
import time
from datetime import datetime, timezone

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "interop"))

from harness import cases  # noqa: E402
from harness.agents import BINARIES, MusterAgent  # noqa: E402
from harness.cluster import Cluster  # noqa: E402
from harness.journal import history, journal_of  # noqa: E402
from harness.waiting import check_equal, wait_until  # noqa: E402

SPAN_NS = 20 * 86400 * 10**9
USER_EVENT = 10  # the stored number of that kind
CHECKPOINT_EVERY = 1000
MAX_RATIO = 2


def run_until_stored(agent: MusterAgent) -> None:
    """Starts the agent, and kills it once the journal has its start and its ring."""
    agent.start(deadline=120)
    agent.json("leader")
    wait_until(lambda: history(agent, "--member=default"), 60, "a ring in the history")
    agent.kill()


def fill(agent: MusterAgent, count: int) -> tuple[int, int]:
    """Moves the journal into the past and appends events. Returns the number and the time of the change to view."""
    with contextlib.closing(sqlite3.connect(journal_of(agent))) as db, db:
        tables = {name for name, in db.execute("SELECT name FROM sqlite_master")}
        for table, column in (("changes", "wall"), ("members", "since"), ("leaders", "wall")):
            if table in tables:
                db.execute(f"UPDATE {table} SET {column} = {column} - ?", (SPAN_NS + 3600 * 10**9,))
        last, wall = db.execute("SELECT max(seq), max(wall) FROM changes").fetchone()
        step = SPAN_NS // count
        db.executemany("INSERT INTO changes VALUES (?, ?, 0, ?, CAST('deploy' AS BLOB), 0, 0, 0, x'', 0, x'', x'',"
                       " NULL, x'', x'', x'', 0, ?, 0, x'')",
                       ((last + i, wall + i * step, USER_EVENT, i) for i in range(1, count + 1)))
        db.execute("UPDATE journal SET next = ?", (last + count + 1,))
    # The next run writes a checkpoint. The members never change, so it is valid for the earlier changes too.
    run_until_stored(agent)
    with contextlib.closing(sqlite3.connect(journal_of(agent))) as db, db:
        view, = db.execute("SELECT view FROM checkpoints WHERE seq > ?", (last + count,)).fetchone()
        db.executemany("INSERT INTO checkpoints VALUES (?, ?)",
                       ((seq, view) for seq in range(last + CHECKPOINT_EVERY, last + count, CHECKPOINT_EVERY)))
    index = count - CHECKPOINT_EVERY // 2
    return last + index, wall + index * step


def median_ms(agent: MusterAgent, command: tuple[str, ...], rounds: int) -> float:
    times = []
    for _ in range(rounds):
        began = time.perf_counter()
        done = agent.cli(*command)
        times.append(time.perf_counter() - began)
        check_equal((done.returncode, agent.name in done.stdout), (0, True), f"{' '.join(command)}: {done.stderr}")
    return 1000 * statistics.median(times)


def measure(programs: tuple[str, str], count: int, rounds: int) -> dict[str, float]:
    BINARIES["musterd"], BINARIES["muster"] = programs
    directory, remove = cases.working_directory()
    cluster = Cluster("127.79.0", directory)
    try:
        agent = cluster.add("muster", "n1", data=True, log_level="warn", config='[journal]\nmax_size = "1GiB"\n')
        run_until_stored(agent)
        seq, wall = fill(agent, count)
        agent.start(deadline=120)
        points = {"NUMBER": str(seq), "TIME": f"{datetime.fromtimestamp(wall / 1e9, timezone.utc):%Y-%m-%dT%H:%M:%SZ}"}
        return {f"{command} --at {form}": median_ms(agent, (*command.split(), "--at", at), rounds)
                for command in ("members", "ring show") for form, at in points.items()}
    finally:
        cluster.close()
        remove()


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("changes", nargs="*", type=int, default=[50_000, 500_000])
    parser.add_argument("--other", nargs=2, metavar=("MUSTERD", "MUSTER"), type=os.path.abspath)
    parser.add_argument("--rounds", type=int, default=51)
    options = parser.parse_args()
    if min(options.changes) < CHECKPOINT_EVERY or options.rounds < 1:
        parser.error(f"use at least {CHECKPOINT_EVERY} changes and one round")
    programs = BINARIES["musterd"], BINARIES["muster"]
    worst = 0.0
    print(f"{'changes':>8}  {'command':<22}{'ms':>8}" + (f"{'other':>8}{'ratio':>8}" if options.other else ""))
    for count in options.changes:
        ours = measure(programs, count, options.rounds)
        theirs = measure(options.other, count, options.rounds) if options.other else {}
        for command, ms in ours.items():
            comparison = f"{theirs[command]:8.1f}{ms / theirs[command]:8.2f}" if theirs else ""
            worst = max(worst, ms / theirs.get(command, ms))
            print(f"{count:>8}  {command:<22}{ms:8.1f}{comparison}", flush=True)
    return 1 if worst > MAX_RATIO else 0


if __name__ == "__main__":
    sys.exit(main())

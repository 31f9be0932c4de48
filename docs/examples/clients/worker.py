#!/usr/bin/env python3
"""worker.py CURSOR KEY...: what worker.cpp does, in Python."""
import os
import sys

import muster


def read_cursor(file):
    if not os.path.exists(file):
        return "0"      # all that is kept
    with open(file) as kept:
        cursor = kept.read().strip()
    if not cursor:      # which would be: from now on
        sys.exit(f"worker: {file} is empty (remove it to start from the oldest retained change)")
    return cursor


def write_cursor(file, cursor):
    """As a whole: a kill or a full disk leaves the one before."""
    with open(f"{file}.new", "w") as kept:
        print(cursor, file=kept)
    os.replace(f"{file}.new", file)


def main():
    file, *keys = sys.argv[1:]
    cursor = read_cursor(file)
    live, mine = muster.LiveRing(), None
    watch = muster.Watch("all", cursor)
    while True:
        owned = list(filter(live.now().is_mine, keys))
        if owned != mine:
            mine = owned
            print("mine:", *mine, flush=True)
        news = watch.next(0.1)
        if news is None:
            continue
        print(*("gap:", news["Gap"]) if "Gap" in news else (news["Seq"], news["Event"], news["Subject"]), flush=True)
        # Where it matters, this stands in one transaction with what the news has led to.
        write_cursor(file, watch.cursor)


main()

"""What a musterd has written into its journal.db: by `muster history`, and in the file itself."""
import contextlib
import json
import os
import shutil
import sqlite3

from harness.state import state_of
from harness.waiting import check, check_equal, wait_until


def history(agent, *arguments) -> list:
    done = agent.cli("--format=json", "history", *arguments)
    check_equal(done.returncode, 0, f"the exit status of history: {done.stderr}")
    return [json.loads(line) for line in done.stdout.splitlines()]


def journal_of(agent) -> str:
    return os.path.join(os.path.dirname(state_of(agent)), "journal.db")


def check_whole(agent, what="the journal"):
    """The file of an agent that does not run, by a copy of it."""
    copy = os.path.join(agent.directory, f"{agent.name}.checked")
    os.makedirs(copy, exist_ok=True)
    for suffix in ("", "-wal"):
        with contextlib.suppress(FileNotFoundError):
            os.unlink(os.path.join(copy, "journal.db" + suffix))
        with contextlib.suppress(FileNotFoundError):
            shutil.copyfile(journal_of(agent) + suffix, os.path.join(copy, "journal.db" + suffix))
    with contextlib.closing(sqlite3.connect(os.path.join(copy, "journal.db"))) as db:
        check_equal(db.execute("PRAGMA integrity_check").fetchall(), [("ok",)], what)


def warned(agent) -> list:
    """The warnings of `muster info` that name the journal."""
    return [warning for warning in agent.json("info").get("warnings") or [] if journal_of(agent) in warning]


def send_until_full(agent, sent):
    """Has it send events, whose names go to `sent`, until it warns that its disk is full."""
    def words():
        sent.append(f"e{len(sent)}")
        check_equal(agent.cli("event", sent[-1], "x" * 300).returncode, 0, f"sending {sent[-1]}")
        return warned(agent)

    warnings = wait_until(words, 40, "a warning in `muster info`")
    check("cannot write" in warnings[0] and "full" in warnings[0], f"it says what is wrong: {warnings}")

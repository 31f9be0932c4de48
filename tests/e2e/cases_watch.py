"""`muster watch`: nothing is missed, whoever is killed, and what comes twice has the key of before."""
import json
import os
import random
import signal
import subprocess

from harness.agents import BINARIES, ENVIRONMENT, command_in
from harness.cases import case
from harness.journal import history
from harness.recorder import Pids, Recorder
from harness.waiting import check, check_equal, wait_for_backlog, wait_until

KILLS, LONG_KILLS = 8, 100


class Watch:
    """A `muster watch` of an agent, whose lines and words are files; `close()` kills it and its group's children."""

    def __init__(self, agent, directory, *arguments, command=(), name="watch"):
        self.arguments = [BINARIES["muster"], f"--api={agent.socket}", "--format=json", "watch", *arguments,
                          *(["--", *command] if command else [])]
        self.out, self.err = (os.path.join(directory, f"{name}.{end}") for end in ("out", "err"))
        self.process = None
        self.start()

    def start(self):
        with open(self.out, "ab") as out, open(self.err, "ab") as err:
            self.process = subprocess.Popen(command_in(None, *self.arguments), stdin=subprocess.DEVNULL, stdout=out,
                                            stderr=err, env=ENVIRONMENT | {"OUR_OWN": "kept"})

    def rows(self) -> list:
        """Its lines; one that is being written is none yet."""
        with open(self.out) as file:
            return [json.loads(line) for line in file.read().split("\n")[:-1]]

    def words(self) -> str:
        with open(self.err) as file:
            return file.read()

    def kill(self):
        self.process.kill()
        self.process.wait()

    def ended(self, deadline=20) -> int:
        return wait_until(lambda: [self.process.poll()] if self.process.poll() is not None else [], deadline,
                          lambda: f"the end of the watch; its words:\n{self.words()}")[0]

    def close(self):
        if self.process.poll() is None:
            self.kill()


def send(agent, *names):
    for name in names:
        agent.rpc.ask("event", {"Name": name, "Payload": b"", "Coalesce": False})


def cursor_of(path) -> dict:
    with open(path) as file:
        return json.load(file)


def calls_by_seq(recorder, rows) -> list:
    """(seq, key, event) of the first call for each change, which must be in their order; second ones have its key."""
    first = {}
    for call in recorder.calls():
        seq, key = int(call["MUSTER_SEQ"]), call["MUSTER_KEY"].decode()
        check_equal(first.setdefault(seq, (key, call["MUSTER_EVENT"])), (key, call["MUSTER_EVENT"]), f"a second call for {seq}")
    check_equal(list(first), sorted(first), "the order of the first calls")
    known = {row["seq"]: row["event"].encode() for row in rows}
    for seq, (key, event) in first.items():
        check(key.endswith(f":c:{seq}"), f"the key of change {seq}: {key}")
        if seq in known:
            check_equal(event, known[seq], f"what the command was told of change {seq}")
    return list(first)


@case(budget=150, long_budget=900)
def a_watch_gives_its_command_each_change_in_order_though_the_agent_is_killed(run):
    chance, kills = random.Random(run.seed), LONG_KILLS if run.long else KILLS
    recorder, cursor = Recorder(run.directory), os.path.join(run.directory, "c")
    cluster = run.cluster()
    # Who is killed again and again is held out by the others, which is not the matter here.
    config = "[cluster]\nhold_out = false\n"
    agent = cluster.add("muster", data=True, log_level="warn", config=config).start()
    other = cluster.add("muster", log_level="warn", config=config).start(agent)
    cluster.converge()
    watch = run.closing(Watch(agent, run.directory, "--from=1", f"--cursor={cursor}", command=recorder.words))
    wait_until(recorder.calls, 20, lambda: f"a first call; its words:\n{watch.words()}")
    sent = []
    for turn in range(kills):
        for _ in range(chance.randrange(1, 8)):
            sent.append(f"e{len(sent)}")
            send(chance.choice((agent, other)), sent[-1])
        if chance.random() < 0.5:
            other.tags = {"turn": str(turn)}
            other.rpc.tags(other.tags, None)
        agent.kill()
        agent.start(other)
    cluster.converge()
    send(agent, "last")
    wait_until(lambda: any(row.get("name") == "last" for row in history(agent)), 20, "the last event written down")
    rows = history(agent)
    # Each is a process, one after the other.
    wait_until(lambda: rows[-1]["seq"] in {int(call["MUSTER_SEQ"]) for call in recorder.calls()}, 60 + len(rows),
               lambda: f"a call for {rows[-1]}; {len(recorder.calls())} calls were made; its words:\n{watch.words()}", every=0.5)
    seen = calls_by_seq(recorder, rows)
    check_equal(seen, [row["seq"] for row in rows], "all changes, in their order")
    check_equal(len(recorder.calls()), len(seen), "how many calls: none came twice, as the watch was not killed")
    check(watch.process.poll() is None, "the watch goes on")
    check_equal(watch.words().count("retrying"), watch.words().count("resuming at change"), "each break and its end")
    check(watch.words().count("resuming at change") >= 1, "that it was interrupted, and goes on")
    wait_until(lambda: cursor_of(cursor)["seq"] == rows[-1]["seq"], 10, "the cursor at the last one")
    one = recorder.calls()[0]
    check_equal((one["SERF_SELF_NAME"], one["MUSTER_HOOK"], one["OUR_OWN"], one["MUSTER_API"]),
                (agent.name.encode(), b"c", b"kept", agent.socket.encode()), "who calls")


@case(budget=120, long_budget=600)
def a_watch_that_is_killed_misses_nothing_and_repeats_with_the_same_key(run):
    chance, kills = random.Random(run.seed), LONG_KILLS if run.long else KILLS
    recorder, cursor = Recorder(run.directory), os.path.join(run.directory, "c")
    agent = run.cluster().add("muster", data=True, log_level="warn").start()
    # Long enough that a kill comes while it runs, now and then.
    command = ["/bin/sh", "-c", f"{recorder.shell}; sleep 0.0$((MUSTER_SEQ % 9))"]
    watch = run.closing(Watch(agent, run.directory, "--from=1", f"--cursor={cursor}", command=command))
    sent = 0
    for _ in range(kills):
        for _ in range(chance.randrange(2, 10)):
            send(agent, f"e{sent}")
            sent += 1
        before, wanted = len(recorder.calls()), chance.randrange(1, 4)
        wait_for_backlog(lambda: (len(recorder.calls()), min(before + wanted, sent)), 30, "the calls before a kill")
        watch.kill()
        watch.start()
    wait_for_backlog(lambda: (sum(row["event"] == "user" for row in history(agent)), sent), 20, "the recorded events")
    rows = history(agent)
    check_equal(sum(row["event"] == "user" for row in rows), sent, "the recorded events")
    wait_for_backlog(lambda: (cursor_of(cursor)["seq"], rows[-1]["seq"]), 20, lambda: f"the watch's cursor\n{watch.words()}")
    check_equal(cursor_of(cursor)["seq"], rows[-1]["seq"], "the watch's cursor")
    check_equal(calls_by_seq(recorder, rows), [row["seq"] for row in rows], "all changes, in their order")
    again = len(recorder.calls()) - len(rows)
    check(again <= kills, f"{again} calls came again, of {kills} kills: more than the one that ran")
    print(f"    {kills} kills, {len(rows)} changes, {again} calls for a second time")


@case(budget=60)
def a_watch_that_is_asked_to_end_ends_its_command_and_leaves_the_cursor_before_it(run):
    pids, cursor = run.closing(Pids(run.directory)), os.path.join(run.directory, "c")
    agent = run.cluster().add("muster", data=True).start()
    command = ["/bin/sh", "-c", f"test $MUSTER_EVENT != user || {{ sleep 600 & echo $$ $! | tr ' ' '\\n' >> {pids.path}; wait; }}"]
    for number in (signal.SIGTERM, signal.SIGINT):
        os.path.exists(pids.path) and os.unlink(pids.path)
        watch = run.closing(Watch(agent, run.directory, "--from=1", f"--cursor={cursor}", command=command))
        if number == signal.SIGTERM:
            send(agent, "e")
        wait_until(lambda: len(pids.all()) == 2, 20, "the command")
        watch.process.send_signal(number)
        check_equal(watch.ended(), 0, f"the exit status after {number.name}: {watch.words()}")
        wait_until(lambda: not pids.left(), 5, "the end of the command and of what it has started")
        seq = [row["seq"] for row in history(agent) if row["event"] == "user"][0]
        check(cursor_of(cursor)["seq"] < seq, "the cursor is before it")
    recorder = Recorder(run.directory)
    idle = run.closing(Watch(agent, run.directory, command=recorder.words, name="idle"))

    def is_watching():
        send(agent, "after")
        return recorder.calls()

    wait_until(is_watching, 20, "a first call, after which it waits")
    idle.process.send_signal(signal.SIGTERM)
    check_equal(idle.ended(), 0, "the exit status of one that waits")


@case(budget=60)
def a_command_that_fails_stops_the_watch_and_the_next_start_begins_with_that_event(run):
    recorder, cursor, broken = Recorder(run.directory), os.path.join(run.directory, "c"), os.path.join(run.directory, "broken")
    agent = run.cluster().add("muster", data=True).start()
    open(broken, "w").close()
    command = ["/bin/sh", "-c", f"{recorder.shell}; test ! -e {broken}"]
    watch = run.closing(Watch(agent, run.directory, "--on=user", f"--cursor={cursor}", "--retries=1", command=command))
    wait_until(lambda: os.path.exists(cursor), 10, "the cursor, before there is any event")
    send(agent, "first", "second")
    check_equal(watch.ended(), 1, "its exit status")
    check("after 2 attempts; exiting" in watch.words(), watch.words())
    check_equal([(c["MUSTER_USER_EVENT"], c["MUSTER_ATTEMPT"]) for c in recorder.calls()], [(b"first", b"1"), (b"first", b"2")], "the tries")
    os.unlink(broken)
    watch.start()
    calls = wait_until(lambda: [c for c in [recorder.calls()] if len(c) == 4], 20, "both")[0]
    check_equal([c["MUSTER_USER_EVENT"] for c in calls[2:]], [b"first", b"second"], "what comes then")
    check_equal(calls[2]["MUSTER_KEY"], calls[0]["MUSTER_KEY"], "its key")
    check_equal(calls[2].input, b"", "its input")


@case(budget=90)
def what_retention_has_passed_by_is_a_gap_for_a_watch_and_another_journal_begins_anew(run):
    recorder, cursor = Recorder(run.directory), os.path.join(run.directory, "c")
    agent = run.cluster().add("muster", data=True, config="event_rate = 100000\nevent_burst = 100000\n[journal]\nmax_size = 65536\n").start()
    lines = Watch(agent, run.directory, "--from=1", f"--cursor={cursor}", name="lines")
    run.closing(lines)
    wait_until(lambda: lines.rows(), 20, "a first line")
    lines.kill()
    last = lines.rows()[-1]["seq"]

    def is_passed():
        send(agent, *["e"] * 100)
        return history(agent)[0]["seq"] > last + 10

    wait_until(is_passed, 60, "the oldest changes going")
    lines.start()
    row = wait_until(lambda: [row for row in lines.rows() if "gap" in row], 20, "the gap")[0]
    check(row["gap"]["from"] <= last + 1 < row["gap"]["to"], f"what is gone, after {last}: {row}")
    oldest = row["gap"]["to"] + 1
    wait_until(lambda: lines.rows()[-1].get("seq") == history(agent)[-1]["seq"], 20, "the rest")
    seqs = [row["seq"] for row in lines.rows() if row.get("seq", 0) >= oldest]
    check_equal(seqs, list(range(oldest, oldest + len(seqs))), "what follows, each once and in order")
    # The same for a command, which is told who is there.
    watch = run.closing(Watch(agent, run.directory, "--from=1", "--name=c", "--on=leader-lost,gap", command=recorder.words, name="command"))
    call = wait_until(recorder.calls, 20, "the call for the gap")[0]
    check_equal((call["MUSTER_EVENT"], int(call["MUSTER_LOST"]) > 0), (b"resync", True), "what it is told")
    check_equal(call.input.split(b"\t")[0], agent.name.encode(), "who is there")
    check("are no longer in the journal" in watch.words(), watch.words())
    # A data directory that was emptied.
    agent.kill()
    subprocess.run(["rm", "-r", os.path.join(agent.directory, f"{agent.name}.data")], check=True)
    agent.start()
    wait_until(lambda: "the agent has a new journal" in lines.words(), 20, lambda: f"that it is another: {lines.words()}")
    gone = wait_until(lambda: [i for i, row in enumerate(lines.rows()) if row.get("gap", {}).get("to", 0) is None], 20, "the gap")[0]
    fresh = wait_until(lambda: [rows for rows in [lines.rows()] if len(rows) > gone + 1], 20, "the new one's changes")[0]
    check_equal((fresh[gone]["gap"]["to"], fresh[gone + 1]["seq"]), (None, 1), "a gap of unknown size, and the oldest")
    wait_until(lambda: cursor_of(cursor)["seq"] < last + 10, 10, "the cursor in the new one")

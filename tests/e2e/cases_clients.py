"""The client libraries: their examples go on though the agent is killed, miss no change and tell none twice."""
import json
import os
import shutil
import signal
import subprocess
import sys
import threading

from harness import journal
from harness.agents import BINARIES, ENVIRONMENT, ROOT, command_in, run_in
from harness.cases import case
from harness.firing import fire
from harness.waiting import check, check_equal, wait_for_backlog, wait_until

EXAMPLES = os.path.join(ROOT, "docs/examples/clients")
CLIENT = os.path.join(ROOT, "agent/client")
KEYS = [f"user:{i}" for i in range(20)]

sys.path.insert(0, CLIENT)
import muster  # noqa: E402


class Worker:
    """One of the examples, at work on an agent."""

    def __init__(self, agent, directory, name, *command):
        self.command = [*command, os.path.join(directory, f"{name}.cursor"), *KEYS]
        self.name, self.out = name, os.path.join(directory, f"{name}.out")
        self.environment = ENVIRONMENT | {
            "MUSTER_API": agent.socket, "PYTHONPATH": CLIENT, "MUSTER_SH": f"{CLIENT}/muster.sh",
            "PYTHONDONTWRITEBYTECODE": "1", "PATH": f"{os.path.dirname(BINARIES['muster'])}:{os.environ['PATH']}"}
        self.start()

    def start(self):
        with open(self.out, "ab") as out:
            self.process = subprocess.Popen(command_in(None, *self.command), stdin=subprocess.DEVNULL, stdout=out,
                                            stderr=out, env=self.environment, start_new_session=True)

    def lines(self) -> list:
        with open(self.out) as file:
            return file.read().split("\n")[:-1]

    def told(self) -> list:
        """(seq, event) of each change that it told."""
        return [(int(line.split()[0]), line.split()[1]) for line in self.lines() if line[0].isdigit()]

    def mine(self) -> list:
        return [line.split()[1:] for line in self.lines() if line.startswith("mine:")][-1]

    def close(self):
        if self.process.poll() is None:
            os.killpg(self.process.pid, 9)
        self.process.wait()


def built(directory, source=f"{EXAMPLES}/worker.cpp") -> str:
    """Builds `source` against the shared library, as a user would, and returns the program."""
    library = os.path.join(os.path.dirname(os.path.dirname(os.path.abspath(BINARIES["muster"]))), "agent/client")
    program = os.path.join(directory, "worker")
    subprocess.run(["c++", "-std=c++17", source, "-o", program, f"-I{CLIENT}", f"-L{library}",
                    "-lmuster-client", f"-Wl,-rpath,{library}"], check=True)
    return program


def send(agent, name):
    agent.rpc.ask("event", {"Name": name, "Payload": b"", "Coalesce": False})


def history(agent) -> list:
    return [(row["seq"], row["event"]) for row in journal.history(agent)]


def owned(agent) -> list:
    rows = agent.cli("--format=json", "ring", "owners", *KEYS).stdout.splitlines()
    return [row["key"] for row in map(json.loads, rows) if row["owners"][0] == agent.name]


@case(budget=150)
def the_examples_tell_every_change_once_and_own_the_right_keys_though_the_agent_is_killed(run):
    program = built(run.directory)
    cluster = run.cluster()
    agent, other = cluster.form("muster", "muster", data=True, log_level="warn")
    workers = [run.closing(Worker(agent, run.directory, name, *command))
               for name, command in {"cpp": [program], "py": ["python3", f"{EXAMPLES}/worker.py"],
                                     "sh": ["bash", f"{EXAMPLES}/worker.sh"]}.items()]

    def all_told(what):
        """All of them have told the newest change, and each of them every one since its first, once and in order."""
        def progress():
            newest, _ = history(agent)[-1]
            return min(worker.told()[-1][0] for worker in workers), newest
        wait_for_backlog(progress, 60, lambda: f"{what}: {[(worker.name, worker.lines()[-3:]) for worker in workers]}")
        rows = history(agent)
        for worker in workers:
            told = worker.told()
            check_equal(told, [row for row in rows if told[0][0] <= row[0] <= told[-1][0]], f"what {worker.name} told, {what}")
            check(not any(line.startswith("gap") for line in worker.lines()), f"{worker.name} told a gap, {what}")

    wait_until(lambda: send(other, "first") or all(worker.told() for worker in workers), 30, "each at work", every=0.5)
    for turn in range(3):
        send(other, f"before{turn}")
        agent.kill()
        send(other, f"meanwhile{turn}")
        agent.start(other)
        send(agent, f"after{turn}")
    all_told("after three kills")
    check_equal([worker.told()[0][0] for worker in workers], [1, 1, 1], "where they began, to tell all")

    # One that is killed itself goes on behind its cursor.
    workers[0].close()
    send(other, "unseen")
    workers[0].start()
    cluster.add("muster", log_level="warn").start(other)
    cluster.converge()
    check_equal(agent.cli("wait", "--ring-agreed", "--timeout=60s", timeout=80).returncode, 0, "wait until the ring is agreed")
    keys = owned(agent)
    check(0 < len(keys) < len(KEYS), f"keys of three: {keys}")
    for worker in workers:
        wait_until(lambda: worker.mine() == keys, 30, lambda: f"{worker.name} owning {keys}, not {worker.mine()}")
    all_told("at the end")


@case(budget=30)
def a_worker_whose_cursor_is_empty_says_so_and_leaves_nothing_out(run):
    agent = run.cluster().add("muster", data=True).start()
    for name, command in {"cpp": [built(run.directory)], "py": ["python3", f"{EXAMPLES}/worker.py"],
                          "sh": ["bash", f"{EXAMPLES}/worker.sh"]}.items():
        with open(os.path.join(run.directory, f"{name}.cursor"), "w"):
            pass
        worker = run.closing(Worker(agent, run.directory, name, *command))
        check(worker.process.wait(20) != 0, f"the status of {name}")
        check(f"{name}.cursor is " in worker.lines()[-1] and "remove it" in worker.lines()[-1], f"its words: {worker.lines()}")
        os.remove(os.path.join(run.directory, f"{name}.cursor"))
        worker.start()
        wait_until(worker.told, 20, "what it tells then")
        check_equal(worker.told()[0][0], 1, f"where {name} begins without a cursor")


@case(budget=30)
def the_shell_s_functions_print_every_name_that_an_agent_may_have(run):
    cluster = run.cluster()
    names = [b"-z\\q", b"a{b", b'x"y', b'x",', b"a\xffb", "\N{GREEK SMALL LETTER MU}".encode()]
    agents = []
    for name in names:
        agents.append(cluster.add("muster", name=f"m{len(agents)}", extra=[b"--node=" + name]))
        agents[-1].start(*agents[:1])

    def say(agent, script):
        environment = ENVIRONMENT | {"MUSTER_API": agent.socket, "PATH": f"{os.path.dirname(BINARIES['muster'])}:{os.environ['PATH']}"}
        done = subprocess.run(["sh", "-c", f". {CLIENT}/muster.sh; {script}"], env=environment, capture_output=True, timeout=20)
        check_equal(done.returncode, 0, f"the status of {script}: {done.stderr}")
        return done.stdout.split(b"\n")[:-1]

    wait_until(lambda: len(say(agents[0], "muster_members")) == len(names), 20, "all of them")
    check_equal(say(agents[0], "muster_members"), sorted(names), "the members")
    check_equal([say(agent, "muster_self") for agent in agents], [[name] for name in names], "each by itself")
    check_equal(say(agents[0], "muster_leader"), [b"-z\\q"], "the first by its name leads")
    check_equal(agents[0].cli("wait", "--ring-agreed", "--timeout=20s").returncode, 0, "wait until the ring is agreed")
    text = [name for name in names if name != b"a\xffb"]       # the ring's owners are texts
    wait_until(lambda: set(text) <= set(say(agents[0], f"muster_owners -n {len(names)} -- -key")), 20, "the owners")
    keys = [f"-{i}" for i in range(40)]
    wait_until(lambda: sorted(key for agent in agents for key in say(agent, f"muster_mine -- {' '.join(keys)}")) ==
               sorted(key.encode() for key in keys), 20, "each key at one of them")


@case(budget=30)
def the_keys_that_a_script_owns_are_printed_as_they_were_given(run):
    agent = run.cluster().add("muster", config='[[ring]]\nname = "jobs"\n').start()
    environment = ENVIRONMENT | {"MUSTER_API": agent.socket,
                                 "PATH": f"{os.path.dirname(BINARIES['muster'])}:{os.environ['PATH']}"}

    def mine(*arguments):
        done = subprocess.run(["sh", "-c", f'. {CLIENT}/muster.sh; muster_mine "$@"', "sh", *arguments],
                              env=environment, capture_output=True, timeout=20)
        return done.returncode, done.stdout

    keys = [b'a"b', b"a\\b", b"a\tb", b"\xff", "\N{GREEK SMALL LETTER MU}".encode(), b'x","owners":["y', b"a b  c"]
    check_equal(mine(*keys), (0, b"\n".join(keys) + b"\n"), "the keys of the only member")
    check_equal(mine("--ring", "jobs", "a", "b"), (0, b"a\nb\n"), "of a ring that is named")
    check_equal(muster.LiveRing(path=agent.socket).now().owner("a"), "m1", "the owner by a ring that was not named")
    check_equal(mine("a", "--ring", "jobs"), (2, b""), "with an option behind a key, which would pass for one")
    agent.cli("drain", "on")
    check_equal(mine("a")[0], 4, "the status where nobody owns it")


@case(budget=30)
def the_python_ring_has_the_owners_and_the_fingerprint_of_the_specification(run):
    def data(text):
        return bytes.fromhex(text[4:]) if text.startswith("hex:") else text.encode()

    with open(os.path.join(ROOT, "tests/vectors/ring.json")) as file:
        rings = [vector for vector in json.load(file) if vector["name"].startswith("ring/")]
    before, questions = None, 0
    for vector in rings:
        members = [(data(member["name"]), member["weight"], data(member["zone"])) for member in vector["members"]]
        ring = muster.Ring(("vnodes", "rendezvous")[vector["algorithm"]], vector["vnodes"], members, before=before)
        check_equal(ring.fingerprint, vector["fingerprint"], f"the fingerprint of {vector['name']}")
        for asked in vector["owners"]:
            owners = [name.encode("utf-8", "surrogateescape")
                      for name in ring.owners(data(asked["key"]), asked["n"], asked["distinct_zones"])]
            check_equal(owners, [data(name) for name in asked["owners"]], f"the owners of {asked} in {vector['name']}")
            questions += 1
        before = ring
    check(questions > 500, f"{questions} questions")
    try:
        muster.Ring("vnodes", 448, [(b"m%d" % i, 100, b"") for i in range(750)])
        check(False, "a ring that the agent refuses is computed")
    except muster.Error as error:
        check("33600000 points" in str(error), f"the refusal: {error}")


@case(budget=60)
def leadership_in_a_program_ends_before_the_lease_does_and_comes_again_in_a_greater_term(run):
    agent = run.cluster().add("muster", data=True, extra=["--voter", "--expect=1"]).start()
    with muster.lead("job", timeout=30, path=agent.socket) as first:
        check(not first.wait_lost(1), "it is renewed")
        check(first.left() > 0, "it holds")
        agent.kill()
        check(first.wait_lost(20), "it is lost with its agent")
        agent.start()
        check_equal(first.left(), 0, "what is left, after the restart")
    with muster.lead("job", timeout=30, path=agent.socket) as second:
        check(second.term > first.term, f"a greater term than {first.term}: {second.term}")
        check_equal(second.cluster, first.cluster, "the cluster in which terms are compared")
        check_equal(agent.cli("leader", "resign").returncode, 0, "a resignation, which waits for the work to end")
        check(second.wait_lost(0), "it is lost by then")


@case(budget=60)
def a_child_of_a_python_program_takes_nothing_from_its_parent(run):
    agent = run.cluster().add("muster", data=True, extra=["--voter", "--expect=1"]).start()
    with muster.lead("job", timeout=30, path=agent.socket) as lead, muster.LiveRing(path=agent.socket) as live:
        child = os.fork()
        if child == 0:
            try:
                lead.close()        # as the end of `with` does it
                live.close()
            finally:
                os._exit(0)
        check_equal(os.waitpid(child, 0)[1], 0, "how the child ended")
        check(not lead.wait_lost(3), "its parent leads still")
        check_equal(agent.json("leader")["self"], True, "and so says the agent")
        check_equal(live.trouble, "", "what troubles the parent's ring")


@case(budget=60)
def a_child_of_a_python_program_has_a_ring_that_is_kept_current(run):
    cluster = run.cluster()
    agent = cluster.add("muster", data=True).start()
    other = cluster.add("muster", data=True)
    watch = muster.Watch("", "0", path=agent.socket)
    with muster.LiveRing(path=agent.socket) as live:
        alone = live.now()
        told, tells = os.pipe()
        child = os.fork()
        if child == 0:
            status = 1
            try:
                check(live.now().is_mine("a"), "the only member's")
                os.write(tells, b"1")
                check(live.changed(alone, 30), "the ring with the other")
                check_equal(live.trouble, "", "what troubles the child's ring")
                try:
                    watch.next(0)
                except muster.Error:
                    status = 0
            finally:
                os._exit(status)
        os.close(tells)
        check_equal(os.read(told, 1), b"1", "what the child says of its first look")
        os.close(told)
        other.start(agent)
        check_equal(os.waitpid(child, 0)[1], 0, "how the child ended")
        check(live.changed(alone, 30), "the parent's ring with the other")
        check_equal(watch.next(10)["Event"], "start", "what the parent's watch tells")


@case(budget=60)
def a_python_watch_leaves_nothing_out_of_another_journal(run):
    agent = run.cluster().add("muster", data=True).start()
    for i in range(20):
        send(agent, f"e{i}")
    wait_until(lambda: len(history(agent)) > 20, 20, "all events written down")
    watch = muster.Watch("", "0" * 32 + ":12", path=agent.socket)
    check_equal(watch.next(10), {"Gap": {"From": 13, "To": None}}, "the first")
    check_equal([watch.next(10)["Seq"] for _ in range(20)], list(range(1, 21)), "what follows")


@case(budget=60, provoking=[r"journal\.db"])
def a_python_ring_is_kept_current_by_an_agent_whose_history_cannot_be_read(run):
    cluster = run.cluster()
    agent = cluster.add("muster", data=True).start()
    wait_until(lambda: len(history(agent)) > 1, 10, "that something is written")
    for name in ("journal.db", "journal.db-wal"):
        path = f"{agent.directory}/{agent.name}.data/{name}"
        with open(path, "r+b") as file:
            file.seek(56)       # after what tells whose file it is
            file.write(b"\xff" * (os.path.getsize(path) - 56))
    check_equal(agent.cli("history").returncode, 1, "the status of history")
    with muster.LiveRing(path=agent.socket) as live:
        seen = live.now()
        cluster.add("muster").start(agent)
        check(live.changed(seen, 30), "the ring with the other")


@case(budget=60)
def a_python_object_that_is_dropped_leaves_no_thread_and_no_name_held(run):
    agent = run.cluster().add("muster", data=True, extra=["--voter", "--expect=1"]).start()
    before = threading.active_count()
    for _ in range(300):        # more than may connect
        check(muster.LiveRing(path=agent.socket).now().is_mine("a"), "the only member's")
    wait_until(lambda: threading.active_count() == before, 20, lambda: f"the end of {threading.enumerate()}")
    with muster.LiveRing(path=agent.socket) as live:
        check(live.now().is_mine("a"), "the same")
    wait_until(lambda: threading.active_count() == before, 20, "the end of its thread")
    term = muster.lead("job", timeout=30, path=agent.socket).term
    with muster.lead("job", timeout=30, path=agent.socket) as lead:
        check(lead.term >= term, "another holder of the name")


@case(budget=40)
def a_python_program_waits_for_a_stopped_agent_no_longer_than_it_says(run):
    agent = run.cluster().add("muster", data=True, extra=["--voter", "--expect=1"]).start()
    never = 1000        # seconds: longer than this case may take
    muster.lead("job", timeout=30, path=agent.socket).close()
    watch = muster.Watch("", "0", path=agent.socket, patience=never)
    first = watch.next(10)["Seq"]
    agent.send_signal(signal.SIGSTOP)
    try:
        for _ in range(40):     # more than are asked for at once
            if watch.next(0.1) is None:
                break
        check_equal(watch.next(0.1), None, "what a stopped agent tells")
        try:
            check(False, f"{muster.lead('job', timeout=1, path=agent.socket, patience=never)} of a stopped agent")
        except TimeoutError as error:
            check("does not answer" in str(error), f"why it does not lead: {error}")
    finally:
        agent.send_signal(signal.SIGCONT)
    send(agent, "after")
    wait_until(lambda: (watch.next(10) or {}).get("Subject") == "after", 20, f"what comes after {first}")


@case(budget=60)
def all_that_is_kept_begins_without_a_gap(run):
    agent = run.cluster().add("muster", data=True, config="event_rate = 0\n[journal]\nmax_size = 65536\n").start()
    wait_until(lambda: [fire(agent, "e", b"x" * 400) for _ in range(100)] and history(agent)[0][0] > 1, 40, "changes that are dropped")
    first = muster.Watch("", "0", path=agent.socket).next(10)
    check("Seq" in first, f"a change, not {first}")
    check(first["Seq"] > 1, f"the oldest that is kept: {first}")
    check("Gap" in muster.Watch("", "1", path=agent.socket).next(10), "what followed the first is not kept")


CONNECTED = """
import socket, sys, time
clients = [socket.socket(socket.AF_UNIX) for _ in range(int(sys.argv[2]))]
for client in clients:
    client.connect(sys.argv[1])
print("connected", flush=True)
time.sleep(60)
"""


@case(budget=30, needs="root")
def who_finds_the_socket_full_is_told_so_and_root_later_than_others(run):
    agent = run.cluster().add("muster").start()
    os.chmod(run.directory, 0o755)
    os.chmod(agent.directory, 0o755)
    os.chown(agent.socket, 0, 65534)
    nobody = ["setpriv", "--reuid=65534", "--regid=65534", "--clear-groups"]

    def fill(*user, count):
        process = subprocess.Popen([*user, "python3", "-c", CONNECTED, agent.socket, str(count)], stdout=subprocess.PIPE)
        check_equal(process.stdout.readline(), b"connected\n", "many clients")
        return process

    clients = [fill(*nobody, count=300)]
    try:
        others = run_in(None, *nobody, BINARIES["muster"], f"--api={agent.socket}", "members")
        check(others.returncode == 1 and "too many clients" in others.stderr, f"what others are told: {others}")
        check_equal(agent.cli("members").returncode, 0, "the status for root")
        clients.append(fill(count=50))
        refused = agent.cli("members")
        check(refused.returncode == 1 and "too many clients" in refused.stderr, f"what root is told then: {refused}")
        try:
            check(False, f"{muster.members(path=agent.socket, patience=1)} though it is full")
        except muster.Error as error:
            check("too many clients" in str(error), f"what a Python program is told: {error}")
    finally:
        for process in clients:
            process.kill()
            process.wait()


@case(budget=30, needs="root")
def who_may_not_connect_is_told_so_at_once(run):
    agent = run.cluster().add("muster").start()
    os.chmod(run.directory, 0o755)
    os.chmod(agent.directory, 0o755)
    shutil.copy(f"{CLIENT}/muster.py", run.directory)      # the tree may be where others may not read
    asks = f"import sys; sys.path.insert(0, {run.directory!r}); import muster; muster.LiveRing(path={agent.socket!r}, patience=1000)"
    done = run_in(None, "setpriv", "--reuid=65534", "--regid=65534", "--clear-groups", "/usr/bin/python3", "-B", "-c", asks)
    words = f"no permission to connect to {agent.socket} (use sudo, or join the group that owns it)"
    check(done.stderr.endswith(f"{words}\n"), f"what it is told: {done.stderr}")

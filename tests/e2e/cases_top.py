"""`muster top` in a terminal: tmux, which keeps the picture that a person would see."""
import os
import re
import shlex
import subprocess

from harness.agents import BINARIES, ENVIRONMENT, command_in
from harness.cases import case
from harness.waiting import check, check_equal, wait_until

MUSTER = BINARIES["muster"]


class Shell:
    """A shell in a terminal of its own. `close()` ends it and its terminal."""

    def __init__(self, directory, columns=80, lines=24, **environment):
        self.socket = os.path.join(directory, "tmux")
        self.asked = 0
        environment = ENVIRONMENT | {"LC_ALL": "C.UTF-8", "SHELL": "/bin/sh"} | environment
        self.server = subprocess.Popen(command_in(None, "tmux", "-D", "-S", self.socket, "-f", "/dev/null"), env=environment,
                                       stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        wait_until(lambda: os.path.exists(self.socket), 20, "tmux's socket")
        self.tmux("new-session", "-d", "-x", str(columns), "-y", str(lines), "exec env PS1='$ ' bash --norc --noprofile")
        wait_until(lambda: self.lines()[0] == "$", 20, lambda: f"a prompt: {self.text()}")

    def tmux(self, *arguments) -> str:
        done = subprocess.run(["tmux", "-S", self.socket, *arguments], capture_output=True, text=True, env=ENVIRONMENT, timeout=20)
        check(done.returncode == 0, f"tmux {' '.join(arguments)}: {done.stderr}")
        return done.stdout

    def close(self):
        self.server.terminate()
        self.server.wait()

    def press(self, *keys):
        """Keys by tmux's names: Enter, Escape, C-c, Down; all else as it is written."""
        self.tmux("send-keys", *keys)

    def type(self, text):
        self.tmux("send-keys", "-l", text)

    def run(self, command):
        self.type(command)
        self.press("Enter")

    def text(self, *options) -> str:
        return self.tmux("capture-pane", "-p", *options)

    def lines(self) -> list:
        return [line.rstrip() for line in self.text().split("\n")]

    def resize(self, columns, lines):
        self.tmux("resize-window", "-x", str(columns), "-y", str(lines))

    def shows(self, *words, seconds=30):
        """Waits until all of them are on the screen."""
        wait_until(lambda: all(word in text for text in [self.text()] for word in words), seconds,
                   lambda: f"{words} in:\n{self.text()}")

    def told(self, command) -> str:
        """The last line that a command of the shell prints. Each has an end of its own: the former one's may still stand there."""
        self.asked += 1
        end = f"END {self.asked}"
        self.run(f"clear; {command}; echo {end}")
        wait_until(lambda: end in self.lines(), 20, lambda: f"the end of {command}: {self.text()}")
        lines = self.lines()
        return lines[lines.index(end) - 1]

    def terminal(self) -> str:
        """How the terminal is set."""
        return self.told("stty -g")


def started(run, agent, **options):
    """A shell in which something stands, and `muster top` before it."""
    shell = run.closing(Shell(agent.directory, **options))
    before = shell.terminal()
    shell.run("clear; echo what stood here")
    # The typed command contains these words too, and keys typed before the prompt is back would garble the line.
    wait_until(lambda: shell.lines()[:2] == ["what stood here", "$"], 20, lambda: f"the prompt:\n{shell.text()}")
    shell.run(shlex.join([MUSTER, "--api", agent.socket, "top"]))
    shell.shows(f"{agent.name} sees ", "q quit")
    return shell, before


def check_restored(shell, before):
    wait_until(lambda: "what stood here" in shell.lines() and "q quit" not in shell.text(), 20, lambda: f"the screen as it was:\n{shell.text()}")
    check_equal(shell.told("tput civis >/dev/null; tput cnorm; stty -g"), before, "the terminal's settings")


def names(shell) -> list:
    """Of the members, in their order on the screen."""
    lines = shell.lines()
    head = next(i for i, line in enumerate(lines) if line.startswith("NAME"))
    rows = lines[head + 1:lines.index("Newest changes")]
    return [row.split()[0] for row in rows if row]


@case(budget=90)
def top_shows_the_cluster_in_80_by_24_sorts_and_finds(run):
    cluster = run.cluster()
    first = cluster.add("muster", "n1", tags={"role": "db"}).start()
    second = cluster.add("muster", "n2", tags={"role": "web"}).start(first)
    third = cluster.add("muster", "n3", tags={"role": "web"}).start(first)
    cluster.converge()
    shell, before = started(run, first)
    shell.shows("n1 sees 3 members: 3 alive")
    lines = shell.lines()
    check_equal([lines[i].split()[0] for i in (1, 2, 3)], ["Leader", "Ring", "Suspected"], "the lines above the members")
    check(re.match(r"Ring +[0-9a-f]{12}, ", lines[2]), lines[2])
    check_equal(lines[5].split(), ["NAME", "STATUS", "v", "RTT", "FAILED", "FOR", "ADDRESS", "TAGS"], "the columns")
    check_equal(names(shell), ["n1", "n2", "n3"], "the members")
    row = next(line for line in lines if line.startswith("n2"))
    check(" alive " in row and f"{second.ip}:7946" in row and row.endswith("role=web"), row)
    check("n3 joined" in shell.text(), f"the newest changes:\n{shell.text()}")
    shell.press("s")
    shell.shows("NAME v")
    shell.press("r")
    shell.shows("NAME ^")
    wait_until(lambda: names(shell) == ["n3", "n2", "n1"], 10, lambda: f"the other way round: {names(shell)}")
    shell.press("/")
    shell.type("role=web")
    shell.shows("Filter: role=web_")
    wait_until(lambda: names(shell) == ["n3", "n2"], 10, lambda: f"those with the tag: {names(shell)}")
    shell.press("Enter")
    shell.shows('2 of 3 members matching "role=web"', "q quit")
    shell.press("Escape")
    wait_until(lambda: len(names(shell)) == 3, 10, "all of them")
    shell.press("Home", "Down", "Enter")
    shell.shows("Explanation of n2", f"n2 ({second.ip}:7946", "role=web")
    shell.press("Enter")
    shell.shows("NAME ^")
    shell.press("?")
    shell.shows("Explain a member's status:   muster explain MEMBER")
    shell.press("m")
    shell.shows("o alive ? suspect x failed")
    # The name is beside the sign, on the side where there is room. Who share a place are one, with their number.
    wait_until(lambda: all(re.search(f"[@o] {name}|{name} [@o]", shell.text()) for name in ("n1", "n2", "n3")) or " +" in shell.text(),
               60, lambda: f"a map of all:\n{shell.text()}")
    shell.press("m")
    # A larger window is used, and so is a smaller one.
    shell.resize(120, 40)
    wait_until(lambda: shell.lines()[39].startswith("q quit"), 10, lambda: f"all of 40 lines:\n{shell.text()}")
    shell.resize(60, 15)
    wait_until(lambda: shell.lines()[14].startswith("q quit") and "n1 sees 3" in shell.lines()[0], 10, lambda: f"15 lines:\n{shell.text()}")
    shell.resize(80, 24)
    third.kill()
    shell.shows("2 alive, 1 failed", seconds=60)
    wait_until(lambda: re.search(r"^n3 +failed", shell.text(), re.M), 10, lambda: shell.text())
    shell.press("q")
    check_restored(shell, before)


@case(budget=90)
def top_goes_on_when_its_agent_hangs_or_is_started_again(run):
    import signal
    cluster = run.cluster()
    first = cluster.add("muster", "n1").start()
    shell, before = started(run, first)
    first.kill()
    shell.shows("No reply since ", " UTC, retrying: no agent answers at")
    check("n1 " in shell.text(), "what was known stays")
    first.start()
    shell.shows("n1 sees 1 member: 1 alive")
    # Whatever the agent does, keys are heard.
    first.send_signal(signal.SIGSTOP)
    shell.press("Enter")
    shell.shows("Explanation of n1", "Waiting for the agent")
    shell.press("?")
    shell.shows("redraw the screen", seconds=10)
    shell.shows("No reply since ", "does not answer")
    shell.press("q")
    check_restored(shell, before)
    first.send_signal(signal.SIGCONT)
    shell.run(f"clear; {shlex.quote(MUSTER)} --api /nowhere/muster.sock top; echo status $?")
    shell.shows("muster: no agent answers at /nowhere/muster.sock", "status 1")


@case(budget=120)
def top_gives_the_terminal_back_however_it_ends_or_stops(run):
    cluster = run.cluster()
    first = cluster.add("muster", "n1").start()
    shell, before = started(run, first)

    def again():
        shell.run("clear; echo what stood here")
        wait_until(lambda: shell.lines()[0] == "what stood here", 20, "a screen with something on it")
        shell.run(shlex.join([MUSTER, "--api", first.socket, "top"]))
        shell.shows("n1 sees 1 member", "q quit")

    # Stopped by a key and by a signal, and gone on with.
    shell.press("C-z")
    wait_until(lambda: "Stopped" in shell.text(), 20, lambda: f"that it has stopped:\n{shell.text()}")
    check("what stood here" in shell.lines(), f"the screen as it was:\n{shell.text()}")
    check_equal(shell.terminal(), before, "the terminal's settings, meanwhile")
    shell.run("fg")
    shell.shows("n1 sees 1 member", "q quit")
    shell.press("?")
    shell.shows("redraw the screen")
    shell.press("q")
    wait_until(lambda: "q quit" not in shell.text(), 20, "the end")
    check_equal(shell.terminal(), before, "the terminal's settings, after it was stopped")
    for signal_name in ("TERM", "HUP", "INT", "QUIT"):
        again()
        pid = shell.tmux("display-message", "-p", "#{pane_pid}").strip()
        child = subprocess.run(["pgrep", "-P", pid], capture_output=True, text=True, timeout=10, check=True).stdout.split()[0]
        os.kill(int(child), getattr(__import__("signal"), f"SIG{signal_name}"))
        check_restored(shell, before)
    again()
    shell.press("C-c")
    check_restored(shell, before)


@case(budget=60)
def top_once_prints_one_picture_and_colours_are_only_for_terminals_that_want_them(run):
    cluster = run.cluster()
    first = cluster.add("muster", "n1", tags={"role": "db"}).start()
    done = first.cli("top", "--once")
    check_equal((done.returncode, done.stderr), (0, ""), "its end")
    check("\x1b" not in done.stdout and done.stdout.startswith("n1 sees 1 member: 1 alive\n"), done.stdout)
    check("role=db\n" in done.stdout and "Newest changes\n" in done.stdout, done.stdout)
    without = first.cli("top")
    check_equal(without.returncode, 1, "without a terminal")
    check("muster top --once" in without.stderr, without.stderr)
    check_equal(first.cli("--format=json", "top").returncode, 2, "as JSON")
    for environment, coloured in (({}, True), ({"NO_COLOR": "1"}, False)):
        directory = os.path.join(first.directory, f"colours{coloured}")
        os.mkdir(directory)
        shell = run.closing(Shell(directory, **environment))
        shell.run(shlex.join([MUSTER, "--api", first.socket, "top"]))
        shell.shows("1 alive")
        check_equal("\x1b[32m1 alive" in shell.text("-e"), coloured, f"green, with {environment}")
        shell.press("q")

"""What happens to the running command when `muster watch` is stopped, with and without --shutdown-grace."""
from pathlib import Path

from harness.background import Background
from harness.cases import case
from harness.enrolment import succeeds
from harness.waiting import check_equal, holds_for, wait_until

# It ends only when the file `finish` exists.
SCRIPT = """echo "begin $MUSTER_USER_EVENT" >> calls
until test -e finish; do sleep 0.1; done
echo "end $MUSTER_USER_EVENT" >> calls"""
BOTH_EVENTS = ["begin first", "end first", "begin second", "end second"]


class BusyWatch:
    """A watch whose command is running for one event while a second event waits."""

    def __init__(self, run, *options, script=SCRIPT):
        self.run, self.options, self.folder, self.script = run, options, Path(run.directory), script
        self.agent = run.cluster().add("muster", data=True).start()
        self.start()
        wait_until((self.folder / "cursor").exists, 20, "the cursor")
        for event in "first", "second":
            succeeds(self.agent, "event", event)
        wait_until(self.calls, 20, "the first call")

    def start(self):
        self.watch = Background.muster(self.run, self.agent, "watch", "--on=user", "--cursor=cursor", *self.options,
                                       "--", "sh", "-c", self.script)

    def calls(self):
        file = self.folder / "calls"
        return file.read_text().splitlines() if file.exists() else []

    def begin_grace(self):
        self.watch.process.terminate()
        holds_for(lambda: self.watch.process.poll() is None, 1, "the watch waits for its command")

    def let_command_finish(self):
        (self.folder / "finish").touch()

    def check_end(self, calls):
        check_equal((self.watch.wait(), self.calls()), (0, calls), "the exit code and the calls")

    def check_restart(self, calls):
        self.let_command_finish()
        self.start()
        wait_until(lambda: "end second" in self.calls(), 20, "the second event")
        check_equal(self.calls(), calls, "the calls after a restart")

    def check_interruption(self):
        self.check_end(["begin first"])
        self.check_restart(["begin first", *BOTH_EVENTS])


@case(needs="muster")
def a_command_that_finishes_in_the_shutdown_grace_is_not_repeated_and_no_other_starts(run):
    busy = BusyWatch(run, "--shutdown-grace=1h")
    busy.begin_grace()
    busy.let_command_finish()
    busy.check_end(BOTH_EVENTS[:2])
    busy.check_restart(BOTH_EVENTS)


@case(needs="muster")
def a_second_signal_ends_the_shutdown_grace(run):
    busy = BusyWatch(run, "--shutdown-grace=1h")
    busy.begin_grace()
    busy.watch.process.terminate()
    busy.check_interruption()


@case(needs="muster")
def a_command_that_outlasts_the_shutdown_grace_is_stopped_and_repeated(run):
    busy = BusyWatch(run, "--shutdown-grace=1s")
    busy.watch.process.terminate()
    busy.check_interruption()


@case(needs="muster")
def a_watch_without_a_shutdown_grace_does_not_wait_for_its_command(run):
    busy = BusyWatch(run, "--timeout=1h")
    busy.watch.process.terminate()
    busy.check_interruption()


@case(needs="muster")
def a_stopped_command_is_repeated_even_if_its_trap_exits_with_0(run):
    busy = BusyWatch(run, script=f"trap 'exit 0' TERM\n{SCRIPT}")
    busy.watch.process.terminate()
    busy.check_interruption()


@case(needs="muster")
def the_last_shutdown_grace_counts_and_other_options_cannot_be_repeated(run):
    busy = BusyWatch(run, "--shutdown-grace=0s", "--shutdown-grace=1h")
    busy.begin_grace()
    busy.let_command_finish()
    busy.check_end(BOTH_EVENTS[:2])
    for option in "--timeout=1s", "--name=a", "--cursor=a", "--retries=1":
        succeeds(busy.agent, "watch", option, option, "--", "true", code=2)


@case(needs="muster")
def the_last_shutdown_grace_counts_even_if_it_is_shorter(run):
    busy = BusyWatch(run, "--shutdown-grace=1h", "--shutdown-grace=0s")
    busy.watch.process.terminate()
    busy.check_interruption()

"""Tests of the harness in tests/interop that runs the cases with real processes."""
import os
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

from .step import ROOT

CASES = """
import os, signal, time
from unittest import mock
from harness import waiting
from harness.cases import case

def wait_for_nothing():
    os.kill(os.getpid(), signal.SIGTERM)  # as the runner does at the end of the budget
    time.sleep(60)

@case()
def sample_hangs(run):
    wait_for_nothing()

@case()
def sample_stops(run):
    answer = 6 * 7
    breakpoint()
    assert answer == 42

def work_off(done_at):
    clock = mock.Mock()  # Each poll takes one second.
    clock.monotonic = lambda: clock.sleep.call_count
    with mock.patch.object(waiting, "time", clock):
        waiting.wait_for_backlog(lambda: (done_at(clock.monotonic()), 49), 20, "the events")

@case()
def backlog_is_slow(run):
    work_off(lambda now: now // 15)

@case()
def backlog_stalls(run):
    work_off(lambda now: min(now, 7))

@case()
def backlog_exceeds_budget(run):
    work_off(lambda now: now if now < 9 else wait_for_nothing())
"""


class Harness(unittest.TestCase):
    def run_cases(self, *arguments: str, typed: str = "") -> tuple[int, str]:
        folder = self.enterContext(tempfile.TemporaryDirectory())
        Path(folder, "cases_sample.py").write_text(CASES)
        variables = dict.fromkeys(("SERF", "MUSTERD", "MUSTER"), "/bin/false") | {"PYTHONDONTWRITEBYTECODE": "1"}
        done = subprocess.run([sys.executable, "-m", "harness", "--folder", folder, *arguments], input=typed, text=True,
                              cwd=ROOT / "tests/interop", env=os.environ | variables, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, timeout=200)
        return done.returncode, done.stdout

    def test_a_case_that_times_out_prints_its_own_stack(self) -> None:
        status, output = self.run_cases("hangs")
        self.assertEqual(status, 1)
        self.assertRegex(output, r"(?s)in sample_hangs\n.*in wait_for_nothing\n")

    def test_a_case_in_the_foreground_can_be_debugged(self) -> None:
        status, output = self.run_cases("stops", "--foreground", typed="p answer\ncontinue\n")
        self.assertEqual(status, 0, output)
        self.assertIn("(Pdb) 42\n", output)
        self.assertEqual(self.run_cases("stops", "--foreground", typed="answer = 0\ncontinue\n")[0], 1)

    def test_the_foreground_takes_exactly_one_case(self) -> None:
        for pattern in ("sample", "unknown"):
            status, output = self.run_cases(pattern, "--foreground")
            self.assertEqual(status, 1)
            self.assertIn("--foreground needs exactly one case", output)

    def test_a_slow_backlog_passes_while_it_makes_progress(self) -> None:
        status, output = self.run_cases("backlog_is_slow")
        self.assertEqual(status, 0, output)

    def test_an_unfinished_backlog_fails_and_prints_its_progress(self) -> None:
        for name, text in (("backlog_stalls", "stalled at 7 of 49 after 28.0 s"),
                           ("backlog_exceeds_budget", "interrupted at 8 of 49")):
            status, output = self.run_cases(name)
            self.assertEqual(status, 1)
            self.assertIn(text, output)

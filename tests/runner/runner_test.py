"""Tests of the runner, with small shell commands as steps."""
import contextlib
import dataclasses
import io
import os
import re
import subprocess
import sys
import tempfile
import time
import unittest
from fnmatch import fnmatchcase
from pathlib import Path
from unittest import mock

from . import cli, host, scheduler, selection, suites
from .job import JobOptions
from .report import Reporter
from .step import ROOT, Load, Status, Step


def step(name, script, load=Load.WAITING, limit_minutes=1, counts_cases=True, **options):
    return Step(name, "", ("bash", "-c", script), load, limit_minutes, counts_cases=counts_cases, **options)


class RunnerTest(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def run_steps(self, *steps, unavailable=None):
        """Returns the results and everything that was printed."""
        with contextlib.redirect_stdout(io.StringIO()) as output:
            reporter = Reporter()
            results = scheduler.run(steps, unavailable or {}, JobOptions(self.folder), reporter)
            reporter.summarize(results)
        return results, output.getvalue()

    def totals(self, *steps, **options):
        return self.run_steps(*steps, **options)[1].splitlines()[-1]


class Counting(RunnerTest):
    def test_counts_add_up(self):
        totals = self.totals(step("a", "echo 3 passed, 0 failed"),
                             step("b", "echo 4 passed, 1 failed, 2 skipped; exit 1"))
        self.assertEqual(totals, "7 passed, 1 failed, 2 skipped")

    def test_a_suite_without_results_fails(self):
        self.assertEqual(self.totals(step("a", "echo hello")), "0 passed, 1 failed")
        self.assertEqual(self.totals(step("a", "echo 0 passed, 0 failed")), "0 passed, 1 failed")

    def test_an_exit_code_that_contradicts_the_counts_fails(self):
        self.assertEqual(self.totals(step("a", "echo 3 passed, 0 failed; exit 3")), "3 passed, 1 failed")

    def test_failed_cases_fail_the_step_despite_exit_code_zero(self):
        [result], _ = self.run_steps(step("a", "echo 3 passed, 2 failed"))
        self.assertIs(result.status, Status.FAILED)

    def test_a_step_without_cases_counts_by_its_exit_code(self):
        totals = self.totals(step("a", "true", counts_cases=False), step("b", "false", counts_cases=False))
        self.assertEqual(totals, "1 passed, 1 failed")

    def test_a_build_is_not_a_passed_test(self):
        self.assertEqual(self.totals(step("a", "true", counts_cases=False, is_setup=True)), "0 passed, 0 failed")

    def test_a_step_that_exceeds_its_limit_fails_even_if_it_exits_cleanly(self):
        script = "trap 'echo 5 passed, 0 failed; exit 0' TERM; sleep 50 & wait"
        [result], output = self.run_steps(step("a", script, limit_minutes=0.01))
        self.assertEqual((result.status, result.failed), (Status.FAILED, 1))
        self.assertIn("stopped at its limit", output)

    def test_the_limit_of_a_batch_step_runs_only_after_the_waiting_steps(self):
        alive = self.folder / "alive"
        batch = step("batch", f"sleep 2; touch {alive}; sleep 50 & wait", Load.BATCH, limit_minutes=0.02)
        waiting = step("waiting", f"until [ -e {alive} ]; do sleep 0.1; done; echo 1 passed, 0 failed")
        results, output = self.run_steps(waiting, batch)
        self.assertEqual([result.status for result in results], [Status.PASSED, Status.FAILED])
        self.assertIn("stopped at its limit", output)

    def test_the_summary_shows_why_a_step_failed(self):
        _, output = self.run_steps(step("a", "echo 'failed  the case'; seq 100; echo 0 passed, 1 failed"))
        self.assertIn("failed  the case", output)


class Skipping(RunnerTest):
    def test_the_summary_names_skipped_suites_and_cases(self):
        _, output = self.run_steps(step("a", "false"), step("b", "echo no mirror; exit 77"),
                                   step("c", "echo skipped the partition case; echo 1 passed, 0 failed, 1 skipped"),
                                   unavailable={"a": "needs root"})
        summary = output[output.index("\n\n"):]
        for expected in ("needs root", "no mirror", "skipped the partition case", "1 passed, 0 failed, 3 skipped"):
            self.assertIn(expected, summary)

    def test_a_failed_build_skips_only_the_steps_that_need_it(self):
        results, _ = self.run_steps(step("build", "false"), step("a", "true", needs=("build",)),
                                    step("b", "true", needs=("a",)), step("c", "echo 1 passed, 0 failed"))
        self.assertEqual([(result.status, result.detail) for result in results[1:3]],
                         [(Status.SKIPPED, "build failed")] * 2)
        self.assertIs(results[3].status, Status.PASSED)


class Scheduling(RunnerTest):
    def test_waiting_steps_run_beside_each_other_and_beside_a_build(self):
        loads = {"a": Load.WAITING, "b": Load.WAITING, "c": Load.BATCH}
        meet = "cd {}; touch {}; until [ -e a -a -e b -a -e c ]; do sleep 0.05; done"
        steps = [step(name, meet.format(self.folder, name), load, counts_cases=False) for name, load in loads.items()]
        self.assertEqual(self.totals(*steps), "3 passed, 0 failed")

    def test_steps_that_would_disturb_each_other_do_not_overlap(self):
        waiting = step("a", "")
        ninja = dataclasses.replace(waiting, builds="release")
        busy, batch, alone = (step("a", "", load) for load in (Load.BUSY, Load.BATCH, Load.ALONE))
        for first, second in ((busy, batch), (batch, batch), (alone, waiting), (ninja, ninja)):
            self.assertFalse(scheduler.can_start(first, [second]))
            self.assertFalse(scheduler.can_start(second, [first]))

    def test_a_step_starts_after_the_steps_that_it_needs(self):
        totals = self.totals(step("a", f"test -e {self.folder}/built", counts_cases=False, needs=("b",)),
                             step("b", f"sleep 0.3; touch {self.folder}/built", counts_cases=False))
        self.assertEqual(totals, "2 passed, 0 failed")

    def test_an_interrupted_run_stops_its_steps_and_their_children(self):
        pid_file = self.folder / "pid"

        class Interrupting(Reporter):
            def show_progress(self, jobs):
                if pid_file.exists():
                    raise KeyboardInterrupt

        script = f"sleep 50 & echo $! >{pid_file}.new; mv {pid_file}.new {pid_file}; wait"
        with self.assertRaises(KeyboardInterrupt), contextlib.redirect_stdout(io.StringIO()):
            scheduler.run([step("a", script)], {}, JobOptions(self.folder), Interrupting())
        status = Path(f"/proc/{pid_file.read_text().strip()}/status")
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            self.assertIn("zombie", status.read_text())


class Environment(RunnerTest):
    def variables(self, **options):
        user = {"MUSTERD": "x", "MUSTER": "x", "MUSTER_API": "x", "SERF": "x", "CXXFLAGS": "x", "http_proxy": "x"}
        with mock.patch.dict(os.environ, user):
            [result], _ = self.run_steps(step("a", "env", **options))
        return {line.split("=")[0] for line in result.log.read_text().splitlines()} & user.keys()

    def test_the_users_settings_do_not_reach_a_suite(self):
        self.assertEqual(self.variables(), set())

    def test_a_step_can_name_the_build_of_its_programs(self):
        [result], _ = self.run_steps(step("a", "printenv MUSTERD", programs="quick"))
        self.assertEqual(result.log.read_text(), f"{ROOT}/build/quick/daemon/musterd\n")

    def test_only_steps_that_download_get_the_proxy(self):
        self.assertEqual(self.variables(online=True), {"http_proxy"})

    def test_only_a_folder_with_the_users_toolchain_precedes_the_systems(self):
        with tempfile.TemporaryDirectory() as folder:
            self.assertEqual(host.search_path(f"{folder}:/usr/bin"), f"{host.SYSTEM_PATH}:{folder}")
            Path(folder, "cmake").touch(mode=0o755)
            self.assertEqual(host.search_path(f"{folder}:/usr/bin"), f"{folder}:{host.SYSTEM_PATH}")


class Selection(unittest.TestCase):
    def test_every_suite_runs_in_some_mode(self):
        modes = {*suites.QUICK, *suites.EVERY_CHANGE, *suites.DEEP,
                 *(each.name for each in suites.STEPS if each.paths)}
        self.assertEqual({each.name for each in suites.STEPS if not each.is_setup}, modes)

    def test_a_suite_brings_the_builds_that_it_needs(self):
        names = [each.name for each in selection.with_needs(["unit"], suites.STEPS)]
        self.assertEqual(names, ["quick", "quick-tests", "unit"])

    def test_the_quick_suites_build_only_the_quick_preset(self):
        self.assertEqual({each.builds for each in selection.with_needs(suites.QUICK, suites.STEPS)}, {"", "quick"})

    def test_one_test_program_is_built_by_itself(self):
        def targets(pattern):
            steps = selection.with_needs(["unit"], suites.narrowed("unit", pattern))
            self.assertEqual(steps[-1].command[-1], pattern)
            return [target for each in steps if each.builds for target in each.command[3:]]

        self.assertEqual(targets("ring_tests"), ["ring_tests"])
        for pattern in ("ring", "torn or rotten", "no_such_tests"):
            self.assertIn("all", targets(pattern))

    def test_only_single_cases_of_real_processes_use_the_quick_programs(self):
        for name in ("e2e", "interop"):
            for table, preset, programs in ((suites.narrowed(name, "case"), "quick", "quick"),
                                            (suites.STEPS, "release", "")):
                steps = selection.with_needs([name], table)
                self.assertEqual([each.builds for each in steps if each.builds], [preset])
                self.assertEqual(steps[-1].programs, programs)

    def test_a_full_run_tests_no_program_of_the_quick_preset(self):
        self.assertEqual([each.name for each in suites.STEPS if each.programs and each.name in suites.FULL], [])

    def test_a_change_selects_only_the_suites_that_it_affects(self):
        self.assertEqual(selection.affected(["docs/ring.md"], suites.STEPS), {"docs": "docs/ring.md"})
        self.assertIn("interop", selection.affected(["swim/wire/packet.cpp"], suites.STEPS))

    def test_a_change_to_a_message_or_a_stored_format_selects_upgrade(self) -> None:
        for file in ("swim/wire/codec.cpp", "agent/core/election/hard_state.cpp", "agent/features/kv/messages.h",
                     "agent/features/hosts/identity.cpp", "agent/storage/journal/journal_schema.cpp",
                     "agent/frontends/api/protocol/forward.h"):
            self.assertIn("upgrade", selection.affected([file], suites.STEPS), file)
        self.assertNotIn("upgrade", selection.affected(["cli/main.cpp", "agent/frontends/dns/message.h"], suites.STEPS))

    def test_a_change_to_the_demo_or_to_a_quick_suite_selects_unprivileged(self):
        scripts = [each.command[1] for each in selection.with_needs(suites.QUICK, suites.STEPS)]
        for file in (*scripts, "daemon/demo.sh", "tests/e2e/cases_http_bursts.py", "tests/interop/harness/cases.py"):
            self.assertIn("unprivileged", selection.affected([file], suites.STEPS), file)
        self.assertNotIn("unprivileged", selection.affected(["tests/systemd/cases.py"], suites.STEPS))

    def test_only_full_and_deep_runs_build_in_a_bare_debian(self):
        def chosen(*arguments):
            with mock.patch.object(cli, "affected_suites", return_value=["unprivileged"]):
                [suite] = [each for each in cli.choose_steps(cli.parse(arguments)) if each.name == "unprivileged"]
            return "--full" in suite.command, suite.online

        for argument, expected in (("--full", True), ("--deep", True), ("--changed", False), ("unprivileged", False)):
            self.assertEqual(chosen(argument), (expected, expected), argument)

    def test_every_path_in_the_table_matches_a_file(self):
        folders = [path for path in ROOT.iterdir() if path.name not in ("build", ".git")]
        files = [str(path.relative_to(ROOT)) for folder in folders for path in (folder, *folder.rglob("*"))]
        globs = {glob for each in suites.STEPS for glob in each.paths}
        self.assertEqual([glob for glob in globs if not any(fnmatchcase(file, glob) for file in files)], [])

    def test_a_suite_without_a_network_finds_its_packages_installed(self):
        for each in suites.STEPS:
            installed = {name for needed in selection.with_needs([each.name], suites.STEPS) for name in needed.packages}
            for line in re.findall(r"^install_packages ([a-z0-9 ]+)", (ROOT / each.command[1]).read_text(), re.M):
                if not each.online:
                    self.assertEqual(set(line.split()) - installed - {"runner"}, set(), each.name)

    def test_a_mistyped_suite_is_refused_with_a_suggestion(self):
        code = "import sys; from runner.cli import main; main(['interopp'])"
        done = subprocess.run([sys.executable, "-B", "-c", code], cwd=ROOT / "tests", capture_output=True, text=True)
        self.assertEqual(done.returncode, 2)
        self.assertIn("Did you mean 'interop'?", done.stderr)


class ChangedFiles(RunnerTest):
    def commit(self, name, hours_ago):
        (self.folder / name).touch()
        date = f"@{int(time.time() - hours_ago * 3600)} +0000"
        self.git("add", "-A")
        self.git("-c", "user.name=test", "-c", "user.email=test@localhost", "commit", "-m", name,
                 env={"PATH": os.environ["PATH"], "GIT_COMMITTER_DATE": date})

    def git(self, *arguments, **options):
        subprocess.run(["git", *arguments], cwd=self.folder, check=True, capture_output=True, **options)

    def changed(self, **variables):
        done = subprocess.run(["bash", self.folder / "tests/support/changes.sh"], capture_output=True, text=True,
                              env={"PATH": os.environ["PATH"], **variables})
        return done.stdout.split() if done.returncode == 0 else None

    def setUp(self):
        super().setUp()
        (self.folder / "tests/support").mkdir(parents=True)
        (self.folder / "tests/support/changes.sh").write_bytes((ROOT / "tests/support/changes.sh").read_bytes())
        self.git("init")
        for name, hours_ago in (("a", 30), ("b", 20), ("c", 12), ("d", 10)):
            self.commit(name, hours_ago)

    def test_commits_close_to_head_and_uncommitted_files_count(self):
        (self.folder / "e").touch()
        self.assertEqual(self.changed(), ["c", "d", "e"])

    def test_a_branch_is_compared_with_origin(self):
        self.git("update-ref", "refs/remotes/origin/main", "HEAD~3")
        self.assertEqual(self.changed(), ["b", "c", "d"])

    def test_a_base_can_be_given_and_must_exist(self):
        self.assertEqual(self.changed(MUSTER_BASE="HEAD~1"), ["d"])
        self.assertIsNone(self.changed(MUSTER_BASE="nothing"))

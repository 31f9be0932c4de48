"""Tests of how the build deals with little memory."""
import shutil

from . import host, suites
from .support_test import ScriptTest

GIB = 1 << 30


class Jobs(ScriptTest):
    def setUp(self) -> None:
        super().setUp()
        self.write("bin/nproc", "#!/bin/sh\necho 8\n")
        self.write("bin/clang++", "")
        self.bash("chmod +x bin/*")
        self.set_available(64)

    def set_available(self, gib: int) -> None:
        self.write("proc/meminfo", f"MemTotal: 99999999 kB\nMemFree: 1 kB\nMemAvailable: {gib << 20} kB\n")

    def set_cgroup(self, file: str, value: object) -> None:
        self.write(f"sys/fs/cgroup/{file}", f"{value}\n")

    def jobs(self, preset: str = "release", level: str = "") -> tuple[int, str]:
        return self.bash(f"PATH=bin:$PATH CMAKE_BUILD_PARALLEL_LEVEL={level} bash daemon/toolchain/jobs.sh {preset} .")

    def test_every_core_is_used_if_no_limit_is_known(self) -> None:
        self.write("proc/self/cgroup", "2:memory:/\n1:cpu:/\n0::/\n")
        for file, value in (("memory.max", "max"), ("cpu.max", "max 100000"), ("cpu/cpu.cfs_quota_us", -1),
                            ("cpu/cpu.cfs_period_us", 100000), ("memory/memory.limit_in_bytes", (1 << 63) - 4096)):
            self.set_cgroup(file, value)
        self.assertEqual(self.jobs(), (0, "8\n"))
        shutil.rmtree(self.folder / "proc")
        self.assertEqual(self.jobs(), (0, "8\n"))

    def test_the_available_memory_bounds_the_jobs(self) -> None:
        for gib, preset, jobs in ((2, "release", 1), (4, "release", 2)):
            self.set_available(gib)
            self.assertEqual(self.jobs(preset), (0, f"{jobs}\n"))

    def test_only_a_quick_build_that_uses_clang_gets_more_jobs(self) -> None:
        self.set_available(4)
        self.assertEqual(self.jobs("quick"), (0, "2\n"))
        for compiler, jobs in (("/usr/bin/clang++", 4), ("/usr/bin/clang++-19", 4), ("/usr/bin/c++", 2)):
            self.write("build/quick/CMakeCache.txt",
                       f"CMAKE_CXX_COMPILER:FILEPATH={compiler}\nMUSTER_CLANG:FILEPATH=/usr/bin/clang++\n")
            self.assertEqual(self.jobs("quick"), (0, f"{jobs}\n"), compiler)
            self.assertEqual(self.jobs("release"), (0, "2\n"), compiler)

    def test_too_little_memory_gives_one_job_and_a_warning(self) -> None:
        self.set_available(1)
        status, output = self.jobs()
        self.assertEqual(status, 0)
        self.assertRegex(output, r"^The build may run out of memory: .* 1024 MiB are available.\n1\n$")

    def test_the_tightest_limit_of_a_cgroup_and_its_ancestors_counts(self) -> None:
        self.write("proc/self/cgroup", "0::/a/b\n")
        for file, value, jobs in (("other/memory.max", GIB, 8), ("a/b/memory.max", 10 * GIB, 6),
                                  ("a/memory.high", 8 * GIB, 4), ("a/memory.stat", f"anon {GIB}\nfile {7 * GIB}", 4),
                                  ("a/memory.stat", f"anon {GIB}\nshmem {GIB}", 3), ("cpu.max", "150000 100000", 2)):
            self.set_cgroup(file, value)
            self.assertEqual(self.jobs(), (0, f"{jobs}\n"), file)

    def test_a_container_with_version_1_has_its_cgroup_at_the_top(self) -> None:
        self.write("proc/self/cgroup", "4:memory:/docker/a\n2:cpu,cpuacct:/docker/a\n")
        self.set_cgroup("memory/memory.limit_in_bytes", 6 * GIB)
        self.set_cgroup("memory/memory.stat", f"total_rss {2 * GIB}")
        self.assertEqual(self.jobs(), (0, "2\n"))
        self.set_cgroup("cpu/cpu.cfs_quota_us", 50000)
        self.set_cgroup("cpu/cpu.cfs_period_us", 100000)
        self.assertEqual(self.jobs(), (0, "1\n"))

    def test_version_1_counts_the_shared_memory_of_all_descendants_once(self) -> None:
        self.write("proc/self/cgroup", "4:memory:/a\n")
        self.set_cgroup("memory/memory.limit_in_bytes", 8 * GIB)
        for own, total, jobs in ((0, 0, 4), (0, 4, 2), (4, 4, 2)):
            self.set_cgroup("memory/memory.stat",
                            f"shmem {own * GIB}\ntotal_cache {7 * GIB}\ntotal_rss 0\ntotal_shmem {total * GIB}")
            self.assertEqual(self.jobs(), (0, f"{jobs}\n"), (own, total))

    def test_the_users_level_always_wins(self) -> None:
        self.assertEqual(self.jobs(level="1"), (0, "1\n"))
        self.set_available(1)
        self.assertEqual(self.jobs(level="12"), (0, "12\n"))

    def test_a_bad_level_is_refused(self) -> None:
        for level in ("0", "-1", "two"):
            status, output = self.jobs(level=level)
            self.assertEqual(status, 2)
            self.assertIn("CMAKE_BUILD_PARALLEL_LEVEL must be a positive number", output)
            self.assertEqual(output.splitlines()[-1], "1")

    def test_the_runner_passes_the_level_on(self) -> None:
        name = "CMAKE_BUILD_PARALLEL_LEVEL"
        self.assertEqual({host.environment(step, {name: "3"}).get(name) for step in suites.STEPS}, {"3"})


class KilledCompiler(ScriptTest):
    def compile(self, compiler: str, source: str = "", variables: str = "") -> tuple[int, str]:
        self.write("a.cpp", source)
        # ccache runs the preprocessor first.
        self.write("killed", '#!/bin/sh\ncase " $* " in *" -E "*) exec "$@" ;; esac\nkill -KILL $$\n')
        self.write("cc", '#!/bin/sh\nexec ./killed g++ "$@"\n')
        return self.bash(f"chmod +x killed cc; CCACHE_DIR=$PWD/cache {variables} "
                         f"sh daemon/toolchain/cached.sh / {compiler} -c a.cpp -o a.o")

    def test_the_cause_is_named_if_the_compiler_or_its_subprocess_is_killed(self) -> None:
        for compiler in ("./cc", "g++ -wrapper ./killed"):
            for variables in ("", "CCACHE_DISABLE=1"):
                status, output = self.compile(compiler, variables=variables)
                self.assertNotEqual(status, 0)
                self.assertIn("ran out of memory", output)

    def test_other_diagnostics_are_only_passed_on(self) -> None:
        for directive, expected in (("warning", 0), ("error", 1)):
            status, output = self.compile("g++", f"#{directive} Killed\n")
            self.assertEqual(status, expected)
            self.assertIn(f"#{directive} Killed", output)
            self.assertNotIn("memory", output)

"""Tests of the scripts that install packages, build and copy the checkout."""
import json
import os
import shlex
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

from . import selection, suites
from .step import ROOT


class ScriptTest(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        for name in ("tests/support", "daemon/toolchain"):
            shutil.copytree(ROOT / name, self.folder / name)

    def write(self, name: str, text: str) -> None:
        (self.folder / name).parent.mkdir(parents=True, exist_ok=True)
        (self.folder / name).write_text(text)

    def pretend_to_be(self, distribution: str, version: str = "") -> None:
        self.write("os-release", f'ID={distribution}\nVERSION_ID="{version}"\n')
        with (self.folder / "tests/support/packages.sh").open("a") as script:
            script.write("os_release=os-release\n")

    def bash(self, script: str) -> tuple[int, str]:
        done = subprocess.run(["bash", "-c", script], cwd=self.folder, env={"PATH": os.environ["PATH"]}, text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=200)
        return done.returncode, done.stdout


class SourceOf(ScriptTest):
    def test_a_header_without_a_source_stands_for_the_nearest_that_includes_it(self) -> None:
        includes = {"swim/paired.h": "swim/deep.h", "swim/paired.cpp": "swim/paired.h swim/inline.h",
                    "agent/user.cpp": "swim/paired.h swim/inline.h swim/foreign.h", "swim/unused.h": "swim/unused.h"}
        for name, headers in includes.items():
            self.write(name, "".join(f'#include "{header}"\n' for header in headers.split()))
        for name, source in (("paired.cpp", "swim/paired.cpp\n"), ("paired.h", "swim/paired.cpp\n"),
                             ("inline.h", "swim/paired.cpp\n"), ("deep.h", "swim/paired.cpp\n"),
                             ("foreign.h", "agent/user.cpp\n"), ("unused.h", "")):
            self.assertEqual(self.bash(f"bash tests/support/source_of.sh swim/{name}"), (0, source), name)


class Packages(ScriptTest):
    def install(self, distribution: str, packages: str, offered: dict[str, str] | None = None) -> tuple[int, str]:
        """Installs on a system without packages, where apt offers these versions after an update."""
        self.pretend_to_be(*distribution.split())
        for name, version in (offered or {}).items():
            self.write(f"mirror/{name}", f"{name}:\n  Installed: (none)\n  Candidate: {version}\n")
        return self.bash(f"""set -u; source tests/support/packages.sh
            rm -rf lists; installed= include_folders=(include)
            package_sets[some]="{packages}"
            dpkg_has() {{ [[ "$installed " == *" $1 "* ]]; }}
            root_prefix() {{ true; }}
            apt-get() {{ false; }}
            apt-cache() {{ env -C lists cat "${{@:4}}"; }}
            apt_get() {{ echo "apt-get $*"; installed=$*; [ $1 != update ] || mv mirror lists; }}
            install_packages some""")

    def test_apt_chooses_between_names_on_any_distribution(self) -> None:
        for system in ("debian 12", "ubuntu 24.04"):
            for version, chosen in (("3.4", "libcatch2-dev"), ("(none)", "catch2")):
                status, output = self.install(system, "libcatch2-dev|catch2", {"libcatch2-dev": version, "catch2": "2"})
                self.assertEqual(status, 0)
                self.assertIn(f"recommends {chosen}\n", output)

    def test_a_package_that_apt_lacks_is_named_and_the_rest_is_installed(self) -> None:
        for system, expected in (("ubuntu 24.04", 3), ("debian 12", 1)):
            status, output = self.install(system, "libasio-dev libre2-dev", {"libasio-dev": "1"})
            self.assertEqual(status, expected)
            self.assertRegex(output, r"(?s)recommends libasio-dev\n.*missing: libre2-dev\n")

    def test_nothing_is_installed_if_a_package_is_too_old(self) -> None:
        self.assertEqual(self.install("debian 12", "python3", {"python3": "1:3.9.2-3"}),
                         (1, "apt-get update\nmuster needs python3 3.11 or later, but apt offers 3.9.2-3.\n"))
        self.assertEqual(self.install("debian 12", "python3", {"python3": "3.11.2-1"})[0], 0)

    def test_a_misspelt_set_is_refused(self) -> None:
        for function in ("packages_in", "missing_packages", "install_packages"):
            script = f"source tests/support/packages.sh; dpkg_has() {{ true; }}; {function} build"
            self.assertEqual(self.bash(f"{script} dbe"), (1, "there is no package set dbe\n"))
            self.assertEqual(self.bash(f"{script} deb")[0], 0)

    def test_every_set_of_the_suites_exists(self) -> None:
        sets = " ".join(name for step in suites.STEPS for name in step.packages)
        self.assertEqual(self.bash(f"source tests/support/packages.sh; check_sets {sets}"), (0, ""))

    def check_toolchain(self, cmake: str, compiler: str, cxx: str = "", default: str = "") -> tuple[int, str]:
        return self.bash(f"source daemon/toolchain/packages.sh; cmake() {{ echo '{cmake}'; }}; "
                         f"g++() {{ echo '{compiler}'; }}; c++() {{ echo '{default or compiler}'; }}; "
                         f"CXX={cxx} check_toolchain")

    def test_an_old_or_missing_toolchain_is_refused(self) -> None:
        status, output = self.check_toolchain("", "g++ (Debian 14.2.0-19) 14.2.0")
        self.assertEqual(status, 1)
        self.assertRegex(output, r"^muster needs cmake 4.4 or later, but this system has none.\n"
                                 r"muster needs g\+\+ 16 or later, but this system has 14.2.0.\nSee .* in docs/")
        self.assertEqual(self.check_toolchain("cmake version 3.31.6", "g++ (GCC) 16.1.1")[0], 1)

    def test_the_compiler_that_cmake_prefers_is_checked(self) -> None:
        status, output = self.check_toolchain("cmake version 4.4.0", "g++ (GCC) 16.1.1", default="c++ (Debian) 14.2.0")
        self.assertEqual(status, 1)
        self.assertIn("Put a link named c++ to the new g++", output)

    def test_only_a_build_folder_of_older_tools_starts_afresh(self) -> None:
        for folder, major, minor, compiler in (("old-cmake", 3, 31, "16.2.0"), ("old-compiler", 4, 4, "14.2.0"),
                                               ("current", 4, 10, "16.2.0")):
            self.write(f"build/{folder}/build.ninja", "")
            self.write(f"build/{folder}/CMakeCache.txt",
                       f"CMAKE_CACHE_MAJOR_VERSION:INTERNAL={major}\nCMAKE_CACHE_MINOR_VERSION:INTERNAL={minor}\n")
            self.write(f"build/{folder}/CMakeFiles/{major}.{minor}.1/CMakeCXXCompiler.cmake",
                       f'set(CMAKE_CXX_COMPILER_VERSION "{compiler}")\n')
        status, output = self.check_toolchain("cmake version 4.10.0", "g++ (GCC) 16.2.0")
        self.assertEqual((status, output.count("starts afresh")), (0, 2), output)
        self.assertEqual(self.bash("find build -mindepth 2 -maxdepth 2 | cut -d / -f 2 | uniq -c | xargs"),
                         (0, "3 current\n"))

    def test_a_current_toolchain_is_accepted(self) -> None:
        self.assertEqual(self.check_toolchain("cmake version 4.10.0", "g++ (GCC) 16.1.1 20260501 (Red Hat 16.1.1-2)"),
                         (0, ""))
        self.assertEqual(self.check_toolchain("cmake version 4.4.0", "", cxx="clang++-22"), (0, ""))

    def test_fedora_and_arch_get_one_command_for_what_is_missing(self) -> None:
        self.write("include/asio.hpp", "")
        for system, command in (("fedora 42", "dnf install boost-devel json-devel"),
                                ("arch", "pacman -S --needed boost nlohmann-json")):
            status, output = self.install(
                system, "libasio-dev libboost-dev nlohmann-json3-dev libtsl-hopscotch-map-dev")
            self.assertEqual(status, 1)
            self.assertRegex(output, f"run as root: {command}\n.*hopscotch-map.*does not package it\n$")
            self.assertNotIn("apt-get", output)

    def test_every_package_of_the_demo_and_the_quick_suites_has_advice_for_fedora(self) -> None:
        self.pretend_to_be("fedora")
        sets = " ".join(name for step in selection.with_needs(suites.QUICK, suites.STEPS) for name in step.packages)
        output = self.bash("source tests/support/packages.sh; dpkg_has() { false; }; "
                           f"how_to_install $(packages_in demo quick runner {sets})")[1]
        self.assertRegex(output, r"^run as root: dnf .*\ncopy .*\n$")

    def test_other_systems_proceed_if_nothing_is_missing(self) -> None:
        self.write("include/mustache.hpp", "")
        self.assertEqual(self.install("fedora 42", "bash libkainjow-mustache-dev"), (0, ""))


class Configure(ScriptTest):
    def configure(self, options: str) -> str:
        """Returns the output, on one line, of a configuration that must fail."""
        status, output = self.bash(f"cmake -G Ninja -S {shlex.quote(str(ROOT))} -B build {options}")
        self.assertEqual(status, 1, output)
        return " ".join(output.split())

    def test_an_old_compiler_is_refused(self) -> None:
        output = self.configure("-DCMAKE_CXX_COMPILER=g++ -DCMAKE_CXX_FLAGS='-U__GNUC__ -D__GNUC__=15'")
        self.assertRegex(output, r"needs at least g\+\+ 16 or clang 22, but \S+ is version 15\.")

    def test_every_missing_library_is_named(self) -> None:
        self.write("root/usr/include/asio.hpp", "")
        output = self.configure("-DCMAKE_FIND_ROOT_PATH=$PWD/root -DCMAKE_FIND_ROOT_PATH_MODE_INCLUDE=ONLY")
        self.assertRegex(output, r"libraries are missing: boost .* hopscotch-map .* nettle .* re2 ")


class Warnings(ScriptTest):
    def test_a_warning_fails_the_tests_build_but_not_the_users(self) -> None:
        self.pretend_to_be("debian", "12")
        launcher = f"bash;{self.folder}/daemon/toolchain/record_warnings.sh"
        self.write("CMakePresets.json", json.dumps({
            "version": 6, "buildPresets": [{"name": "release", "configurePreset": "release"}],
            "configurePresets": [{"name": "release", "generator": "Ninja", "binaryDir": "build/release",
                                  "cacheVariables": {"CMAKE_CXX_COMPILER_LAUNCHER": launcher}}]}))
        self.write("CMakeLists.txt", "cmake_minimum_required(VERSION 4.4)\nproject(a CXX)\nadd_library(a a.cpp)\n")
        self.write("a.cpp", "#warning planted\n")
        self.assertEqual(self.bash("cmake --preset release && cmake --build --preset release")[0], 0)
        status, output = self.bash("bash tests/support/build.sh release a")
        self.assertEqual(status, 1)
        self.assertRegex(output, r"(?s)no work to do.*planted")
        self.pretend_to_be("arch")
        self.assertEqual(self.bash("bash tests/support/build.sh release a")[0], 0)
        self.pretend_to_be("debian", "12")
        self.write("a.cpp", "")
        self.assertEqual(self.bash("bash tests/support/build.sh release a")[0], 0)


class CompilerCache(ScriptTest):
    def test_the_same_command_uses_ccache_once_it_is_installed(self) -> None:
        command = "PATH=$PWD/bin /bin/sh daemon/toolchain/cached.sh /checkout /bin/echo compiled"
        self.assertEqual(self.bash(command), (0, "compiled\n"))
        self.write("bin/ccache", '#!/bin/sh\necho "$CCACHE_BASEDIR $*"\n')
        (self.folder / "bin/ccache").chmod(0o755)
        self.assertEqual(self.bash(command), (0, "/checkout /bin/echo compiled\n"))


@unittest.skipUnless(shutil.which("ccache") and shutil.which("clang++-22"), "needs ccache and clang")
class PrecompiledHeaders(ScriptTest):
    def clone(self, name: str) -> None:
        self.write(f"{name}/CMakeLists.txt", """cmake_minimum_required(VERSION 4.4)
            project(a CXX)
            set(CMAKE_CXX_COMPILER_LAUNCHER sh ../../daemon/toolchain/cached.sh ${PROJECT_SOURCE_DIR})
            add_executable(a a.cpp)
            target_compile_options(a PRIVATE "SHELL:-Xclang -fno-pch-timestamp")
            target_precompile_headers(a PRIVATE outer.h)""")
        self.write(f"{name}/a.cpp", "int main() { return value; }\n")
        self.write(f"{name}/outer.h", '#include "inner.h"\n')
        self.set_value(name, 11)
        self.assertEqual(self.bash(f"CXX=clang++-22 cmake -G Ninja -S {name} -B {name}/build")[0], 0)

    def set_value(self, clone: str, value: int) -> None:
        self.write(f"{clone}/inner.h", f"#pragma once\nconstexpr int value = {value};\n")

    def value(self, clone: str, build: str = "sleep 1.1 && ninja") -> int:
        """Builds and runs the program. ccache ignores files that are less than a second old."""
        return self.bash(f"export CCACHE_DIR=$PWD/cache; cd {clone}/build && {build} && ./a")[0]

    def test_clones_share_objects_but_never_stale_ones(self) -> None:
        for name in ("first", "second"):
            self.clone(name)
            self.assertEqual(self.value(name), 11)
        self.assertRegex(self.bash("CCACHE_DIR=cache ccache --print-stats")[1], r"_cache_hit\t1\n")
        self.set_value("second", 12)
        self.assertEqual(self.value("second"), 12)

        # After an edit during a build, the remaining commands still use the old precompiled header.
        self.set_value("first", 13)
        self.value("first", build="sleep 1.1 && ninja -t commands a | grep -v emit-pch | sh")
        self.assertEqual(self.value("first"), 13)


class BuildCommit(ScriptTest):
    def generate(self, source: str) -> tuple[str, int]:
        script = shlex.quote(str(ROOT / "swim/base/build_commit.cmake"))
        self.assertEqual(self.bash(f"cmake -DSOURCE={source} -DOUTPUT=commit.cpp -P {script}"), (0, ""))
        return (self.folder / "commit.cpp").read_text(), (self.folder / "commit.cpp").stat().st_mtime_ns

    def test_only_a_checkout_has_a_commit_and_only_a_new_one_is_written(self) -> None:
        commit = self.bash("git init -q -b main && git -c user.name=a -c user.email=a@localhost commit -q "
                           "--allow-empty -m a && git rev-parse HEAD")[1]
        first = self.generate(".")
        self.assertIn(f'return "{commit[:12]}";', first[0])
        self.assertEqual(self.generate("."), first)
        self.assertIn('return "";', self.generate("tests")[0])


class ChangedLibraries(ScriptTest):
    def areas(self, files: str) -> tuple[int, str]:
        self.write("tests/support/changes.sh", f"printf '%s\\n' {files}")
        return self.bash("mkdir -p tests/unit/{hooks,ring} && bash tests/support/asan_changed.sh list")

    def test_a_source_selects_the_tests_of_its_library(self) -> None:
        self.assertEqual(self.areas("swim/wire/a.h agent/features/hooks/runner/a.cpp agent/runtime/a.cpp "
                                    "tests/unit/ring/a.cpp"),
                         (0, "agent hooks ring swim\n"))

    def test_other_files_select_nothing(self) -> None:
        self.assertEqual(self.areas("agent/client/muster.py tests/sim/a.cpp tests/unit/deleted/a.cpp")[0], 77)


class Snapshot(ScriptTest):
    def test_a_later_snapshot_writes_only_the_differences(self) -> None:
        copy = self.folder / "build/copy"
        for name in ("same", "changed", "deleted"):
            self.write(name, "old")
        self.write(".gitignore", "/build/\n")
        self.assertEqual(self.bash("bash tests/support/snapshot.sh build/copy"), (0, ""))
        written = (copy / "same").stat().st_mtime_ns
        self.write("changed", "new")
        (self.folder / "deleted").unlink()
        self.assertEqual(self.bash("bash tests/support/snapshot.sh build/copy"), (0, ""))
        self.assertEqual(sorted(os.listdir(copy)), [".git", ".gitignore", "changed", "daemon", "same", "tests"])
        self.assertEqual(((copy / "same").stat().st_mtime_ns, (copy / "changed").read_text()), (written, "new"))

    def test_a_folder_with_other_files_is_refused(self) -> None:
        self.write("other/file", "")
        self.assertEqual(self.bash("bash tests/support/snapshot.sh other")[0], 1)
        self.assertEqual(os.listdir(self.folder / "other"), ["file"])

"""Tests of the build without a preset. They configure the project, but compile none of it."""
import json
import platform
import re
import shlex
import shutil
import unittest
from pathlib import Path

from .step import ROOT
from .support_test import ScriptTest


class ProjectTest(ScriptTest):
    def succeed(self, script: str) -> None:
        status, output = self.bash(script)
        self.assertEqual(status, 0, output)

    def configure(self, options: str = "") -> None:
        self.succeed(f"cmake -G Ninja -S {shlex.quote(str(ROOT))} -B $PWD/build {options} -DMUSTER_TESTS=OFF")


class Batching(ProjectTest):
    def commands(self, options: str = "") -> dict[str, str]:
        self.configure(options)
        entries = json.loads((self.folder / "build/compile_commands.json").read_text())
        return {entry["file"]: entry["command"] for entry in entries}

    def test_the_plain_build_compiles_like_the_release_preset_unless_batching_is_off(self) -> None:
        source = str(ROOT / "swim/swim.cpp")
        plain = self.commands()
        self.assertNotIn(source, plain)
        self.assertIn(source, self.commands("-DMUSTER_UNITY=OFF"))
        self.assertEqual(plain, self.commands("--preset release"))


class Compilers(ProjectTest):
    def chooses_clang(self, fmt_header: str) -> bool:
        self.write("include/fmt/format.h", fmt_header)
        self.write("choose.cmake", 'include(daemon/toolchain/prefer_clang.cmake)\nmessage("${CMAKE_CXX_COMPILER}")\n')
        status, output = self.bash("CPLUS_INCLUDE_PATH=$PWD/include cmake -DMUSTER_QUICK=ON -P choose.cmake")
        self.assertEqual(status, 0, output)
        return "clang++" in output

    @unittest.skipUnless(shutil.which("clang++-22"), "needs clang")
    def test_clang_is_not_chosen_if_it_cannot_compile_fmt(self) -> None:
        self.assertFalse(self.chooses_clang("#ifdef FMT_HEADER_ONLY\n#error\n#endif\n"))

    def test_clang_is_chosen_on_debian(self) -> None:
        if self.bash("source tests/support/packages.sh && debian_version && "
                     "clang++-22 -x c++ -E -dM -include version /dev/null | grep '_GLIBCXX_RELEASE 16'")[0] != 0:
            self.skipTest("needs Debian 12 or 13, and a clang that uses the library of g++ 16")
        self.assertTrue(self.chooses_clang("#include_next <fmt/format.h>\n"))

    @unittest.skipUnless(platform.machine() == "x86_64", "needs -m32")
    def test_a_32_bit_build_is_refused(self) -> None:
        # If CMake does not link its test programs, it needs no 32-bit libraries.
        status, output = self.bash(f"cmake -G Ninja -S {shlex.quote(str(ROOT))} -B build -DCMAKE_CXX_FLAGS=-m32 "
                                   "-DCMAKE_TRY_COMPILE_TARGET_TYPE=STATIC_LIBRARY")
        self.assertNotEqual(status, 0)
        self.assertIn("muster needs a 64-bit system", output)


class InstallFolders(ProjectTest):
    def install(self, folder: str, prefix: str, umask: str = "022") -> None:
        """Runs the install rules of one source folder, with a new `stage` as the root."""
        self.succeed(f"rm -rf stage; umask {umask}; "
                     f"DESTDIR=$PWD/stage cmake --install build/{folder} --prefix {prefix}")

    def check_units(self, prefix: str, bindir: str, libexecdir: str, umask: str) -> None:
        self.install("systemd", prefix, umask)
        for unit, start in (("musterd", "ExecStart="), ("musterd-hook@", "    ")):
            text = (self.folder / f"stage{prefix}/lib/systemd/system/{unit}.service").read_text()
            self.assertIn(f"\n{start}{bindir}/muster", text)
            scripts = re.findall(r"(?m)^Exec\w+=[-+]?/bin/sh (\S+)", text)
            self.assertEqual([str(Path(script).parent) for script in scripts], [f"{libexecdir}/muster"] * 2)
            for path in (*scripts, f"{libexecdir}/muster", libexecdir):
                self.assertEqual(self.bash(f"stat -c %a stage{path}"), (0, "755\n"), path)

    def check_zsh(self, prefix: str, expected: str) -> None:
        for name in ("muster", "completions/_muster", "completions/muster.bash", "completions/muster.fish"):
            self.write(f"build/cli/{name}", "")
        self.install("cli", prefix)
        self.assertEqual(self.bash("find stage -name _muster"), (0, f"stage{expected}/_muster\n"))

    def check_pkg_config(self, prefix: str, includedir: str, libdir: str) -> None:
        lines = (self.folder / "build/agent/client/muster-client.pc").read_text().splitlines()
        for line in (f"prefix={prefix}", f"Cflags: -I{includedir}", f"Libs: -L{libdir} -lmuster-client"):
            self.assertIn(line, lines)

    def test_relative_folders_follow_the_prefix_of_the_installation(self) -> None:
        self.configure("-DCMAKE_SKIP_RPATH=ON -DCMAKE_INSTALL_LIBDIR=lib")
        self.check_units("/opt/m", "/opt/m/bin", "/opt/m/libexec", umask="077")
        self.check_pkg_config("${pcfiledir}/../../", "${prefix}/include", "${prefix}/lib")
        self.check_zsh("/usr/local", "/usr/local/share/zsh/site-functions")
        searched = "vendor-completions" if Path("/etc/debian_version").exists() else "site-functions"
        self.check_zsh("/usr", f"/usr/share/zsh/{searched}")

    def test_absolute_folders_get_no_prefix(self) -> None:
        self.configure("-DCMAKE_SKIP_RPATH=ON -DCMAKE_INSTALL_PREFIX=/opt/m -DCMAKE_INSTALL_BINDIR=/opt/m/sbin "
                       "-DCMAKE_INSTALL_LIBDIR=/opt/lib -DCMAKE_INSTALL_INCLUDEDIR=/opt/include "
                       "-DCMAKE_INSTALL_DATADIR=/opt/share -DCMAKE_INSTALL_LIBEXECDIR=/opt/helpers")
        self.check_units("/opt/m", "/opt/m/sbin", "/opt/helpers", umask="000")
        self.check_pkg_config("/opt/m", "/opt/include", "/opt/lib")
        self.check_zsh("/opt/m", "/opt/share/zsh/site-functions")

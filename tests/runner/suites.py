"""The table of builds and test suites, and the suites that each mode of tests/run.sh selects.

Where the scheduler has a choice, it starts the earlier step. So the build that others wait for comes first, and long
suites that mostly wait come before short ones.
"""
import dataclasses
import re
import shlex

from .step import ROOT, Load, Step

PROGRAMS = ("swim/*", "agent/*", "daemon/*", "cli/*")
UNIT_TESTED = tuple(folder + suffix for folder in (*PROGRAMS, "tests/unit/*") for suffix in (".cpp", ".h"))
HARNESS = ("tests/interop/harness/*",)
PROTOCOL = ("swim/*", "agent/core/cluster/*", "agent/core/node/*", "agent/features/*/driver/*")
THREADED = ("agent/client/*", "agent/frontends/http/*.cpp", "agent/storage/*", "agent/platform/log/*",
            "agent/platform/net/*", "agent/platform/os/*",
            "agent/platform/process/*", "agent/features/hooks/runner/*", "agent/runtime/*", "agent/controllers/*",
            "cli/commands/top/*")
# The code of messages and stored data. Most modules encode their own, so these are whole folders.
FORMATS = ("swim/*", "agent/core/*", "agent/features/*", "agent/storage/*", "agent/frontends/api/protocol/*",
           "agent/frontends/api/wire/*", "agent/platform/format/*encoder*", "cli/commands/watch/cursor.*")
INSTALLED = ("CMakeLists.txt", "systemd/*", "cli/completions.sh", "docs/CMakeLists.txt", "docs/install.cmake",
             "docs/*.[1578]", "daemon/toolchain/*")
# The units, the packaging, and the code that talks to systemd.
SERVICE = ("systemd/*", "daemon/lifecycle/*", "tests/systemd/*")
# The files of the demo and of the quick suites.
README_COMMANDS = ("daemon/demo.sh", "daemon/toolchain/*", "tests/run.sh",
                   *(f"tests/{folder}/*" for folder in ("compat", "e2e", "fuzz", "interop", "lint", "runner", "sim",
                                                        "support", "unit", "vectors")))


def bash(command: str) -> tuple[str, ...]:
    return ("bash", *shlex.split(command))


def build(name: str, summary: str, preset: str, targets: str, packages: tuple[str, ...],
          needs: tuple[str, ...] = ()) -> Step:
    return Step(name, summary, bash(f"tests/support/build.sh {preset} {targets}"), Load.BATCH, 30, needs=needs,
                packages=("build", *packages), is_setup=True, builds=preset)


def download(name: str, package: str) -> Step:
    return Step(name, f"unpack Debian's {package}", bash(f"tests/support/unpack.sh {package}"), Load.WAITING, 10,
                is_setup=True, online=True)


def agents(name: str, summary: str, command: str, limit_minutes: float, *, needs: tuple[str, ...] = (),
           packages: tuple[str, ...] = (), paths: tuple[str, ...] = ()) -> Step:
    """A suite of real agents, run by the harness in tests/interop."""
    return Step(name, summary, bash(command), Load.WAITING, limit_minutes, needs=("release", "serf", *needs),
                packages=("harness", *packages), counts_cases=True, pattern="part of a case's name", paths=paths)


def systemd(name: str, release: str, options: str, paths: tuple[str, ...]) -> Step:
    return Step(name, f"the package under a real systemd, in containers of {release}",
                bash(f"tests/systemd/run.sh {options}"), Load.WAITING, 20, needs=("release", "serf", "previous"),
                packages=("harness", "faults", "bootstrap", "deb", "systemd"), counts_cases=True, needs_root=True,
                online=True, paths=paths)


def catch2(name: str, summary: str, command: str, needs: str, *, load: Load = Load.BUSY,
           paths: tuple[str, ...] = ()) -> Step:
    return Step(name, summary, bash(f"tests/support/ctest.sh {command}"), load, 30, needs=(needs,),
                counts_cases=True, pattern="a program, or part of a case's name", paths=paths)


STEPS = (
    # These need no build, so they come first.
    Step("format", "clang-format", bash(".ci/format"), Load.BATCH, 5, packages=("format",)),
    Step("python", "flake8 and mypy on Python files", bash("tests/lint/scripts.sh python"), Load.BATCH, 5,
         packages=("git", "python")),
    Step("javascript", "ESLint on JavaScript files", bash("tests/lint/scripts.sh javascript"), Load.BATCH, 10,
         packages=("git",), online=True),

    download("serf", "serf"),
    build("quick", "build musterd, muster and the client library", "quick", "musterd muster muster_client_shared", ()),
    build("quick-tests", "build the tests", "quick", "all", ("unit",), needs=("quick",)),
    build("quick-storms", "build the simulator", "quick", "storms", ("unit",)),
    build("release", "build musterd and muster, fully optimised", "release", "musterd muster", ()),
    Step("previous", "build the released versions", bash("tests/upgrade/build.sh"), Load.BATCH, 45,
         packages=("build", "git"), is_setup=True),
    build("release-tests", "build the tests in the release build", "release", "all", ("unit",), needs=("release",)),
    build("release-storms", "build the simulator in the release build", "release", "storms", ("unit",)),
    build("dev", "build everything with ASan and UBSan", "dev", "all", ("unit", "clang")),
    build("dev-agent", "build musterd with ASan and UBSan", "dev", "musterd", ("unit", "clang")),
    Step("dev-changed", "build the changed libraries' tests with ASan and UBSan",
         bash("tests/support/asan_changed.sh build"), Load.BATCH, 30, packages=("build", "unit", "clang", "git"),
         is_setup=True),
    build("tsan-threaded", "build the threaded tests with TSan", "tsan", "threaded_tests", ("unit", "clang")),
    build("tsan-tests", "build everything with TSan", "tsan", "all", ("unit", "clang")),

    # Real processes.
    Step("compat", "the released versions' data and public surface", bash("tests/compat/run.sh"), Load.WAITING, 10,
         needs=("quick",), programs="quick", packages=("harness",), counts_cases=True, pattern="part of a case's name"),
    Step("compat-release", "the same, with the fully optimised programs", bash("tests/compat/run.sh"), Load.WAITING, 10,
         needs=("release",), packages=("harness",), counts_cases=True, pattern="part of a case's name"),
    Step("e2e-main", "the main end-to-end cases", bash("tests/support/main_cases.sh e2e"), Load.WAITING, 10,
         needs=("quick", "serf"), programs="quick", packages=("harness", "faults"), counts_cases=True),
    Step("interop-main", "the main cases with real Serf agents", bash("tests/support/main_cases.sh interop"),
         Load.WAITING, 10, needs=("quick", "serf"), programs="quick", packages=("harness",), counts_cases=True),
    agents("released", "the releases' own end-to-end tests, unedited", "tests/released/run.sh", 90,
           packages=("faults", "e2e", "git")),
    agents("e2e", "musterd end to end, with failing links and disks", "tests/e2e/run.sh", 30,
           packages=("faults", "e2e"), paths=(*PROGRAMS, *HARNESS, "tests/e2e/*", "docs/examples/*")),
    agents("e2e-main-asan", "the main end-to-end cases with ASan and UBSan",
           "tests/support/main_cases.sh e2e --sanitized", 15, needs=("dev-agent",), packages=("faults",),
           paths=("agent/controllers/*", "agent/runtime/*")),
    agents("interop", "clusters that include real Serf agents", "tests/interop/run.sh", 30, packages=("faults",),
           paths=(*PROTOCOL, "agent/frontends/api/*", "agent/controllers/*", "agent/platform/net/*",
                  "agent/runtime/*", "daemon/*serf*",
                  "tests/interop/*", "tests/vectors/*")),
    systemd("systemd", "this host's Debian release", "",
            (*SERVICE, "daemon/*", "docs/examples/locks/*", "docs/examples/vip/*", "docs/proxies.md")),
    systemd("systemd-13", "Debian 13", "--debian 13", SERVICE),
    Step("package", "the Debian package, installed in a bare Debian", bash("tests/package/run.sh"), Load.WAITING,
         20, needs=("release",), packages=("harness", "bootstrap", "deb", "package"), counts_cases=True,
         needs_root=True, online=True, builds="release",
         paths=(*INSTALLED, "tests/package/*", "tests/install/*", "tests/support/debian.sh")),
    agents("upgrade", "clusters that include the released versions", "tests/upgrade/run.sh", 15, needs=("previous",),
           packages=("faults",), paths=(*FORMATS, "tests/upgrade/*")),
    agents("page", "the web page in Chromium", "tests/page/run.sh", 15, packages=("faults", "page"),
           paths=("agent/frontends/http/*", *HARNESS, "tests/page/*")),
    download("prometheus", "prometheus"),
    agents("monitoring", "metrics, alerts and the dashboard with a real Prometheus", "tests/monitoring/run.sh", 10,
           needs=("prometheus",), packages=("monitoring",),
           paths=("agent/frontends/http/metrics*", "docs/monitoring/*", "docs/monitor.md", *HARNESS,
                  "tests/monitoring/*")),
    download("nginx", "nginx"),
    download("haproxy", "haproxy"),
    agents("services", "service discovery with real nginx, HAProxy, dig and Prometheus", "tests/services/run.sh", 10,
           needs=("nginx", "haproxy", "prometheus"), packages=("proxies", "services", "monitoring"),
           paths=("agent/*service*", "agent/*dns*", "agent/frontends/http/sse.*", "cli/commands/services/*", *HARNESS,
                  "tests/services/*")),
    *(Step(f"consul-{part}", f"install Consul's clients from {source}", bash(f"tests/consul/install.sh {part}"),
           Load.WAITING, 10, is_setup=True, online=True) for part, source in (("programs", "conda"), ("npm", "npm"))),
    agents("consul", "Consul's API with real Traefik, Vault, Nomad and other clients", "tests/consul/run.sh", 10,
           needs=("consul-programs", "consul-npm"), packages=("consul",),
           paths=("agent/frontends/consul/*", "agent/*service*", "agent/frontends/http/*.cpp", *HARNESS,
                  "agent/frontends/registry/*", "agent/controllers/registration*", "tests/consul/*")),
    download("wireguard-tools", "wireguard-tools"),
    download("wireguard-go", "wireguard-go"),
    Step("docs", "the commands in the README, the docs and the man pages", bash("tests/docs/run.sh"), Load.WAITING,
         15, needs=("quick", "release", "serf", "wireguard-tools", "wireguard-go"),
         packages=("harness", "faults", "docs"), counts_cases=True,
         needs_root=True, builds="quick", pattern="a page, or PAGE:LINE",
         paths=("README.md", "docs/*", "cli/*", "daemon/*", *HARNESS, "tests/docs/*")),
    Step("install", "cmake --install, also from a clone that is then deleted", bash("tests/install/run.sh"),
         Load.WAITING, 20, needs=("release",), packages=("git", "install"), counts_cases=True,
         paths=(*INSTALLED, "agent/client/*", "agent/frontends/http/page/*", "docs/examples/*", "tests/install/*")),
    Step("pip", "the Python client installs with pip", bash("tests/install/python.sh"), Load.WAITING, 5,
         packages=("build", "git", "pip"), counts_cases=True,
         paths=("agent/client/*", "CMakeLists.txt", "tests/install/python.sh")),

    Step("dist", "build the release files", bash("systemd/release/build.sh"), Load.BATCH, 45, needs=("release",),
         packages=("build", "deb", "pip", "image"), is_setup=True, online=True, builds="release"),
    agents("portable", "the static programs, also for arm64, and the container image", "tests/portable/run.sh", 10,
           needs=("dist",), packages=("faults", "image", "portable"),
           paths=("systemd/release/*", "agent/platform/os/static_nss.cpp", "tests/portable/*")),

    Step("latest-install", "install the newest compiler and libraries from conda", bash("tests/latest/run.sh install"),
         Load.WAITING, 15, packages=("build",), is_setup=True, online=True),
    Step("latest-build", "build with the newest compiler and libraries", bash("tests/latest/run.sh build"), Load.BATCH,
         45, needs=("latest-install",), is_setup=True),
    Step("latest-unit", "the unit tests with the newest compiler and libraries", bash("tests/latest/run.sh unit"),
         Load.BUSY, 30, needs=("latest-build",), packages=("unit",), counts_cases=True),
    Step("latest", "the same, and then the main cases", bash("tests/latest/run.sh cases"), Load.WAITING, 15,
         needs=("latest-unit", "serf"), packages=("harness", "faults"), counts_cases=True),

    # Unit tests and the simulator.
    catch2("unit", "unit tests, simulator scenarios and the fuzz corpus", "quick -LE lint", "quick-tests"),
    Step("lint", "the project's own rules: layers, purity, docs, scripts",
         bash("tests/support/ctest.sh quick -L lint"), Load.BUSY, 10, needs=("quick",),
         packages=("unit", "lint"), counts_cases=True, pattern="a lint's name"),
    Step("storms", "random fault schedules in the simulator", bash("tests/sim/run.sh"), Load.BATCH, 15,
         needs=("quick-storms",), counts_cases=True, pattern="a seed, or FIRST..LAST"),
    Step("storms-rest", "the seeds of storms-full that storms leaves out", bash("tests/sim/run.sh --rest"), Load.BATCH,
         15, needs=("quick-storms",), counts_cases=True),
    Step("storms-full", "1,200 storms in the release build", bash("tests/sim/run.sh --full"), Load.BATCH, 15,
         needs=("release-storms",), counts_cases=True),
    # Under a sanitizer, some scenarios need almost half of ctest's time limit with a core to themselves.
    catch2("asan", "the unit suite with ASan and UBSan", "dev -LE lint", "dev", load=Load.ALONE),
    Step("asan-changed", "the unit tests of the changed libraries, with ASan and UBSan",
         bash("tests/support/asan_changed.sh test"), Load.BUSY, 15, needs=("dev-changed",), counts_cases=True,
         paths=UNIT_TESTED),
    catch2("tsan", "the unit tests that start threads, with TSan", "tsan -L threaded", "tsan-threaded", paths=THREADED),
    Step("determinism", "a seed gives the same transcript in the release and sanitizer builds",
         bash("tests/sim/run.sh --compare-builds"), Load.BATCH, 10, needs=("release-storms", "dev"),
         counts_cases=True),
    Step("gate", "the simulator against the Lifeguard paper's figures", bash("tests/experiments/gate.sh"), Load.BATCH,
         10, needs=("release-storms",), counts_cases=True, builds="release",
         paths=("swim/*", "agent/sim/*", "tests/experiments/*")),

    Step("tidy", "clang-tidy on changed sources; each header compiled alone", bash(".ci/tidy"), Load.BATCH, 75,
         packages=("build", "unit", "clang", "tidy", "git"), counts_cases=True),

    # Only under --deep.
    agents("e2e-long", "the long forms of the e2e cases", "tests/e2e/run.sh --long --except works_without_end", 45,
           packages=("faults", "e2e")),
    agents("interop-long", "the long forms of the interop cases", "tests/interop/run.sh --long", 60,
           packages=("faults",)),
    agents("e2e-asan", "the e2e cases with ASan and UBSan", "tests/e2e/run.sh --sanitized", 45, needs=("dev",),
           packages=("faults", "e2e")),
    Step("soak", "an agent's memory under load for half an hour", bash("tests/e2e/run.sh --long works_without_end"),
         Load.WAITING, 45, needs=("release", "serf"), packages=("harness",), counts_cases=True),
    Step("storms-deep", "12,000 storms, and 2,000 of each election storm", bash("tests/sim/run.sh --deep"), Load.BATCH,
         90, needs=("release-tests",), counts_cases=True),
    catch2("tsan-all", "the whole unit suite with TSan", "tsan -LE lint", "tsan-tests", load=Load.ALONE),
    Step("mutants", "every planted fault must fail a test", bash("tests/mutants/run.sh --jobs 2"), Load.BATCH, 40,
         needs=("release-tests",), packages=("build", "unit", "git"), builds="release"),
    Step("fuzz", "libFuzzer on every target, for 20 minutes in all", bash("tests/fuzz/run.sh 1200"), Load.BUSY, 60,
         packages=("build", "unit", "clang"), counts_cases=True),
    Step("tidy-all", "clang-tidy on every source", bash(".ci/tidy --all"), Load.BATCH, 240,
         packages=("build", "unit", "clang", "tidy", "git"), counts_cases=True),

    # Last, because they wait until nothing else runs.
    Step("unprivileged", "the README's commands as nobody; in --full, also like in Docker",
         bash("tests/support/unprivileged.sh"),
         Load.ALONE, 30, needs=("quick-tests", "serf"), packages=("demo", "harness", "faults", "lint"),
         counts_cases=True, needs_root=True, pattern="demo, or a quick suite", paths=README_COMMANDS),
    download("etcd", "etcd-server"),
    Step("bench", "memory, leave time and CLI time as ratios to Serf",
         bash("tests/bench/run.sh --short idle leave members-process"), Load.ALONE, 10,
         needs=("release", "serf", "etcd"), packages=("unit", "harness", "faults", "grpc", "load"),
         counts_cases=True, needs_root=True, paths=("tests/bench/*",)),
)

QUICK = ("compat", "e2e-main", "interop-main", "unit", "lint", "storms")
STYLE = ("format", "python", "javascript")
# --changed runs these after any change.
EVERY_CHANGE = ("storms-rest", "tidy")
# `compat-release`, `e2e`, `interop`, `asan` and `storms-full` include all cases of their quick counterparts.
FULL = ("compat-release", "e2e", "interop", "systemd", "systemd-13", "package", "upgrade", "page", "monitoring",
        "services", "docs", "install", "pip", "lint", "storms-full", "asan", "tsan", "determinism", "gate", "portable",
        "consul", "bench", "released", "e2e-main-asan", "unprivileged", "latest-unit", "latest", *STYLE)
DEEP = (*FULL, "e2e-long", "interop-long", "e2e-asan", "soak", "storms-deep", "tsan-all", "mutants",
        "fuzz", "tidy-all")


def extended() -> list[Step]:
    """Returns the table of --full and --deep, in which `unprivileged` has a part that is too slow for CI."""
    steps = {step.name: step for step in STEPS}
    suite = steps["unprivileged"]
    steps[suite.name] = dataclasses.replace(suite, command=(*suite.command, "--full"), limit_minutes=90, online=True,
                                            packages=(*suite.packages, "bootstrap"))
    return list(steps.values())


def is_test_program(name: str) -> bool:
    lists = (ROOT / "tests").rglob("CMakeLists.txt")
    return any(name in re.findall(r"muster_test\((\w+)", file.read_text()) for file in lists)


def narrowed(name: str, pattern: str) -> list[Step]:
    """Returns the table in which the suite `name` runs only the cases that match, and builds only what they need."""
    steps = {step.name: step for step in STEPS}
    suite = dataclasses.replace(steps[name], command=(*steps[name].command, pattern))
    if name == "unit" and is_test_program(pattern):
        steps["quick-tests"] = build("quick-tests", f"build {pattern}", "quick", pattern, ("unit",))
    elif name in ("e2e", "interop"):
        suite = dataclasses.replace(suite, needs=("quick", "serf"), programs="quick")
    return list((steps | {name: suite}).values())

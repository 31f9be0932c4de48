"""What the runner needs from the machine: a clean environment, privileges and packages."""
import os
import re
import shutil
import subprocess
from collections.abc import Iterable, Mapping

from .step import ROOT, Step

SYSTEM_PATH = "/usr/sbin:/usr/bin:/sbin:/bin"
# Debian's versions of these are too old, so the user's come first.
TOOLCHAIN = ("g++", "cmake", "node")
NOT_OFFERED = 3  # an exit code of install_packages
# Variables that every step inherits. All others are dropped, so that a user's MUSTERD, CXXFLAGS or
# PYTHONPATH cannot change what is tested.
INHERITED = re.compile(r"HOME|CCACHE_DIR|XDG_CACHE_HOME|MUSTER_BASE|CMAKE_BUILD_PARALLEL_LEVEL")
# Variables that only steps that download inherit. A proxy would break requests to loopback.
INHERITED_ONLINE = re.compile(
    r"(https?|no)_proxy|npm_config_\w+|NODE_EXTRA_CA_CERTS|SSL_CERT_(FILE|DIR)|MUSTER_MIRROR", re.IGNORECASE)


def search_path(user_path: str) -> str:
    """Returns the PATH of the steps. It prefers the system's programs, because Debian's Python has our modules."""
    folders = [os.path.dirname(program) for name in TOOLCHAIN if (program := shutil.which(name, path=user_path))]
    system = SYSTEM_PATH.split(":")
    own = [folder for folder in folders if folder not in system]
    return ":".join(dict.fromkeys(filter(None, [*own, *system, *user_path.split(":")])))


def environment(step: Step, user: Mapping[str, str]) -> dict[str, str]:
    """Returns the environment in which `step` runs, given the user's."""
    kept = {name: value for name, value in user.items()
            if INHERITED.fullmatch(name) or (step.online and INHERITED_ONLINE.fullmatch(name))}
    if step.programs:
        build = ROOT / "build" / step.programs
        kept |= {"MUSTERD": str(build / "daemon/musterd"), "MUSTER": str(build / "cli/muster")}
    return kept | {"PATH": search_path(user.get("PATH", "")), "LANG": "C.UTF-8", "PYTHONUNBUFFERED": "1"}


def can_make_namespaces() -> bool:
    """Returns whether the runner is root and may create namespaces, which some containers forbid."""
    if os.geteuid() != 0:
        return False
    # The runner brings up each namespace's loopback, which needs `ip` and a further capability.
    return subprocess.run("unshare --net --mount ip link set lo up", shell=True, env={"PATH": SYSTEM_PATH},
                          capture_output=True).returncode == 0


def _packages_command(function: str, arguments: Iterable[str]) -> list[str]:
    return ["bash", "-c", f'source tests/support/packages.sh && {function} "$@"', "bash", *arguments]


def can_install_packages() -> bool:
    command = _packages_command("can_install_packages", [])
    return subprocess.run(command, cwd=ROOT, stdout=subprocess.DEVNULL).returncode == 0


def install_packages(sets: Iterable[str]) -> bool:
    """Installs what is missing of these package sets. Prints progress and errors.

    It also succeeds if the distribution lacks some of the packages.
    """
    return subprocess.run(_packages_command("install_packages", sets), cwd=ROOT).returncode in (0, NOT_OFFERED)


def missing_packages(sets: Iterable[str]) -> list[str]:
    command = _packages_command("missing_packages", sets)
    return subprocess.run(command, cwd=ROOT, stdout=subprocess.PIPE, text=True, check=True).stdout.split()


def how_to_install(packages: Iterable[str]) -> str:
    command = _packages_command("how_to_install", packages)
    done = subprocess.run(command, cwd=ROOT, stdout=subprocess.PIPE, text=True, check=True)
    return "; ".join(done.stdout.splitlines())

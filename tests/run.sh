#!/bin/bash
# Installs missing packages, builds muster and runs tests. docs/contributing.md describes the suites.
#
#   bash tests/run.sh                    the quick suites
#   bash tests/run.sh --style            the formatter and the linters that need no build
#   bash tests/run.sh --full             every suite once, with sanitizers
#   bash tests/run.sh --deep             also long fuzzing, planted faults, the soak test and many seeds
#   bash tests/run.sh SUITE [PATTERN]    one suite, or its cases that match PATTERN
#   bash tests/run.sh --list             the suites
set -u
cd "$(dirname "$0")/.." || exit 1
source tests/support/packages.sh
# A user who must install Python by hand gets the quick suites' packages in the same command.
sets=(runner)
[ "$(package_manager)" = apt ] || has_package python3 || sets+=(build unit lint harness faults)
check_toolchain && install_packages "${sets[@]}" || exit 1
check_version python3 "$(/usr/bin/python3 --version | cut -d ' ' -f 2)" "this system has" || exit 1
# Debian's Python sees the modules that Debian's packages install. -I ignores the user's settings.
exec /usr/bin/python3 -I -B -c '
import sys
sys.path.insert(0, "tests")
from runner.cli import main
sys.exit(main(sys.argv[1:]))' "$@"

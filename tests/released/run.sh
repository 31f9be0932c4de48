#!/usr/bin/env bash
# Runs the end-to-end tests of the releases, unedited, against the current programs.
#
#     tests/released/run.sh [PATTERN...] [--release VERSION] [--list] [--jobs N] [--keep]
#
# MUSTERD and MUSTER name the programs, which are those of build/release by default. The cases of the C++ client
# link to the library in MUSTER's build folder. differences.toml lists the accepted failures.
#
# Exits with 77 (skipped) without the releases' git history.
set -euo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
# Each release's own run.sh replaces this path with that of its harness.
export PYTHONPATH="$here/../interop" PYTHONDONTWRITEBYTECODE=1
exec python3 "$here/suite.py" "$@"

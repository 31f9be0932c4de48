#!/usr/bin/env bash
# Tests mixed clusters of muster and Debian's serf, on loopback addresses.
#
#     tests/interop/run.sh [PATTERN...] [--long] [--serf-only] [--list] [--jobs N] [--keep]
#
# CHURN_SECONDS sets how long the "after churn ..." cases generate churn (default 60, or 300 with --long).
# The programs are build/release/daemon/musterd and build/release/cli/muster, or MUSTERD and MUSTER. Serf's package is
# unpacked into build/serf. `bash tests/run.sh interop` also builds the programs and installs missing packages.
set -euo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
SERF=${SERF:-$("$here/../support/unpack.sh" serf)/serf}
export SERF PYTHONPATH="$here" PYTHONDONTWRITEBYTECODE=1
exec python3 -m harness --folder "$here" "$@"

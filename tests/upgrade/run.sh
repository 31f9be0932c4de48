#!/usr/bin/env bash
# Tests the released versions and the current one in one cluster, and on each other's data directories.
#
#     tests/upgrade/run.sh [PATTERN...] [--list] [--jobs N] [--keep]
#
# The harness and its options are those of tests/interop.
set -euo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
PREVIOUS=$(bash "$here/build.sh")
SERF=${SERF:-$("$here/../support/unpack.sh" serf)/serf}
export SERF PREVIOUS PYTHONPATH="$here/../interop:$here/../e2e" PYTHONDONTWRITEBYTECODE=1
exec python3 -m harness --folder "$here" "$@"

#!/usr/bin/env bash
# Tests the release files that systemd/release/build.sh has put in build/dist.
#
#     tests/portable/run.sh [PATTERN...] [--times N] [--list] [--jobs N] [--keep]
#
# The harness and the options are those of tests/interop.
set -euo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
SERF=${SERF:-$("$here/../support/unpack.sh" serf)/serf}
export SERF PYTHONPATH="$here/../interop" PYTHONDONTWRITEBYTECODE=1
exec python3 -m harness --folder "$here" "$@"

#!/usr/bin/env bash
# Tests the musterd process end to end, both standalone and in network namespaces with faulty links (needs root).
#
#     tests/e2e/run.sh [PATTERN...] [--long] [--times N] [--sanitized] [--list] [--jobs N] [--keep]
#
# Uses the same harness, programs and options as tests/interop.
set -euo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
SERF=${SERF:-$("$here/../support/unpack.sh" serf)/serf}
export SERF PYTHONPATH="$here/../interop" PYTHONDONTWRITEBYTECODE=1
exec python3 -m harness --folder "$here" "$@"

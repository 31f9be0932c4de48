#!/usr/bin/env bash
# musterd as a process: on hosts that are network namespaces with failing links (needs root), and alone on one machine.
#
#     tests/e2e/run.sh [PATTERN...] [--long] [--times N] [--sanitized] [--list] [--jobs N] [--keep]
#
# The harness is that of tests/interop; so are the programs and the options.
set -euo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
SERF=${SERF:-$("$here/../support/unpack.sh" serf)/serf}
export SERF PYTHONPATH="$here/../interop" PYTHONDONTWRITEBYTECODE=1
exec python3 -m harness --folder "$here" "$@"

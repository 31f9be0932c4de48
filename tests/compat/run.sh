#!/usr/bin/env bash
# Checks the current build against fixtures recorded from the released versions. Needs no old build and no root.
#
#     tests/compat/run.sh [PATTERN...] [--times N] [--sanitized] [--list] [--jobs N] [--keep]
#
# Uses the harness in tests/interop and accepts its options.
set -euo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
# The harness requires $SERF to be executable, but no case here runs Serf.
SERF=$(type -P false)
export SERF PYTHONPATH="$here/../interop" PYTHONDONTWRITEBYTECODE=1
exec python3 -m harness --folder "$here" "$@"

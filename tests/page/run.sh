#!/usr/bin/env bash
# The page, in a real browser without a screen: Chromium, driven by Selenium.
#
#     tests/page/run.sh [PATTERN...] [--list] [--jobs N] [--keep]
#
# The harness is that of tests/interop; so are the programs and the options.
set -euo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
SERF=${SERF:-$("$here/../support/unpack.sh" serf)/serf}
export SERF PYTHONPATH="$here/../interop" PYTHONDONTWRITEBYTECODE=1 JOBS=${JOBS:-2}
# Debian's Python: the one that Debian's Selenium is for.
PATH=/usr/bin:$PATH
exec python3 -m harness --folder "$here" "$@"

#!/usr/bin/env bash
# Tests the web page in headless Chromium, driven by Selenium.
#
#     tests/page/run.sh [PATTERN...] [--list] [--jobs N] [--keep]
#
# Uses the same harness, programs and options as tests/interop.
set -euo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
SERF=${SERF:-$("$here/../support/unpack.sh" serf)/serf}
export SERF PYTHONPATH="$here/../interop" PYTHONDONTWRITEBYTECODE=1 JOBS=${JOBS:-2}
# Use Debian's Python, because Debian's Selenium package is installed for it.
PATH=/usr/bin:$PATH
exec python3 -m harness --folder "$here" "$@"

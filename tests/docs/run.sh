#!/usr/bin/env bash
# Runs the commands in README.md, the Markdown pages in docs/ (except docs/protocol/) and the man pages' EXAMPLES.
#
#     tests/docs/run.sh [PATTERN...] [--list] [--jobs N] [--exceptions]
#
# PATTERN selects the scenes whose name (such as `docs/hooks.md:12`) contains it. --exceptions prints the commands that
# are not run, and why. The last line is `N passed, N failed`, followed by `, N skipped` if scenes cannot run on this
# machine. tests/docs/README.md describes how to annotate commands. Uses the programs in build/release, or MUSTERD
# and MUSTER. Needs root to create the test hosts.
set -euo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
# The README runs the demo, whose first build would exceed a command's time limit.
bash "$here/../support/build.sh" quick musterd muster >/dev/null
SERF=${SERF:-$("$here/../support/unpack.sh" serf)/serf}
export SERF PYTHONPATH="$here:$here/../interop" PYTHONDONTWRITEBYTECODE=1
exec python3 "$here/scenes.py" "$@"

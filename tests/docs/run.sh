#!/usr/bin/env bash
# Runs the commands in README.md, the Markdown pages in docs/ (except docs/protocol/) and the man pages' EXAMPLES.
#
#     tests/docs/run.sh [PATTERN...] [--list] [--jobs N] [--exceptions]
#
# PATTERN selects the scenes whose name (such as `docs/hooks.md:12`) contains it. --exceptions prints the commands that
# are not run, and why. The last line is `N passed, N failed`, followed by `, N skipped` if scenes cannot run on this
# machine. tests/docs/README.md describes how to annotate commands. Uses the programs in build/release. Needs root to
# create the test hosts.
set -euo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
# Build first, because the README's demo also runs the build. A host that copied a program while it was being linked
# would get a file that is not yet executable.
bash "$here/../support/build.sh" release musterd muster >/dev/null
SERF=${SERF:-$("$here/../support/unpack.sh" serf)/serf}
export SERF PYTHONPATH="$here:$here/../interop" PYTHONDONTWRITEBYTECODE=1
exec python3 "$here/scenes.py" "$@"

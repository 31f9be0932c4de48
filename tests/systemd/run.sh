#!/usr/bin/env bash
# Tests the package under real systemd, in Debian containers that systemd-nspawn boots on a bridge. Needs root, a
# built tree and a Debian mirror (MUSTER_MIRROR, or else the one that this host's apt uses).
#
#     tests/systemd/run.sh [--debian 12|13] [--build build/release] [--one-host | --only TEXT] [--keep]
#
# --debian chooses the containers' release, which is this host's by default. A package that was built on 13 needs 13.
# --one-host runs only the tour of one host.
# --only installs the package, and runs the cases whose name contains TEXT. Most cases need the earlier ones, but
# those whose name begins with a subject, such as "credentials:", do not.
# --keep leaves the containers' root directories in build/systemd for inspection. The last line is `N passed, N failed`.
# The tests run in their own namespaces, so their processes and network are removed however the script exits.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."
SERF=${SERF:-$(tests/support/unpack.sh serf)/serf}
tests/support/unpack.sh nginx >/dev/null
export SERF PYTHONDONTWRITEBYTECODE=1 LC_ALL=C
python3 -u tests/systemd/cases.py --prepare "$@"
exec unshare --net --mount --pid --fork --kill-child --mount-proc \
    python3 -u tests/systemd/cases.py "$@"

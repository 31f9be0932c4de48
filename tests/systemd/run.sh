#!/usr/bin/env bash
# The package under a real systemd: three Debian containers on a bridge, booted by systemd-nspawn. Needs root, a
# built tree and a Debian mirror (the one of this host's apt, or MUSTER_MIRROR).
#
#     tests/systemd/run.sh [--build build/release] [--keep]
#
# --keep leaves the machines' roots in build/systemd for a look. The last line is `N passed, N failed`.
# Everything runs in namespaces of its own: when this ends, however it ends, its processes and its
# network are gone with it.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."
export PYTHONDONTWRITEBYTECODE=1 LC_ALL=C
python3 -u tests/systemd/cases.py --prepare "$@"
exec unshare --net --mount --pid --fork --kill-child --mount-proc \
    python3 -u tests/systemd/cases.py "$@"

#!/usr/bin/env bash
# Consul's discovery API with its real clients, and beside a real Consul.
#
#     tests/consul/run.sh [PATTERN...] [--times N] [--list] [--jobs N] [--keep]
#
# The harness, the programs and the options are those of tests/interop. install.sh puts the clients
# into build/. A case is skipped if its client cannot be installed.
set -euo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
CONSUL_PROGRAMS=$("$here/install.sh" programs)
NODE_PATH=$("$here/install.sh" npm)
SERF=${SERF:-$("$here/../support/unpack.sh" serf)/serf}
export CONSUL_PROGRAMS NODE_PATH SERF PYTHONDONTWRITEBYTECODE=1 PYTHONPATH="$here:$here/../interop"
exec python3 -m harness --folder "$here" "$@"

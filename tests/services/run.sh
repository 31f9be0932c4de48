#!/usr/bin/env bash
# Service discovery with its real consumers from Debian: nginx, HAProxy, dig and Prometheus.
#
#     tests/services/run.sh [PATTERN...] [--times N] [--list] [--jobs N] [--keep]
#
# The harness, the programs and the options are those of tests/interop. The servers are unpacked into build/.
# Cases can import tests/monitoring/prometheus.py.
set -euo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
NGINX=${NGINX:-$("$here/../support/unpack.sh" nginx)/nginx}
HAPROXY=${HAPROXY:-$("$here/../support/unpack.sh" haproxy)/haproxy}
PROMETHEUS=${PROMETHEUS:-$("$here/../support/unpack.sh" prometheus)}
SERF=${SERF:-$("$here/../support/unpack.sh" serf)/serf}
export NGINX HAPROXY PROMETHEUS SERF PYTHONPATH="$here/../interop:$here/../monitoring" PYTHONDONTWRITEBYTECODE=1
exec python3 -m harness --folder "$here" "$@"

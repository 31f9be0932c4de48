#!/usr/bin/env bash
# Tests the metrics, alert rules and dashboard in docs/monitoring with Debian's prometheus and promtool.
#
#     tests/monitoring/run.sh [PATTERN...] [--list] [--jobs N] [--keep]
#
# Uses the same harness, programs and options as tests/interop. The Prometheus package is unpacked into
# build/prometheus.
set -euo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
PROMETHEUS=${PROMETHEUS:-$("$here/../support/unpack.sh" prometheus)}
SERF=${SERF:-$("$here/../support/unpack.sh" serf)/serf}
export PROMETHEUS SERF PYTHONPATH="$here/../interop" PYTHONDONTWRITEBYTECODE=1
exec python3 -m harness --folder "$here" "$@"

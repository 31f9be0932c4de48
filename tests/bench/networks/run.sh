#!/usr/bin/env bash
# run.sh [--seconds N] [--only-muster] [--json FILE] [--logs FOLDER] [--list] [NETWORK...]:
# Compares musterd with Serf and etcd on slow and partly broken networks (tests/bench/results.md).
#
# Requires root and TUN. Builds the release programs unless MUSTERD and MUSTER name others. Exits with 1 if a target is
# missed, a trial cannot be completed, or the machine was too busy.
set -euo pipefail
root=$(cd "$(dirname "${BASH_SOURCE[0]}")/../../.." && pwd)
source "$root/tests/bench/prepare_trials.sh"
prepare_trials networks "$@"
ETCD=${ETCD:-$("$root/tests/support/unpack.sh" etcd-server)/etcd}
ETCDCTL=${ETCDCTL:-$("$root/tests/support/unpack.sh" etcd-client)/etcdctl}
export ETCD ETCDCTL
exec python3 -m networks "$@"

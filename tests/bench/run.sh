#!/usr/bin/env bash
# run.sh [--short] [--mixed] [--rounds N] [--json FILE] [--plot FILE] [--markdown FILE] [--list] [EXPERIMENT...]:
# musterd beside Debian's serf and etcd, on this machine, at the same settings, in turn, or at once where both mostly wait.
# Services are also compared with Consul, if `consul` is on PATH or $CONSUL names it.
# Prints a table: medians with their spread, and ours as a ratio of theirs.
#
# In namespaces of its own (needs root): what is counted there is the agents' own, and they end with it. Absolute figures say something
# of this machine only; ratios of one run hold elsewhere too. --short: a small form of each, whose status is 1 only if a
# ratio is far from its bound; without it every bound counts, and a turn during which the host of a virtual machine took more
# than a tenth of its processors away is taken again, four times at most; then its rows are void.
set -euo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
cd "$here/../.."
if [[ " $* " =~ " --list " || " $* " =~ " --help " || " $* " =~ " -h " ]]; then
    PYTHONDONTWRITEBYTECODE=1 PYTHONPATH="$here:$here/../interop" exec python3 -m compare "$@"
fi
source tests/support/packages.sh
install_packages build unit runner harness faults grpc
if [ "$(id -u)" != 0 ]; then
    echo "this needs root, for a network of its own: sudo bash tests/bench/run.sh" >&2
    exit 2
fi
SERF=${SERF:-$(tests/support/unpack.sh serf)/serf}
ETCD=${ETCD:-$(tests/support/unpack.sh etcd-server)/etcd}
targets=(round_trips)
[ -n "${MUSTERD:-}" ] || targets+=(musterd muster)
{ cmake --preset release && cmake --build --preset release --target "${targets[@]}"; } >&2
export SERF ETCD PYTHONDONTWRITEBYTECODE=1 PYTHONPATH="$here:$here/../interop"
exec unshare --net --pid --fork --kill-child --mount-proc sh -c 'ip link set lo up && exec python3 -m compare "$@"' sh "$@"

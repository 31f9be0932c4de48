#!/usr/bin/env bash
# run.sh [--short] [--mixed] [--rounds N] [--json FILE] [--plot FILE] [--markdown FILE] [--list] [EXPERIMENT...]:
# Benchmarks musterd against Debian's serf and etcd on this machine, with the same settings. The programs run one
# after the other, or concurrently in experiments that are mostly idle.
# Services are also compared with Consul, if `consul` is on PATH or $CONSUL names it.
# Prints a table of medians with their ranges, and the ratio of musterd's result to the other program's.
#
# Requires root. Runs in its own network and PID namespaces, so the counters cover only the agents, and the agents
# exit with the script. Absolute figures apply only to this machine. Ratios from one run also apply elsewhere.
#
# By default, the script exits with 1 if any bound is missed. If CPU steal time exceeds 10% during a measurement, the
# measurement is retried up to four times. Single-round and concurrent experiments are not retried. If steal time is
# still too high, the affected rows are marked void, and those with a bound count as failed.
#
# --short runs a small version of each experiment. It exits with 1 only if a figure marked as steady exceeds an
# absolute bound, or misses a ratio bound by more than a factor of 3.
set -euo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
cd "$here/../.."
if [[ " $* " =~ " --list " || " $* " =~ " --help " || " $* " =~ " -h " ]]; then
    PYTHONDONTWRITEBYTECODE=1 PYTHONPATH="$here:$here/../interop" exec python3 -m compare "$@"
fi
source tests/support/packages.sh
install_packages build unit runner harness faults grpc load
if [ "$(id -u)" != 0 ]; then
    echo "this needs root, for a network of its own: sudo bash tests/bench/run.sh" >&2
    exit 2
fi
SERF=${SERF:-$(tests/support/unpack.sh serf)/serf}
ETCD=${ETCD:-$(tests/support/unpack.sh etcd-server)/etcd}
targets=(round_trips)
[ -n "${MUSTERD:-}" ] || targets+=(musterd muster)
{ cmake --preset release &&
    cmake --build --preset release --parallel "$(bash daemon/toolchain/jobs.sh)" --target "${targets[@]}"; } >&2
export SERF ETCD PYTHONDONTWRITEBYTECODE=1 PYTHONPATH="$here:$here/../interop"
exec unshare --net --pid --fork --kill-child --mount-proc sh -c 'ip link set lo up && exec python3 -m compare "$@"' sh "$@"

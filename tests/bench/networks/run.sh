#!/usr/bin/env bash
# run.sh [--seconds N] [--only-muster] [--json FILE] [--logs FOLDER] [--list] [NETWORK...]:
# Compares musterd with Serf and etcd on slow and partly broken networks (docs/benchmarks.md).
#
# Requires root and TUN. Builds the release programs unless MUSTERD and MUSTER name others. Exits with 1 if a target is
# missed, a trial cannot be completed, or the machine was too busy.
set -euo pipefail
root=$(cd "$(dirname "${BASH_SOURCE[0]}")/../../.." && pwd)
export PYTHONDONTWRITEBYTECODE=1 PYTHONPATH="$root/tests/bench:$root/tests/interop"
if [[ " $* " =~ " --list " || " $* " =~ " --help " || " $* " =~ " -h " ]]; then
    exec python3 -m networks "$@"
fi
if [ "$(id -u)" != 0 ]; then
    echo "this needs root, for network namespaces: sudo bash tests/bench/networks/run.sh" >&2
    exit 2
fi
source "$root/tests/support/packages.sh"
install_packages runner harness faults
if [ -z "${MUSTERD:-}" ] || [ -z "${MUSTER:-}" ]; then
    install_packages build unit
    (cd "$root" && cmake --preset release && cmake --build --preset release --target musterd muster) >&2
fi
MUSTERD=$(realpath -e "${MUSTERD:-$root/build/release/daemon/musterd}")
MUSTER=$(realpath -e "${MUSTER:-$root/build/release/cli/muster}")
SERF=${SERF:-$("$root/tests/support/unpack.sh" serf)/serf}
NGINX=${NGINX:-$("$root/tests/support/unpack.sh" nginx)/nginx}
ETCD=${ETCD:-$("$root/tests/support/unpack.sh" etcd-server)/etcd}
ETCDCTL=${ETCDCTL:-$("$root/tests/support/unpack.sh" etcd-client)/etcdctl}
export MUSTERD MUSTER SERF NGINX ETCD ETCDCTL
exec python3 -m networks "$@"

#!/bin/bash
# unprivileged.sh [PATTERN]: runs the tests in tests/unit as the user nobody. Needs root.
# The mounts that give that user access are private, so nothing changes for other processes.
set -euo pipefail
cd -P "$(dirname "$0")/../.."

run() {
    local as_nobody=(setpriv --reuid=nobody --regid=nogroup --clear-groups) folder=$PWD closed=
    # The checkout may be under a folder such as /root. Replace that with one that holds only the checkout.
    while folder=$(dirname "$folder") && [ "$folder" != / ]; do
        "${as_nobody[@]}" test -x "$folder" || closed=$folder
    done
    if [ -n "$closed" ]; then
        mount -t tmpfs -o mode=755 tmpfs "$closed"
        mkdir -p "$PWD"
        mount --no-canonicalize --rbind . "$PWD"
        cd "$PWD"
    fi
    if ! "${as_nobody[@]}" test -r "$PWD/tests/support/ctest.sh"; then
        echo "the user nobody cannot read the checkout; run: chmod -R o+rX $PWD"
        exit 77
    fi
    mkdir -p build/quick/Testing
    mount -t tmpfs tmpfs build/quick/Testing  # for ctest's logs
    exec "${as_nobody[@]}" env HOME=/nonexistent bash tests/support/ctest.sh quick -L ^unit- "$@"
}

exec unshare --mount --propagation private bash -euc "$(declare -f run); run \"\$@\"" bash "$@"

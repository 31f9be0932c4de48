#!/bin/bash
# unprivileged.sh [demo|SUITE|--full]: runs the README's two commands, the demo and the quick suites, as
# the user nobody. Needs root. With --full, root then runs them in a bare Debian 13 with Docker's
# restrictions, which needs a Debian mirror and builds everything again.
#
# That user gets a copy of the quick build, so that it compiles nothing. The mounts that give it access
# are private, so nothing changes for other processes.
set -euo pipefail
cd -P "$(dirname "$0")/../.."

as_nobody() { setpriv --reuid=nobody --regid=nogroup --clear-groups "$@"; }

# The checkout may be under a folder such as /root. Replaces that with one that holds only the checkout.
open_checkout() {
    local folder=$PWD closed=
    while folder=$(dirname "$folder") && [ "$folder" != / ]; do
        as_nobody test -x "$folder" || closed=$folder
    done
    if [ -n "$closed" ]; then
        mount -t tmpfs -o mode=755 tmpfs "$closed"
        mkdir -p "$PWD"
        mount --no-canonicalize --rbind . "$PWD"
        cd "$PWD"
    fi
    if ! as_nobody test -r "$PWD/tests/run.sh"; then
        echo "the user nobody cannot read the checkout; run: chmod -R o+rX $PWD"
        exit 77
    fi
}

# run HOME [demo|SUITE]
run() {
    local home=$1 part=${2:-} command=(env -i "HOME=$1" "PATH=/usr/local/bin:/usr/bin:/bin" LANG=C.UTF-8 bash)
    open_checkout
    mount --bind "$home/build" build
    if [ -z "$part" ] || [ "$part" = demo ]; then
        as_nobody "${command[@]}" daemon/demo.sh
    fi
    if [ "$part" = demo ]; then
        echo "1 passed, 0 failed"
        return
    fi
    as_nobody "${command[@]}" tests/run.sh ${part:+"$part"} | tee "$home/log"
    # Single cases may need root, but a whole suite must not.
    if grep -qE '^[a-z0-9-]+ +skipped ' "$home/log"; then
        echo "FAILED: a quick suite was skipped"
        return 1
    fi
}

if [ "${1:-}" = --full ]; then
    log=$(mktemp)
    trap 'rm -f "$log"' EXIT
    passed=0 failed=0 skipped=0 status=0
    # part COMMAND...: runs the command, and adds the counts of its last line to the totals.
    part() {
        "$@" | tee "$log" || if [ "$?" = 77 ]; then skipped=$((skipped + 1)); else status=1; fi
        [[ $(tail -n 1 "$log") =~ ^([0-9]+)\ passed,\ ([0-9]+)\ failed(,\ ([0-9]+)\ skipped)?$ ]] || return 0
        passed=$((passed + BASH_REMATCH[1])) failed=$((failed + BASH_REMATCH[2])) skipped=$((skipped + BASH_REMATCH[4]))
    }
    part unshare --net sh -c 'ip link set lo up && exec bash tests/support/unprivileged.sh'
    part bash tests/install/bare_debian.sh 13 --like-docker
    echo "$passed passed, $failed failed, $skipped skipped"
    exit "$status"
fi

home=$(mktemp -d /var/tmp/muster-unprivileged.XXXXXX)
trap 'rm -rf "$home"' EXIT
mkdir "$home/build"
cp -a build/quick build/serf "$home/build"
printf '[safe]\ndirectory = *\n' >"$home/.gitconfig"  # the checkout belongs to another user
chown -R nobody:nogroup "$home"
unshare --mount --propagation private \
    bash -euo pipefail -c "$(declare -f as_nobody open_checkout run); run \"\$@\"" bash "$home" "$@"

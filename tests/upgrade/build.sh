#!/usr/bin/env bash
# Builds the supported releases of releases.txt that are not built yet, and prints the folder of each
# one's programs. The programs are cached, for all clones, in ~/.cache/muster/releases.
#
# Exits with 77 (skipped) if this clone lacks such a commit.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

# CI may run as a user who does not own the clone.
git() { command git -c safe.directory='*' "$@"; }

# copy_programs FOLDER PROGRAM...: a concurrent or interrupted run never leaves half a program.
copy_programs() {
    local program
    mkdir -p "$1" || return
    for program in "${@:2}"; do
        cp "$program" "$1/partial.$$" && mv "$1/partial.$$" "$1/${program##*/}" || return
    done
}

has_programs() { [[ -x $1/musterd && -x $1/muster ]]; }

build_release() {
    local commit=$1 programs=$2 source=$2.source
    if ! git cat-file -e "$commit^{commit}" 2>/dev/null; then
        echo "this clone lacks the released commit ${commit:0:7}; run: git fetch --unshallow" >&2
        exit 77
    fi
    rm -rf "$source"
    mkdir -p "$source"
    git archive "$commit" | tar -x -C "$source"
    # These tests check behaviour, so a release gets its fastest build.
    local build=$source/build/quick
    cmake -S "$source" --preset quick -DMUSTER_TESTS=OFF >&2
    cmake --build "$build" --parallel "$(bash daemon/toolchain/jobs.sh quick)" --target musterd muster >&2
    copy_programs "$programs" "$build/daemon/musterd" "$build/cli/muster"
    rm -rf "$source"
}

commits=$(python3 -B tests/interop/harness/release_list.py)
for commit in $commits; do
    programs=$PWD/build/previous/$commit
    cache=${XDG_CACHE_HOME:-$HOME/.cache}/muster/releases/$commit-$(uname -m)
    if ! has_programs "$programs"; then
        if has_programs "$cache"; then
            copy_programs "$programs" "$cache"/{musterd,muster}
        else
            build_release "$commit" "$programs"
            copy_programs "$cache" "$programs"/{musterd,muster} || echo "cannot cache the programs in $cache" >&2
        fi
    fi
    echo "$programs"
done

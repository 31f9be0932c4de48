#!/usr/bin/env bash
# Builds the released versions that are not built yet, and prints the folder of each one's programs.
# releases.txt beside this script lists their commits, oldest first. The programs are cached,
# for all clones, in ~/.cache/muster/releases.
#
# Exits with 77 (skipped) if this clone lacks such a commit, or this system cannot build it.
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
    # These tests check behaviour, so each release gets its fastest build. The prefix map lets ccache
    # reuse the objects in another clone.
    local build=$source/build/quick batch_size=8
    ! grep -q BATCH_SIZE "$source/CMakePresets.json" || batch_size=0  # a whole library
    local options=(-G Ninja -DCMAKE_BUILD_TYPE=None -DMUSTER_UNITY=ON -DCMAKE_UNITY_BUILD_BATCH_SIZE="$batch_size"
        -DCMAKE_CXX_FLAGS="-w -fmacro-prefix-map=$source/=")
    if command -v clang++ >/dev/null; then
        options+=(-DCMAKE_CXX_COMPILER=clang++)
    elif grep -q '"quick"' "$source/CMakePresets.json"; then
        options=(--preset quick)
    fi
    cmake -S "$source" -B "$build" "${options[@]}" -DMUSTER_TESTS=OFF -DMUSTER_WERROR=OFF >&2
    cmake --build "$build" --parallel "$(bash daemon/toolchain/jobs.sh quick)" --target musterd muster >&2
    copy_programs "$programs" "$build/daemon/musterd" "$build/cli/muster"
    rm -rf "$source"
}

if ! grep -qx VERSION_CODENAME=bookworm /etc/os-release; then
    echo "the first release builds only on Debian 12" >&2
    exit 77
fi
mapfile -t commits < <(grep -oE '^[0-9a-f]+' tests/upgrade/releases.txt)
for commit in "${commits[@]}"; do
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

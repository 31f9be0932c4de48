#!/usr/bin/env bash
# Builds the released versions that are not built yet, and prints the folder of each one's programs.
# The file `previous` beside this script lists their commits, oldest first.
#
# Exits with 77 (skipped) if this clone lacks such a commit, or this system cannot build it.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

# CI may run as a user who does not own the clone.
git() { command git -c safe.directory='*' "$@"; }

build_release() {
    local commit=$1 programs=$2 source=$2.source
    if ! git cat-file -e "$commit^{commit}" 2>/dev/null; then
        echo "this clone lacks the released commit ${commit:0:7}; run: git fetch --unshallow" >&2
        exit 77
    fi
    if ! grep -qx VERSION_CODENAME=bookworm /etc/os-release; then
        echo "the first release builds only on Debian 12" >&2
        exit 77
    fi
    rm -rf "$source"
    mkdir -p "$programs" "$source"
    git archive "$commit" | tar -x -C "$source"
    # Unoptimised, because these tests check behaviour and the build then takes half the time.
    # The prefix map lets ccache reuse the objects in another clone.
    cmake -S "$source" -B "$source/build" -G Ninja -DCMAKE_BUILD_TYPE=None -DMUSTER_UNITY=ON -DMUSTER_TESTS=OFF \
        -DMUSTER_WERROR=OFF -DCMAKE_CXX_FLAGS="-fmacro-prefix-map=$source/=" >&2
    cmake --build "$source/build" --parallel "$(nproc)" --target musterd muster >&2
    cp "$source/build/daemon/musterd" "$source/build/cli/muster" "$programs/"
    rm -rf "$source"
}

mapfile -t commits <tests/upgrade/previous
for commit in "${commits[@]}"; do
    programs=$PWD/build/previous/$commit
    [[ -x $programs/musterd && -x $programs/muster ]] || build_release "$commit" "$programs"
    echo "$programs"
done

#!/usr/bin/env bash
# Builds the released version, unless it is already built, and prints the folder of its programs.
# The file `previous` beside this script names the release's commit.
#
# Exits with 77 (skipped) if this clone lacks that commit, or this system cannot build it.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."
commit=$(cat tests/upgrade/previous)
programs=$PWD/build/previous/$commit
source=$programs.source

# CI may run as a user who does not own the clone.
git() { command git -c safe.directory='*' "$@"; }

if [[ ! -x $programs/musterd || ! -x $programs/muster ]]; then
    if ! git cat-file -e "$commit^{commit}" 2>/dev/null; then
        echo "this clone lacks the released commit ${commit:0:7}; run: git fetch --unshallow" >&2
        exit 77
    fi
    if ! grep -qx VERSION_CODENAME=bookworm /etc/os-release; then
        echo "the released version builds only on Debian 12" >&2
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
fi
echo "$programs"

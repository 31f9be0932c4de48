#!/bin/bash
# snapshot.sh FOLDER: makes FOLDER a git repository whose last commit holds this checkout's files,
# with uncommitted changes and without ignored files. If FOLDER is an earlier snapshot, only the
# files that differ are written, so that a build in it stays incremental.
set -euo pipefail
mkdir -p "$1"
folder=$(realpath "$1")
cd "$(dirname "$0")/../.."
if [ ! -e "$folder/.git/snapshot-index" ] && [ -n "$(ls -A "$folder")" ]; then
    echo "$folder is neither empty nor an earlier snapshot. Choose another folder." >&2
    exit 1
fi

export GIT_CONFIG_GLOBAL=/dev/null
git() {
    command git --git-dir="$folder/.git" -c user.name=snapshot -c user.email=snapshot@localhost "$@"
}
git -c init.defaultBranch=main --work-tree="$folder" init --quiet
tree=$(
    export GIT_INDEX_FILE=$folder/.git/snapshot-index
    git read-tree --empty && git --work-tree="$PWD" add --all && git write-tree
)
# A change of owner alone must not make git write a file again.
git --work-tree="$folder" update-index -q --refresh >/dev/null
git --work-tree="$folder" reset --quiet --hard "$(git commit-tree -m snapshot "$tree")"

#!/bin/bash
# changes.sh [--base]: prints the files of the change under test, including uncommitted ones.
# With --base, prints the commit that the change is compared with. That commit is the first of:
#
#   1. $MUSTER_BASE;
#   2. the merge base with origin/main, unless that is HEAD itself;
#   3. the newest commit that is at least three hours older than HEAD. A fresh clone of main has
#      no record of which commits arrived together, so recent commits count as one change.
#
# If there is no such commit, as in a shallow clone, every file counts as changed.
set -euo pipefail
cd "$(dirname "$0")/../.."

# CI may run as a user who does not own the clone.
git() { command git -c safe.directory='*' -c core.quotePath=false "$@"; }

base_commit() {
    local base
    if [ -n "${MUSTER_BASE:-}" ]; then
        git rev-parse --verify --quiet "$MUSTER_BASE^{commit}" && return
        echo "MUSTER_BASE=$MUSTER_BASE is not a commit in this clone. Correct it or unset it." >&2
        return 1
    fi
    base=$(git merge-base HEAD origin/main 2>/dev/null) || base=
    if [ -z "$base" ] || [ "$base" = "$(git rev-parse HEAD)" ]; then
        base=$(git rev-list -1 --first-parent --before="@$(($(git log -1 --format=%ct) - 3 * 3600))" HEAD)
    fi
    echo "${base:-$(git hash-object -t tree /dev/null)}"
}

git rev-parse --git-dir >/dev/null || { echo "Finding the changed files needs a git clone." >&2; exit 1; }
base=$(base_commit)
if [ "${1:-}" = --base ]; then
    echo "$base"
    exit
fi
echo "comparing with commit ${base:0:7}; set MUSTER_BASE to choose another" >&2
{
    git diff --name-only --no-renames "$base"
    git ls-files --others --exclude-standard
} | sort -u

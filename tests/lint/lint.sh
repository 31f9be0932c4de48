# Shared functions for the lints. Source this file.
#
# Most lints take the root of a tree as an argument, so that selftest.sh can run them on a tree with
# known violations. A lint prints `FILE:LINE: [rule] problem; fix` for each violation and fails if
# there are any. allow.txt lists the exceptions, each with its reason.

root=$(cd "${1:-$(dirname "$0")/../..}" && pwd) || exit 2
lint_rules=$(cd "$(dirname "$0")" && pwd)
allow_file=${MUSTER_LINT_ALLOW:-$lint_rules/allow.txt}
complaints=0
cd "$root" || exit 2

# Prints the sorted paths of the .cpp and .h files under the given directories.
sources() {
    local folders=() folder
    for folder in "$@"; do
        [ ! -d "$folder" ] || folders+=("$folder")
    done
    [ "${#folders[@]}" = 0 ] || find "${folders[@]}" -name '*.cpp' -o -name '*.h' | sort
}

# allowed RULE FILE: succeeds if allow.txt has this exception.
allowed() {
    awk -F '\t' -v rule="$1" -v file="$2" \
        '$1 == rule && $2 == file { found = 1 } END { exit !found }' "$allow_file"
}

# complain RULE FILE LINE WHAT INSTEAD
complain() {
    if ! allowed "$1" "$2"; then
        echo "$2:$3: [$1] $4; $5"
        complaints=$((complaints + 1))
    fi
}

# verdict WHAT: prints WHAT and exits with 0, or prints the number of violations and exits with 1.
verdict() {
    if [ "$complaints" != 0 ]; then
        echo "$complaints found. An exception needs a line in tests/lint/allow.txt, with its reason."
        exit 1
    fi
    echo "$1"
    exit 0
}

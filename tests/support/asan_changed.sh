#!/bin/bash
# asan_changed.sh list|build|test: lists the folders of tests/unit whose library or tests have changed,
# builds their programs with ASan and UBSan, or runs them. changes.sh defines the change.
#
# The simulator's scenarios are left to the asan suite, because they are slow under the sanitizers.
set -euo pipefail
cd "$(dirname "$0")/../.."

# area_of FILE: prints the folder of tests/unit that tests this file, if any.
area_of() {
    local top third
    IFS=/ read -r top _ third _ <<<"$1"
    case $1 in
        swim/* | cli/* | daemon/*) echo "$top" ;;
        agent/sim/*) echo daemon ;;  # the tests of `musterd rehearse`
        agent/client/*) echo client ;;
        agent/*/*/driver/*) echo node ;;
        agent/*/*/*) if [ -d "tests/unit/$third" ]; then echo "$third"; else echo agent; fi ;;
        agent/*) echo agent ;;
        tests/unit/*) [ ! -d "tests/unit/$third" ] || echo "$third" ;;
    esac
}

files=$(bash tests/support/changes.sh)
mapfile -t areas < <(grep -E '\.(cpp|h)$' <<<"$files" | while read -r file; do area_of "$file"; done | sort -u)
if [ "${#areas[@]}" = 0 ]; then
    echo "no library has changed"
    exit 77
fi
case ${1:-} in
    list) echo "${areas[*]}" ;;
    build)
        targets=()
        for area in "${areas[@]}"; do
            targets+=("tests/unit/$area/all")
            [ "$area" != daemon ] || targets+=(musterd)
        done
        exec bash tests/support/build.sh dev "${targets[@]}"
        ;;
    test) exec bash tests/support/ctest.sh dev -L "^unit-($(IFS='|' && echo "${areas[*]}"))\$" ;;
    *) echo "usage: tests/support/asan_changed.sh list|build|test" >&2; exit 2 ;;
esac

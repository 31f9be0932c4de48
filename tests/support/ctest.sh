#!/bin/bash
# ctest.sh PRESET -L|-LE LABEL [PATTERN]: runs a preset's tests with (-L) or without (-LE) a label.
#
# PATTERN selects the test program of that name, or else the ctest entries whose name contains it. If
# there are none, it selects the Catch2 cases whose name contains it.
#
# The last line is `N passed, N failed, N skipped`. It counts each Catch2 case, and one for each
# other ctest entry. A program that crashes counts as one failure. A case that calls skip() of
# skip.h counts as skipped.
set -u
cd "$(dirname "$0")/../.." || exit 1
preset=$1
selection=(--preset "$1" "$2" "$3")
# tests/latest configures its folder as a packager does, without a preset.
[ "$preset" != latest ] || selection=(--test-dir build/latest --output-on-failure "$2" "$3")
pattern=${4:-}
junit="$PWD/build/$preset/Testing/junit.xml"

# Reads JUnit XML in which each <testcase> holds a program's output, and prints the totals.
count() {
    awk -v status="$1" '
    /<testcase / {
        inside = 1; ok = /status="run"/; cases = 0; failed = 0; is_catch2 = 0; was_skipped = 0
        split($0, attributes, "\""); name = attributes[2]
    }
    inside && /<skipped message="SKIP_RETURN_CODE/ { was_skipped = 1 }
    inside && /^skipped .*: / { skips++; cases--; print }
    inside && match($0, /All tests passed \([0-9]+ assertions? in [0-9]+ test cases?\)/) {
        text = substr($0, RSTART, RLENGTH); sub(/.* in /, "", text)
        cases += text + 0; is_catch2 = 1
    }
    inside && match($0, /test cases:[^|]*\|.*/) {
        n = split(substr($0, RSTART, RLENGTH), part, "|"); is_catch2 = 1
        for (i = 2; i <= n; i++) {
            if (part[i] ~ /passed|as expected/) cases += part[i] + 0
            else if (part[i] ~ /failed/) failed += part[i] + 0
        }
    }
    /<\/testcase>/ {
        inside = 0
        if (was_skipped) { skips++; print "skipped " name ": its tool is not installed" }
        else if (ok) { passes += is_catch2 ? cases : 1 }
        else { passes += cases > 0 ? cases : 0; failures += failed > 0 ? failed : 1 }
    }
    END {
        if (failures == 0 && (status != 0 || passes + skips == 0)) failures = 1
        printf "%d passed, %d failed%s\n", passes, failures, skips ? ", " skips " skipped" : ""
        exit failures > 0
    }'
}

run_entries() {
    local status
    rm -f "$junit"
    # Keep whole outputs, or a passing program with a long output would lose its last line.
    ctest "${selection[@]}" --parallel "$(nproc)" --output-junit "$junit" --test-output-size-passed 4000000 \
        --test-output-size-failed 4000000 "$@"
    status=$?
    count "$status" <"$junit"
}

run_cases() {
    local filter program output outcome results=
    # Catch2 gives commas, brackets and backslashes a meaning in filters.
    filter="*$(sed 's/[][,\\]/\\&/g' <<<"$pattern")*"
    for program in $(ctest "${selection[@]}" --show-only=json-v1 | grep -o '/[^"]*/[a-z_]*_tests"' | tr -d '"' |
        sed "s|^$PWD/||" | sort -u); do
        "$program" --list-tests "$filter" 2>/dev/null | grep -q '^[1-9][0-9]* matching test case' || continue
        outcome=run
        output=$("$program" --durations yes "$filter" 2>&1) || outcome=fail
        printf '%s\n%s\n' "$program" "$output"
        results+="<testcase name=\"$program\" status=\"$outcome\">"$'\n'"$output"$'\n</testcase>\n'
    done
    if [ -z "$results" ]; then
        echo "No test program or case matches '$pattern'. \`ctest --preset $preset -N\` lists the programs."
        return 1
    fi
    count 0 <<<"$results"
}

has_entry() { [[ $pattern =~ ^[a-z0-9_]+$ ]] && ctest "${selection[@]}" -N -R "$1" 2>/dev/null | grep -q 'Test  *#'; }

if [ -z "$pattern" ]; then
    run_entries
elif [[ $pattern == *_tests ]] && has_entry "^$pattern\$"; then
    run_entries -R "^$pattern"  # with the entries for its APART files; other programs may not be built
elif has_entry "$pattern"; then
    run_entries -R "$pattern"
else
    run_cases
fi

#!/bin/bash
# Checks that every patch in tests/mutants applies and names a test that exists. Only the `mutants`
# suite builds them, so a stale patch would otherwise go unnoticed for a long time.
source "$(dirname "$0")/lint.sh"

problems=$(python3 -B "$lint_rules/../mutants/fault.py") || exit 2
while IFS=$'\t' read -r patch problem; do
    [ -z "$patch" ] || complain mutant "$patch" 1 "$problem" "see tests/mutants/README.md"
done <<<"$problems"
verdict "$(find tests/mutants -name '*.patch' | wc -l) planted faults apply and name their tests"

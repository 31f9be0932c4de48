#!/bin/bash
# Checks that every patch in tests/mutants still applies. Only the slow `mutants` step (part of
# `tests/run.sh --deep`) builds them, so a stale patch would otherwise go unnoticed for a long time.
source "$(dirname "$0")/lint.sh"

mapfile -t patches < <(find tests/mutants -name '*.patch' 2>/dev/null | sort)
for patch in "${patches[@]}"; do
    GIT_CEILING_DIRECTORIES=$(dirname "$root") git -c safe.directory='*' apply --check "$patch" 2>/dev/null ||
        complain mutant "$patch" 1 "does not apply any more" "plant the same fault in what is there now"
done
verdict "${#patches[@]} planted faults apply"

#!/bin/bash
# Fails if a program or library under FOLDER has a library search path, or if there is none to check.
#
#     tests/install/no_rpath.sh FOLDER
set -euo pipefail
checked=0
while IFS= read -rd '' file; do
    entries=$(readelf --dynamic "$file" 2>/dev/null) || continue
    checked=$((checked + 1))
    if grep -E '\((RPATH|RUNPATH)\)' <<<"$entries"; then
        echo "$file has a search path"
        exit 1
    fi
done < <(find "$1" -type f \( -executable -o -name '*.so*' \) -print0)
[ "$checked" -ge 2 ] || { echo "$1 lacks the two programs"; exit 1; }

#!/bin/bash
# Checks every include against layers.txt.
source "$(dirname "$0")/lint.sh"

mapfile -t files < <(sources swim agent daemon cli tests)
while IFS=$'\t' read -r rule file line what why; do
    complain "$rule" "$file" "$line" "$what" "$why"
done < <(awk -F '\t' '
    function folder_of(path) { return sub(/\/[^\/]*$/, "", path) ? path : "" }
    function covers(pattern, folder) {
        if (pattern == "**") return 1
        return sub(/\/\*\*$/, "", pattern) ? index(folder "/", pattern "/") == 1 : folder == pattern
    }
    function check_layer(name,    row, n, allowed, i) {
        for (row = 1; row <= mays && !covers(owner[row], folder_of(FILENAME)); row++) {}
        if (row > mays) {
            print "layer", FILENAME, FNR, "its folder has no rule", "add a row to tests/lint/layers.txt"
            return
        }
        n = split(owner[row] " swim/base " may[row], allowed, " ")
        for (i = 1; i <= n; i++) if (covers(allowed[i], folder_of(name))) return
        print "layer", FILENAME, FNR, "includes \"" name "\"", may_reason[row]
    }
    BEGIN { OFS = "\t" }
    NR == FNR && $1 == "may" { owner[++mays] = $2; may[mays] = $3; may_reason[mays] = $4 }
    NR == FNR && $1 == "never" { who[++nevers] = $2; banned[nevers] = $3; never_reason[nevers] = $4 }
    NR != FNR && /^ *# *include *["<]/ {
        split($0, parts, /["<>]/)
        if (/include *"/) check_layer(parts[2])
        for (row = 1; row <= nevers; row++)
            if (FILENAME ~ who[row] && parts[2] ~ banned[row])
                print "include", FILENAME, FNR, "includes " parts[2], never_reason[row]
    }' "$lint_rules/layers.txt" "${files[@]}")
verdict "${#files[@]} files include downwards only"

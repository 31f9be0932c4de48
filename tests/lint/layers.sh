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
    function short(folder) { sub(/^agent\/((core|features|frontends|platform|storage)\/)?/, "", folder); return folder }
    function allows(patterns, folder,    n, each, i) {
        n = split(patterns " swim/base", each, " ")
        for (i = 1; i <= n; i++) if (covers(each[i], folder)) return 1
        return 0
    }
    function complain(what, why) { print "layer", FILENAME, FNR, what, why }
    function check_layer(name,    row, own, stem) {
        own = folder_of(stem = FILENAME)
        sub(/\.[a-z]*$/, "", stem)
        for (row = 1; row <= groups && group[row] != stem && !covers(group[row], own); row++) {}
        if (row > groups || !allows(group[row] " " uses[row], folder_of(name)))
            return complain("includes \"" name "\"", row > groups ? "add a group to tests/lint/layers.txt" : group_reason[row])
        for (row = 1; row <= mays && !covers(owner[row], short(own)); row++) {}
        if (row > mays && own ~ /^(agent|swim)\//)
            complain("its folder has no rule", "add a row to tests/lint/layers.txt")
        else if (row <= mays && !allows(owner[row] " " may[row], short(folder_of(name))))
            complain("includes \"" name "\"", may_reason[row])
    }
    BEGIN { OFS = "\t" }
    NR == FNR && $1 == "group" { group[++groups] = $2; uses[groups] = $3; group_reason[groups] = $4 }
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

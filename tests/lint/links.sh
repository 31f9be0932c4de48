#!/bin/bash
# Checks that the relative links in documents, and the repository paths in backticks, exist.
# pages.py checks anchors, and the pages and sections that any file names.
source "$(dirname "$0")/lint.sh"

mapfile -t pages < <(find README.md docs tests -name '*.md' 2>/dev/null | sort)
for page in "${pages[@]}"; do
    folder=$(dirname "$page")
    while IFS=: read -r line target; do
        target=${target%%#*}
        case $target in "" | *://* | mailto:*) continue ;; esac
        if [ ! -e "$folder/$target" ]; then
            complain link "$page" "$line" "$target does not exist" "correct the link, or write the page"
        fi
    done < <(grep -noP '\]\(\K[^) ]+(?=\))' "$page")
    while IFS=: read -r line target; do
        if [ ! -e "$target" ]; then
            complain link "$page" "$line" "$target does not exist" "name what is there"
        fi
    done < <(grep -noP '`(bash )?\K(swim|agent|daemon|cli|tests|systemd|docs|\.ci)/[\w./-]+(?=[ `])' "$page")
done
problems=$(python3 -B "$lint_rules/pages.py") || exit 2
while IFS=: read -r file line problem; do
    [ -z "$file" ] || complain link "$file" "$line" "$problem" "name what is there"
done <<<"$problems"
verdict "${#pages[@]} pages lead somewhere"

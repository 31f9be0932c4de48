#!/bin/bash
# Checks that the relative links in documents, and the repository paths in backticks, exist.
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
# Check the pages that source comments refer to.
mapfile -t files < <(sources swim agent daemon cli tests)
while IFS=: read -r file line target; do
    if [ ! -e "$target" ]; then
        complain link "$file" "$line" "$target does not exist" "name what is there"
    fi
done < <(grep -HnoP '\bdocs/[\w/-]+\.md\b' "${files[@]}" /dev/null)
# Check references of the form docs/page.md, "Heading". The page must have that heading or bold text.
while IFS=: read -r -d '' file cited; do
    target=${cited%%,*}
    heading=${cited#*\"}
    heading=${heading%\"}
    if [ -e "$target" ] && ! grep -qE "^#+ \`?$heading|\*\*$heading\*\*" "$target"; then
        line=$(grep -nF "$target" "$file" | head -n 1)
        complain link "$file" "${line%%:*}" "$target has no section \"$heading\"" "name one that is there"
    fi
done < <(grep -HozP 'docs/[\w/-]+\.md,\s+(// |# )?"[\w ,-]+"' "${files[@]}" /dev/null)
verdict "${#pages[@]} pages lead somewhere"

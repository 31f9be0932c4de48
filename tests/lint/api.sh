#!/bin/bash
# docs/api.md lists every command of the API, with the permission that the code requires.
source "$(dirname "$0")/lint.sh"

page=docs/api.md
table=agent/api/protocol
known=$(cat "$table"/*.h | tr '\n' ' ' | grep -oP '\w+\{\s*"\K[a-z-]+",\s+(Read|Write)\b' |
    sed -E 's/",\s+Read/ all/; s/",\s+Write/ change/' | sort)
told=$(sed -n '/^## Every command/,/^## Errors/p' "$page" | grep '^| `' |
    awk -F'|' '{ gsub(/ /, "", $5); n = split($2, names, "`"); for (i = 2; i <= n; i += 2) print names[i], $5 }' | sort)
while read -r name who; do
    [ -n "$name" ] && complain api "$page" 1 "$name ($who) is not there" "describe it under \"Every command\""
done < <(comm -23 <(echo "$known") <(echo "$told"))
while read -r name who; do
    [ -n "$name" ] && complain api "$page" 1 "$name ($who) is there, and not in $table" "remove it, or correct its permission"
done < <(comm -13 <(echo "$known") <(echo "$told"))
verdict "$(wc -l <<<"$known") commands"

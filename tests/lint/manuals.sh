#!/bin/bash
# Checks that mandoc has no warnings for the man pages, and that muster-hooks(7) lists exactly the
# variables and events that the code has. Exits with 77 if mandoc is not installed.
#
# The code is read only through its string literals and the enumerators of history::Kind, so it does
# not matter whether a name is in a switch, a call or a table.
source "$(dirname "$0")/lint.sh"

command -v mandoc >/dev/null || { echo "mandoc is not installed: not checked"; exit 77; }
mapfile -t pages < <(find docs -name '*.[1578]' | sort)
if ! mandoc -T lint -W warning "${pages[@]}"; then
    exit 1
fi

page=docs/muster-hooks.7
mapfile -t files < <(sources agent/features/hooks agent/features/history)
code=$(sed 's|//.*||' "${files[@]}" /dev/null)

# items SECTION MACRO: prints the names in a section's `.It MACRO a , b` lines, in a list or a table.
items() {
    sed -n "/^\.Sh $1\$/,/^\.Sh / s/^\.It $2 //p" "$page" | sed 's/ Ta .*//' | grep -oE '[^ ,]+' | sort -u
}

# ---- Variables. The page writes the prefix SERF_TAG_ as SERF_TAG_X. ----
documented=$(items ENVIRONMENT Ev)
defined=$(grep -oP '"\K(SERF|MUSTER)_[A-Z0-9_]+(?=")' <<<"$code" | sed 's/_$/_X/' | sort -u)
for name in $(comm -13 <(echo "$documented") <(echo "$defined")); do
    complain manual $page 1 "the variable $name is missing" "describe it under ENVIRONMENT"
done
for name in $(comm -23 <(echo "$documented") <(echo "$defined")); do
    complain manual $page 1 "the code sets no variable $name" "remove or correct it"
done

# ---- Events ----
mapfile -t events < <(items EVENTS Li | sed 's/:NAME$//' | sort -u)
for name in "${events[@]}"; do
    grep -qF "\"$name\"" <<<"$code" ||
        complain manual $page 1 "the code has no event $name" "remove or correct it"
done

# Each kind in kebab case: MemberJoin becomes member-join. `query` and the wildcards are not kinds.
mapfile -t kinds < <(sed 's|//.*||' agent/features/history/*.h | tr '\n' ' ' |
    grep -oP 'enum class Kind\b[^{;]*\{\K[^}]*' | grep -oP '(^|,)\s*\K[A-Z]\w*' |
    sed -E 's/(.)([A-Z])/\1-\2/g' | tr '[:upper:]' '[:lower:]')
[ "${#kinds[@]}" != 0 ] ||
    complain manual tests/lint/manuals.sh 1 "agent/features/history has no enum class Kind" "update this lint"
expected=(query '*' all)
for kind in "${kinds[@]}"; do
    case $kind in
        user-event) expected+=(user) ;;
        ring) expected+=(ring-changed) ;;
        *) expected+=("$kind") ;;
    esac
done
while read -r name; do
    complain manual $page 1 "the event $name is in only one of EVENTS and history::Kind" \
        "describe each kind, and map it in tests/lint/manuals.sh if its name differs"
done < <(printf '%s\n' "${events[@]}" "${expected[@]}" | sort | uniq -u)
verdict "${#pages[@]} pages, $(wc -l <<<"$defined") hook variables, ${#events[@]} events"

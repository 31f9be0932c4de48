#!/bin/bash
# main_cases.sh FOLDER [OPTION...]: runs the cases of tests/FOLDER that its file main_cases.txt lists.
set -euo pipefail
folder=$(dirname "$0")/../$1
mapfile -t names < <(grep -v '^\(#\|$\)' "$folder/main_cases.txt")
# The harness ignores a name that matches nothing, so a renamed case would silently stop running.
unknown=$(comm -23 <(printf '%s\n' "${names[@]}" | sort) <(bash "$folder/run.sh" --list | sort))
if [ -n "$unknown" ]; then
    printf 'tests/%s/main_cases.txt lists cases that do not exist:\n%s\n' "$1" "$unknown" >&2
    exit 1
fi
exec bash "$folder/run.sh" "${names[@]}" "${@:2}"

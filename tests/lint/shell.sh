#!/bin/bash
# Runs shellcheck on every shell script, ignoring info and style findings. Exits with 77 if shellcheck
# is not installed.
source "$(dirname "$0")/lint.sh"

command -v shellcheck >/dev/null || { echo "shellcheck is not installed: not checked"; exit 77; }
mapfile -t scripts < <({ find tests daemon cli agent docs systemd .ci -name '*.sh'; find .ci -type f; } | sort -u)
# SC1091, SC2154 and SC2034 are excluded because sourced files are checked separately and share
# variables with the scripts that source them.
if ! shellcheck --shell=bash --severity=warning --exclude=SC1091,SC2154,SC2034 "${scripts[@]}"; then
    exit 1
fi
# The units' scripts run under any sh, some as root, so every finding counts.
mapfile -t installed < <(find systemd -path 'systemd/libexec/*' -type f)
if [ "${#installed[@]}" != 0 ] && ! shellcheck --shell=sh "${installed[@]}"; then
    exit 1
fi
verdict "$((${#scripts[@]} + ${#installed[@]})) scripts"

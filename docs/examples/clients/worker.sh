#!/bin/bash
# worker.sh CURSOR KEY...: the shell version of worker.cpp.
set -u
# shellcheck source=/dev/null
. "${MUSTER_SH:-/usr/share/muster/muster.sh}"
file=$1
shift
keys=("$@")
shown=

print_my_keys() {
    local mine
    mapfile -t mine < <(muster_mine -- "${keys[@]}" 2>/dev/null)
    local line=(mine: "${mine[@]}")
    [ "${line[*]}" = "$shown" ] || echo "${line[*]}"
    shown=${line[*]}
}

print_event() {
    echo "$MUSTER_SEQ $MUSTER_EVENT ${MUSTER_MEMBER:-${MUSTER_USER_EVENT:-}}"
}

# muster_watch fails if no agent is running when it starts.
until muster_self >/dev/null; do sleep 1; done
print_my_keys
# An agent that has crashed sends no event, so poll for as long as this script runs.
while sleep 1 && kill -0 $$ 2>/dev/null; do print_my_keys; done &
muster_watch --from 0 "$file" all print_event

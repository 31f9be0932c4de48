#!/bin/bash
# worker.sh CURSOR KEY...: the shell version of worker.cpp.
set -u
# shellcheck source=/dev/null
. "${MUSTER_SH:-/usr/share/muster/muster.sh}"
file=$1
shift
export KEYS="$*"

print_my_keys() {
    local mine
    # shellcheck disable=SC2086
    mine=$(muster_mine -- $KEYS) || [ $? = 4 ] || return
    # shellcheck disable=SC2086
    echo mine: $mine
}

# If this handler fails, for example while the agent is down, it is retried with the same event.
# It therefore prints the event last.
on_event() {
    [ "$MUSTER_EVENT" != ring-changed ] || print_my_keys || return
    echo "$MUSTER_SEQ $MUSTER_EVENT ${MUSTER_MEMBER:-${MUSTER_USER_EVENT:-}}"
}

# Queries fail while the agent is still starting.
until print_my_keys; do sleep 1; done
# Start from the oldest change, so that a ring change between these two commands is not missed.
muster_watch --from 0 "$file" all on_event

#!/bin/bash
# lock.sh NAME STEP...: runs each STEP, a shell command of at most 10 s, under one hold of the lock NAME. Needs curl and jq.
set -eu

call() {
    curl -sS --max-time 3 --unix-socket "${SOCKET:-/run/muster/muster.sock}" -d "$2" "http://localhost/v1/commands/$1"
}

# Acquires or renews the lock for 30 s, and keeps trying through elections and restarts of the agent.
hold() {
    local reply sent
    while [ -z "$expires" ] || [ "$SECONDS" -lt "$expires" ]; do
        sent=$SECONDS
        reply=$(call lock-hold "$request") || reply='{"State":"unavailable"}'
        case $(jq -r .State <<<"$reply") in
            held)
                request=$(jq -s '.[0] + (.[1] | {Place, Token, Slot, ClusterID})' <<<"$request $reply")
                expires=$((sent + 30))
                return
                ;;
            waiting) request=$(jq -s '.[0] + (.[1] | {Place, ClusterID})' <<<"$request $reply") ;;
            unavailable) sleep 0.25 ;;
            *) break ;;
        esac
    done
    echo "the lock is not held: ${reply:-its lease ran out}" >&2
    exit 1
}

# The ID must be random: requests with the same ID count as one holder.
holder=$(jq -n --arg Name "$1" --arg ID "$(od -An -N8 -tu8 /dev/urandom | tr -d ' ')" '{$Name, $ID}')
request=$(jq '. + {Wait: true, Ttl: 30000000000}' <<<"$holder")
expires=
status=0
for step in "${@:2}"; do
    hold
    TOKEN=$(jq -r .Token <<<"$request") timeout -s KILL 10 sh -c "$step" || { status=$?; break; }
done
# Release only once the work has stopped. If this script is killed, the lease runs out instead.
call lock-release "$holder" >/dev/null
exit "$status"

#!/bin/bash
# cluster.sh: checks that the musterd and muster in PATH form a cluster of three and serve the page.
# It needs nothing but bash and the essential packages, so that it runs in a bare system.
set -euo pipefail
unset "${!MUSTER_@}"
work=$(mktemp -d)
pids=()

finish() {
    local status=$?
    { kill -KILL "${pids[@]}"; wait "${pids[@]}"; } 2>/dev/null || true
    [ "$status" = 0 ] || tail "$work"/*.log
    rm -rf "$work"
}
trap finish EXIT
cd "$work"

# Random loopback addresses keep these agents apart from any others.
network=127.$((RANDOM % 254 + 1)).$((RANDOM % 256))
for n in 1 2 3; do
    musterd --node "n$n" --bind "$network.$n:27946" --join "$network.1:27946" --ephemeral \
        --api "$work/n$n.sock" --http-addr "$network.$n:27374" >"n$n.log" 2>&1 &
    pids+=("$!")
done
for n in 1 2 3; do
    muster --api "$work/n$n.sock" wait --members 3 --timeout 60s
done

# get PATH: prints n3's response. Fails unless its status is 200.
get() {
    local response
    response=$(exec 3<>"/dev/tcp/$network.3/27374" &&
        printf 'GET /%s HTTP/1.0\r\nHost: localhost\r\n\r\n' "$1" >&3 && timeout 60 cat <&3)
    if [[ $response != HTTP/1.?\ 200* ]]; then
        echo "GET /$1: ${response%%$'\r'*}" >&2
        return 1
    fi
    echo "$response"
}
get v1/members >members
grep -q '"n1"' members
get "" >index.html
grep -q '<title>muster</title>' index.html
files=$(grep -oE '[a-z]+\.(js|css|svg)' index.html)
for file in $files; do
    get "$file" >/dev/null
done

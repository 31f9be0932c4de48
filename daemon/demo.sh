#!/bin/bash
# Builds musterd and muster, then runs a three-agent cluster on this host. One agent is killed and
# reported as failed. Another leaves gracefully and is reported as left.
#
# The agents use loopback and a temporary directory. Only the Debian packages that the build needs
# are installed. With --stay, the demo pauses so that you can inspect the cluster. On success, the
# last line is `demo: ok`.
set -u
stays=false
case "${1-}" in
    --stay) stays=true ;;
    ?*) echo "usage: daemon/demo.sh [--stay]" >&2; exit 2 ;;
esac
cd "$(dirname "$0")/.." || exit 1
source tests/support/packages.sh

# Ignore the user's settings, which may point to a real agent or its files.
for name in ${!MUSTER_@}; do
    unset "$name"
done

work=
declare -A pid_of

finish() {
    local name
    for name in "${!pid_of[@]}"; do
        { kill -KILL "${pid_of[$name]}" && wait "${pid_of[$name]}"; } 2>/dev/null
    done
    [ -z "$work" ] || rm -rf "$work"
}
trap finish EXIT
trap 'exit 130' INT TERM

say() { printf '\n# %s\n' "$*"; }

fail() {
    local log
    printf '\ndemo: %s\n' "$*" >&2
    for log in "$work"/*.log; do
        [ ! -s "$log" ] || { echo "--- last lines of $(basename "$log"):"; tail -n 15 "$log"; } >&2
    done
    echo "demo: failed"
    exit 1
}

# show COMMAND...: prints the command with shortened paths, then runs it.
show() {
    local typed=${*/#build\/release\/cli\/}
    echo "\$ ${typed//$work/\$work}"
    "$@"
}

# ---- build ----

say "Install any missing Debian packages for the build"
install_packages build || { echo "demo: failed"; exit 1; }
echo "all packages are installed"

say "Build musterd and muster (the first build takes 6 to 8 CPU-minutes)"
work=$(mktemp -d "${TMPDIR:-/tmp}/muster-demo.XXXXXX")
started=$SECONDS
if [ ! -f build/release/build.ninja ]; then
    # Skip the tests, which need more packages.
    cmake --preset release -DMUSTER_TESTS=OFF >"$work/configure.log" 2>&1 ||
        fail "cmake failed to configure the build"
fi
if [ -t 1 ]; then
    cmake --build --preset release --target musterd muster || fail "the build failed"
else
    cmake --build --preset release --target musterd muster >"$work/build.log" 2>&1 ||
        fail "the build failed"
fi
rm -f "$work"/*.log
echo "built in $((SECONDS - started)) s: build/release/daemon/musterd, build/release/cli/muster"

# ---- three agents ----

# Use free ports, because another musterd or Serf agent may be listening on 7946.
taken=$(awk 'FNR > 1 { split($2, at, ":"); print at[2] }' /proc/net/{tcp,udp}{,6} 2>/dev/null)
next_port=17946
free_port() { # sets $port
    while grep -qix "$(printf '%04X' "$next_port")" <<<"$taken"; do
        next_port=$((next_port + 1))
    done
    port=$next_port
    next_port=$((next_port + 1))
}

# pause MESSAGE: with --stay, prints the message and waits for Enter.
pause() {
    ! $stays || read -rp "(--stay) $1. Press Enter to continue: " || true
}

start() { # start NAME [FLAGS...]
    local name=$1
    shift
    free_port
    echo "\$ musterd --node $name --bind 127.0.0.1:$port $* --api \$work/$name.sock &"
    build/release/daemon/musterd --node "$name" --bind "127.0.0.1:$port" --ephemeral \
        --api "$work/$name.sock" "$@" >"$work/$name.log" 2>&1 </dev/null &
    pid_of[$name]=$!
}

# ask NAME COMMAND...: runs a muster command against the agent NAME.
ask() {
    local name=$1
    shift
    show build/release/cli/muster --api "$work/$name.sock" "$@"
}

# wait_for_agents NAME...: waits up to 10 s for each agent to respond on its socket.
wait_for_agents() {
    local name
    for name in "$@"; do
        for _ in $(seq 100); do
            if build/release/cli/muster --api "$work/$name.sock" info >"$work/info" 2>&1; then
                continue 2
            fi
            kill -0 "${pid_of[$name]}" 2>/dev/null || fail "$name exited during startup"
            sleep 0.1
        done
        fail "$name did not respond: $(cat "$work/info")"
    done
    rm -f "$work/info"
}

say "Start three agents. n2 and n3 join the cluster through n1"
free_port
page=127.0.0.1:$port
MUSTER_HTTP_FILES=$PWD/agent/http/page start n1 --tag role=db --http-addr "$page"
first=127.0.0.1:$port
start n2 --tag role=web --join "$first"
start n3 --tag role=web --join "$first"
wait_for_agents n1 n2 n3

say "Wait until n2 sees all three members"
ask n2 wait --members 3 --timeout 30s || fail "the cluster did not form"

say "List the members. Any agent can answer"
ask n3 members || fail "n3 did not list the members"

say "While n1 runs, it serves a live web page at http://$page/"
alive=$(exec 3<>"/dev/tcp/${page%:*}/${page#*:}" &&
    printf 'GET / HTTP/1.0\r\nHost: localhost\r\n\r\n' >&3 && grep -o '<title>.*</title>' <&3)
[ "$alive" = "<title>muster</title>" ] || fail "n1 did not serve its web page"
echo "(to pause here and open it, run: bash daemon/demo.sh --stay)"
pause "Open the page, or run 'build/release/cli/muster --api $work/n1.sock top'"

say "Kill n3 with SIGKILL. The other agents detect the failure by probing"
{ kill -KILL "${pid_of[n3]}" && wait "${pid_of[n3]}"; } 2>/dev/null
unset 'pid_of[n3]'
started=$SECONDS
ask n1 wait --member n3=failed --timeout 60s || fail "n1 did not detect that n3 failed"
ask n2 wait --member n3=failed --timeout 60s || fail "n2 did not detect that n3 failed"
echo "n1 and n2 both reported n3 as failed after about $((SECONDS - started)) s"
pause "n3 has failed"

say "Make n2 leave gracefully. It is reported as left, not failed"
ask n2 leave || fail "n2 could not leave"
ask n1 wait --member n2=left --timeout 30s || fail "n1 did not report n2 as left"
if ! wait "${pid_of[n2]}"; then
    fail "n2 left, but its process exited with an error"
fi
unset 'pid_of[n2]'

say "List the members on n1, the only agent still running"
ask n1 members || fail "n1 did not list the members"
statuses=$(build/release/cli/muster --api "$work/n1.sock" --format json members) ||
    fail "n1 did not list the members as JSON"
for expected in n1=alive n2=left n3=failed; do
    # Each member is one object, with its name before its status.
    grep -qE "\"name\": ?\"${expected%=*}\"[^{}]*\"status\": ?\"${expected#*=}\"" \
        <<<"${statuses//$'\n'/ }" || fail "expected $expected in: $statuses"
done

say "Stop n1 with SIGTERM. It exits and removes its socket"
kill -TERM "${pid_of[n1]}"
if ! wait "${pid_of[n1]}"; then
    fail "n1 exited with an error"
fi
unset 'pid_of[n1]'
[ ! -e "$work/n1.sock" ] || fail "n1 left its socket behind"

say "Done. All agents have stopped, and the programs remain in build/release"
echo "demo: ok"

#!/bin/bash
# Builds musterd and muster, then runs a cluster of seven agents on this host. One agent is killed
# and another leaves. The others elect a leader, offer a service and compete for a lock.
#
# The agents use loopback and a temporary directory. Only the packages that the build needs
# are installed. With --stay, the cluster keeps running at the end so that you can inspect it. On
# success, the last line is `demo: ok`.
set -u
case "$*" in
    "") stays=false ;;
    --stay) stays=true ;;
    *) echo "usage: daemon/demo.sh [--stay]" >&2; exit 2 ;;
esac
cd "$(dirname "$0")/.." || exit 1
source daemon/toolchain/packages.sh

# Ignore the user's settings, which may point to a real agent or its files.
for name in ${!MUSTER_@}; do
    unset "$name"
done

musterd=build/quick/daemon/musterd
muster=build/quick/cli/muster
timeout_s=60
work=
clients=() # the background processes that are not agents
declare -A pid_of address_of http_of

# ---- processes ----

# spawn LOG COMMAND...: starts the command in the background and sets $pid. The command gets SIGTERM
# even if this script is killed.
spawn() {
    setpriv --pdeathsig TERM "${@:2}" >"$1" 2>&1 </dev/null &
    pid=$!
}

is_running() { jobs -p | grep -qx "$1" && kill -0 "$1" 2>/dev/null; }

# stop SIGNAL PID...: signals those of the processes that still run, and waits until they exit.
stop() {
    local each
    for each in "${@:2}"; do
        ! is_running "$each" || { kill "-$1" "$each" && wait "$each"; }
    done 2>/dev/null
}

clean_up() {
    trap '' HUP INT TERM PIPE
    stop TERM "${clients[@]}" # each stops its own children
    stop KILL "${pid_of[@]}"
    [ -z "$work" ] || rm -rf "$work"
}
trap clean_up EXIT
trap 'exit 130' HUP INT TERM PIPE

# ---- output ----

say() { printf '\n# %s\n' "$*"; }

# prompt COMMAND: prints a command as if it had been typed, with shortened paths.
prompt() { echo "\$ ${1//"$work"/\$work}"; }

fail() {
    local log
    printf '\ndemo: %s\n' "$*" >&2
    for log in "$work"/*.log; do
        [ ! -s "$log" ] || { echo "--- last lines of $(basename "$log"):"; tail -n 15 "$log"; } >&2
    done
    echo "demo: failed"
    exit 1
}

# ---- build ----

# Copies Ninja's output to build.log and shows its progress. A terminal gets one line that is
# updated in place. Anything else gets a line every ten seconds at most.
show_progress() {
    local line next=0
    while IFS= read -r line; do
        echo "$line" >>"$work/build.log"
        [[ $line =~ ^\[([1-9][0-9]*)/([0-9]+)\] ]] || continue
        line="${BASH_REMATCH[1]} of ${BASH_REMATCH[2]} build steps done after $((SECONDS - started)) s"
        if [ -t 1 ]; then
            printf '%s\033[K\r' "$line"
        elif [ "$SECONDS" -ge "$next" ]; then
            echo "$line"
            next=$((SECONDS + 10))
        fi
    done
}

say "Install any missing packages for the build"
has_packages() { [ -z "$(missing_packages build demo)" ]; }
# clang only makes the build faster, so it is no reason to ask for root, or to fail. CXX overrides it.
sets=(build demo)
[ -n "${CXX:-}" ] || sets+=(quick)
check_toolchain && { has_packages || install_packages "${sets[@]}" || has_packages; } ||
    { echo "demo: failed"; exit 1; }
echo "all packages are installed"

say "Build musterd and muster (the first build takes several minutes)"
work=$(mktemp -d "${TMPDIR:-/tmp}/muster-demo.XXXXXX") || fail "cannot create a temporary directory"
started=$SECONDS
if [ ! -f build/quick/build.ninja ]; then
    # Skip the tests, which need more packages. A failed attempt has cached its compiler, so start afresh.
    cmake --fresh --preset quick -DMUSTER_TESTS=OFF >/dev/null 2>"$work/configure.log" ||
        fail "cmake failed to configure the build"
    rm "$work/configure.log"
fi
jobs=$(bash daemon/toolchain/jobs.sh quick) || fail "cannot choose the number of build jobs"
# Run Ninja directly, because `cmake --build` does not pass SIGTERM on.
mkfifo "$work/progress" || fail "cannot create a pipe in $work"
spawn "$work/progress" env NINJA_STATUS='[%f/%t] ' ninja -C build/quick -j "$jobs" musterd muster
clients+=("$pid")
show_progress <"$work/progress"
if ! wait "$pid"; then
    grep -v '^\[[0-9]*/[0-9]*\] ' "$work/build.log" | tail -n 60 >&2
    rm "$work/build.log"
    fail "the build failed"
fi
rm -f "$work/build.log" "$work/progress"
echo "built in $((SECONDS - started)) s: $musterd, $muster"

# ---- agents ----

# client NAME COMMAND...: runs a muster command against the agent NAME.
client() { "$muster" --api "$work/$1.sock" "${@:2}"; }

# run NAME COMMAND...: prints a muster command and runs it. It must succeed.
run() {
    prompt "muster --api $work/$1.sock ${*:2}"
    client "$@" || fail "'muster ${*:2}' failed on $1"
}

# show_when REGEX NAME COMMAND...: repeats a muster command until it succeeds and its output matches
# REGEX, and then prints that output. Gossip takes a moment to reach every agent.
show_when() {
    local output deadline=$((SECONDS + timeout_s))
    prompt "muster --api $work/$2.sock ${*:3}"
    until output=$(client "${@:2}" 2>&1) && [[ $output =~ $1 ]]; do
        [ "$SECONDS" -lt "$deadline" ] || fail "'muster ${*:3}' on $2 still prints: $output"
        sleep 0.2
    done
    echo "$output"
}

# has_started NAME: waits until the agent responds. Returns false if it exits instead.
has_started() {
    local deadline=$((SECONDS + timeout_s))
    until client "$1" info >/dev/null 2>&1; do
        is_running "${pid_of[$1]}" || return 1
        [ "$SECONDS" -lt "$deadline" ] || fail "$1 does not respond"
        sleep 0.1
    done
}

# write_config NAME ROLE ZONE HTTP_PORT. The agents' own HTTP servers stand in for an application.
write_config() {
    cat <<END
node = "$1"
http_addr = "127.0.0.1:$4"
tag = { role = "$2", zone = "$3" }
END
    [ "$2" != web ] || cat <<END
[[provide]]
name = "web"
port = $4
check = "http"
path = "/healthz/live"
END
} >"$work/$1.toml"

# start NAME ZONE [FLAG...]: starts an agent on the next two free ports. They are below the range
# for outgoing connections, and above 7946, on which a real agent may be listening.
port=17946
start() {
    local name=$1 zone=$2 flags
    for _ in {1..100}; do
        address_of[$name]=127.0.0.1:$port
        http_of[$name]=127.0.0.1:$((port + 1))
        write_config "$name" "${name%-*}" "$zone" $((port + 1))
        port=$((port + 2))
        flags=(--config "$work/$name.toml" --bind "${address_of[$name]}" "${@:3}")
        spawn "$work/$name.log" "$musterd" "${flags[@]}" --api "$work/$name.sock" --data-dir "$work/$name"
        pid_of[$name]=$pid
        if has_started "$name"; then
            prompt "musterd ${flags[*]} ... &"
            return
        fi
        grep -qi 'in use' "$work/$name.log" || break
    done
    fail "$name exited during startup"
}

say "Start seven agents. They join through db-1, and the three db agents vote for a leader"
start db-1 east --voter --expect 3
seed=${address_of[db-1]}
start db-2 west --voter --expect 3 --join "$seed"
start db-3 north --voter --expect 3 --join "$seed"
start web-1 east --join "$seed"
start web-2 west --join "$seed"
start web-3 north --join "$seed"
start batch-1 east --join "$seed"
for name in "${!pid_of[@]}"; do
    client "$name" wait --members 7 --timeout "${timeout_s}s" >/dev/null ||
        fail "$name does not see all members"
done
prompt "cat $work/web-1.toml"
cat "$work/web-1.toml"

say "Kill web-3 with SIGKILL. The other agents detect the failure by probing"
stop KILL "${pid_of[web-3]}"
run web-1 wait --member web-3=failed --timeout "${timeout_s}s"

say "Make batch-1 leave gracefully. It is reported as left, not failed"
run batch-1 leave
wait "${pid_of[batch-1]}" || fail "batch-1 left, but its process exited with an error"
run web-1 wait --member batch-1=left --members 5 --timeout "${timeout_s}s"
run web-1 members

say "The voters have elected a leader. Any agent can name it"
show_when 'db-[123]' web-2 leader

say "Two instances of the service web are still healthy"
show_when 'web-1[^[:cntrl:]]* healthy.*web-2[^[:cntrl:]]* healthy' db-1 services
show_when '127\.0\.0\.1:' db-1 pick web

# hold_lock NAME: starts a command on the agent NAME that holds the lock until the demo ends.
hold_lock() {
    local command=(--api "$work/$1.sock" lock backup --ttl 30s -- sleep infinity)
    prompt "muster ${command[*]} &"
    spawn "$work/lock-$1.log" "$muster" "${command[@]}"
    clients=("$pid" "${clients[@]}") # stop the waiter before the holder
}

say "Run a command under a lock on web-1. The same command on web-2 has to wait"
hold_lock web-1
holder=$pid
show_when 'web-1 +held' db-1 locks
hold_lock web-2
show_when 'web-1 +held.*web-2 +waiting' db-1 locks

say "Share a setting. Any agent can write it, and all of them store it"
run web-1 kv put release v42 --wait 2>&1
run db-2 kv list

page=${http_of[web-1]}
say "Each agent serves a live web page. That of web-1 is at http://$page/"
title=$(exec 3<>"/dev/tcp/${page%:*}/${page#*:}" &&
    printf 'GET / HTTP/1.0\r\nHost: localhost\r\n\r\n' >&3 && grep -o '<title>.*</title>' <&3)
[ "$title" = "<title>muster</title>" ] || fail "web-1 did not serve its web page"

if $stays; then
    cat <<END
Open the page, or try these commands in another terminal:

    export PATH=$(printf %q "$PWD/${muster%/*}"):\$PATH MUSTER_API=$(printf %q "$work/web-1.sock")
    muster top                # press Enter on a member for its explanation
    muster history
    kill $(printf %-20s "$holder") # stop the lock's holder, so that web-2 gets the lock
    kill -KILL PID            # crash the leader: db-1 is ${pid_of[db-1]}, db-2 is ${pid_of[db-2]}, db-3 is ${pid_of[db-3]}

END
    if [ -t 0 ]; then
        read -rp "Press Enter to stop the cluster: "
    else
        echo "The cluster runs until you stop this script: kill $$"
        wait
    fi
else
    echo "To keep the cluster running and look at it, run: bash daemon/demo.sh --stay"
fi

clean_up
trap - EXIT
say "Done. All agents have stopped, and the programs remain in build/quick"
echo "demo: ok"

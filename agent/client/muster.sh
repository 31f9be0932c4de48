# Shell functions for muster, for sh and bash. Load them with `. /usr/share/muster/muster.sh`.
#
# They wrap the muster command and return its exit codes: 0 success, 1 error, 2 usage error,
# 3 timeout, 4 the answer is no. muster_watch survives a restart of the agent. Queries fail while
# the agent is down. See docs/clients.md for examples.
#
# A bash function that you pass as a COMMAND to muster_watch, muster_as_leader or muster_lock runs in a
# new bash. Export the variables that it needs, and put `set -e` inside it.
# shellcheck shell=sh

# muster_members [OPTION...]: prints the names of the members that are up, one per line. Accepts the
# options of `muster members`, such as --tag role=web.
muster_members() {
    _muster_output=$(muster members --status 'alive|suspect|leaving' "$@" --format json) || return
    # A tag may also be called "name", but only a member's object follows a bracket or a comma.
    printf '%s\n' "$_muster_output" | sed 's/[[,]{"name":"/\
/g' | sed 1d | _muster_texts
}

# muster_self: prints the local member's name.
muster_self() {
    _muster_output=$(muster info --format json) || return
    printf '%s\n' "$_muster_output" | sed -n 's/^{"node":"//p' | _muster_texts
}

# muster_leader: prints the leader's name.
muster_leader() {
    _muster_output=$(muster leader --format json) || return
    printf '%s\n' "$_muster_output" | sed -n 's/^{"mode":"[^"]*","fenced":[a-z]*,"leader":"//p' | _muster_texts
}

# muster_owners KEY [OPTION...]: prints the key's owners, one per line, primary first. Accepts the
# options of `muster ring owners`, such as -n 2. Put a key that starts with - last, after --.
muster_owners() {
    _muster_output=$(muster ring owners --format json "$@") || return
    printf '%s\n' "$_muster_output" | sed -E 's/.*,"owners":\[//; s/"(([^"\]|\\.)*)",?/\1"\
/g' | _muster_texts
}

# muster_mine [--ring NAME] [--] KEY...: prints the keys whose primary owner is this host, one per
# line. Returns 4 if there are none. Use -- if a key starts with -. Waits up to 12 s for the ring of
# an agent that is starting. An agent that has none by then is new, and owns no key until it joins.
# Waits up to 5 s for an agent that is down, after which this host owns no key either.
muster_mine() {
    _muster_ring='' _muster_keys=''
    [ "${1-}" != --ring ] || { _muster_ring=$2 && shift 2; }
    [ "${1-}" != -- ] || { _muster_keys=-- && shift; }
    _muster_wait=12 _muster_absence=5
    while :; do
        _muster_output=$(muster ring owners ${_muster_ring:+--ring "$_muster_ring"} key 2>&1) && break
        case $_muster_output in
            *'not joined yet'*) [ $((_muster_wait -= 1)) -ge 0 ] || return 4 ;;
            *'no agent answers'*) [ $((_muster_absence -= 1)) -ge 0 ] || { printf '%s\n' "$_muster_output" >&2 && return 4; } ;;
            *) break ;;
        esac
        sleep 1
    done
    # Keep the name JSON-escaped, because it is compared with JSON output.
    _muster_self=$(muster info --format json) &&
        _muster_self=$(printf '%s\n' "$_muster_self" | sed -nE 's/^\{"node":"(([^"\]|\\.)*)".*/\1/p') &&
        _muster_output=$(muster ring owners --format json ${_muster_ring:+--ring "$_muster_ring"} $_muster_keys "$@") || return
    # The output has one line per key. Print the keys from the arguments, because JSON escapes some characters.
    [ "$(printf '%s\n' "$_muster_output" | wc -l)" -eq $# ] ||
        { echo "usage: muster_mine [--ring NAME] [--] KEY... (use -- if a key starts with -)" >&2 && return 2; }
    printf '%s\n' "$_muster_output" | {
        _muster_status=4
        for _muster_key; do
            IFS= read -r _muster_line
            case $_muster_line in
                *"\"owners\":[\"$_muster_self\""*) printf '%s\n' "$_muster_key" && _muster_status=0 ;;
            esac
        done
        (exit $_muster_status)
    }
}

# muster_services NAME [OPTION...]: prints ADDRESS:PORT for each healthy instance of a service, one per
# line. Accepts --tag KEY=VALUE, --instance-tag TAG and --meta KEY=VALUE.
muster_services() {
    _muster_output=$(muster services --healthy --format json "$@") || return
    # A tag cannot imitate these fields, because its value is never a number.
    printf '%s\n' "$_muster_output" | { grep -oE '"addr":"[0-9a-f.:]+","port":[0-9]+' || true; } |
        sed -E 's/"addr":"(.*)","port":/\1 /; s/^(.*:.*) /[\1] /; s/ /:/'
}

# muster_pick NAME [OPTION...]: prints ADDRESS:PORT of a healthy instance. Returns 4 if there is none.
# Accepts the options of `muster pick`, such as --key user:42.
muster_pick() {
    muster pick "$@"
}

# muster_report NAME[.ID] COMMAND [ARGUMENT...]: runs COMMAND, and reports its result for an instance
# that is declared with check = "ttl". Returns 4 if COMMAND failed and that was reported.
muster_report() {
    _muster_name=$1
    shift
    if "$@"; then
        muster service pass "$_muster_name"
    else
        muster service fail "$_muster_name" --note "exit code $?" && return 4
    fi
}

# muster_data_set KEY VALUE: sets one of this member's keys. The value - reads standard input.
muster_data_set() {
    muster data set -- "$@"
}

# muster_data_get KEY [MEMBER]: prints the value of MEMBER, or of this member. Returns 4 if the key is not
# set, and 3 if the copy is stale.
muster_data_get() {
    if [ $# -eq 2 ]; then
        muster data get --member "$2" -- "$1"
    else
        muster data get -- "$@"
    fi
}

# muster_data_delete KEY: deletes one of this member's keys.
muster_data_delete() {
    muster data delete -- "$@"
}

# muster_wait DURATION CONDITION...: waits up to DURATION for the conditions of `muster wait`.
# Example: muster_wait 30s --members 3
muster_wait() {
    _muster_time=$1
    shift
    muster wait --timeout "$_muster_time" "$@" >/dev/null
}

# muster_watch [--from SEQ] FILE EVENTS COMMAND [ARGUMENT...]: runs COMMAND for each event, in order.
# EVENTS is "all" or a list such as member-failed,user:deploy. COMMAND gets MUSTER_EVENT, MUSTER_MEMBER
# and the other variables in docs/hooks.md, and is retried if it fails. In bash it may be a function.
# To learn of missed user events, add gap to EVENTS. COMMAND then gets MUSTER_EVENT=resync.
#
# FILE stores the position, so a restarted script resumes where it stopped. If FILE does not exist, the
# watch starts at change SEQ (0 is the oldest), or at the next change if --from is not given.
muster_watch() {
    _muster_from=
    [ "${1-}" != --from ] || { _muster_from=$2 && shift 2; }
    _muster_file=$1 _muster_events=$2
    shift 2
    _muster_exported "$1" && set -- bash -c '"$@"' bash "$@"
    muster watch ${_muster_from:+--from "$_muster_from"} --cursor "$_muster_file" --on "$_muster_events" -- "$@"
}

# muster_as_leader COMMAND [ARGUMENT...]: runs COMMAND while this host is leader, and stops it before
# another host can become leader. MUSTER_TERM contains the term. In bash COMMAND may be a function. Only
# one command with a given name runs on a host at a time.
muster_as_leader() {
    _muster_name=${1##*/}
    _muster_exported "$1" && set -- bash -c '"$@"' bash "$@"
    muster run --as-leader --name "$_muster_name" -- "$@"
}

# muster_lock NAME [OPTION...] -- COMMAND [ARGUMENT...]: waits for a lock, runs COMMAND and releases the
# lock. Accepts the options of `muster lock`, such as --limit 3, --ttl 30s and --wait 1m. COMMAND gets
# MUSTER_LOCK_TOKEN and MUSTER_LOCK_SLOT. If the lock is being lost, COMMAND gets SIGTERM and then
# SIGKILL. In bash it may be a function.
muster_lock() {
    _muster_previous='' _muster_found=''
    # Rotate the arguments, and insert a bash in front of a function.
    for _muster_argument; do
        shift
        if [ "$_muster_previous" = -- ] && [ -z "$_muster_found" ]; then
            _muster_found=yes
            _muster_exported "$_muster_argument" && set -- "$@" bash -c '"$@"' bash
        fi
        set -- "$@" "$_muster_argument"
        _muster_previous=$_muster_argument
    done
    muster lock "$@"
}

# muster_locks: prints the names of the locks that have a holder or a waiter, one per line.
muster_locks() {
    _muster_output=$(muster locks --format json) || return
    printf '%s\n' "$_muster_output" | sed 's/[[,]{"name":"/\
/g' | sed 1d | _muster_texts
}

# muster_holders NAME: prints the member of each holder of a lock, one per line, in the order of the slots.
muster_holders() {
    _muster_output=$(muster locks --format json -- "${1:?usage: muster_holders NAME}") || return
    printf '%s\n' "$_muster_output" | sed 's/],"waiters":\[.*//; s/[[,]{"member":"/\
/g' | sed 1d | _muster_texts
}

# Prints the JSON string at the start of each line (its opening quote is already removed). Unescapes
# everything except control characters. Invalid UTF-8 is decoded from the base64 field that follows it.
_muster_texts() {
    sed -nE 's/^([^"\]|\\.)*","[a-z]*_base64":"([^"]*)".*/=\2/p; t
        /^([^"\]|\\.)*"/{ s/^(([^"\]|\\.)*)".*/-\1/; s/\\(["\/])/\1/g; p; }' |
        while IFS= read -r _muster_text; do
            case $_muster_text in
                =*) printf '%s' "${_muster_text#=}" | base64 -d && echo ;;
                *) printf '%s\n' "${_muster_text#-}" ;;
            esac
        done
}

# Succeeds if $1 is a bash function. In that case it exports all functions for the bash that muster starts.
# shellcheck disable=SC3044,SC3045
_muster_exported() {
    [ -n "${BASH_VERSION:-}" ] && [ "$(type -t "$1")" = function ] || return
    # shellcheck disable=SC2046
    export -f $(compgen -A function)
}

#!/bin/bash
# A fake systemctl and journalctl for the hosts of tests/docs. It supports only musterd.service, and each command mimics
# what the unit file specifies. tests/systemd tests the unit under real systemd.
set -u
pid_file=/run/musterd.pid
log=/var/log/musterd.log
enabled=/etc/musterd.enabled
unit=/mnt/systemd/musterd.service.in

running() { [ -e "$pid_file" ] && kill -0 "$(cat "$pid_file")" 2>/dev/null; }

start() {
    running && return
    [ -e /etc/muster/musterd.toml ] || return 0     # ConditionPathExists
    mkdir -p /run/muster
    local credentials=()
    if [ -e /etc/credstore/musterd.identity ]; then # LoadCredential
        install -D -m 400 /etc/credstore/musterd.identity /run/credentials/musterd.service/identity
        credentials=(CREDENTIALS_DIRECTORY=/run/credentials/musterd.service)
    fi
    setsid env "${credentials[@]}" /usr/bin/musterd --config /etc/muster/musterd.toml >>"$log" 2>&1 </dev/null &
    echo $! >"$pid_file"
    disown
    for _ in $(seq 100); do
        muster info >/dev/null 2>&1 && return
        running || break
        sleep 0.05
    done
    echo "Job for musterd.service failed: see journalctl -u musterd" >&2
    tail -n 3 "$log" >&2
    return 1
}

reload() {
    local command
    command=$(sed -n 's,@bindir@,/usr/bin,g; s,@libexecdir@,/mnt/systemd/libexec,g; s/^ExecReload=//p' "$unit")
    MAINPID=$(cat "$pid_file") sh -c "$command" >>"$log" 2>&1 && return
    echo "Job for musterd.service failed: see journalctl -u musterd" >&2
    return 1
}

end() { # end SIGNAL
    running || return 0
    kill -s "$1" "$(cat "$pid_file")"
    for _ in $(seq 600); do
        running || { rm -f "$pid_file"; return 0; }
        sleep 0.05
    done
    return 1
}

if [ "${0##*/}" = journalctl ]; then
    lines=$(grep -oP '(?<=-n )?[0-9]+' <<<"$*" | head -n 1)
    tail -n "${lines:-1000}" "$log"
    exit
fi

verb=
now=
signal=TERM
for word; do
    case $word in
        --now) now=1 ;;
        --signal=*) signal=${word#*=} ;;
        musterd | musterd.service) ;;
        *) verb=${verb:-$word} ;;
    esac
done
restart_signal=$(sed -n 's/^RestartKillSignal=//p' "$unit")
case $verb in
    start) start ;;
    stop) end TERM ;;
    restart | try-restart) end "${restart_signal:-TERM}" && start ;;
    reload) reload ;;
    kill) end "$signal" ;;
    enable) touch "$enabled" && { [ -z "$now" ] || start; } ;;
    disable) rm -f "$enabled" && { [ -z "$now" ] || end TERM; } ;;
    is-enabled) [ -e "$enabled" ] ;;
    daemon-reload) ;;
    status | is-active)
        if running; then echo active; else echo inactive; exit 3; fi ;;
    *)
        echo "tests/docs/stand_in.sh knows no: systemctl $*" >&2
        exit 2
        ;;
esac

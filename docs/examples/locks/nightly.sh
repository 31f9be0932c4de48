#!/bin/sh
# Install as /usr/local/sbin/nightly.sh on each host that may run the job. nightly.service runs it. See README.md.
#
# Runs /usr/local/bin/nightly unless a host has completed it today. Give each job its own lock and key.
set -eu

# Days begin at midnight UTC. The day is chosen first, so that a run that ends late does not count for the next one.
day=$(($(date +%s) / 86400))
export day

# A job that hangs blocks every host, so `timeout` limits it. Keep --wait longer than that limit.
# shellcheck disable=SC2016  # the inner shell expands the variables
exec muster lock nightly --wait 3h -- sh -ec '
    last=$(muster kv get done/nightly --default 0)
    if [ "$last" -gt $((day + 1)) ]; then
        echo "done/nightly is in the future: check the clocks, and run: muster kv remove done/nightly" >&2
        exit 1
    elif [ "$last" -ge "$day" ]; then
        echo "not run: the job has already succeeded today"
    else
        timeout --verbose --kill-after=1m 2h /usr/local/bin/nightly
        muster kv put done/nightly "$day" --wait
    fi'

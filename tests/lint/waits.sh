#!/bin/bash
# waits.sh PROGRAM...: checks that no program or shared library times a wait by the wall clock.
source "$(dirname "$0")/lint.sh" "$(dirname "$0")/../.."

for program in "$@"; do
    imports=$(nm --dynamic --undefined-only "$program") || exit 2
    if wait=$(grep -oE '\b(pthread_(cond|mutex|rwlock)_timed\w+|sem_timedwait)' <<<"$imports"); then
        complain waits "${program##*/}" 0 "it calls $(xargs <<<"$wait"), so a step back of the clock prolongs the wait" \
            "see _GLIBCXX_USE_PTHREAD_COND_CLOCKWAIT in daemon/toolchain/compiler.cmake"
    fi
done
verdict "$# files wait by the monotonic clock"

#!/bin/bash
# Runs storms (random fault schedules) in the simulator. tests/run.sh builds the programs first.
#
#   run.sh [SEED | FIRST..LAST]   these seeds of the membership (1..100), lock (1..300) and availability
#                                 (1..50) storms; checks that a seed repeats exactly
#   run.sh --rest                 the seeds that --full adds to those, for CI
#   run.sh --full                 600 membership, 300 lock and 300 availability storms, in the release build
#   run.sh --locks FIRST..LAST    these seeds of the lock storms only
#   run.sh --compare-builds       checks that the release and sanitizer builds give the same transcripts
#   run.sh --deep                 12,000 seeds, 20,000 lock and availability storms, and 2,000 of each election storm
#
# The last line is `N passed, N failed`.
set -u
cd "$(dirname "$0")/../.." || exit 1
preset=quick
passed=0
failed=0

# check DESCRIPTION COMMAND...
check() {
    if "${@:2}"; then
        echo "ok: $1"
        passed=$((passed + 1))
    else
        echo "FAILED: $1"
        failed=$((failed + 1))
    fi
}

# hashes BUILD
hashes() {
    "build/$1/tests/sim/storms" --hashes --seeds 1..12 && "build/$1/tests/sim/storms" --locks --hashes --seeds 1..12
}

# same_transcripts BUILD BUILD
same_transcripts() {
    local first
    first=$(hashes "$1") && [ "$(wc -l <<<"$first")" -ge 24 ] && diff - <(hashes "$2") <<<"$first"
}

storms() {
    check "the storms of seeds $1" "build/$preset/tests/sim/storms" --seeds "$1" --jobs "$(nproc)"
}

lock_storms() {
    check "the lock storms of seeds $1" "build/$preset/tests/sim/storms" --locks --seeds "$1" --jobs "$(nproc)"
}

availability_storms() {
    check "the availability storms of seeds $1" \
        "build/$preset/tests/sim/storms" --availability --seeds "$1" --jobs "$(nproc)"
}

# all_storms MEMBERSHIP_SEEDS LOCK_SEEDS AVAILABILITY_SEEDS
all_storms() {
    check "12 seeds give the same transcripts in two runs" same_transcripts "$preset" "$preset"
    storms "$1"
    lock_storms "$2"
    availability_storms "$3"
}

case ${1:-} in
    --rest)
        storms 101..600
        availability_storms 51..300
        ;;
    --full)
        preset=release
        all_storms 1..600 1..300 1..300
        ;;
    --locks)
        lock_storms "${2:-1..300}"
        ;;
    --compare-builds)
        check "12 seeds give the same transcripts in the release and sanitizer builds" same_transcripts release dev
        ;;
    --deep)
        preset=release
        storms 1..12000
        lock_storms 1..20000
        availability_storms 1..20000
        check "2,000 seeds of each election storm" env MUSTER_SIM_SEEDS=2000 \
            build/release/tests/sim/election/election_sim_tests --filenames-as-tags '[#storm_test]'
        ;;
    *)
        all_storms "${1:-1..100}" "${1:-1..300}" "${1:-1..50}"
        ;;
esac
echo "$passed passed, $failed failed"
[ "$failed" = 0 ]

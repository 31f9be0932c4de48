#!/bin/bash
# run.sh [SECONDS]: builds every fuzz target (clang, ASan and UBSan) and runs each on its corpus for
# its share of SECONDS (60). Last line: `N passed, N failed`. An input that crashes a target is kept
# in build/fuzz/found/NAME/, with the command that runs it again; reduced, it belongs into
# tests/fuzz/corpus/NAME/, where an ordinary test replays it ever after.
#
# run.sh --each SECONDS [NAME...]: each for so long; with names, only those. `--each 3600` takes
# half as many hours as there are targets. A run goes on with what earlier ones have grown.
#
# run.sh --keep [NAME...]: of what runs have grown here, the inputs that reach code which the corpus
# does not reach are added to it, so that the next run, anywhere, begins where this one ended.
set -u
cd "$(dirname "$0")/../.." || exit 1
each=
work=fuzz
case ${1:-} in
    --each) each=yes && shift ;;
    --keep) each=yes work=keep && set -- 1 "${@:2}" ;;
esac
seconds=${1:-60}
names=("${@:2}")
if ! [[ $seconds =~ ^[1-9][0-9]*$ ]] || { [ -z "$each" ] && [ $# -gt 1 ]; }; then
    echo "usage: bash tests/fuzz/run.sh [SECONDS | --each SECONDS [NAME...] | --keep [NAME...]]" >&2
    exit 2
fi
for name in "${names[@]}"; do
    if [ ! -f "tests/fuzz/${name}_fuzz.cpp" ]; then
        echo "there is no fuzz target $name; there are: $(cd tests/fuzz/corpus && echo *)" >&2
        exit 2
    fi
done
[ "${#names[@]}" != 0 ] || names=('*')
mkdir -p build

if ! { cmake --preset fuzz && cmake --build --preset fuzz; } >build/fuzz-build.log 2>&1; then
    tail -n 40 build/fuzz-build.log
    rm -f build/fuzz-build.log
    echo "the fuzz targets do not build: cmake --workflow --preset fuzz"
    echo "0 passed, 1 failed"
    exit 1
fi
rm -f build/fuzz-build.log

mapfile -t targets < <(
    for name in "${names[@]}"; do find build/fuzz -type f -name "fuzz_$name" -perm -u+x; done | sort -u
)
if [ "${#targets[@]}" = 0 ]; then
    echo "the build produced no fuzz targets"
    echo "0 passed, 1 failed"
    exit 1
fi

# Two at a time, as there are two cores; so each may take twice its share.
share=$((seconds * 2 / ${#targets[@]}))
[ "$share" -ge 5 ] || share=5
[ -z "$each" ] || share=$seconds

# The files that targets write are synced; on a disk they would wait for that most of the time.
[ ! -w /dev/shm ] || export TMPDIR=/dev/shm

# libfuzzer PROGRAM ARGUMENT...: says so if it ends with a crash, a leak or a hang.
libfuzzer() {
    local found=build/fuzz/found/$name TIMEFORMAT='processor: %0U %0S'
    mkdir -p "$grown" "$found"
    { time "$@" -timeout=10 -rss_limit_mb=2048 -max_len=70000 -artifact_prefix="$found/"; } \
        >"$log" 2>&1 && return
    tail -n 60 "$log"
    echo "$name: FAILED; again: $1 $(find "$found" -type f -newer "$1" | head -n 1)"
    return 1
}

# fuzz PROGRAM: for its share. New inputs go to the first directory; the corpus is only read.
# The entropic schedule of clang 14 takes three quarters of the time in which the node's is loaded.
fuzz() {
    libfuzzer "$1" -entropic=0 -max_total_time="$share" "$grown" "$corpus" || return
    awk -v name="$name" '$2 == "DONE" { inputs = substr($1, 2); edges = $4 }
        $1 == "processor:" { print name ": " inputs " inputs, " edges " edges, in " $2 + $3 " s of a processor" }' "$log"
}

# keep PROGRAM: as few as do, and not those that only go round a loop more often.
keep() {
    libfuzzer "$1" -set_cover_merge=1 -use_counters=0 "$corpus" "$grown" || return
    echo "$name: $(grep -o '[0-9]* new files' "$log" | tail -n 1) in $corpus"
}

passed=0
failed=0
for ((i = 0; i < ${#targets[@]}; i += 2)); do
    pids=()
    for program in "${targets[@]:i:2}"; do
        name=${program##*/fuzz_}
        corpus=tests/fuzz/corpus/$name
        grown=build/fuzz/grown/$name
        log=build/fuzz/$name.log
        "$work" "$program" &
        pids+=($!)
    done
    for pid in "${pids[@]}"; do
        if wait "$pid"; then
            passed=$((passed + 1))
        else
            failed=$((failed + 1))
        fi
    done
done
echo "$passed passed, $failed failed"
[ "$failed" = 0 ]

#!/bin/bash
# run.sh [SECONDS]: builds every fuzz target (clang, ASan and UBSan) and runs each on its corpus.
# The targets share SECONDS (default 60), but each gets at least 5. The last line is
# `N passed, N failed`. An input that crashes a target is saved in build/fuzz/found/NAME/, and the
# command to reproduce the crash is printed. Minimize the input and add it to
# tests/fuzz/corpus/NAME/, which a regular test replays.
#
# run.sh --each SECONDS [NAME...]: runs each target, or each named target, for SECONDS. Two run at a
# time, so `--each 3600` takes half an hour per target. Every run reuses the inputs that earlier
# runs generated in build/fuzz/grown.
#
# run.sh --keep [NAME...]: adds the generated inputs that increase coverage to the corpus, so that
# later runs on any machine start from them.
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

jobs=$(bash daemon/toolchain/jobs.sh fuzz) || exit
if ! { cmake --preset fuzz && cmake --build --preset fuzz --parallel "$jobs"; } >build/fuzz-build.log 2>&1; then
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

# Two targets run at a time, one per core, so each gets twice its share of the total time.
share=$((seconds * 2 / ${#targets[@]}))
[ "$share" -ge 5 ] || share=5
[ -z "$each" ] || share=$seconds

# Some targets sync the files they write. On a disk they would spend most of their time waiting.
[ ! -w /dev/shm ] || export TMPDIR=/dev/shm

# libfuzzer PROGRAM ARGUMENT...: runs a target. Prints the error and returns 1 on a crash, leak or hang.
libfuzzer() {
    local found=build/fuzz/found/$name TIMEFORMAT='processor: %0U %0S'
    mkdir -p "$grown" "$found"
    { time "$@" -timeout=10 -rss_limit_mb=2048 -max_len=70000 -artifact_prefix="$found/"; } \
        >"$log" 2>&1 && return
    tail -n 60 "$log"
    echo "$name: FAILED; again: $1 $(find "$found" -type f -newer "$1" | head -n 1)"
    return 1
}

# fuzz PROGRAM: fuzzes a target for $share seconds. New inputs go to $grown, and the corpus is only
# read.
fuzz() {
    libfuzzer "$1" -max_total_time="$share" "$grown" "$corpus" || return
    awk -v name="$name" '$2 == "DONE" { inputs = substr($1, 2); edges = $4 }
        $1 == "processor:" { print name ": " inputs " inputs, " edges " edges, in " $2 + $3 " s of a processor" }' "$log"
}

# keep PROGRAM: merges a minimal set of inputs with new coverage into the corpus. Inputs that only
# change a loop's iteration count are skipped.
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

#!/bin/bash
# run.sh NAME [ARGUMENTS...]: one of the published experiments, in the simulated world
# (docs/benchmarks.md); without a name, what there is. Builds the program first, for release.
set -eu
cd "$(dirname "$0")/../.."
log=build/experiments.log
mkdir -p build
if ! { cmake --preset release && cmake --build --preset release --target experiments; } >"$log" 2>&1; then
    tail -n 20 "$log"
    echo "the experiments do not build: cmake --build --preset release --target experiments"
    exit 1
fi
# Many short-lived clusters: memory is kept, not given back and asked for again.
export MALLOC_TRIM_THRESHOLD_=1000000000 MALLOC_MMAP_THRESHOLD_=1000000000 MALLOC_TOP_PAD_=67108864
exec build/release/tests/experiments/experiments "$@"

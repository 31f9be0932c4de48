#!/bin/bash
# run.sh NAME [ARGUMENTS...]: runs one of the published experiments in the simulator (see
# README.md). Without a name, lists the experiments. Makes a release build of the program first.
set -eu
cd "$(dirname "$0")/../.."
log=build/experiments.log
mkdir -p build
jobs=$(bash daemon/toolchain/jobs.sh)
if ! { cmake --preset release && cmake --build --preset release -j "$jobs" --target experiments; } >"$log" 2>&1; then
    tail -n 20 "$log"
    echo "the experiments do not build: cmake --build --preset release --target experiments"
    exit 1
fi
# The experiments create many short-lived clusters. Make malloc keep freed memory for reuse instead of
# returning it to the kernel.
export MALLOC_TRIM_THRESHOLD_=1000000000 MALLOC_MMAP_THRESHOLD_=1000000000 MALLOC_TOP_PAD_=67108864
# Huge pages speed up random access to a large cluster.
export GLIBC_TUNABLES=glibc.malloc.hugetlb=1
exec build/release/tests/experiments/experiments "$@"

#!/usr/bin/env bash
# instructions.sh [NAME...]: counts the instructions of the named node_bench operations (default: all), excluding
# system calls. The counts are deterministic for a given build, so use them to compare two revisions.
set -euo pipefail
cd "$(dirname "$0")/../.."
source tests/support/packages.sh
install_packages build unit bench
{ cmake --preset release &&
    cmake --build --preset release --parallel "$(bash daemon/toolchain/jobs.sh)" --target node_bench; } >&2
bench=build/release/tests/bench/node_bench
if [ $# = 0 ]; then
    mapfile -t names < <("$bench" --repeat '' 1 2>&1 | sed -n 's/^  //p')
    set -- "${names[@]}"
fi
# count NAME TIMES: prints the total instruction count of TIMES repetitions.
count() {
    valgrind --tool=callgrind --callgrind-out-file=/dev/null --instr-atstart=no "$bench" --repeat "$1" "$2" 2>&1 |
        sed -n 's/.*Collected : *//p'
}

printf '%14s\n' instructions
for name in "$@"; do
    times=1000
    [[ $name != members* ]] || times=5
    # Both counts include the warm-up cost, so the subtraction removes it.
    printf '%14d  %s\n' $((($(count "$name" $((2 * times))) - $(count "$name" $times)) / times)) "$name"
done

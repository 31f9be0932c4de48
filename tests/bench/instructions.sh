#!/usr/bin/env bash
# instructions.sh [NAME...]: how many instructions each thing that an agent does takes, without its system calls
# (node_bench's operations; all without a name). The same on every run of one build: to be compared between two changes.
set -euo pipefail
cd "$(dirname "$0")/../.."
source tests/support/packages.sh
install_packages build unit bench
{ cmake --preset release && cmake --build --preset release --target node_bench; } >&2
bench=build/release/tests/bench/node_bench
if [ $# = 0 ]; then
    mapfile -t names < <("$bench" --repeat '' 1 2>&1 | sed -n 's/^  //p')
    set -- "${names[@]}"
fi
# count NAME TIMES: of all of them together.
count() {
    valgrind --tool=callgrind --callgrind-out-file=/dev/null --instr-atstart=no "$bench" --repeat "$1" "$2" 2>&1 |
        sed -n 's/.*Collected : *//p'
}

printf '%14s\n' instructions
for name in "$@"; do
    times=1000
    [[ $name != members* ]] || times=5
    # What only the first ones cost is in both counts.
    printf '%14d  %s\n' $((($(count "$name" $((2 * times))) - $(count "$name" $times)) / times)) "$name"
done

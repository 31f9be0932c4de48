#!/bin/bash
# build.sh PRESET TARGET...: configures a CMake preset and builds these targets. Fails on a warning.
set -euo pipefail
cd "$(dirname "$0")/../.."
preset=$1
shift
# A machine without Catch2 can still build the programs, and run the suites that need only them.
tests=ON
[ -d /usr/include/catch2 ] || tests=OFF
cmake --preset "$preset" -DMUSTER_TESTS=$tests
cmake --build --preset "$preset" --parallel "$(nproc)" --target "$@"

# The quick and release presets have no -Werror. They save the compiler's output instead (record_warnings.sh).
cd "build/$preset"
objects=$(ninja -t inputs "$@" | grep '\.o$')
warned=0
for object in $objects; do
    if grep -qs ': warning: ' "$object.log"; then
        echo "FAILED: the compiler warned about $object"
        cat "$object.log"
        warned=1
    fi
done
exit "$warned"

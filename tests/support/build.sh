#!/bin/bash
# build.sh PRESET TARGET...: configures a CMake preset and builds these targets. Fails on a warning from
# the compilers of Debian 12 and 13. A warning from any other compiler is only printed.
set -euo pipefail
cd "$(dirname "$0")/../.."
source tests/support/packages.sh
preset=$1
shift
# A machine without Catch2 can still build the programs, and run the suites that need only them.
tests=ON
[ -d /usr/include/catch2 ] || [ -d /usr/local/include/catch2 ] || tests=OFF
cmake --preset "$preset" -DMUSTER_TESTS=$tests
jobs=$(bash daemon/toolchain/jobs.sh "$preset")
cmake --build --preset "$preset" --parallel "$jobs" --target "$@"

# The quick and release presets have no -Werror. They save the compiler's output instead (record_warnings.sh).
debian_version >/dev/null || exit 0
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

#!/bin/bash
# build.sh PRESET TARGET...: configures a CMake preset and builds these targets.
set -eu
cd "$(dirname "$0")/../.."
preset=$1
shift
# A machine without Catch2 can still build the programs, and run the suites that need only them.
tests=ON
[ -d /usr/include/catch2 ] || tests=OFF
cmake --preset "$preset" -DMUSTER_TESTS=$tests
cmake --build --preset "$preset" --parallel "$(nproc)" --target "$@"

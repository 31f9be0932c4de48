#!/bin/bash
# Checks that each build that names clang works with this system's libraries. Each compiles the code that uses
# fmt and spdlog, and the fuzzers' build also links and runs a target. bare_debian.sh runs this script.
set -euo pipefail
cd "$(dirname "$0")/../.."
source tests/support/packages.sh
source systemd/release/cross.sh
install_packages build unit clang tidy
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
jobs=$(bash daemon/toolchain/jobs.sh fuzz)

# compile BUILD. The logger's library would also build all that it depends on, so this names its object.
compile() {
    local object
    object=$(ninja -C "$1" -t targets all | grep -oP '^agent/platform/log/\S+(unity_0_cxx.cxx|/log.cpp)\.o(?=:)')
    ninja -C "$1" -j "$jobs" muster_fmt "$object"
}

for preset in dev tsan tidy fuzz; do
    echo "# The preset $preset"
    cmake --preset "$preset" -B "$work/$preset" --log-level=WARNING
    compile "$work/$preset"
done
ninja -C "$work/fuzz" -j "$jobs" fuzz_endpoint
ctest --test-dir "$work/fuzz" --output-on-failure --no-tests=error -R '^fuzz_endpoint$'

arch=arm64
[ "$(dpkg --print-architecture)" != arm64 ] || arch=amd64
echo "# The build for $arch"
unpack_packages "$arch" "$work/packages" "$work/apt"
configure_cross "$arch" "$work/packages" "$work/cross"
compile "$work/cross"

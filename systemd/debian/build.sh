#!/bin/bash
# Builds the Debian package, and prints its path as the last line. Missing build dependencies are
# installed first, as root or through sudo. The package is for the release that builds it.
set -euo pipefail
if [ "$#" != 0 ]; then
    echo "usage: systemd/debian/build.sh" >&2
    exit 2
fi
cd "$(dirname "$0")/../.."
source daemon/toolchain/packages.sh
check_toolchain
install_packages build deb

# The tests need more packages. An existing build keeps its settings.
[ -f build/release/build.ninja ] || cmake --preset release -DMUSTER_TESTS=OFF
jobs=$(bash daemon/toolchain/jobs.sh)
cmake --build --preset release --parallel "$jobs" --target musterd muster
(cd build/release && umask 022 && cpack -G DEB)
version=$(build/release/daemon/musterd --version)
echo "build/release/muster_${version#musterd }_$(dpkg --print-architecture).deb"

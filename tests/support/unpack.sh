#!/usr/bin/env bash
# unpack.sh PACKAGE: unpacks a Debian package into build/PACKAGE, unless it is already there, and
# prints the folder of its programs. Installing a server such as serf, prometheus or nginx would
# start a service, and Serf's would take muster's port.
#
# Exits with 77 (skipped) if the download fails and only root could refresh the package lists.
set -euo pipefail
package=$1
build=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)/build
if [[ ! -d $build/$package/usr ]]; then
    mkdir -p "$build"
    work=$(mktemp -d "$build/$package.XXXXXX")
    trap 'rm -rf "$work"' EXIT
    cd "$work"
    if ! apt-get download "$package" >&2; then
        if [ "$(id -u)" != 0 ]; then
            echo "cannot download Debian's $package; run as root: apt-get update" >&2
            exit 77
        fi
        { apt-get -o DPkg::Lock::Timeout=300 update && apt-get download "$package"; } >&2
    fi
    # Renamed last, so that an interrupted run leaves no half-unpacked package.
    dpkg -x "$package"_*.deb files
    rm -rf "${build:?}/$package"
    mv files "$build/$package"
fi
if [[ -d $build/$package/usr/sbin ]]; then
    echo "$build/$package/usr/sbin"
else
    echo "$build/$package/usr/bin"
fi

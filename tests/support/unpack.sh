#!/usr/bin/env bash
# unpack.sh PACKAGE: unpacks a Debian package into build/PACKAGE, unless it is already there, and
# prints the folder of its programs. Installing a server such as serf, prometheus or nginx would
# start a service, and Serf's would take muster's port.
#
# Exits with 77 (skipped) without apt, or if the download fails and only root could refresh the
# package lists.
set -euo pipefail
package=$1
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
build=${here%/tests/support}/build
if [[ ! -d $build/$package/usr ]]; then
    if ! command -v apt-get >/dev/null; then
        echo "cannot download Debian's $package without apt-get; unpack it into build/$package" >&2
        exit 77
    fi
    source "$here/packages.sh"
    parts=("$package")
    # Debian 13 has promtool in a package of its own.
    [ "$package $(debian_version)" != "prometheus 13" ] || parts+=(promtool)
    mkdir -p "$build"
    work=$(mktemp -d "$build/$package.XXXXXX")
    trap 'rm -rf "$work"' EXIT
    cd "$work"
    if ! apt-get download "${parts[@]}" >&2; then
        if [ "$(id -u)" != 0 ]; then
            echo "cannot download Debian's $package; run as root: apt-get update" >&2
            exit 77
        fi
        { apt-get -o DPkg::Lock::Timeout=300 update && apt-get download "${parts[@]}"; } >&2
    fi
    for archive in ./*.deb; do
        dpkg -x "$archive" files
    done
    # Renamed last, so that an interrupted run leaves no half-unpacked package.
    rm -rf "${build:?}/$package"
    mv files "$build/$package"
fi
if [[ -d $build/$package/usr/sbin ]]; then
    echo "$build/$package/usr/sbin"
else
    echo "$build/$package/usr/bin"
fi

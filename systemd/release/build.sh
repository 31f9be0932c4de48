#!/bin/bash
# Builds the release files in build/dist, with their checksums in SHA256SUMS:
#
#   muster-VERSION-linux-ARCH.tar.gz      static programs, with the units, man pages and manual
#   muster-VERSION-linux-ARCH.oci.tar     a container image
#   muster_VERSION_ARCH.deb               for this host's architecture and Debian release
#   muster_client-VERSION-*.whl           the Python client
#
# It runs on Debian 12 or 13. Missing build dependencies are installed first, as root or through sudo.
# A build for another architecture also needs micromamba.
set -euo pipefail
cd "$(dirname "$0")/../.."
umask 022

[ "$#" != 0 ] || set -- amd64 arm64
for arch; do
    if [ "$arch" != amd64 ] && [ "$arch" != arm64 ]; then
        echo "usage: systemd/release/build.sh [amd64] [arm64]" >&2
        exit 2
    fi
done
source daemon/toolchain/packages.sh
source systemd/release/cross.sh
if ! debian_version >/dev/null; then
    echo "build.sh: run this on Debian 12 or 13, whose libraries go into the release files" >&2
    exit 1
fi
install_packages build deb pip image
jobs=$(bash daemon/toolchain/jobs.sh)

mkdir -p build
work=$(mktemp -d "$PWD/build/dist.XXXXXX")
trap 'rm -rf "$work"' EXIT
dist=$work/dist
mkdir "$dist"
SOURCE_DATE_EPOCH=${SOURCE_DATE_EPOCH:-$(git log -1 --format=%ct 2>/dev/null || date +%s)}
export SOURCE_DATE_EPOCH

# build_programs ARCH PACKAGES FOLDER: puts the stripped static programs in FOLDER.
build_programs() {
    local triplet=${machines[$1]}-linux-gnu build=build/release program
    if [ "$1" != "$(dpkg --print-architecture)" ]; then
        build=build/cross-$1
        configure_cross "$1" "$2" "$build"
    fi
    # Always link, because the build does not notice an updated system library.
    rm -f "$build"/{musterd,muster}_static
    cmake --build "$build" --parallel "$jobs" --target musterd_static muster_static
    for program in musterd muster; do
        "$triplet-strip" -o "$3/$program" "$build/${program}_static"
    done
}

echo "# The Debian package"
bash systemd/debian/build.sh | tee "$work/package.log"
cp "$(tail -n 1 "$work/package.log")" "$dist/"
version=$(build/release/daemon/musterd --version 2>/dev/null)
version=${version#musterd }

echo "# The Python wheel"
mkdir "$work/wheel"
cp agent/client/{muster.py,pyproject.toml,LICENSE} "$work/wheel/"
/usr/bin/python3 -m pip --isolated --quiet wheel --no-cache-dir --no-index --no-build-isolation \
    --wheel-dir "$dist" "$work/wheel"

DESTDIR=$work/installed cmake --install build/release --prefix /usr/local >/dev/null
for arch; do
    echo "# The static programs and the image for $arch"
    name=muster-$version-linux-$arch
    tree=$work/$name
    packages=$PWD/build/packages-$arch
    mkdir -p "$tree/bin" "$tree/lib"
    unpack_packages "$arch" "$packages" "$work/apt-$arch"
    build_programs "$arch" "$packages" "$tree/bin"
    cp -r "$work"/installed/usr/local/lib/{systemd,sysusers.d} "$tree/lib/"
    cp -r "$work"/installed/usr/local/{libexec,share} "$tree/"
    cp LICENSE "$tree/share/doc/muster/"
    bash systemd/release/notices.sh static >"$tree/share/doc/muster/THIRD-PARTY"
    # Without entries for folders, unpacking into /usr/local leaves its owners, modes and links alone.
    # The folder of the units' scripts is the exception, because its mode must not depend on the umask.
    env -C "$work" find "$name" ! -type d -o -path "$name/libexec/muster" | LC_ALL=C sort |
        tar -C "$work" --owner=0 --group=0 --numeric-owner "--mtime=@$SOURCE_DATE_EPOCH" --no-recursion -T - \
            -czf "$dist/$name.tar.gz"
    bash systemd/release/image.sh "$arch" "$version" "$tree/bin" "$packages" "$dist/$name.oci.tar"
done

(cd "$dist" && sha256sum -- muster* >SHA256SUMS)
rm -rf build/dist
mv "$dist" build/dist
du -h --apparent-size build/dist/*

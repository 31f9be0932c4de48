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

declare -A machines=([amd64]=x86_64 [arm64]=aarch64) conda_platforms=([amd64]=linux-64 [arm64]=linux-aarch64)
[ "$#" != 0 ] || set -- amd64 arm64
for arch; do
    if [ "$arch" != amd64 ] && [ "$arch" != arm64 ]; then
        echo "usage: systemd/release/build.sh [amd64] [arm64]" >&2
        exit 2
    fi
done
source daemon/toolchain/packages.sh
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

# unpack_packages ARCH FOLDER: unpacks the current archives of the C libraries, and the image's shell
# and init. apt gets package lists of its own, so the host's architectures do not change.
unpack_packages() {
    local state=$work/apt-$1 archive
    local apt=(apt-get -qq -o "APT::Architecture=$1" -o "APT::Architectures=$1" -o "Dir::State::lists=$state/lists"
        -o "Dir::Cache=$state/cache" -o Dir::State::status=/dev/null -o APT::Sandbox::User=root -o Acquire::Retries=3)
    mkdir -p "$state/lists/partial" "$state/cache"
    "${apt[@]}" update
    env -C "$state" "${apt[@]}" download libevent-dev libsqlite3-dev nettle-dev libre2-dev libabsl-dev \
        busybox-static tini
    rm -rf "$2"
    for archive in "$state"/*.deb; do
        dpkg -x "$archive" "$2"
    done
}

# install_cross_runtime ARCH FOLDER: installs GCC's runtime from conda-forge, beside Debian's C library.
# Debian's cross compilers are too old, so clang compiles against these.
install_cross_runtime() {
    local system=$2/${machines[$1]}-conda-linux-gnu
    [ ! -e "$system/lib" ] || return 0
    rm -rf "$2"
    micromamba create --yes --quiet --no-deps --override-channels --channel conda-forge --prefix "$2" \
        {libgcc,libstdcxx}"-devel_${conda_platforms[$1]}=${oldest_versions[g++]}"
    mkdir "$system"
    ln -s "/usr/${machines[$1]}-linux-gnu"/{include,lib} "$system/"
}

# build_programs ARCH PACKAGES FOLDER: puts the stripped static programs in FOLDER.
build_programs() {
    local triplet=${machines[$1]}-linux-gnu build=build/release program
    if [ "$1" != "$(dpkg --print-architecture)" ]; then
        install_packages "cross-$1"
        build=build/cross-$1
        install_cross_runtime "$1" "$PWD/build/gcc-$1"
        cmake --preset release -B "$build" -DMUSTER_TESTS=OFF -DCMAKE_SYSTEM_NAME=Linux \
            "-DCMAKE_SYSTEM_PROCESSOR=${machines[$1]}" -DCMAKE_CXX_COMPILER=clang++-22 \
            "-DCMAKE_CXX_COMPILER_TARGET=$triplet" \
            "-DCMAKE_CXX_FLAGS=--gcc-install-dir=$(echo "$PWD/build/gcc-$1"/lib/gcc/*/*)" \
            "-DCMAKE_PREFIX_PATH=$2/usr" -DCMAKE_SKIP_RPATH=ON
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
    unpack_packages "$arch" "$packages"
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

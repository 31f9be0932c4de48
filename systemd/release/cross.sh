# Functions that prepare a build for amd64 or arm64. Source this file after daemon/toolchain/packages.sh,
# at the top of the checkout.

declare -gA machines=([amd64]=x86_64 [arm64]=aarch64) conda_platforms=([amd64]=linux-64 [arm64]=linux-aarch64)

# unpack_packages ARCH FOLDER STATE: unpacks the current archives of the C libraries, and the image's shell
# and init. apt keeps package lists of its own in STATE, so the host's architectures do not change.
unpack_packages() {
    local state=$3 archive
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

# configure_cross ARCH PACKAGES BUILD: configures the folder BUILD for another architecture than the host's.
configure_cross() {
    install_packages "cross-$1"
    install_cross_runtime "$1" "$PWD/build/gcc-$1"
    cmake --preset release -B "$3" -DMUSTER_TESTS=OFF -DCMAKE_SYSTEM_NAME=Linux \
        "-DCMAKE_SYSTEM_PROCESSOR=${machines[$1]}" -DCMAKE_CXX_COMPILER=clang++-22 \
        "-DCMAKE_CXX_COMPILER_TARGET=${machines[$1]}-linux-gnu" \
        "-DCMAKE_CXX_FLAGS=--gcc-install-dir=$(echo "$PWD/build/gcc-$1"/lib/gcc/*/*)" \
        "-DCMAKE_PREFIX_PATH=$2/usr" -DCMAKE_SKIP_RPATH=ON
}

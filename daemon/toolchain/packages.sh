# The packages that build muster, and functions that install them. Source this file:
#
#   install_packages build deb     # installs what is missing of these sets
#   missing_packages build deb     # prints what is missing
#
# Installing needs apt, and root or sudo. If nothing is missing, no privilege is requested. On other
# systems, the functions say what to install. docs/dependencies.md gives the reason for each package.

# The names are Debian's. "a|b" is the first of these that is installed, or else that apt offers.
declare -gA package_sets=(
    [build]="binutils ninja-build
             libasio-dev libboost-dev libmsgpack-cxx-dev libcli11-dev libspdlog-dev libtomlplusplus-dev nlohmann-json3-dev
             libre2-dev libsqlite3-dev nettle-dev libxxhash-dev libtsl-hopscotch-map-dev libevent-dev
             libkainjow-mustache-dev"
    [demo]="util-linux"
    [quick]="clang-22"
    [deb]="dpkg-dev file"
    [pip]="python3-pip python3-setuptools python3-venv python3-wheel"
    [image]="umoci"
    [cross-amd64]="binutils-x86-64-linux-gnu clang-22 libc6-dev-amd64-cross"
    [cross-arm64]="binutils-aarch64-linux-gnu clang-22 libc6-dev-arm64-cross"
)

declare -gA oldest_versions=([cmake]=4.4 [g++]=16 [c++]=16)

# How to recognise a package on another distribution. By default, it is a command of the same name.
declare -gA package_probes=(
    [libasio-dev]="header asio.hpp"
    [libboost-dev]="header boost/beast/http/basic_parser.hpp"
    [libmsgpack-cxx-dev]="header msgpack.hpp"
    [libcli11-dev]="header CLI/CLI.hpp"
    [libspdlog-dev]="header spdlog/spdlog.h"
    [libtomlplusplus-dev]="header toml++/toml.h"
    [nlohmann-json3-dev]="header nlohmann/json.hpp"
    [libkainjow-mustache-dev]="header kainjow/mustache.hpp mustache.hpp"
    [libre2-dev]="header re2/re2.h"
    [libsqlite3-dev]="header sqlite3.h"
    [nettle-dev]="header nettle/gcm.h"
    [libxxhash-dev]="header xxhash.h"
    [libtsl-hopscotch-map-dev]="header tsl/bhopscotch_set.h"
    [libevent-dev]="header event2/http.h"
    [binutils]="command nm"
    [clang-22]="command clang++"
    [dpkg-dev]="command dpkg-shlibdeps"
    [ninja-build]="command ninja"
    [util-linux]="command setpriv"
)

# Each package's name on Fedora and on Arch.
declare -gA other_names=(
    [binutils]="binutils binutils"
    [clang-22]="clang clang"
    [libasio-dev]="asio-devel asio"
    [libboost-dev]="boost-devel boost"
    [libcli11-dev]="cli11-devel cli11"
    [libevent-dev]="libevent-devel libevent"
    [libkainjow-mustache-dev]="mustache-devel mustache"
    [libmsgpack-cxx-dev]="msgpack-devel msgpack-cxx"
    [libre2-dev]="re2-devel,pkgconf-pkg-config re2,pkgconf"
    [libspdlog-dev]="spdlog-devel spdlog"
    [libsqlite3-dev]="sqlite-devel sqlite"
    [libtomlplusplus-dev]="tomlplusplus-devel tomlplusplus"
    [libxxhash-dev]="xxhash-devel xxhash"
    [nettle-dev]="nettle-devel nettle"
    [ninja-build]="ninja-build ninja"
    [nlohmann-json3-dev]="json-devel nlohmann-json"
    [util-linux]="util-linux util-linux"
)

# What to do about a library that neither of them packages.
declare -gA unpackaged=(
    [libtsl-hopscotch-map-dev]="copy include/tsl from https://github.com/Tessil/hopscotch-map to /usr/local/include"
)

os_release=/etc/os-release
include_folders=(/usr/include /usr/local/include)

# Prints 12 or 13. Fails on any other release or distribution.
debian_version() {
    grep -qsx ID=debian "$os_release" && grep -oP '^VERSION_ID="\K1[23](?=")' "$os_release"
}

# Prints dnf, pacman or apt, or nothing for any other system. Fedora and Arch can have apt-get too.
package_manager() {
    if grep -qsxE 'ID="?fedora"?' "$os_release"; then
        echo dnf
    elif grep -qsE '^ID(_LIKE)?=.*\barch\b' "$os_release"; then
        echo pacman
    elif command -v apt-get >/dev/null; then
        echo apt
    fi
}

dpkg_has() { [ "$(dpkg-query -W -f '${db:Status-Status}' "$1" 2>/dev/null)" = installed ]; }

# apt_versions NAME...: prints "NAME VERSION" for each of these packages that apt offers.
apt_versions() {
    LC_ALL=C apt-cache -o APT::Cmd::Pattern-Only=true policy "$@" 2>/dev/null | awk '
        /^[^ ]/ { name = $1; sub(/:$/, "", name) }
        $1 == "Candidate:" && $2 != "(none)" { sub(/^[0-9]+:/, "", $2); print name, $2 }'
}

apt_offers() { [ "$(package_manager)" = apt ] && [ -n "$(apt_versions "$1")" ]; }

# choose_package NAME[|NAME...]: prints one of the names.
choose_package() {
    local test name
    if [[ $1 == *"|"* ]]; then
        for test in dpkg_has apt_offers; do
            for name in ${1//|/ }; do
                "$test" "$name" && echo "$name" && return
            done
        done
    fi
    echo "${1%%|*}"
}

# check_sets SET...: fails with a message if one of these sets does not exist.
check_sets() {
    local set
    for set in "$@"; do
        [ -n "${package_sets[$set]:-}" ] || { echo "there is no package set $set" >&2; return 1; }
    done
}

# packages_in SET...: prints the packages of these sets, each once.
packages_in() {
    local set names
    check_sets "$@" || return
    for set in "$@"; do
        for names in ${package_sets[$set]}; do
            choose_package "$names"
        done
    done | sort -u
}

# has_package NAME: succeeds if the package, or its equivalent on another distribution, is installed.
has_package() {
    local kind item folder header
    ! dpkg_has "$1" || return 0
    ! debian_version >/dev/null || return 1
    read -r kind item <<<"${package_probes[$1]:-command $1}"
    case $kind in
        command) PATH=$PATH:/usr/sbin:/sbin command -v "$item" >/dev/null ;;
        file) [ -e "$item" ] ;;
        module) python3 -c "import $item" 2>/dev/null ;;
        header)
            for folder in "${include_folders[@]}"; do
                for header in $item; do
                    [ ! -e "$folder/$header" ] || return 0
                done
            done
            return 1
            ;;
    esac
}

# missing_packages SET...: prints the packages of these sets that are not installed.
missing_packages() {
    local name names
    names=$(packages_in "$@") || return
    for name in $names; do
        has_package "$name" || echo "$name"
    done
}

# how_to_install PACKAGE...: prints what the user must do to get these packages, one step on each line.
how_to_install() {
    local command='' column name names=() steps=()
    case $(package_manager) in
        apt) echo "run as root: apt-get update && apt-get install $*" && return ;;
        dnf) command="dnf install" column=1 ;;
        pacman) command="pacman -S --needed" column=2 ;;
    esac
    for name in "$@"; do
        if [ -n "$command" ] && [ -n "${other_names[$name]:-}" ]; then
            names+=("$(cut -d ' ' -f "$column" <<<"${other_names[$name]}" | tr , ' ')")
        elif [ -n "$command" ] && [ -n "${unpackaged[$name]:-}" ]; then
            steps+=("${unpackaged[$name]}, because your distribution does not package it")
        else
            steps+=("install the equivalent of Debian's $name (${package_probes[$name]:-command $name})")
        fi
    done
    printf '%s\n' ${names:+"run as root: $command ${names[*]}"} "${steps[@]}"
}

# check_version NAME VERSION SOURCE: fails with a message if this version of the package is too old.
check_version() {
    local oldest=${oldest_versions[$1]:-}
    if ! printf '%s\n' "$oldest" "$2" | sort --version-sort --check=quiet; then
        echo "muster needs $1 $oldest or later, but $3 $2." >&2
        return 1
    fi
}

# check_command NAME: fails with a message if this command is missing or too old.
check_command() {
    local version
    version=$("$1" --version 2>/dev/null | sed -nE '1s/\([^)]*\)//g; 1p' | grep -oP '[ v]\K\d+(\.\d+)+') || {
        echo "muster needs $1 ${oldest_versions[$1]} or later, but this system has none." >&2
        return 1
    }
    check_version "$1" "$version" "this system has"
}

# is_stale_build FOLDER: succeeds if the folder was configured with a CMake or compiler that is too old.
is_stale_build() {
    local cmake compiler
    cmake=$(grep -oP '^CMAKE_CACHE_M(AJ|IN)OR_VERSION:INTERNAL=\K\d+' "$1/CMakeCache.txt" | paste -sd .)
    compiler=$(grep -ohsP '^set\(CMAKE_CXX_COMPILER_VERSION "\K[\d.]+' "$1/CMakeFiles/$cmake".*/CMakeCXXCompiler.cmake |
        tail -n 1)
    ! { check_version cmake "$cmake" "" && check_version c++ "$compiler" ""; } 2>/dev/null
}

# A build folder keeps its first CMake and compiler, and would go on using them after an upgrade.
reset_stale_builds() {
    local cache folder
    for cache in build/*/CMakeCache.txt; do
        folder=${cache%/*}
        if [ -f "$cache" ] && is_stale_build "$folder"; then
            echo "$folder was configured with an older compiler or CMake, so it starts afresh." >&2
            rm -rf "$folder"/{CMakeCache.txt,CMakeFiles,build.ninja} ||
                { echo "Delete $folder, and try again." >&2; return 1; }
        fi
    done
}

check_default_compiler() {
    ! command -v c++ >/dev/null || check_command c++ 2>/dev/null || {
        echo "CMake prefers the command c++ to g++, and $(command -v c++) is too old." \
            "Put a link named c++ to the new g++ before it on PATH." >&2
        return 1
    }
}

# Debian's own compiler and CMake are too old, so no set has them. CMake checks a compiler that CXX names.
# Call this at the top of the checkout.
check_toolchain() {
    local status=0
    check_command cmake || status=1
    [ -n "${CXX:-}" ] || { check_command g++ && check_default_compiler; } || status=1
    [ "$status" != 0 ] || { reset_stale_builds; return; }
    echo 'See "Install the compiler and CMake" in docs/install.md.' >&2
    return 1
}

# Prints the command prefix that gives root: nothing, or sudo. Fails if there is none.
root_prefix() {
    if [ "$(id -u)" = 0 ]; then
        return 0
    fi
    command -v sudo >/dev/null || return 1
    # With a terminal sudo may ask for a password; without one it must not need to.
    if [ -t 0 ] || sudo -n true 2>/dev/null; then
        echo sudo
        return 0
    fi
    return 1
}

can_install_packages() { [ "$(package_manager)" = apt ] && root_prefix >/dev/null; }

packages_fail() {
    echo "cannot install packages: $1" >&2
    echo "missing: $2" >&2
    echo "to do: $3" >&2
    return 1
}

# apt_get ARGS...: runs apt-get through "${as_root[@]}". Prints a line for every 25 packages unpacked.
apt_get() {
    "${as_root[@]}" env DEBIAN_FRONTEND=noninteractive LC_ALL=C apt-get -y -q \
        -o DPkg::Lock::Timeout=300 -o Acquire::Retries=3 -o Dpkg::Use-Pty=0 "$@" \
        </dev/null 2>&1 | tee -a "$apt_log" |
        awk '/^Unpacking / && ++n % 25 == 0 { print "  " n " unpacked"; fflush() }'
    return "${PIPESTATUS[0]}"
}

apt_failed() {
    tail -n 15 "$apt_log" >&2
    packages_fail "apt-get failed (its output is in $apt_log)" "$*" "is a mirror reachable? then try again"
}

# install_packages SET...: returns 3 if apt does not offer some of the packages, after installing the
# others. Debian 12 and 13 have all of them, so there that is an ordinary failure.
install_packages() {
    local missing offered=() name version prefix as_root=() apt_log started=$SECONDS
    check_sets "$@" || return
    mapfile -t missing < <(missing_packages "$@")
    if [ "${#missing[@]}" = 0 ]; then
        return 0
    fi
    if [ "$(package_manager)" != apt ]; then
        echo "Some packages are missing. Do the following, then try again:" >&2
        how_to_install "${missing[@]}" | sed 's/^/  /' >&2
        return 1
    fi
    if ! prefix=$(root_prefix); then
        packages_fail "neither root, nor sudo without a password" "${missing[*]}" "$(how_to_install "${missing[@]}")"
        return 1
    fi
    [ -z "$prefix" ] || as_root=("$prefix")
    apt_log=$(mktemp "${TMPDIR:-/tmp}/muster-apt.XXXXXX")
    apt_get update || apt_failed "${missing[@]}" || return

    # Only now does apt know which names exist.
    mapfile -t missing < <(missing_packages "$@")
    while read -r name version; do
        check_version "$name" "$version" "apt offers" || { rm -f "$apt_log"; return 1; }
        offered+=("$name")
    done < <(apt_versions "${missing[@]}")
    if [ "${#offered[@]}" != 0 ]; then
        echo "installing ${#offered[@]} packages, and what they need: ${offered[*]}"
        apt_get install --no-install-recommends "${offered[@]}" || apt_failed "${offered[@]}" || return
        echo "  installed in $((SECONDS - started)) s"
    fi
    rm -f "$apt_log"
    if [ "${#offered[@]}" != "${#missing[@]}" ]; then
        packages_fail "apt does not offer them" "$(missing_packages "$@" | xargs)" \
            "check that a mirror is reachable, and on Ubuntu that universe is enabled" || true
        debian_version >/dev/null && return 1
        return 3
    fi
}

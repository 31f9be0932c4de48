# The Debian packages that build and test muster, and functions that install them. Source this file:
#
#   install_packages build unit     # installs what is missing of these sets
#   missing_packages build unit     # prints what is missing
#
# Installing needs root or sudo. If nothing is missing, no privilege is requested. Packages are
# installed only on Debian 12 and 13. Elsewhere, the functions list what is missing.
# docs/dependencies.md gives the reason for each package.

declare -gA package_sets=(
    [build]="g++ cmake ninja-build
             libasio-dev libboost-dev libmsgpack-cxx-dev libcli11-dev libspdlog-dev libtomlplusplus-dev nlohmann-json3-dev
             libre2-dev libsqlite3-dev nettle-dev libxxhash-dev libtsl-hopscotch-map-dev libevent-dev
             libkainjow-mustache-dev"
    [runner]="python3"
    [ccache]="ccache"
    [sudo]="sudo"
    [speed]="ccache clang mold iproute2"
    [unit]="binutils catch2 tzdata"
    [git]="git"
    [lint]="git mandoc shellcheck"
    [clang]="clang libclang-rt-dev"
    [format]="clang-format-19"
    [tidy]="clang-tidy"
    [python]="flake8 mypy"
    [harness]="procps util-linux"
    [faults]="iproute2 nftables"
    [e2e]="curl golang-go jq nodejs curl openssl tmux tzdata python3-jsonschema python3-yaml"
    [monitoring]="python3-yaml"
    [proxies]="libpcre2-8-0 libssl3 liblua5.3-0 libopentracing-c-wrapper0"
    [services]="bind9-dnsutils"
    [consul]="bind9-dnsutils python3-consul2"
    [load]="wrk"
    [docs]="bind9-dnsutils curl jq socat sqlite3"
    [install]="pkgconf"
    [pip]="python3-pip python3-setuptools python3-venv python3-wheel"
    [deb]="dpkg-dev file"
    [image]="umoci"
    [cross-amd64]="g++-x86-64-linux-gnu"
    [cross-arm64]="g++-aarch64-linux-gnu"
    [portable]="qemu-user runc"
    [bootstrap]="debootstrap"
    [package]="fish lintian man-db zsh"
    [systemd]="systemd-container"
    [page]="chromium chromium-driver fonts-dejavu-core python3-selenium"
    [javascript]="nodejs npm"
    [bench]="libbenchmark-dev valgrind"
    [grpc]="python3-grpcio"
)

# The sets use Debian 12's names. These packages replace them on Debian 13.
declare -gA debian_13_packages=(
    [catch2]="libcatch2-dev"
    [python3-consul2]="python3-consul"
    [liblua5.3-0]="liblua5.4-0 libjemalloc2"
    [libopentracing-c-wrapper0]="libopentracing-c-wrapper0t64"
    [libssl3]="libssl3t64"
)

# How to recognise a package on another distribution. By default, it is a command of the same name.
declare -gA package_probes=(
    [libasio-dev]="header asio.hpp"
    [libboost-dev]="header boost/beast/http/basic_parser.hpp"
    [libmsgpack-cxx-dev]="header msgpack.hpp"
    [libcli11-dev]="header CLI/CLI.hpp"
    [libspdlog-dev]="header spdlog/spdlog.h"
    [libtomlplusplus-dev]="header toml++/toml.h"
    [nlohmann-json3-dev]="header nlohmann/json.hpp"
    [libkainjow-mustache-dev]="header kainjow/mustache.hpp"
    [libre2-dev]="header re2/re2.h"
    [libsqlite3-dev]="header sqlite3.h"
    [nettle-dev]="header nettle/gcm.h"
    [libxxhash-dev]="header xxhash.h"
    [libtsl-hopscotch-map-dev]="header tsl/bhopscotch_set.h"
    [libevent-dev]="header event2/http.h"
    [catch2]="header catch2"
    [ninja-build]="command ninja"
    [tzdata]="file /usr/share/zoneinfo/Europe/London"
    [binutils]="command nm"
    [procps]="command pgrep"
    [util-linux]="command unshare"
    [iproute2]="command ip"
    [nftables]="command nft"
    [bind9-dnsutils]="command dig"
    [python3-consul2]="module consul"
    [python3-jsonschema]="module jsonschema"
    [python3-yaml]="module yaml"
)

os_release=/etc/os-release
include_folders=(/usr/include /usr/local/include)

# Prints 12 or 13. Fails on any other release or distribution.
debian_version() {
    grep -qsx ID=debian "$os_release" && grep -oP '^VERSION_ID="\K1[23](?=")' "$os_release"
}

# packages_in SET...: prints the packages of these sets, each once.
packages_in() {
    local set name version
    version=$(debian_version) || true
    for set in "$@"; do
        for name in ${package_sets[$set]:?there is no package set $set}; do
            [ "$version" != 13 ] || name=${debian_13_packages[$name]:-$name}
            xargs -n 1 <<<"$name"
        done
    done | sort -u
}

# has_package NAME: succeeds if the package, or its equivalent on another distribution, is installed.
has_package() {
    local kind item folder
    [ "$(dpkg-query -W -f '${db:Status-Status}' "$1" 2>/dev/null)" != installed ] || return 0
    ! debian_version >/dev/null || return 1
    read -r kind item <<<"${package_probes[$1]:-command $1}"
    case $kind in
        command) PATH=$PATH:/usr/sbin:/sbin command -v "$item" >/dev/null ;;
        file) [ -e "$item" ] ;;
        module) python3 -c "import $item" 2>/dev/null ;;
        header)
            for folder in "${include_folders[@]}"; do
                [ ! -e "$folder/$item" ] || return 0
            done
            return 1
            ;;
    esac
}

# missing_packages SET...: prints the packages of these sets that are not installed.
missing_packages() {
    local name
    for name in $(packages_in "$@"); do
        has_package "$name" || echo "$name"
    done
}

# how_to_install PACKAGE...: prints what the user must do to get these packages.
how_to_install() {
    if debian_version >/dev/null; then
        echo "run as root: apt-get update && apt-get install $*"
    else
        echo "install your distribution's equivalents of Debian's $*"
    fi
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

# install_packages SET...
install_packages() {
    local missing name prefix as_root=() apt_log started=$SECONDS
    mapfile -t missing < <(missing_packages "$@")
    if [ "${#missing[@]}" = 0 ]; then
        return 0
    fi
    if ! debian_version >/dev/null; then
        echo "muster installs its dependencies only on Debian 12 and 13. These are missing here:" >&2
        for name in "${missing[@]}"; do
            printf '  %-26s %s\n' "$name" "${package_probes[$name]:-command $name}" >&2
        done
        echo "Install your distribution's equivalents of these Debian packages, then try again." >&2
        return 1
    fi
    if ! prefix=$(root_prefix); then
        packages_fail "neither root, nor sudo without a password" "${missing[*]}" "$(how_to_install "${missing[@]}")"
        return 1
    fi
    [ -z "$prefix" ] || as_root=("$prefix")
    apt_log=$(mktemp "${TMPDIR:-/tmp}/muster-apt.XXXXXX")
    echo "installing ${#missing[@]} packages, and what they need: ${missing[*]}"
    if ! apt_get update || ! apt_get install --no-install-recommends "${missing[@]}"; then
        tail -n 15 "$apt_log" >&2
        packages_fail "apt-get failed (its output is in $apt_log)" "${missing[*]}" \
            "is a Debian mirror reachable? then try again"
        return 1
    fi
    rm -f "$apt_log"
    echo "  installed in $((SECONDS - started)) s"
}

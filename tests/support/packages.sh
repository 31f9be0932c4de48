# The Debian packages that build and test muster, and functions that install them. Source this file:
#
#   install_packages build unit     # installs what is missing of these sets
#   missing_packages build unit     # prints what is missing
#
# Installing needs root or sudo. If nothing is missing, no privilege is requested.
# docs/dependencies.md gives the reason for each package.

declare -gA package_sets=(
    [build]="g++ cmake ninja-build
             libasio-dev libmsgpack-cxx-dev libcli11-dev libspdlog-dev libtomlplusplus-dev nlohmann-json3-dev
             libre2-dev libsqlite3-dev nettle-dev libxxhash-dev libtsl-hopscotch-map-dev libevent-dev"
    [runner]="python3"
    [speed]="ccache mold iproute2"
    [unit]="binutils catch2"
    [git]="git"
    [lint]="git mandoc shellcheck"
    [clang]="clang libclang-rt-14-dev"
    [format]="clang-format"
    [tidy]="clang-tidy"
    [python]="flake8 mypy"
    [harness]="procps util-linux"
    [faults]="iproute2 nftables"
    [e2e]="tmux python3-jsonschema python3-yaml"
    [monitoring]="python3-yaml"
    [proxies]="libpcre2-8-0 libssl3 liblua5.3-0 libopentracing-c-wrapper0"
    [services]="bind9-dnsutils"
    [docs]="bind9-dnsutils curl jq socat sqlite3"
    [install]="pkgconf"
    [package]="debootstrap dpkg-dev file fish lintian man-db zsh"
    [systemd]="debootstrap dpkg-dev file systemd-container"
    [page]="chromium chromium-driver fonts-dejavu-core python3-selenium"
    [javascript]="nodejs npm"
    [bench]="libbenchmark-dev valgrind"
)

# packages_in SET...: prints the packages of these sets, each once.
packages_in() {
    local set
    for set in "$@"; do
        xargs -n 1 <<<"${package_sets[$set]:?there is no package set $set}"
    done | sort -u
}

# missing_packages SET...: prints the packages of these sets that are not installed.
missing_packages() {
    local name
    for name in $(packages_in "$@"); do
        if [ "$(dpkg-query -W -f '${db:Status-Status}' "$name" 2>/dev/null)" != installed ]; then
            echo "$name"
        fi
    done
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
    local missing prefix as_root=() apt_log started=$SECONDS
    if ! command -v dpkg-query >/dev/null || ! command -v apt-get >/dev/null; then
        packages_fail "this is not Debian (no dpkg-query, or no apt-get)" "unknown" \
            "install the equivalents of: $(packages_in "$@" | xargs); then build with cmake --preset release"
        return 1
    fi
    mapfile -t missing < <(missing_packages "$@")
    if [ "${#missing[@]}" = 0 ]; then
        return 0
    fi
    if ! prefix=$(root_prefix); then
        packages_fail "neither root, nor sudo without a password" "${missing[*]}" \
            "run as root: apt-get update && apt-get install ${missing[*]}"
        return 1
    fi
    [ -z "$prefix" ] || as_root=("$prefix")
    apt_log=$(mktemp "${TMPDIR:-/tmp}/muster-apt.XXXXXX")
    echo "installing ${#missing[@]} packages, and what they need: ${missing[*]}"
    if ! apt_get update || ! apt_get install --no-install-recommends "${missing[@]}"; then
        tail -n 15 "$apt_log" >&2
        packages_fail "apt-get failed (its output is in $apt_log)" "${missing[*]}" \
            "is a Debian 12 mirror reachable? then try again"
        return 1
    fi
    rm -f "$apt_log"
    echo "  installed in $((SECONDS - started)) s"
}

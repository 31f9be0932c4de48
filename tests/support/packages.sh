# Adds the packages of the tests to those of daemon/toolchain/packages.sh, which describes the tables
# and has the functions. Source this file. tests/README.md gives the reason for each package.
source "$(dirname "${BASH_SOURCE[0]}")/../../daemon/toolchain/packages.sh"

package_sets+=(
    [runner]="python3"
    [ccache]="ccache"
    [sudo]="sudo"
    [speed]="ccache clang-22 mold iproute2"
    [unit]="libcatch2-dev|catch2 tzdata"
    [git]="git"
    [lint]="git mandoc shellcheck"
    [clang]="clang-22 libclang-rt-22-dev"
    [format]="clang-format-22"
    [tidy]="clang-tidy-22"
    [python]="flake8 mypy"
    [harness]="curl gcc procps util-linux"
    [faults]="iproute2 nftables"
    [e2e]="golang-go jq openssl strace tmux tzdata python3-jsonschema python3-yaml"
    [monitoring]="python3-yaml"
    [proxies]="libpcre2-8-0 libssl3t64|libssl3 liblua5.3-0 liblua5.4-0 libjemalloc2
               libopentracing-c-wrapper0t64|libopentracing-c-wrapper0"
    [services]="bind9-dnsutils"
    [consul]="bind9-dnsutils python3-consul2|python3-consul"
    [load]="wrk"
    [docs]="bind9-dnsutils curl jq python3-yaml socat sqlite3"
    [install]="pkgconf"
    [portable]="qemu-user runc"
    [bootstrap]="debootstrap"
    [package]="fish lintian man-db zsh"
    [systemd]="systemd-container"
    [page]="chromium chromium-driver fonts-dejavu-core python3-selenium"
    [bench]="libbenchmark-dev valgrind"
    [grpc]="python3-grpcio"
)

oldest_versions+=([node]=26 [python3]=3.11)

package_probes+=(
    [catch2]="header catch2"
    [libcatch2-dev]="header catch2"
    [tzdata]="file /usr/share/zoneinfo/Europe/London"
    [procps]="command pgrep"
    [iproute2]="command ip"
    [nftables]="command nft"
    [bind9-dnsutils]="command dig"
    [python3-consul]="module consul"
    [python3-consul2]="module consul"
    [python3-jsonschema]="module jsonschema"
    [python3-yaml]="module yaml"
)

# Only the packages of the quick suites.
other_names+=(
    [curl]="curl curl"
    [gcc]="gcc gcc"
    [git]="git git"
    [iproute2]="iproute iproute2"
    [libcatch2-dev]="catch-devel catch2"
    [mandoc]="mandoc mandoc"
    [nftables]="nftables nftables"
    [procps]="procps-ng procps-ng"
    [python3]="python3 python"
    [shellcheck]="ShellCheck shellcheck"
    [tzdata]="tzdata tzdata"
)

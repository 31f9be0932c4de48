# Adds the packages of the tests to those of daemon/toolchain/packages.sh, which describes the tables
# and has the functions. Source this file. tests/README.md gives the reason for each package.
source "$(dirname "${BASH_SOURCE[0]}")/../../daemon/toolchain/packages.sh"

package_sets+=(
    [runner]="python3"
    [ccache]="ccache"
    [sudo]="sudo"
    [speed]="ccache clang mold iproute2"
    [unit]="binutils libcatch2-dev|catch2 tzdata"
    [git]="git"
    [lint]="git mandoc shellcheck"
    [clang]="clang libclang-rt-dev"
    [format]="clang-format-19"
    [tidy]="clang-tidy"
    [python]="flake8 mypy"
    [harness]="curl procps util-linux"
    [faults]="iproute2 nftables"
    [e2e]="golang-go jq nodejs openssl strace tmux tzdata python3-jsonschema python3-yaml"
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
    [javascript]="nodejs npm"
    [bench]="libbenchmark-dev valgrind"
    [grpc]="python3-grpcio"
)

oldest_versions+=([python3]=3.11)

package_probes+=(
    [catch2]="header catch2"
    [libcatch2-dev]="header catch2"
    [tzdata]="file /usr/share/zoneinfo/Europe/London"
    [binutils]="command nm"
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
    [binutils]="binutils binutils"
    [curl]="curl curl"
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

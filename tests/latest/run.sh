#!/bin/bash
# run.sh install|build|unit|cases: the steps of the suite `latest`, which tests muster with the newest
# g++, CMake and libraries of conda-forge. Exits with 77 (skipped) without micromamba.
#
# The build is a packager's: it has no preset, its type is None, and its libraries are in another prefix.
# It is not optimised, so the simulator's scenarios are left out.
set -euo pipefail
cd "$(dirname "$0")/../.."
prefix=$PWD/build/latest-libraries
build=$PWD/build/latest

install_libraries() {
    # Without the bound, the solver takes an old spdlog.
    local wanted=(gxx cmake ninja pkg-config asio catch2 cli11 fmt libboost-headers libevent libsqlite msgpack-cxx
        nettle nlohmann_json re2 'spdlog>=1.17' tomlplusplus xxhash)
    # An installation is kept for a week.
    if [ -z "$(find "$prefix/installed" -mtime -7 2>/dev/null)" ] || [ "$(<"$prefix/installed")" != "${wanted[*]}" ]; then
        if ! command -v micromamba >/dev/null; then
            echo "installing libraries from conda-forge needs micromamba"
            exit 77
        fi
        rm -rf "$prefix" "$build"
        mkdir -p build
        micromamba create --yes --quiet --override-channels --channel conda-forge --prefix "$prefix" "${wanted[@]}"
        # These two come from the host. The compiler does not search their prefix, so CMake must pass it on.
        mkdir -p "$prefix/debian/include"
        find /usr/include /usr/local/include -maxdepth 1 \( -name tsl -o -name kainjow -o -name mustache.hpp \) \
            -exec cp -r -t "$prefix/debian/include" {} +
        echo "${wanted[*]}" >"$prefix/installed"
    fi
    basename -s .json "$prefix"/conda-meta/*.json
}

build_programs() {
    PATH=$prefix/bin:$PATH
    cmake -B "$build" -G Ninja -DCMAKE_BUILD_TYPE=None "-DCMAKE_CXX_COMPILER=$prefix/bin/g++" \
        "-DCMAKE_PREFIX_PATH=$prefix;$prefix/debian" -DMUSTER_MOLD=OFF
    jobs=$(bash daemon/toolchain/jobs.sh)
    cmake --build "$build" --parallel "$jobs" --target musterd muster muster_client_shared unit_tests
}

run_cases() {
    local status=0
    PATH=$prefix/bin:$PATH  # a case links an example with the client library, and needs the same compiler
    export MUSTERD=$build/daemon/musterd MUSTER=$build/cli/muster
    bash tests/support/main_cases.sh e2e || status=1
    bash tests/support/main_cases.sh interop || status=1
    return "$status"
}

add_totals() {
    awk '{ print; fflush() }
        /^[0-9]+ passed, [0-9]+ failed/ { passed += $1; failed += $3; skipped += $5 }
        END { printf "%d passed, %d failed, %d skipped\n", passed, failed, skipped }'
}

case "$*" in
    install) install_libraries ;;
    build) build_programs ;;
    unit) PATH=$prefix/bin:$PATH bash tests/support/ctest.sh latest -L '^unit-' ;;
    cases) run_cases 2>&1 | add_totals ;;
    *) echo "usage: tests/latest/run.sh install|build|unit|cases" >&2 && exit 2 ;;
esac

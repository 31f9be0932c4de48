#!/bin/bash
# run.sh [--deep]: installs what is missing, builds, and runs every test. Its last line is exactly
# `N passed, N failed`, and its status is 1 if any failed. --deep: longer quiet times, more seeds,
# all mutants, more fuzzing (about two hours).
#
# The stages, each of which can be run alone, in this order:
#
#   unit      cmake --workflow --preset dev      Debug with ASan and UBSan; ctest, with the lints
#   release   cmake --preset release && cmake --build --preset release --target musterd muster
#   install   bash tests/install/run.sh          what cmake --install puts where
#   package   bash tests/package/run.sh          the Debian package, in a fresh Debian 12
#   interop   bash tests/interop/run.sh          with real serf agents
#   e2e       bash tests/e2e/run.sh              real processes on loopback
#   sanitized bash tests/e2e/run.sh --sanitized  the same with ASan and UBSan: with --deep
#   bench     bash tests/bench/run.sh --short    ratios to a real serf, where they are far off
#   docs      bash tests/docs/run.sh             the commands of the documents
#   systemd   bash tests/systemd/run.sh          the package under a real systemd, in three containers
#   upgrade   bash tests/upgrade/run.sh          with the previous release, which is built once
#   page      bash tests/page/run.sh             the page, in a browser
#   monitoring bash tests/monitoring/run.sh      metrics, alerts, a dashboard; a real prometheus
#   storms    bash tests/sim/run.sh              simulated clusters; one seed, one transcript
#   gate      bash tests/experiments/gate.sh     the simulator against published figures
#   mutants   bash tests/mutants/run.sh          planted faults, each of which must be found
#   soak      bash tests/e2e/run.sh --long works_without_end   memory, for half an hour: with --deep, beside the mutants
#   fuzz      bash tests/fuzz/run.sh SECONDS     every target, for so long in all
set -u
cd "$(dirname "$0")/.." || exit 1

deep=
case ${1:-} in
    "") ;;
    --deep) deep=--deep ;;
    *)
        echo "usage: bash tests/run.sh [--deep]" >&2
        exit 2
        ;;
esac

source tests/support/packages.sh
source tests/support/stages.sh

# Settings of somebody's daemon or compiler are not part of a test.
for name in ${!MUSTER_@}; do
    case $name in MUSTER_DEADLINE | MUSTER_PATIENCE | MUSTER_FAILURES) ;; *) unset "$name" ;; esac
done

# optional NAME LIMIT SCRIPT ARGUMENTS...: a stage whose script may not have been written yet.
optional() {
    local name=$1 limit=$2 script=$3
    shift 3
    if [ -f "$script" ]; then
        stage "$name" "$limit" bash "$script" "$@"
    else
        absent "$name" "there is no $script yet"
    fi
}

minutes=60
fuzz_seconds=60
planted=(--sample 4)
long=()
if [ -n "$deep" ]; then
    minutes=240
    fuzz_seconds=1200
    planted=(--jobs 2)
    long=(--long --except works_without_end)
fi

if ! check packages 900 bash -c 'source tests/support/packages.sh && install_packages build test check'; then
    finish
    exit 1
fi
# From nothing, several sources are compiled as one, in half the time, and by clang, in two thirds of that.
# (The release is built by g++.) A build that is there stays as it is.
quick=()
[ -f build/dev/CMakeCache.txt ] || quick=(-DMUSTER_UNITY=ON -DCMAKE_CXX_COMPILER=clang++)
check configure 120 cmake --preset dev "${quick[@]}"
if check build $((30 * minutes)) cmake --build --preset dev; then
    stage unit $((20 * minutes)) bash tests/support/ctest.sh dev
fi
if check release $((15 * minutes)) bash -c \
    'cmake --preset release && cmake --build --preset release --target musterd muster'; then
    optional install 120 tests/install/run.sh
    optional package 600 tests/package/run.sh
    optional interop $((12 * minutes)) tests/interop/run.sh ${deep:+--long}
    optional e2e $((8 * minutes)) tests/e2e/run.sh "${long[@]}"
    [ -z "$deep" ] || stage sanitized $((8 * minutes)) bash tests/e2e/run.sh --sanitized
    optional bench $((5 * minutes)) tests/bench/run.sh --short idle leave members-process
    optional upgrade $((15 * minutes)) tests/upgrade/run.sh
    optional monitoring $((3 * minutes)) tests/monitoring/run.sh
    optional docs $((2 * minutes)) tests/docs/run.sh
    optional systemd $((6 * 60)) tests/systemd/run.sh
    optional page $((8 * minutes)) tests/page/run.sh
fi
stage storms $((12 * minutes)) bash tests/sim/run.sh ${deep:+--deep}
stage gate $((3 * minutes)) bash tests/experiments/gate.sh
[ -z "$deep" ] || beside soak 2400 bash tests/e2e/run.sh --long works_without_end
check mutants $((20 * minutes)) bash tests/mutants/run.sh "${planted[@]}"
[ -z "$deep" ] || joined soak
stage fuzz $((10 * minutes)) bash tests/fuzz/run.sh "$fuzz_seconds"
finish

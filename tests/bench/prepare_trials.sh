# shellcheck shell=bash
# Sourced by the benchmarks whose trials run in network namespaces. The caller sets $root to the top of the checkout.
: "${root:?}"

# prepare_trials MODULE ARGUMENT...: installs packages, and exports the paths of the programs that the trials run.
# Builds the release programs unless MUSTERD and MUSTER name others. For --list or --help, runs MODULE instead.
prepare_trials() {
    export PYTHONDONTWRITEBYTECODE=1 PYTHONPATH="$root/tests/bench:$root/tests/interop"
    if [[ " $* " =~ " --list " || " $* " =~ " --help " || " $* " =~ " -h " ]]; then
        exec python3 -m "$@"
    fi
    if [ "$(id -u)" != 0 ]; then
        echo "this needs root, for network namespaces: sudo bash tests/bench/$1/run.sh" >&2
        exit 2
    fi
    source "$root/tests/support/packages.sh"
    install_packages runner harness faults
    if [ -z "${MUSTERD:-}" ] || [ -z "${MUSTER:-}" ]; then
        install_packages build unit
        (cd "$root" && cmake --preset release &&
            cmake --build --preset release --parallel "$(bash daemon/toolchain/jobs.sh)" --target musterd muster) >&2
    fi
    MUSTERD=$(realpath -e "${MUSTERD:-$root/build/release/daemon/musterd}")
    MUSTER=$(realpath -e "${MUSTER:-$root/build/release/cli/muster}")
    SERF=${SERF:-$("$root/tests/support/unpack.sh" serf)/serf}
    NGINX=${NGINX:-$("$root/tests/support/unpack.sh" nginx)/nginx}
    export MUSTERD MUSTER SERF NGINX
}

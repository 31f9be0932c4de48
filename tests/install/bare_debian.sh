#!/bin/bash
# Runs the README's two commands on a copy of this checkout, in a bare Debian made with debootstrap.
# Then checks the builds that use clang. Prints the wall and CPU time of each, with the installation of its packages.
# It needs root, a Debian mirror and micromamba. It builds everything, so only tests/run.sh --full includes it.
set -euo pipefail

usage() {
    cat >&2 <<'END'
usage: tests/install/bare_debian.sh 12|13 [--keep FOLDER] [--user | --ccache FOLDER] [--like-docker]
                                    [-- COMMAND...]

  --keep FOLDER     Keep the system in FOLDER, and reuse its packages and build in the next run.
                    FOLDER must be new, empty or from an earlier run with the same release.
  --user            Run as an ordinary user, who installs packages through sudo.
  --ccache FOLDER   Install ccache first, and let it use this existing cache of the host.
  --like-docker     Run with Docker's default capabilities, and without namespaces and mounts.
  -- COMMAND...     Run this command in the copy instead of the README's commands.

MUSTER_MIRROR overrides the mirror, which is otherwise the one that this host's apt uses.
END
    exit 2
}

fail() {
    echo "bare_debian.sh: $*" >&2
    exit 1
}

case ${1:-} in
    12) release=bookworm ;;
    13) release=trixie ;;
    *) usage ;;
esac
shift
folder=
cache=
user=
like_docker=
while [ "$#" != 0 ]; do
    case $1 in
        --user) user=tester; shift; continue ;;
        --like-docker) like_docker=/usr/local/bin/like_docker; shift; continue ;;
    esac
    [ -n "${2:-}" ] || usage
    case $1 in
        --keep) folder=$(realpath -m -- "$2") ;;
        --ccache) cache=$(realpath -m -- "$2") ;;
        --) shift; break ;;
        *) usage ;;
    esac
    shift 2
done
[ -z "$cache" ] || [ -z "$user" ] || fail "--user cannot write to the cache of --ccache; choose one"
[ -z "$cache" ] || [ -d "$cache" ] || fail "--ccache: $cache is not a folder"
[ "$(id -u)" = 0 ] || fail "run this script as root"

cd "$(dirname "$0")/../.."
umask 022
if [[ $folder/ == "$(pwd -P)"/* && $folder/ != "$(pwd -P)"/build/?* ]]; then
    fail "--keep: choose a folder under build/ or outside the checkout"
fi
source tests/support/packages.sh
source tests/support/debian.sh
install_packages git bootstrap

# The script deletes only inside a folder that it has marked. Nothing is ever mounted there in this
# mount namespace, so a deletion cannot reach the cache or any other file of the host.
if [ -z "$folder" ]; then
    mkdir -p build
    folder=$(mktemp -d "$PWD/build/bare-$release.XXXXXX")
    trap 'rm -rf --one-file-system "$folder"' EXIT
fi
mkdir -p "$folder"
marker=$folder/muster-bare-$release
[ -e "$marker" ] || [ -z "$(ls -A "$folder")" ] ||
    fail "--keep: $folder is not empty, and is not from an earlier run with $release"
exec 9>>"$marker"
flock --nonblock 9 || fail "--keep: another run is using $folder"

# add_toolchain ROOT: installs the g++ and CMake that muster needs, with the manual's commands.
add_toolchain() {
    local commands
    commands=$(sed -n '/^```sh .*bare_debian.sh runs this block/,/^```$/ { /^```/!p }' docs/install.md)
    [ -n "$commands" ] || fail "docs/install.md has no commands for the compiler and CMake"
    [ "$(uname -m)" = x86_64 ] || commands=$(sed 's/linux-64/linux-aarch64/; s/x86_64/aarch64/' <<<"$commands")
    install "$(command -v micromamba)" "$1/usr/local/bin/"
    install -D -m 644 {,"$1"}/etc/ssl/certs/ca-certificates.crt
    in_debian "$1" env MAMBA_QUIET=true sh -c "$commands" </dev/null
}

root=$folder/root
if [ -d "$root" ]; then
    echo "# Reusing the system in $root, with the packages that earlier runs installed"
else
    echo "# Installing Debian $release in $root"
    rm -rf --one-file-system "$root.new"
    if ! make_debian "$release" "$root.new" >"$folder/debootstrap.log" 2>&1; then
        tail "$folder/debootstrap.log" >&2
        fail "debootstrap failed. Is a mirror reachable?"
    fi
    add_toolchain "$root.new"
    mv "$root.new" "$root"
fi
home=/root
[ -z "$user" ] || home=/home/$user
bash tests/support/snapshot.sh "$root$home/muster"

if [ -n "$like_docker" ]; then
    install_packages build harness
    cc -static -O -Wall -Wextra -o "$root$like_docker" tests/install/like_docker.c
fi

as_user=()
inside() {
    in_debian ${cache:+--share "$cache"} "$root" ${like_docker:+"$like_docker"} "${as_user[@]}" env --chdir="$home/muster" \
        ${CMAKE_BUILD_PARALLEL_LEVEL:+"CMAKE_BUILD_PARALLEL_LEVEL=$CMAKE_BUILD_PARALLEL_LEVEL"} \
        ${cache:+CCACHE_DIR=/mnt} ${MUSTER_PATIENCE:+"MUSTER_PATIENCE=$MUSTER_PATIENCE"} "$@" 9>&-
}

if [ -n "$user" ]; then
    inside bash -c 'source tests/support/packages.sh && install_packages sudo'
    grep -q "^$user:" "$root/etc/passwd" || inside useradd --user-group --shell /bin/bash "$user"
    echo "$user ALL=(root) NOPASSWD: ALL" >"$root/etc/sudoers.d/$user"
    inside chown -R "$user:" "$home"
    # This also gives the user's own PATH, which lacks /usr/sbin.
    as_user=(setpriv --reuid="$user" --regid="$user" --init-groups --reset-env env LANG=C.UTF-8)
fi
[ -z "$cache" ] || inside bash -c 'source tests/support/packages.sh && install_packages ccache'
if [ "$#" != 0 ]; then
    inside "$@"
    exit
fi

passed=0
failed=0
summary=
TIMEFORMAT='%0R %0U %0S'
for script in daemon/demo.sh tests/run.sh tests/install/clang.sh; do
    echo "# bash $script"
    if { time inside bash "$script" </dev/null 2>&1; } 2>"$folder/time"; then
        passed=$((passed + 1)) result=ok
    else
        failed=$((failed + 1)) result=FAILED
    fi
    read -r wall user_cpu system_cpu <"$folder/time"
    summary+=$'\n'"bash $script: $result, $wall s wall, $((user_cpu + system_cpu)) s CPU"
done
echo "# On Debian $release, as ${user:-root}${like_docker:+ like in Docker}, with $(nproc) cores:$summary"
echo "$passed passed, $failed failed"
[ "$failed" = 0 ]

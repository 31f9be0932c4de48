#!/bin/bash
# run.sh [BUILD]: builds the Debian package and inspects it. Then installs, runs, upgrades, removes and
# purges it in a minimal system of this host's Debian release, cached in build/minbase-RELEASE.
# Needs root and a Debian mirror. The last line is `N passed, N failed`.
set -u
cd "$(dirname "$0")/../.." || exit 1
build=${1:-build/release}
source tests/support/debian.sh
release=$(debian_release)
base=build/minbase-$release
work=$(mktemp -d "${TMPDIR:-/tmp}/muster-package.XXXXXX")
passed=0
failed=0

finish() {
    mountpoint -q "$work/host" && umount "$work/host"
    rm -rf --one-file-system "$work"
}
trap finish EXIT

expect() { # expect WHAT COMMAND...
    local what=$1
    shift
    if "$@" >"$work/said" 2>&1; then
        passed=$((passed + 1))
    else
        failed=$((failed + 1))
        echo "failed $what"
        sed 's/^/  /' "$work/said"
    fi
}

end() {
    echo "$passed passed, $failed failed"
    [ "$failed" = 0 ]
    exit
}

version=$(sed -n 's/^project(muster VERSION \([0-9.]*\).*/\1/p' CMakeLists.txt)
next=${version%.*}.$((${version##*.} + 1))
architecture=$(dpkg --print-architecture)
deb=$work/muster_${version}_$architecture.deb
newer=$work/muster_${next}_$architecture.deb

# made VERSION: builds the package with VERSION as its version number.
made() {
    (cd "$build" && cpack -G DEB -B "$work" -D CPACK_PACKAGE_VERSION="$1") &&
        test -s "$work/muster_$1_$architecture.deb"
}
# Builds the package with the documented command, which prints the package's path last.
built() {
    bash systemd/debian/build.sh >"$work/build.log" && cp "$(tail -n 1 "$work/build.log")" "$deb" && return
    tail -n 30 "$work/build.log"
    return 1
}
if [ "$build" = build/release ]; then
    expect "systemd/debian/build.sh makes a package" built
else
    expect "cpack -G DEB makes a package" made "$version"
fi
[ -s "$deb" ] || end
expect "and one of a higher version" made "$next"

expect "lintian finds no error" lintian --fail-on error --allow-root "$deb"
field() { dpkg-deb -f "$deb" "$1"; }
expect "the version is the project's" [ "$(field Version)" = "$version" ]
expect "the changelog is about this version" \
    [ "$(dpkg-parsechangelog -l systemd/debian/changelog -S Version)" = "$version" ]
for library in libc6 libnettle8 libsqlite3-0; do
    expect "it depends on $library" grep -qE "\b$library(t64)?\b" <<<"$(field Depends)"
done
# Only the client library needs the C++ runtime. The programs link it statically (see tests/install).
expect "of C++ libraries it needs the runtime alone" bash -c '! grep -E "libabsl|libfmt|libre2|libspdlog|libmsgpack"' <<<"$(field Depends)"

mkdir "$work/files" "$work/control"
dpkg-deb -x "$deb" "$work/files"
dpkg-deb -e "$deb" "$work/control"
expect "its files, modes and owners" diff <(bash tests/install/files.sh) <(dpkg-deb -c "$deb" | awk '{ print $1, $2, $6 }' |
    grep -v '/$' | LC_ALL=C sort -k 3)
expect "no file has a library search path" bash tests/install/no_rpath.sh "$work/files"
expect "it has an empty folder for a configuration" \
    bash -c "test -d '$work/files/etc/muster/conf.d' && ! find '$work/files/etc' -type f | grep ."
expect "nothing in /etc is a conffile" test ! -e "$work/control/conffiles"
for script in postinst prerm postrm; do
    expect "$script is a shell's" sh -n "$work/control/$script"
done
expect "nothing is enabled or started by a script" \
    bash -c "! grep -E 'systemctl.* (enable|start|restart)|deb-systemd-(helper|invoke) (enable|start|restart) ' '$work'/control/*"
# rendered PAGE: succeeds if man renders the page without warnings.
rendered() {
    local said
    said=$(man --warnings -l -E UTF-8 -Tutf8 -Z "$1" 2>&1 >/dev/null) && [ -z "$said" ] || {
        echo "$said"
        return 1
    }
}
for page in "$work"/files/usr/share/man/man*/*; do
    expect "${page##*/} is compressed without a time" bash -c "gzip -lv '$page' && [ \$(head -c 8 '$page' | tail -c 4 | od -An -tx4) = 00000000 ]"
    expect "man renders ${page##*/}" rendered "$page"
done
# Prints the files under /usr/share/doc that a man page names and the package lacks.
missing_documents() {
    local path
    for path in $(zcat "$work"/files/usr/share/man/man*/* | grep -o '/usr/share/doc/muster/[A-Za-z0-9_./-]*[a-z]'); do
        [ -e "$work/files$path" ] || echo "$path"
    done
}
expect "it has every document that a man page names" diff /dev/null <(missing_documents)

# completed SHELL WORD...: runs the packaged completion script in SHELL and prints the candidates for
# the last word.
completed() {
    local shell=$1 share=$work/files/usr/share
    shift
    case $shell in
        bash)
            bash -c 'source "$1/bash-completion/completions/$2"; shift; COMP_WORDS=("$@")
                COMP_CWORD=$(($# - 1)); "_$1"; printf "%s\n" "${COMPREPLY[@]}"' - "$share" "$@"
            ;;
        zsh)
            # zsh's completion functions need the line editor, so replace them with stubs that print the candidates.
            zsh -f -c '_describe() { print -l -- ${${(P)4}%%:*} }; _files() { print FILES }
                compadd() { shift; print -l -- "$@" }; compdef() { : }
                source "$1/zsh/vendor-completions/_$2"; shift; words=("$@"); CURRENT=$#
                "_$1"' - "$share" "$@" | grep -e "^${!#}" -e FILES
            ;;
        fish)
            fish --no-config -c 'source $argv[1]/fish/vendor_completions.d/$argv[2].fish
                complete -C "$argv[2..]"' "$share" "$@" | cut -f 1
            ;;
    esac
}
for shell in bash zsh fish; do
    expect "$shell completes a command" grep -qx keygen <<<"$(completed $shell muster key)"
    expect "$shell completes a command's command" grep -qx rotate <<<"$(completed $shell muster keys ro)"
    expect "$shell completes an option" grep -qx -e --resume <<<"$(completed $shell muster keys rotate --re)"
    expect "$shell completes a value" grep -qx json <<<"$(completed $shell muster info --format js)"
    expect "$shell completes musterd's options" grep -qx -e --validate <<<"$(completed $shell musterd --val)"
done

# Create a minimal Debian system that has no access to this checkout.
if [ ! -e "$base/.complete" ]; then
    rm -rf --one-file-system "$base"
    mkdir -p "$base"
    make_debian "$release" "$base" >"$work/debootstrap" 2>&1 && touch "$base/.complete"
fi
expect "debootstrap made a Debian (is a mirror reachable?)" test -e "$base/.complete"
[ -e "$base/.complete" ] || { tail -n 5 "$work/debootstrap"; end; }
mkdir "$work/upper" "$work/scratch" "$work/host"
expect "a fresh copy of it" mount -t overlay overlay \
    -o "lowerdir=$base,upperdir=$work/upper,workdir=$work/scratch" "$work/host"
host=$work/host
cp "$deb" "$newer" tests/install/cluster.sh "$host/root/"

on_host() {
    in_debian "$host" DEBIAN_FRONTEND=noninteractive "$@" </dev/null
}
apt() {
    on_host apt-get -y -q -o Acquire::Retries=3 -o Dpkg::Use-Pty=0 --no-install-recommends "$@"
}
expect "apt-get update" apt update
expect "it lacks a library that muster needs" bash -c "! ls '$host'/usr/lib/*/libevent_core*"
expect "apt installs it, and what it depends on" apt install "/root/${deb##*/}"
expect "musterd runs" [ "$(on_host musterd --version)" = "musterd $version" ]
expect "muster runs" grep -qF "$version" <<<"$(on_host muster --version)"
expect "the example is a valid configuration" \
    on_host musterd --config /usr/share/doc/muster/examples/musterd.toml --validate
expect "its agents form a cluster and serve the page" on_host bash /root/cluster.sh
expect "nothing was enabled" bash -c "! find '$host/etc/systemd' -name 'muster*' | grep ."
expect "there is no configuration" test ! -e "$host/etc/muster/musterd.toml"
expect "its user was made" bash -c "grep -q ^muster: '$host/etc/passwd'"
expect "dpkg finds each file as it was packed" [ -z "$(on_host dpkg --verify muster)" ]

mkdir -p "$host/var/lib/muster"
echo state >"$host/var/lib/muster/kept"
echo 'node = "a"' >"$host/etc/muster/musterd.toml"
units=$host/etc/systemd/system
wants=$units/multi-user.target.wants
cp "$host/usr/lib/systemd/system/musterd-hook@.service" "$units/musterd-hook@own.service"
expect "the agent and two hooks are enabled" on_host systemctl enable musterd musterd-hook@deploy musterd-hook@own
expect "apt upgrades it" apt install "/root/${newer##*/}"
expect "to the higher version" [ "$(on_host dpkg-query -W -f '${Version}' muster)" = "$next" ]
expect "an upgrade keeps the state" test -e "$host/var/lib/muster/kept"
expect "apt removes it" apt remove muster
expect "musterd is gone" test ! -e "$host/usr/bin/musterd"
expect "the state and the configuration are not" \
    test -e "$host/var/lib/muster/kept" -a -e "$host/etc/muster/musterd.toml"
expect "a removal keeps a hook enabled" test -L "$wants/musterd-hook@deploy.service"
expect "apt installs it again" apt install "/root/${deb##*/}"
expect "apt purges it" apt purge muster
expect "the state is gone" test ! -e "$host/var/lib/muster"
expect "what an administrator wrote is not" test -e "$host/etc/muster/musterd.toml"
expect "a purge disables the agent" test ! -L "$wants/musterd.service"
expect "a purge disables the hook" test ! -L "$wants/musterd-hook@deploy.service"
expect "a purge keeps the administrator's own unit enabled" test -L "$wants/musterd-hook@own.service"
rm "$host/etc/muster/musterd.toml" {"$units","$wants"}/musterd-hook@own.service
expect "apt installs it once more" apt install "/root/${deb##*/}"
expect "apt purges it without a configuration" apt purge muster
expect "nothing of it is left" bash -c \
    "! find '$host/etc' '$host/usr' '$host/var/lib' -path '*/dpkg/*' -prune -o -name '*muster*' -print | grep ."
end

# Functions that make a minimal Debian in a folder and run commands in it. Source this file. They
# need root.

# Prints the code name of this host's Debian release, or of the oldest supported one elsewhere.
debian_release() {
    if grep -qx VERSION_CODENAME=trixie /etc/os-release; then echo trixie; else echo bookworm; fi
}

# Prints $MUSTER_MIRROR, or else the Debian mirror that this host's apt uses, if it has one.
debian_mirror() {
    # shellcheck disable=SC2016  # apt-get expands the format
    echo "${MUSTER_MIRROR:-$(apt-get indextargets --format '$(REPO_URI)' 'Created-By: Packages' \
        'Origin: Debian' 'Label: Debian' 'Component: main' | head -n 1)}"
}

# make_debian RELEASE ROOT: installs debootstrap's smallest variant in ROOT. debootstrap's mounts
# are private, so they cannot outlive it.
make_debian() {
    local mirror
    mirror=$(debian_mirror)
    unshare --mount --pid --fork --kill-child \
        debootstrap --variant=minbase "$1" "$2" ${mirror:+"$mirror"}
}

# Runs in new namespaces. After pivot_root, no file of the host is visible but the shared folder.
enter_root() {
    local root=$1 shared=$2 device
    shift 2
    set -e
    mount --bind "$root" "$root"
    cd "$root"
    mount -t proc proc proc
    mount -t sysfs -o ro sysfs sys
    mount -t cgroup2 cgroup2 sys/fs/cgroup  # for systemd-nspawn
    mount -t tmpfs -o mode=755 tmpfs run
    mount -t tmpfs -o mode=755 tmpfs dev
    for device in null zero full random urandom tty; do
        cp -a "/dev/$device" dev/
    done
    [ ! -e /dev/net/tun ] || cp -a --parents /dev/net/tun .  # for the virtual IP example
    mkdir -m 1777 dev/pts dev/shm run/lock
    mount -t devpts -o newinstance,ptmxmode=666 devpts dev/pts
    ln -s pts/ptmx dev/ptmx
    ln -s /proc/self/fd dev/fd
    ln -s fd/0 dev/stdin
    ln -s fd/1 dev/stdout
    ln -s fd/2 dev/stderr
    cp --remove-destination /etc/resolv.conf /etc/hosts etc/
    [ -z "$shared" ] || mount --bind "$shared" mnt
    pivot_root . .
    umount --lazy .
    cd /
    # Not exec: the first process of a namespace must reap orphans, as this shell does.
    env -i PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin HOME=/root LANG=C.UTF-8 "$@"
    exit
}

# in_debian [--share FOLDER] ROOT COMMAND...: runs the command in ROOT, with FOLDER at /mnt. It
# uses the host's network. Its mounts and processes are private and end with it.
in_debian() {
    local shared=
    if [ "$1" = --share ]; then
        shared=$2
        shift 2
    fi
    unshare --mount --propagation private --pid --ipc --uts --cgroup --fork --kill-child \
        bash -c "$(declare -f enter_root); enter_root \"\$@\"" bash "$1" "$shared" "${@:2}"
}

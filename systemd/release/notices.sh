#!/bin/bash
# notices.sh dynamic|static [FOLDER...]: prints the licence notices of the libraries that are compiled
# into the dynamic or the static programs, from their Debian packages. Each FOLDER is the documentation
# folder of a further package.
set -euo pipefail
# shellcheck source=daemon/toolchain/packages.sh
source "$(dirname "$0")/../../daemon/toolchain/packages.sh"

compiled_in() {
    packages_in build | grep -e '-dev$' | grep -v boost
    printf '%s\n' libc6-dev libfmt-dev
    [[ $(dpkg-query -W -f '${Depends}' libre2-dev) != *libabsl-dev* ]] || echo libabsl-dev
}

section() {
    printf '\n======== %s ========\n\n' "$1"
    cat "$2"
}

cat <<'END'
muster includes the following software, unmodified. All of it but libstdc++ is from Debian, and its
source code is available with `apt-get source PACKAGE` and from https://snapshot.debian.org/. To link
muster with another version of a library, build it from its source code as docs/install.md describes.
END
files=()
for package in $(compiled_in | sort); do
    case "$1 $package" in
        "dynamic libc6-dev" | "dynamic libevent-dev" | "dynamic libsqlite3-dev" | "dynamic nettle-dev") continue ;;
    esac
    files+=("/usr/share/doc/$package/copyright")
    section "$package $(dpkg-query -W -f '${Version}\n' "$package" | sort -u)" "${files[-1]}"
done
# The C++ runtime is the compiler's. Debian's package of an older version has the same licence.
files+=(/usr/share/doc/libstdc++6/copyright)
section "libstdc++ of GCC, from https://gcc.gnu.org/" "${files[-1]}"
# Boost's file has 2 MB of authors. The parts in use are all under its own licence.
boost=$(dpkg-query -S /usr/include/boost/beast.hpp | cut -d: -f1)
section "$boost" <(awk -v RS= '/^License: BSL-1.0\n/' "/usr/share/doc/$boost/copyright")
for folder in "${@:2}"; do
    files+=("$folder/copyright")
    section "${folder##*/}" "${files[-1]}"
done

# Only Debian hosts have the texts that these notices refer to.
[ "$1" = static ] || exit 0
for text in /usr/share/common-licenses/*; do
    if grep -qF "$text" "${files[@]}"; then
        section "$text" "$text"
    fi
done

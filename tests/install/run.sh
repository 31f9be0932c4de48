#!/bin/bash
# run.sh [BUILD]: installs a built tree (build/release) into an empty root, and checks what is there
# and that it holds together. Last line: `N passed, N failed`.
set -u
cd "$(dirname "$0")/../.." || exit 1
build=${1:-build/release}
target=$(mktemp -d "${TMPDIR:-/tmp}/muster-install.XXXXXX")
trap 'rm -rf "$target"' EXIT
passed=0
failed=0

expect() { # expect WHAT COMMAND...
    local what=$1
    shift
    if "$@" >"$target/said" 2>&1; then
        passed=$((passed + 1))
    else
        failed=$((failed + 1))
        echo "not so: $what"
        sed 's/^/  /' "$target/said"
    fi
}

expect "cmake --install" env DESTDIR="$target/root" cmake --install "$build" --prefix /usr
root=$target/root/usr

version=$(sed -n 's/^project(muster VERSION \([0-9.]*\).*/\1/p' CMakeLists.txt)
for program in musterd muster; do
    expect "$program says version $version" \
        bash -c "'$root/bin/$program' --version | grep -qF '$version'"
    # The C libraries come from the host, and the C++ runtime is linked in.
    expect "$program brings its C++ runtime" \
        bash -c "! ldd '$root/bin/$program' | grep -E 'libstdc|libgcc|libfmt|libspdlog'"
    expect "$program is a position-independent executable" \
        bash -c "readelf -h '$root/bin/$program' | grep -q 'DYN'"
    expect "$program binds everything at its start" \
        bash -c "readelf -d '$root/bin/$program' | grep -q BIND_NOW"
done
unit=$root/lib/systemd/system/musterd.service
example=$root/share/doc/muster/examples/musterd.toml
expect "the unit starts what was installed" grep -q '^ExecStart=/usr/bin/musterd ' "$unit"
expect "the hooks' unit watches with what was installed" \
    grep -q '^ExecStart=/usr/bin/muster watch ' "$(dirname "$unit")/musterd-hook@.service"
# Otherwise systemd ends all of the unit with SIGTERM, and the host leaves the cluster.
for each in "$unit" "$(dirname "$unit")/musterd-hook@.service"; do
    expect "a hook that runs out of memory does not end ${each##*/}" grep -qx OOMPolicy=continue "$each"
done
expect "the example is a valid configuration" "$root/bin/musterd" --config "$example" --validate
for page in man8/musterd.8 man1/muster.1 man5/muster.toml.5 man7/muster-hooks.7; do
    expect "$page" test -s "$root/share/man/$page"
done

# The client library, as a program elsewhere finds it.
library=$(dirname "$(find "$root" -name muster-client.pc)")
warnings="-std=c++17 -Wall -Wextra -Wpedantic -Wshadow -Wconversion -Werror"
worker=$root/share/doc/muster/examples/clients
expect "the example is built with pkg-config, as C++17" env PKG_CONFIG_PATH="$library" bash -c \
    "c++ $warnings '$worker/worker.cpp' -o '$target/worker' \$(pkg-config --cflags --libs muster-client)"
expect "and with find_package" bash -c \
    "cmake -S '$worker' -B '$target/build' -DCMAKE_PREFIX_PATH='$root' && cmake --build '$target/build'"
shared=$root/lib/libmuster-client.so.0
for built in "$target/worker" "$target/build/worker"; do
    expect "it asks for its usage" bash -c "LD_LIBRARY_PATH='$root/lib' '$built' 2>&1 | grep -q '^usage: worker'"
done
expect "the library needs what the agent needs, and the C++ runtime" bash -c \
    "! readelf -d '$shared' | grep NEEDED | grep -vE 'lib(nettle|stdc\+\+|gcc_s|c|m)\.so|ld-linux'"
expect "it exports what its header declares, and no more" bash -c \
    "! nm -DC --defined-only '$shared' | cut -d ' ' -f 3- | sed '/^MUSTER_0/d; /^muster::client::[A-Za-z]*::[^P]/d' | grep ."
expect "muster.py is found" env PYTHONPATH="$root/lib/python3/dist-packages" PYTHONDONTWRITEBYTECODE=1 \
    python3 -c 'import muster; muster.members'
expect "muster.sh is read by sh" sh -c ". '$root/share/muster/muster.sh' && type muster_watch"

# Every entry has been looked for above: nothing else is installed.
expect "nothing else" diff - <(cd "$target/root" && find . -type f | sort) <<LIST
./usr/bin/muster
./usr/bin/musterd
./usr/include/muster/client.h
./usr/lib/cmake/muster/muster-config-release.cmake
./usr/lib/cmake/muster/muster-config-version.cmake
./usr/lib/cmake/muster/muster-config.cmake
./usr/lib/libmuster-client.so.$version
./usr/lib/pkgconfig/muster-client.pc
./usr/lib/python3/dist-packages/muster.py
./usr/lib/systemd/system/musterd-hook@.service
./usr/lib/systemd/system/musterd.service
./usr/lib/sysusers.d/muster.conf
./usr/share/bash-completion/completions/muster
./usr/share/bash-completion/completions/musterd
./usr/share/doc/muster/examples/clients/CMakeLists.txt
./usr/share/doc/muster/examples/clients/worker.cpp
./usr/share/doc/muster/examples/clients/worker.py
./usr/share/doc/muster/examples/clients/worker.sh
./usr/share/doc/muster/examples/cron/README.md
./usr/share/doc/muster/examples/cron/hourly
./usr/share/doc/muster/examples/cron/nightly
./usr/share/doc/muster/examples/monitoring/README.md
./usr/share/doc/muster/examples/monitoring/alerts.yaml
./usr/share/doc/muster/examples/monitoring/alerts_test.yaml
./usr/share/doc/muster/examples/monitoring/dashboard.json
./usr/share/doc/muster/examples/musterd.toml
./usr/share/doc/muster/examples/vip/README.md
./usr/share/doc/muster/examples/vip/vip.py
./usr/share/doc/muster/examples/vip/vip.service
./usr/share/fish/vendor_completions.d/muster.fish
./usr/share/fish/vendor_completions.d/musterd.fish
./usr/share/man/man1/muster.1
./usr/share/man/man5/muster.toml.5
./usr/share/man/man7/muster-hooks.7
./usr/share/man/man8/musterd.8
./usr/share/muster/muster.sh
./usr/share/muster/page/agent.js
./usr/share/muster/page/cluster.js
./usr/share/muster/page/details.js
./usr/share/muster/page/dom.js
./usr/share/muster/page/history.js
./usr/share/muster/page/icon.svg
./usr/share/muster/page/index.html
./usr/share/muster/page/main.js
./usr/share/muster/page/map.js
./usr/share/muster/page/members.js
./usr/share/muster/page/openapi.yaml
./usr/share/muster/page/page.css
./usr/share/muster/page/ring.js
./usr/share/muster/page/state.js
./usr/share/muster/page/tags.js
./usr/share/muster/page/theme.js
./usr/share/muster/page/trace.js
./usr/share/muster/page/words.js
./usr/share/zsh/vendor-completions/_muster
./usr/share/zsh/vendor-completions/_musterd
LIST
if command -v systemd-analyze >/dev/null; then
    # Its complaints about a line begin with file and line. (The program is not where the unit says,
    # here: that complaint has no line.)
    expect "systemd understands every line of the unit" bash -c \
        "! systemd-analyze verify --man=no '$unit' 2>&1 | grep -E 'musterd.service:[0-9]+:'"
    expect "systemd understands every line of the example's unit" bash -c \
        "! systemd-analyze verify --man=no docs/examples/vip/vip.service 2>&1 | grep -E 'vip.service:[0-9]+:'"
fi

echo "$passed passed, $failed failed"
[ "$failed" = 0 ]

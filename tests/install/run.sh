#!/bin/bash
# run.sh [BUILD]: installs a built tree (build/release) into an empty root and checks the result. Then
# installs from a fresh clone, deletes the clone and runs a cluster. The last line is
# `N passed, N failed, N skipped`.
set -u
cd "$(dirname "$0")/../.." || exit 1
build=${1:-build/release}
target=$(mktemp -d "${TMPDIR:-/tmp}/muster-install.XXXXXX")
trap 'rm -rf "$target"' EXIT
passed=0
failed=0
skipped=0

expect() { # expect WHAT COMMAND...
    local what=$1
    shift
    if "$@" >"$target/said" 2>&1; then
        passed=$((passed + 1))
    else
        failed=$((failed + 1))
        echo "failed $what"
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
    grep -q '^ */usr/bin/muster watch ' "$(dirname "$unit")/musterd-hook@.service"
expect "the runner's unit starts what was installed" \
    grep -q '^ExecStart=/usr/bin/musterd --run-hooks ' "$(dirname "$unit")/musterd-runner@.service"
expect "the runner's socket is installed" test -s "$(dirname "$unit")/musterd-runner.socket"
expect "no unit contains a shell program" bash -c "! grep -E '^[^#]*sh +-[a-z]*c' '$root'/lib/systemd/system/*"
# Without OOMPolicy=continue, systemd stops the whole unit with SIGTERM, and the host leaves the cluster.
for each in "$unit" "$(dirname "$unit")"/musterd-{hook,runner}@.service; do
    expect "a hook that runs out of memory does not end ${each##*/}" grep -qx OOMPolicy=continue "$each"
done
expect "the example is a valid configuration" "$root/bin/musterd" --config "$example" --validate
for page in man8/musterd.8 man1/muster.1 man5/muster.toml.5 man7/muster-hooks.7; do
    expect "$page" test -s "$root/share/man/$page"
done

# Prints the relative links of the installed pages that lead nowhere.
dead_links() {
    local page link
    grep -roP --include='*.md' '\]\(\K[^)#:]+(?=[)#])' "$root/share/doc/muster" | while IFS=: read -r page link; do
        [ -e "${page%/*}/$link" ] || echo "$page: $link"
    done
}
expect "the installed manual has no dead links" diff /dev/null <(dead_links)
expect "the installed manual has a table of contents" grep -qF '| [Hooks](hooks.md) |' "$root/share/doc/muster/README.md"
expect "the installed manual has no test markers" \
    diff /dev/null <(grep -rE --include='*.md' '<!--|```[a-z]+ ' "$root/share/doc/muster")

# Check that an external program can find and use the installed client library.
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
# That runtime has the versions up to GLIBCXX_3.4.30 and CXXABI_1.3.13.
expect "Debian 12's C++ runtime is new enough for it" bash -c \
    "! objdump -T '$shared' | grep -E 'GLIBCXX_3\.4\.(3[1-9]|[4-9][0-9])|CXXABI_1\.3\.(1[4-9]|[2-9][0-9])'"
expect "it asks its caller's C++ runtime for exceptions" bash -c \
    "nm -DC --undefined-only '$shared' | grep std::uncaught_exceptions"
expect "it exports what its header declares, and no more" bash -c \
    "! nm -DC --defined-only '$shared' | cut -d ' ' -f 3- | sed '/^MUSTER_0/d; /^muster::client::[A-Za-z]*::[^P]/d' | grep ."
expect "muster.py is found" env PYTHONPATH="$root/lib/python3/dist-packages" PYTHONDONTWRITEBYTECODE=1 \
    python3 -c 'import muster; muster.members'
expect "muster.sh is read by sh" sh -c ". '$root/share/muster/muster.sh' && type muster_watch"

# The package has the same files, except that it compresses the man pages and adds two documents.
expect "exactly the expected files are installed" diff \
    <(bash tests/install/files.sh | awk '!/\/(changelog.gz|copyright|THIRD-PARTY)$/ { sub(/\.gz$/, ""); print $3 }' | sort) \
    <(cd "$target/root" && find . ! -type d | sort)
if command -v systemd-analyze >/dev/null; then
    # Match only errors that begin with a file name and line number. systemd-analyze also reports that the
    # program is not at the unit's path, which is expected here. That error has no line number.
    expect "systemd understands every line of the unit" bash -c \
        "! systemd-analyze verify --man=no '$unit' 2>&1 | grep -E 'musterd.service:[0-9]+:'"
    expect "the agent stops before the tunnels, without an ordering cycle" bash tests/install/ordering.sh "$unit"
    for each in docs/examples/*/*.service docs/examples/*/*.timer; do
        expect "systemd understands every line of $each" bash -c \
            "! systemd-analyze verify --man=no '$each' 2>&1 | grep -E '${each##*/}:[0-9]+:'"
    done
fi

# Follows docs/install.md in a clone, and then deletes the clone and its origin. The
# installed copy of the page is deleted too, because musterd must not need it. The linker gets a search
# path that CMake does not know, as it does from conda-forge's `gxx`.
install_from_clone() {
    bash tests/support/snapshot.sh "$target/origin" &&
        git clone --quiet "file://$target/origin" "$target/clone" &&
        (cd "$target/clone" && LDFLAGS=-Wl,-rpath,/home/builder/lib cmake --preset release -DMUSTER_TESTS=OFF &&
            nice cmake --build --preset release --parallel "$(bash daemon/toolchain/jobs.sh)" --target musterd muster &&
            readelf -d build/release/cli/muster | grep /home/builder/lib &&
            cmake --install build/release --prefix "$target/prefix") &&
        rm -rf "$target/origin" "$target/clone" "$target/prefix/share/muster/page"
}
# The clone gets its objects from the compiler cache. Without one, this would be a second full build.
if command -v ccache >/dev/null; then
    expect "a clone of a git URL builds and installs" install_from_clone
    expect "no installed file keeps the builder's search path" bash tests/install/no_rpath.sh "$target/prefix"
    expect "without the clone, its agents form a cluster and serve the page" \
        env PATH="$target/prefix/bin:$PATH" bash -c "test -x '$target/prefix/bin/musterd' && bash tests/install/cluster.sh"
else
    echo "skipped the installation from a clone: it needs ccache"
    skipped=3
fi

echo "$passed passed, $failed failed, $skipped skipped"
[ "$failed" = 0 ]

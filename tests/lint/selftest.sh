#!/bin/bash
# selftest.sh CXX: runs each lint on a tree with known violations and checks that it reports them.
# Also checks that every exception in allow.txt is still needed.
set -u
cxx=${1:-c++}
lints=$(cd "$(dirname "$0")" && pwd)
repository=$(cd "$lints/../.." && pwd)
tree=$(mktemp -d "${TMPDIR:-/tmp}/muster-lint.XXXXXX")
trap 'rm -rf "$tree"' EXIT
export MUSTER_LINT_ALLOW=/dev/null
passed=0
failed=0

# expect WHAT PATTERN TEXT: checks that a line of TEXT matches PATTERN.
expect() {
    if grep -qE -- "$2" <<<"$3"; then
        passed=$((passed + 1))
    else
        failed=$((failed + 1))
        printf 'not caught: %s\n  expected: %s\n  said: %s\n' "$1" "$2" "$3"
    fi
}

plant() { # plant FILE TEXT
    mkdir -p "$tree/$(dirname "$1")"
    printf '%s\n' "$2" >>"$tree/$1"
}

clean() {
    rm -rf "${tree:?}"
    mkdir -p "$tree/swim"
}

# ---- words: each rule must match its own example ----
clean
while IFS=$'\t' read -r rule where _ _ example; do
    [[ $rule == \#* || -z $rule ]] && continue
    for folder in swim agent daemon cli tests/unit/swim; do
        if [[ $folder/ =~ $where || $folder/planted_$rule.cpp =~ $where ]]; then
            plant "$folder/planted_$rule.cpp" "$example"
            break
        fi
    done
done <"$lints/words.txt"
said=$(bash "$lints/words.sh" "$tree")
while IFS=$'\t' read -r rule _; do
    [[ $rule == \#* || -z $rule ]] && continue
    expect "word $rule" "planted_$rule.cpp:1: \[$rule\]" "$said"
done <"$lints/words.txt"
clean
plant swim/fine.cpp 'static_assert(sizeof(int) == 4); MUSTER_ASSERT(x); struct Members {};'
expect "words in a good file" '^1 files hold none' "$(bash "$lints/words.sh" "$tree")"

# ---- dependencies ----
clean
mkdir -p "$tree/tests/support" "$tree/daemon/toolchain"
cp "$repository/daemon/toolchain/packages.sh" "$tree/daemon/toolchain/"
cp "$repository/tests/support/packages.sh" "$tree/tests/support/"
plant docs/dependencies.md '| `ninja-build` | it builds | |'
plant tests/README.md '## Packages'
plant tests/README.md '| `libfoo-dev` | nothing | |'
said=$(bash "$lints/dependencies.sh" "$tree")
expect "a package without a reason" 'dependency\] nettle-dev is not there' "$said"
expect "a reason without a package" 'dependency\] libfoo-dev is there' "$said"

# ---- layers ----
clean
while read -r file include; do
    plant "$file" "#include $include"
done <<'PLANTED'
swim/a.cpp "agent/core/node/node.h"
swim/wire/a.cpp "swim/swim.h"
agent/core/cluster/b.cpp "agent/core/node/node.h"
agent/core/ring/c.cpp "agent/platform/net/udp.h"
agent/core/node/node.cpp "agent/platform/net/udp.h"
agent/core/node/joins.h "agent/agent.h"
agent/core/node/s.cpp "agent/features/locks/request.h"
agent/sim/d.cpp "agent/platform/os/clock.h"
agent/platform/net/e.cpp "agent/core/node/node.h"
agent/frontends/api/server/f.cpp "agent/agent.h"
agent/platform/process/g.cpp "agent/features/hooks/hook.h"
agent/agent.cpp "daemon/config/options.h"
daemon/h.cpp "cli/table.h"
agent/unlisted/r.cpp "swim/base/bytes.h"
cli/i.cpp "agent/agent.h"
cli/j.cpp "agent/frontends/api/server/server.h"
cli/k.cpp <asio/io_context.hpp>
swim/l.cpp <thread>
agent/core/cluster/m.h <sys/socket.h>
agent/core/node/effects.h <mutex>
agent/core/election/n.cpp <fstream>
agent/frontends/api/o.h <msgpack.hpp>
daemon/p.h <spdlog/spdlog.h>
agent/agent.h <asio.hpp>
swim/q.cpp "../swim/wire/packet.h"
PLANTED
said=$(bash "$lints/layers.sh" "$tree")
for file in swim/a.cpp swim/wire/a.cpp agent/core/cluster/b.cpp agent/core/ring/c.cpp agent/core/node/node.cpp agent/core/node/joins.h \
    agent/sim/d.cpp agent/platform/net/e.cpp agent/frontends/api/server/f.cpp agent/platform/process/g.cpp agent/agent.cpp daemon/h.cpp \
    cli/i.cpp agent/unlisted/r.cpp agent/core/node/s.cpp; do
    expect "include upwards in $file" "^$file:1: \[layer\]" "$said"
done
for file in cli/j.cpp cli/k.cpp swim/l.cpp agent/core/cluster/m.h agent/core/node/effects.h agent/core/election/n.cpp \
    agent/frontends/api/o.h daemon/p.h agent/agent.h swim/q.cpp; do
    expect "include of what is not wanted in $file" "^$file:1: \[include\]" "$said"
done
clean
plant agent/core/node/node.cpp '#include "agent/core/cluster/tags/tags.h"'
plant agent/agent.cpp '#include "agent/platform/net/udp.h"'
expect "good includes" '^2 files include downwards' "$(bash "$lints/layers.sh" "$tree")"

# ---- top level ----
clean
mkdir -p "$tree"/{agent,daemon,cli,tests,systemd,docs,scripts,build}
touch "$tree"/{CMakeLists.txt,CMakePresets.json,LICENSE,.gitignore}
said=$(bash "$lints/toplevel.sh" "$tree")
expect "a folder too many" '^scripts:1: \[top-level\]' "$said"
expect "no README" '^README.md:1: \[top-level\] is missing' "$said"
expect "no more than these" '^2 found' "$said"

# ---- links ----
clean
plant README.md 'See [the wire](docs/protocol/none.md), [this](README.md), `tests/none.sh`.'
plant docs/page.md '[up](../README.md) and [nowhere](gone.md#part)'
plant swim/page.cpp '// docs/nothing.md section 3'
plant swim/section.cpp '// (docs/page.md, "Nowhere")'
plant docs/anchors.md '## A `real` part'
plant docs/anchors.md '[live](#a-real-part), [dead](#none) and [dead](page.md#absent)'
plant swim/message.cpp 'return "see moved.md or anchors.md#a-real-part in the manual";'
plant systemd/planted.service '# See docs/unit.md.'
plant docs/planted.8 '.Pa /usr/share/doc/muster/design.md'
said=$(bash "$lints/links.sh" "$tree")
expect "a dead anchor in the page" '^docs/anchors.md:2: \[link\] .* has no anchor #none' "$said"
expect "a dead anchor in another page" '^docs/anchors.md:2: \[link\] page.md has no anchor #absent' "$said"
expect "a page that a message names" '^swim/message.cpp:1: \[link\] moved.md' "$said"
expect "a page that a unit names" '^systemd/planted.service:1: \[link\] docs/unit.md' "$said"
expect "a page that is not installed" '^docs/planted.8:1: \[link\] /usr/share' "$said"
expect "a page that a comment names" '^swim/page.cpp:1: \[link\] docs/nothing.md' "$said"
expect "a dead link" '^README.md:1: \[link\] docs/protocol/none.md' "$said"
expect "a dead path in code" '^README.md:1: \[link\] tests/none.sh' "$said"
expect "a dead link beside it" '^docs/page.md:1: \[link\] gone.md' "$said"
expect "a section that a comment names" '^swim/section.cpp:1: \[link\] docs/page.md has no section "Nowhere"' "$said"
expect "no live link" '^10 found' "$said"

# ---- mutants ----
clean
plant swim/page.cpp 'int a = 1;'
plant swim/page.h 'int a = 1;'
plant tests/sim/page_test.cpp 'TEST_CASE("Page: a " "is 1") {}'
plant tests/sim/unbuilt_test.cpp 'TEST_CASE("Page: a is 1") {}'
plant tests/sim/CMakeLists.txt 'muster_test(page_tests page_test.cpp)'
# plant_fault NAME SOURCE OLD_VALUE TEST_FILE TEST_CASE
plant_fault() {
    plant "tests/mutants/$1.patch" "$(printf '%s\n' 'Another number.' '' "Test-file: tests/sim/$4" "Test-case: $5" '' \
        "diff --git a/$2 b/$2" "--- a/$2" "+++ b/$2" '@@ -1 +1 @@' "-int a = $3;" '+int a = 3;')"
}
plant_fault valid swim/page.cpp 1 page_test.cpp 'Page: a is 1'
plant_fault stale swim/page.cpp 2 page_test.cpp 'Page: a is 1'
plant_fault header swim/page.h 1 page_test.cpp 'Page: a is 1'
plant_fault renamed swim/page.cpp 1 page_test.cpp 'Page: a'
plant_fault unbuilt swim/page.cpp 1 unbuilt_test.cpp 'Page: a is 1'
plant tests/mutants/unnamed.patch 'Another number.'
said=$(bash "$lints/mutants.sh" "$tree")
expect "a fault that does not apply" '^tests/mutants/stale.patch:1: \[mutant\] .*no longer applies' "$said"
expect "a fault in a header" '^tests/mutants/header.patch:1: .*only existing .cpp' "$said"
expect "a fault whose test does not exist" '^tests/mutants/renamed.patch:1: .*no test case' "$said"
expect "a fault whose test is not built" '^tests/mutants/unbuilt.patch:1: .*no test program' "$said"
expect "a fault that names no test" '^tests/mutants/unnamed.patch:1: .*must start with' "$said"
expect "no valid fault" '^5 found' "$said"

# ---- purity: checks compiled code, whichever headers it includes ----
clean
archive() { # archive FILE SOURCE
    "$cxx" -std=c++23 -x c++ -c -o "$tree/$1.cpp.o" - <<<"$2" &&
        ar rc "$tree/lib$1.a" "$tree/$1.cpp.o"
}
while IFS='|' read -r name symbol source; do
    archive "$name" "$source"
    expect "purity: $name" "lib$name.a\($name.cpp\):0: \[purity\] $symbol" \
        "$(bash "$lints/purity.sh" "$tree/lib$name.a")"
done <<'PLANTED'
clock|std::chrono::.*now|namespace std { namespace chrono { inline namespace _V2 { struct steady_clock { static long now(); }; } } } long f() { return std::chrono::steady_clock::now(); }
time|time|extern "C" long time(long*); long f() { return time(nullptr); }
device|getrandom|extern "C" long getrandom(void*, unsigned long, unsigned); long f(void* p) { return getrandom(p, 8, 0); }
socket|socket|extern "C" int socket(int, int, int); int f() { return socket(1, 1, 0); }
mutex|pthread_mutex_lock|extern "C" int pthread_mutex_lock(void*); int f(void* p) { return pthread_mutex_lock(p); }
file|fopen|extern "C" void* fopen(const char*, const char*); void* f() { return fopen("x", "r"); }
log|printf|extern "C" int printf(const char*, ...); int f(int x) { return printf("%d", x); }
host|getenv|extern "C" char* getenv(const char*); char* f() { return getenv("x"); }
end|abort|extern "C" void abort(); void f() { abort(); }
upwards|muster::net::send|namespace muster { namespace net { void send(int, const char*); } } void f() { muster::net::send(1, "std::x"); }
unknown|shm_unlink|extern "C" int shm_unlink(const char*); int f() { return shm_unlink("x"); }
PLANTED
archive assert 'extern "C" void abort(); void f() { abort(); }'
expect "the assert may end the process" '1 undefined symbols of 1 archives, all pure' \
    "$(bash "$lints/purity.sh" "$tree/libassert.a")"
archive needs 'namespace muster { int g(); } int f() { return muster::g(); }'
archive gives 'namespace muster { int g() { return 1; } } extern "C" void* memcpy(void*, const void*, unsigned long); void* h(void* a, const void* b, unsigned long n) { return memcpy(a, b, n); }'
expect "what a sister defines is pure" 'of 2 archives, all pure' \
    "$(bash "$lints/purity.sh" "$tree/libneeds.a" "$tree/libgives.a")"

# ---- completions: the lint must descend into subcommands ----
clean
cat >"$tree/program" <<'PLANTED'
#!/bin/sh
case $* in
    --help) printf 'Topic:\n  ring  A group\n\nOptions:\n  -h, --help  print this help\n' ;;
    "ring --help") printf 'Commands:\n  spin  A subcommand\n' ;;
    *) printf 'Options:\n  --planted N  an option\n\nNo title\n  --misplaced  an option\n' ;;
esac
PLANTED
chmod +x "$tree/program"
said=$(bash "$lints/completions.sh" "$tree/program" "$tree/program")
expect "an option that bash does not complete" "muster: 'ring spin --misplaced' is in only one" "$said"
expect "an option that zsh does not complete" 'muster: the zsh completions lack --misplaced' "$said"
expect "an option that fish does not complete" 'muster: the fish completions lack --misplaced' "$said"
expect "no complaint about a completed option" '^0$' "$(grep -c -e --planted <<<"$said")"

# ---- exceptions that are no longer needed ----
said=$(for lint in words layers toplevel links; do bash "$lints/$lint.sh" "$repository"; done)
while IFS=$'\t' read -r rule file reason; do
    [[ $rule == \#* || -z $rule ]] && continue
    expect "the exception '$rule $file' in allow.txt, which nothing needs: take it out" \
        "^$file:[0-9]+: \[$rule\]" "$said"
    expect "a reason for '$rule $file'" '.{20}' "$reason"
done <"$lints/allow.txt"

echo "$passed passed, $failed failed"
[ "$failed" = 0 ]

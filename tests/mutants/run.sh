#!/bin/bash
# run.sh [--jobs N] [--only NAME]... [--sample N [--seed S]]: runs the mutation tests.
#
# Each *.patch in this directory, election/ and locks/ is a mutant: a plausible bug in the sans-I/O
# code, described on the patch's first line. Each is applied alone to a copy of the tree and must
# make a test fail. The working tree is never modified.
#
# Mutants in this directory must be caught by a simulator scenario (sim_tests) or a storm
# (tests/sim/storms.cpp). Unit tests do not count.
#
# Mutants in election/ must be caught by one of these:
#   - a schedule that breaks the simplified rule (tests/unit/election/schedules*_test.cpp, F1 to F24,
#     and rules_test.cpp in the same directory)
#   - the election storms (tests/sim/election)
#   - the election scenarios with full nodes (tests/sim/leader_test.cpp)
# Schedules count because most of these bugs need an exact order of events, which a storm produces
# about once in a thousand runs.
#
# Mutants in locks/ must be caught by a scenario or a storm in tests/sim/locks.
#
# --jobs N    Runs N jobs (default 1, at most 9). Each takes every Nth mutant and has its own copy
#             and build in build/mutants.
# --only      Selects a patch (`NAME` or `FOLDER/NAME`) or a whole directory (`election`, `locks`).
# --sample N  Selects N mutants at random and prints the seed.
#
# The unmutated tree must pass first. The last line is `mutants: N caught, N missed`. Exits with 1
# if a mutant is missed, does not apply or does not compile.
set -u
cd "$(dirname "$0")/../.." || exit 1
root=$PWD

# Simulation limits per mutant. A mutant is missed if all of these runs pass.
storms=300
rounds=10  # seeds per scenario, run after its default seeds pass
elections=100  # seeds per election storm, run after its default seeds pass
limit=600  # timeout in seconds per test program, in case a mutant loops forever

usage() {
    echo "usage: bash tests/mutants/run.sh [--jobs N] [--only NAME]... [--sample N [--seed S]]" >&2
    exit 2
}

jobs=1
only=()
sample=
seed=$RANDOM
while [ $# -gt 0 ]; do
    [ $# -ge 2 ] || usage
    case $1 in
        --jobs) jobs=$2 ;;
        --only) only+=("$2") ;;
        --sample) sample=$2 ;;
        --seed) seed=$2 ;;
        *) usage ;;
    esac
    shift 2
done
[[ $sample$seed =~ ^[0-9]+$ && $jobs =~ ^[1-9]$ ]] || usage

# patches [FOLDER/]: prints the names of the mutants in that directory.
patches() {
    (cd tests/mutants && printf '%s\n' "$1"*.patch | sed 's/\.patch$//' | sort)
}

mapfile -t names < <(patches "" && patches election/ && patches locks/)
if [ "${#only[@]}" != 0 ]; then
    chosen=()
    for name in "${only[@]}"; do
        if [ -d "tests/mutants/$name" ]; then
            mapfile -t -O "${#chosen[@]}" chosen < <(patches "$name/")
        elif [ -f "tests/mutants/$name.patch" ]; then
            chosen+=("$name")
        else
            echo "there is no mutant $name; there are: ${names[*]}" >&2
            exit 2
        fi
    done
    names=("${chosen[@]}")
elif [ -n "$sample" ]; then
    echo "a sample of $sample of ${#names[@]} mutants: --sample $sample --seed $seed"
    # Sort by a hash of the seed and the name, so that a seed selects the same sample on every host.
    mapfile -t names < <(
        for name in "${names[@]}"; do
            printf '%s %s\n' "$(printf '%s %s' "$seed" "$name" | cksum | cut -d ' ' -f 1)" "$name"
        done | sort -n | head -n "$sample" | cut -d ' ' -f 2
    )
fi

# ---- the copies ----

# Restores the files that a mutant changed. They come from a backup of the copy, because the working
# tree may have been edited since. They get a new mtime, so the next build recompiles them.
changed=()
restore() {
    local file
    for file in "${changed[@]}"; do
        cp "$whole/$file" "$tree/$file"
    done
    changed=()
}

# copy_tree JOB: creates and configures the job's copy of the tree, and sets the path variables.
copy_tree() {
    local place=$root/build/mutants/$1
    tree=$place/tree
    whole=$place/whole
    build=$place/build
    log=$place/log
    results=$place/results
    rm -rf "$tree" "$whole" "$results"
    mkdir -p "$tree" "$whole" "$build"
    git -c safe.directory='*' ls-files -z --cached --others --exclude-standard |
        xargs -0 cp --parents --preserve=mode,timestamps -t "$tree" 2>/dev/null
    # Object files built from a mutant can remain from an earlier run. Touch every file that was ever
    # mutated to force its recompilation.
    if [ -e "$build/mutated" ]; then
        (cd "$tree" && xargs touch -c <"$build/mutated")
    fi
    # -O1 compiles quickly and runs fast enough. -Werror is off because a mutant may leave a
    # parameter unused.
    if ! cmake -S "$tree" -B "$build" -G Ninja -DCMAKE_BUILD_TYPE=None -DCMAKE_CXX_FLAGS=-O1 \
        -DMUSTER_TESTS=ON -DMUSTER_WERROR=OFF >"$log" 2>&1; then
        tail -n 20 "$log"
        echo "mutants: the copy in $tree cannot be configured"
        exit 1
    fi
}

# ---- testing one tree ----

# simulate WORLD: runs the tests for that group of mutants until one fails. Returns 0 if all pass,
# 1 if one fails (`by` describes it), or 2 if the tree does not compile.
simulate() {
    started=$SECONDS
    by=
    "simulate_$1"
}

simulate_cluster() {
    local status
    compile sim_tests || return 2
    cases sim/sim_tests || return 1
    compile storms || return 2
    timeout "$limit" "$build/tests/sim/storms" --seeds "1..$storms" \
        --jobs $((jobs == 1 ? 2 : 1)) >"$log" 2>&1
    status=$?
    if [ "$status" != 0 ]; then
        by="$(storm_verdict "$status"), $((SECONDS - started)) s"
        return 1
    fi
    cases sim/sim_tests "$rounds"
}

simulate_election() {
    compile election_tests || return 2
    cases unit/election/election_tests "" '[#schedules_test],[#schedules_more_test],[#rules_test]' || return 1
    compile election_sim_tests || return 2
    cases sim/election/election_sim_tests || return 1
    compile leader_sim_tests || return 2
    cases sim/leader_sim_tests || return 1
    cases sim/election/election_sim_tests "$elections" || return 1
    cases sim/leader_sim_tests "$rounds"
}

simulate_locks() {
    compile lock_sim_tests || return 2
    cases sim/locks/lock_sim_tests || return 1
    cases sim/locks/lock_sim_tests "$storms" '[#storm_test]'
}

# cases PROGRAM [SEEDS [FILTER]]: runs the program's test cases with SEEDS seeds each, or with each
# case's default number.
cases() {
    local status
    # The outer redirection hides the message that bash prints when a signal kills the program.
    { timeout "$limit" env ${2:+MUSTER_SIM_SEEDS=$2} "$build/tests/$1" --filenames-as-tags --abort \
        ${3:+"$3"} >"$log" 2>&1; } 2>/dev/null
    status=$?
    [ "$status" = 0 ] && return
    by="$(case_verdict "$status" "${1##*/}"), $((SECONDS - started)) s"
    return 1
}

compile() {
    cmake --build "$build" --target "$1" >"$log" 2>&1
}

storm_verdict() {
    if [ "$1" = 124 ]; then
        echo "storms: they never end"
        return
    fi
    local seeds sentence
    seeds=$(awk '/ seeds in / { print $1 + 1 }' "$log" | tail -n 1)
    sentence=$(grep -A 1 '^seed ' "$log" | sed -n 2p | sed 's/^ *//')
    echo "storms, ${seeds:-1} seeds: ${sentence:-status $1}"
}

# case_verdict STATUS PROGRAM
case_verdict() {
    if [ "$1" = 124 ]; then
        echo "$2: they never end"
        return
    fi
    local name seed
    # The test's name is printed between two lines of dashes, above the failure.
    name=$(awk '/^-----*$/ { inside = !inside; if (inside) name = ""; next }
        inside { name = name $0 " " }
        /FAILED:/ { print name; exit }' "$log")
    seed=$(grep -m 1 -o 'MUSTER_SIM_SEED=[0-9]*' "$log")
    echo "$2${seed:+, seed ${seed#*=}}: ${name:-$(tail -n 1 "$log") }" | sed 's/  */ /g; s/ $//'
}

# world NAME: prints the group of tests that must catch this mutant.
world() {
    case $1 in
        election/*) echo election ;;
        locks/*) echo locks ;;
        *) echo cluster ;;
    esac
}

copy_tree 1
mapfile -t worlds < <(for name in "${names[@]}"; do world "$name"; done | sort -u)
for world in "${worlds[@]}"; do
    echo "the unmutated tree: $world"
    simulate "$world"
    case $? in
        1)
            cat "$log"
            echo "mutants: the unmutated tree does not pass ($by): nothing can be said of the mutants"
            exit 1
            ;;
        2)
            tail -n 20 "$log"
            echo "mutants: the unmutated tree does not build"
            exit 1
            ;;
    esac
    echo "    passes"
    # A missed mutant takes as long as this run, or longer with parallel jobs. Raise the timeout so
    # that it is not mistaken for an infinite loop.
    took=$((SECONDS - started))
    limit=$((took * 4 > limit ? took * 4 : limit))
done

# ---- the mutants ----

# try_out NAME: tests one mutant, prints the verdict and records the result.
try_out() {
    local patch=tests/mutants/$1.patch result=broken verdict
    mapfile -t changed < <(sed -n 's/^+++ b\///p' "$patch")
    printf '%s\n' "${changed[@]}" >>"$build/mutated"
    (cd "$tree" && cp --parents -t "$whole" "${changed[@]}")
    # The copy is not a repository. Stop git from treating it as part of the enclosing one.
    if ! (cd "$tree" && GIT_CEILING_DIRECTORIES=$(dirname "$tree") git apply "$root/$patch" >"$log" 2>&1); then
        verdict="$(cat "$log")
    BROKEN: it no longer applies. Plant the same fault in today's code, and write \`git diff\` below its first line: $patch"
        changed=()
    else
        # The patched files must be newer than their object files.
        (cd "$tree" && touch "${changed[@]}")
        simulate "$(world "$1")"
        case $? in
            0) result=missed verdict="MISSED: everything passes" ;;
            1) result=caught verdict="caught by $by" ;;
            2) verdict="$(grep -m 5 'error' "$log")
    BROKEN: it does not compile: $patch" ;;
        esac
        restore
    fi
    echo "$result $1" >>"$results"
    printf '%s: %s\n    %s\n' "$1" "$(head -n 1 "$patch")" "$verdict"
}

# work JOB: tests every mutant assigned to this job.
work() {
    trap restore EXIT
    trap 'exit 130' INT TERM HUP
    local i
    for ((i = $1 - 1; i < ${#names[@]}; i += jobs)); do
        try_out "${names[i]}"
    done
}

trap 'kill $(jobs -p) 2>/dev/null' EXIT
rm -f "$root"/build/mutants/[2-9]/results
for ((job = 2; job <= jobs; ++job)); do
    (copy_tree "$job" && work "$job") &
done
(work 1)
wait

found=$(cat "$root"/build/mutants/[1-9]/results)
count() { grep -c "^$1 " <<<"$found"; }
for result in broken missed; do
    sed -n "s/^$result /$result: /p" <<<"$found"
done
broken=$((${#names[@]} - $(count caught) - $(count missed)))
echo "mutants: $(count caught) caught, $(count missed) missed$([ "$broken" = 0 ] || echo ", $broken broken")"
[ "$(count caught)" = ${#names[@]} ]

#!/bin/bash
# run.sh [--jobs N] [--only NAME]... [--sample N [--seed S]]: faults planted on purpose. Each *.patch here and
# in election/ and locks/ is a plausible bug in deciding code; its first line says which. Applied alone to a
# copy of the tree, it must make the simulator fail: a scenario (tests/sim/*_test.cpp), or a storm
# (tests/sim/storms.cpp). Unit tests do not count. The tree itself is never touched; copies and their
# builds are in build/mutants, one for each of the N (1) jobs, which take every Nth mutant.
#
# The election's must be caught by a schedule that breaks the simpler rule
# (tests/unit/election/schedules*_test.cpp, F1 to F24; rules_test.cpp beside them), by its own storms
# (tests/sim/election), or by whole nodes that elect (tests/sim/leader_test.cpp). Most of them need an
# exact order of events, that storms meet once in a thousand runs: so schedules count.
#
# Those in locks/ must be caught by a scenario or a storm in tests/sim/locks.
#
# --only: a patch's name, `FOLDER/NAME`, or `election` or `locks` for a whole folder.
#
# The unmutated tree must pass first. --sample: N of them, drawn by a seed that is printed. Last
# line: `mutants: N caught, 0 missed`. Status 1 if one is missed, does not apply or does not compile.
set -u
cd "$(dirname "$0")/../.." || exit 1
root=$PWD

# How much the simulator runs for each, at most. A mutant is missed when all of it passes.
storms=300
rounds=10  # seeds of each scenario, if it passes with its own few
elections=100  # of each of the election's storms, likewise
limit=600  # seconds for one program: a mutant that never rests is ended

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

# patches [FOLDER/]: the names of its mutants.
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
    # The hash of seed and name is the order: the same everywhere.
    mapfile -t names < <(
        for name in "${names[@]}"; do
            printf '%s %s\n' "$(printf '%s %s' "$seed" "$name" | cksum | cut -d ' ' -f 1)" "$name"
        done | sort -n | head -n "$sample" | cut -d ' ' -f 2
    )
fi

# ---- the copies ----

# Whatever a mutant changed is restored as the copy had it (the tree may be edited meanwhile), newer
# than what was built from it.
changed=()
restore() {
    local file
    for file in "${changed[@]}"; do
        cp "$whole/$file" "$tree/$file"
    done
    changed=()
}

# copy_tree JOB: where that job works from now on.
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
    # A mutant's objects outlive it, and the run that built them: whatever was ever changed is newer
    # than what was built from it.
    if [ -e "$build/mutated" ]; then
        (cd "$tree" && xargs touch -c <"$build/mutated")
    fi
    # Fast to compile and fast enough to run. A mutant may leave a parameter unused.
    if ! cmake -S "$tree" -B "$build" -G Ninja -DCMAKE_BUILD_TYPE=None -DCMAKE_CXX_FLAGS=-O1 \
        -DMUSTER_TESTS=ON -DMUSTER_WERROR=OFF >"$log" 2>&1; then
        tail -n 20 "$log"
        echo "mutants: the copy in $tree cannot be configured"
        exit 1
    fi
}

# ---- one tree's run ----

# simulate WORLD: runs all that may catch a mutant until something fails. Answers 0 if all passed, 1
# with `by` set if something failed, 2 if it does not compile.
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

# cases PROGRAM [SEEDS [FILTER]]: its test cases, each with as many seeds as it says itself, or with
# so many.
cases() {
    local status
    # The shell says here, unasked, what a program died of.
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
    # Its name stands between two rules, above what failed.
    name=$(awk '/^-----*$/ { inside = !inside; if (inside) name = ""; next }
        inside { name = name $0 " " }
        /FAILED:/ { print name; exit }' "$log")
    seed=$(grep -m 1 -o 'MUSTER_SIM_SEED=[0-9]*' "$log")
    echo "$2${seed:+, seed ${seed#*=}}: ${name:-$(tail -n 1 "$log") }" | sed 's/  */ /g; s/ $//'
}

# world NAME: what must catch this mutant.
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
    # A mutant that nothing notices takes as long, and longer beside others: it is no endless one.
    took=$((SECONDS - started))
    limit=$((took * 4 > limit ? took * 4 : limit))
done

# ---- the mutants ----

# try_out NAME: answers with a sentence, and notes the result.
try_out() {
    local patch=tests/mutants/$1.patch result=broken verdict
    mapfile -t changed < <(sed -n 's/^+++ b\///p' "$patch")
    printf '%s\n' "${changed[@]}" >>"$build/mutated"
    (cd "$tree" && cp --parents -t "$whole" "${changed[@]}")
    # The copy is no repository, and must not be taken for a part of this one.
    if ! (cd "$tree" && GIT_CEILING_DIRECTORIES=$(dirname "$tree") git apply "$root/$patch" >"$log" 2>&1); then
        verdict="$(cat "$log")
    BROKEN: it no longer applies. Plant the same fault in today's code, and write \`git diff\` below its first line: $patch"
        changed=()
    else
        # The clock of the copy's files must be beyond that of what was built.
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

# work JOB: on every mutant that is this job's.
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

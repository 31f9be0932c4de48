#!/bin/bash
# jobs.sh [PRESET [ROOT]]: prints how many compilers a build should run at once.
#
# This is CMAKE_BUILD_PARALLEL_LEVEL, if that is set. Otherwise it is one for each core, as far as the
# available memory and the limits of this process's cgroups allow, and at least one. Tests pass a ROOT
# that has their own proc and sys folders.
set -u
preset=${1:-release} root=${2:-}

if [ -n "${CMAKE_BUILD_PARALLEL_LEVEL:-}" ]; then
    if ! [[ $CMAKE_BUILD_PARALLEL_LEVEL =~ ^[1-9][0-9]*$ ]]; then
        echo "CMAKE_BUILD_PARALLEL_LEVEL must be a positive number, got '$CMAKE_BUILD_PARALLEL_LEVEL'." \
            "Correct it or unset it." >&2
        echo 1  # a caller that ignores the exit code would pass -j "", which has no limit
        exit 2
    fi
    echo "$CMAKE_BUILD_PARALLEL_LEVEL"
    exit
fi

# The largest compiler process takes 1.6 GiB in the release build, and 0.8 GiB in clang's quick build.
# CMake may have rejected an installed clang, so its cache says which compiler the build uses.
job_mib=1700
cache=$(dirname "$0")/../../build/quick/CMakeCache.txt
if [ "$preset" = quick ] && grep -qs '^CMAKE_CXX_COMPILER:.*[=/]clang++[^/]*$' "$cache"; then
    job_mib=900
fi

is_number() { [[ $1 =~ ^[0-9]+$ ]]; }

# value FILE [KEY]: prints the word after KEY, or the file's first word. Prints nothing if it is missing.
value() { awk -v key="${2:-}" 'key == "" { print $1; exit } $1 == key { print $2 }' "$1" 2>/dev/null; }

# cgroups CONTROLLER: prints the folders of this process's cgroup and of its ancestors, in version 1 or 2.
# Some may not exist, because a container can have its own cgroup mounted as the top folder.
cgroups() {
    local controllers path
    while IFS=: read -r _ controllers path; do
        [[ -z $controllers || ,$controllers, == *",$1,"* ]] || continue
        path=${path%/}/
        while [[ $path == */* ]]; do
            path=${path%/*}
            echo "$root/sys/fs/cgroup${controllers:+/$1}$path"
        done
    done 2>/dev/null <"$root/proc/self/cgroup"
}

# Prints the number of cores that the host and each CPU quota allow.
core_bounds() {
    local folder quota period
    nproc
    cgroups cpu | while read -r folder; do
        read -r quota period < <(cat "$folder"/cpu.{max,cfs_quota_us,cfs_period_us} 2>/dev/null | tr '\n' ' ')
        ! is_number "$quota" || echo $(((quota + period - 1) / period))
    done
}

# Prints the MiB that are left on the host and under each memory limit. Cached files count as free.
memory_bounds() {
    local folder file keys key limit used
    limit=$(value "$root/proc/meminfo" MemAvailable:)
    ! is_number "$limit" || echo $((limit >> 10))
    cgroups memory | while read -r folder; do
        for file in max high limit_in_bytes; do
            limit=$(value "$folder/memory.$file")
            is_number "$limit" || continue
            # Version 1 also has a shmem, but that leaves out the cgroups below.
            keys=(anon shmem)
            [ "$file" != limit_in_bytes ] || keys=(total_rss total_shmem)
            for key in "${keys[@]}"; do
                used=$(value "$folder/memory.stat" "$key")
                limit=$((limit - ${used:-0}))
            done
            echo $((limit > 0 ? limit >> 20 : 0))
        done
    done
}

jobs=$(core_bounds | sort -n | head -n 1)
free_mib=$(memory_bounds | sort -n | head -n 1)
if [ -n "$free_mib" ] && ((free_mib < jobs * job_mib)); then
    jobs=$((free_mib / job_mib))
fi
if ((jobs == 0)); then
    echo "The build may run out of memory: a compiler can need $job_mib MiB, and $free_mib MiB are available." >&2
    jobs=1
fi
echo "$jobs"

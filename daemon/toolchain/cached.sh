#!/bin/sh
# cached.sh ROOT COMPILER ARGUMENT...: runs the compiler, through ccache if that is installed. CMake
# uses this as a compiler launcher. Paths under ROOT are hashed as relative ones, so that clones share
# the cache.
export CCACHE_BASEDIR="$1" CCACHE_NOHASHDIR=1
# ccache requires these two for precompiled headers.
export CCACHE_SLOPPINESS=pch_defines,time_macros
shift

# clang's precompiled header contains the path of its checkout, so clones cannot share it. They can share
# the objects that use it, if ccache hashes a constant file PCH.sum in its place. ccache still hashes the
# headers inside, as they are now on disk.
export CCACHE_PCH_EXTSUM=1

# is_current PCH: fails if a header inside has changed since its compilation began, for example by an
# edit during the build. ccache would then store old code under the new header's hash.
is_current() {
    # shellcheck disable=SC2016  # the inner shell expands them
    changed=$(xargs -a "$1.headers" sh -c 'find -H "$@" -cnewer "$0"' "$1.sum" 2>&1) && [ -z "$changed" ]
}

# compile COMMAND...: runs the command, and explains its failure if the compiler was killed. g++ reports
# the death of its subprocess. clang dies itself, which ccache turns into a silent exit code 255.
compile() {
    { errors=$("$@" 2>&1 >&9 9>&-); } 9>&1
    status=$?
    [ -z "$errors" ] || printf '%s\n' "$errors" >&2
    case $status:$errors in
        137:* | 255: | [!0]*"Killed signal terminated program"* | [!0]*"unable to execute command: Killed"*)
            echo "error: the compiler was killed, most likely because the host or container ran out of memory." \
                "Allow 2 GiB for each job: set CMAKE_BUILD_PARALLEL_LEVEL=1, or add memory or swap." >&2
            ;;
    esac
    return "$status"
}

previous='' pch='' depfile=''
for argument; do
    case "$previous $argument" in
        "-MF "*) depfile=$argument ;;
        "-o "*.pch) pch=$argument ;;
        # If ccache does not recognise g++ by its name, each clone gets a different header, and shares no object.
        "-o "*.gch) export CCACHE_COMPILERTYPE=gcc ;;
        "-Xclang "*.pch) is_current "$argument" || export CCACHE_DISABLE=1 ;;
        "-Xclang "*/cmake_pch.hxx) argument=${argument#"$PWD"/} ;;
    esac
    previous=$argument
    shift
    set -- "$@" "$argument"
done

if [ -n "$pch" ]; then
    rm -f "$pch.headers"
    echo precompiled >"$pch.sum"
    compile "$@" && sed '1s/^[^:]*://; s/\\$//' "$depfile" >"$pch.headers"
elif command -v ccache >/dev/null; then
    compile ccache "$@"
else
    compile "$@"
fi

#!/bin/sh
# cached.sh ROOT COMPILER ARGUMENT...: runs the compiler, through ccache if that is installed. CMake
# uses this as a compiler launcher. Paths under ROOT are hashed as relative ones, so that clones share
# the cache.
export CCACHE_BASEDIR="$1" CCACHE_NOHASHDIR=1
# ccache requires these two for precompiled headers.
export CCACHE_SLOPPINESS=pch_defines,time_macros
shift
if command -v ccache >/dev/null; then
    exec ccache "$@"
fi
exec "$@"

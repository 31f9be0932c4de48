#!/bin/bash
# use_clang.sh GXX CLANG COMMAND...: runs a compiler command. If it compiles without optimisation,
# CLANG replaces GXX in it. CMake has one compiler per build, and uses this as the launcher for tests.
gxx=$1
clang=$2
shift 2
[[ " $* " == *" -O0 "* ]] || exec "$@"

command=()
for word in "$@"; do
    if [[ $word == *.gch && ${command[-1]} == -o ]]; then
        # clang's precompiled header names the files of this checkout, so another cannot share it.
        export CCACHE_DISABLE=1
        rm -f -- "$word"  # or clang builds the new one on top of it
    fi
    case $word in
        "$gxx") command+=("$clang") ;;
        -Wno-maybe-uninitialized | -Wno-subobject-linkage | --param=*) ;;  # only g++ knows these
        -Wshadow) ;;  # in a batch, one source's names shadow another's
        *) command+=("$word") ;;
    esac
done
# Asio's coroutines need the two definitions with clang 14. ccache needs -fno-pch-timestamp.
exec "${command[@]}" -DASIO_HAS_CO_AWAIT=1 -DASIO_HAS_STD_COROUTINE=1 \
    -fpch-instantiate-templates -Xclang -fno-pch-timestamp

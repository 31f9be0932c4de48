#!/bin/bash
# batch.sh OUTPUT SOURCE...: writes a source file that compiles several test files as one unit.
#
# Most of a test file's compile time goes into headers and templates that all test files share.
# CMake's own unity build would put the files in one scope, where their fixtures and
# using-directives collide. This script includes all headers first and then includes each file
# inside a namespace of its own. A file that opens `namespace muster` cannot be nested in another
# namespace, so it shares its scope with the other such files of its batch.
#
# All fuzz targets define the same C function, so each one's is renamed after its file.
set -euo pipefail
output=$1
shift
{
    grep -h '^#include' "$@" | awk '!seen[$0]++'
    for source in "$@"; do
        name=$(basename "$source" .cpp)
        if [[ $name == *_fuzz ]]; then
            printf '#undef LLVMFuzzerTestOneInput\n#define LLVMFuzzerTestOneInput run_%s  // NOLINT\n' "$name"
        fi
        if grep -q '^namespace muster\b' "$source"; then
            echo "#include \"$source\""
        else
            printf 'namespace %s {\n#include "%s"\n}\n' "$name" "$source"
        fi
    done
} >"$output"

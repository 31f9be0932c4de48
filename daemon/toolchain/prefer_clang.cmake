# Chooses clang for the quick build, which it compiles faster than g++. Include this before project().
# A build folder keeps its first compiler, so installing clang later recompiles nothing.

# clang uses the standard library of the newest g++, which may be incomplete, too old or too new for it.
# The system's fmt may be too old for it: clang 21 cannot compile fmt 10.1.1.
function(muster_check_clang result program)
    set(source ${CMAKE_BINARY_DIR}/CMakeFiles/check_clang.cpp)
    file(WRITE ${source} [[
#include <chrono>
static_assert(__clang_major__ >= 22 && _GLIBCXX_RELEASE >= 16);
#if __has_include(<fmt/format.h>)  // dependencies.cmake reports a missing library
#define FMT_HEADER_ONLY
#include <fmt/format.h>
#endif
]])
    execute_process(COMMAND ${program} -std=c++23 -fsyntax-only ${source}
        RESULT_VARIABLE failed OUTPUT_QUIET ERROR_QUIET)
    if(failed)
        set(${result} FALSE PARENT_SCOPE)
    endif()
endfunction()

if(MUSTER_QUICK AND NOT DEFINED CMAKE_CXX_COMPILER AND NOT DEFINED ENV{CXX})
    find_program(MUSTER_CLANG NAMES clang++-22 clang++ VALIDATOR muster_check_clang)
    if(MUSTER_CLANG)
        set(CMAKE_CXX_COMPILER ${MUSTER_CLANG} CACHE FILEPATH "The C++ compiler")
    endif()
endif()

# Chooses clang for the quick build, which it compiles faster than g++, and gives any clang the C++ library
# of g++. Include this before project(). A build folder keeps its first compiler, so installing clang later
# recompiles nothing.

# By itself, clang finds only the distribution's C++ library, which may be too old.
execute_process(COMMAND g++ -dumpversion OUTPUT_VARIABLE gcc_version OUTPUT_STRIP_TRAILING_WHITESPACE ERROR_QUIET)
set(muster_clang_flags "")
if(gcc_version VERSION_GREATER_EQUAL 16)
    execute_process(COMMAND g++ -print-libgcc-file-name OUTPUT_VARIABLE libgcc OUTPUT_STRIP_TRAILING_WHITESPACE)
    cmake_path(GET libgcc PARENT_PATH gcc_folder)
    cmake_path(NORMAL_PATH gcc_folder)
    set(muster_clang_flags --gcc-install-dir=${gcc_folder})
endif()

# That library, or the system's fmt, may still be too new for this clang.
function(muster_check_clang result program)
    set(source ${CMAKE_BINARY_DIR}/CMakeFiles/check_clang.cpp)
    file(WRITE ${source} [[
#include <chrono>
static_assert(__clang_major__ >= 22 && _GLIBCXX_RELEASE >= 16);
#if __has_include(<fmt/format.h>)  // dependencies.cmake reports a missing library
#define FMT_CONSTEVAL              // as in dependencies.cmake
#define FMT_HEADER_ONLY
#include <fmt/format.h>
#endif
]])
    execute_process(COMMAND ${program} ${muster_clang_flags} -std=c++23 -fsyntax-only ${source}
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
if(CMAKE_CXX_COMPILER MATCHES "clang" OR (NOT CMAKE_CXX_COMPILER AND "$ENV{CXX}" MATCHES "clang"))
    set(CMAKE_CXX_FLAGS_INIT ${muster_clang_flags})
endif()

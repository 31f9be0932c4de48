find_package(Catch2 QUIET)
if(NOT Catch2_FOUND)
    message(FATAL_ERROR "The tests need Catch2 2 or 3. Install it, or configure with -DMUSTER_TESTS=OFF.")
endif()

# mold links the three dozen test programs several times faster than the default linker. The
# installed programs do not use it.
find_program(MUSTER_MOLD mold)
if(MUSTER_MOLD)
    # Debian 13's mold cannot read the linker script with which g++ adds libatomic. No test needs that library.
    add_link_options(-fuse-ld=mold $<$<CXX_COMPILER_ID:GNU>:-fno-link-libatomic>)
endif()

# Test code is not optimised, even in a release build: it takes far longer to compile than to run.
add_library(muster_test_options INTERFACE)
target_link_libraries(muster_test_options INTERFACE muster_options)
target_compile_options(muster_test_options INTERFACE -O0 -U_FORTIFY_SOURCE)

# Catch2's main is slow to compile, so all test programs share one copy.
add_library(muster_test_main STATIC support/main.cpp)
target_link_libraries(muster_test_main PUBLIC muster_options Catch2::Catch2 PRIVATE muster_test_options)
target_compile_definitions(muster_test_main PRIVATE
    MUSTER_TEST_VECTORS="${CMAKE_CURRENT_SOURCE_DIR}/vectors")
if(Catch2_VERSION VERSION_GREATER_EQUAL 3)
    target_include_directories(muster_test_main SYSTEM PUBLIC support/catch2_v3)
endif()

# Tests have other flags than the libraries, so they get their own precompiled header, with Catch2 and
# the headers that most of them use.
if(TARGET muster_standard_headers)
    # A program, because the header must be compiled with the same flags as its users.
    add_executable(muster_test_headers ${PROJECT_BINARY_DIR}/empty.cpp)
    target_link_libraries(muster_test_headers PRIVATE muster_test_main muster_test_options)
    target_precompile_headers(muster_test_headers PRIVATE
        <algorithm> <array> <catch2/catch.hpp> <chrono> <deque> <filesystem> <fstream> <functional> <map>
        <memory> <optional> <set> <span> <sstream> <string> <thread> <variant> <vector>
        ${PROJECT_SOURCE_DIR}/agent/features/history/change.h ${PROJECT_SOURCE_DIR}/agent/core/node/node.h)
endif()
function(muster_use_test_headers name)
    if(TARGET muster_test_headers)
        target_precompile_headers(${name} REUSE_FROM muster_test_headers)
    endif()
endfunction()

# A sanitizer finding fails the test and prints a stack trace.
set(MUSTER_TEST_ENVIRONMENT
    ASAN_OPTIONS=detect_stack_use_after_return=1:strict_string_checks=1
    UBSAN_OPTIONS=print_stacktrace=1)

# muster_batch(NAME VARIABLE): replaces the *_test.cpp and *_fuzz.cpp files in the list VARIABLE with
# generated sources that each include up to 20 of them. See support/batch.sh.
add_custom_target(test_batches)  # generates the sources without compiling them, for clang-tidy
function(muster_batch name variable)
    set(script ${PROJECT_SOURCE_DIR}/tests/support/batch.sh)
    set(sources ${${variable}})
    set(waiting ${sources})
    list(FILTER sources EXCLUDE REGEX "_(test|fuzz)\\.cpp$")
    list(FILTER waiting INCLUDE REGEX "_(test|fuzz)\\.cpp$")
    list(TRANSFORM waiting PREPEND ${CMAKE_CURRENT_SOURCE_DIR}/)
    set(batches)
    set(number 0)
    while(waiting)
        list(SUBLIST waiting 0 20 files)
        list(REMOVE_ITEM waiting ${files})
        set(batch ${CMAKE_CURRENT_BINARY_DIR}/${name}_batch${number}.cpp)
        add_custom_command(OUTPUT ${batch} COMMAND bash ${script} ${batch} ${files}
            DEPENDS ${script} ${files} VERBATIM)
        list(APPEND batches ${batch})
        math(EXPR number "${number} + 1")
    endwhile()
    add_custom_target(${name}_batches DEPENDS ${batches})
    add_dependencies(test_batches ${name}_batches)
    set(${variable} ${sources} ${batches} PARENT_SCOPE)
endfunction()

# muster_test(NAME sources... LIBS targets... [APART files...] [THREADED]): one Catch2 program,
# registered with ctest. A program without test cases fails, and so does a case without assertions.
#
# APART     The cases of each of these files (named without .cpp) become a separate ctest entry, so
#           that a slow program can use several cores.
# THREADED  The program starts threads, so the tsan suite runs it too.
add_custom_target(threaded_tests)
function(muster_test name)
    if(MUSTER_FUZZ)
        return()
    endif()
    cmake_parse_arguments(PARSE_ARGV 1 ARG "THREADED" "" "LIBS;APART")
    set(sources ${ARG_UNPARSED_ARGUMENTS})
    if(MUSTER_UNITY)
        muster_batch(${name} sources)
    endif()
    add_executable(${name} ${sources})
    target_link_libraries(${name} PRIVATE muster_test_main muster_test_options ${ARG_LIBS})
    muster_use_test_headers(${name})
    set(tests ${name})
    set(rest)
    foreach(source ${ARG_APART})
        add_test(NAME ${name}_${source} COMMAND ${name} "-#" "[#${source}]~[.]")  # no hidden cases
        list(APPEND tests ${name}_${source})
        string(APPEND rest "~[#${source}]")
    endforeach()
    if(rest)
        add_test(NAME ${name} COMMAND ${name} "-#" "${rest}")
    else()
        add_test(NAME ${name} COMMAND ${name})
    endif()
    set_tests_properties(${tests} PROPERTIES ENVIRONMENT "${MUSTER_TEST_ENVIRONMENT}")
    if(ARG_THREADED)
        add_dependencies(threaded_tests ${name})
        set_tests_properties(${tests} PROPERTIES LABELS threaded)
    endif()
endfunction()

add_custom_target(unit_tests)
file(GLOB areas CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/unit/*/CMakeLists.txt)
foreach(area ${areas})
    cmake_path(GET area PARENT_PATH folder)
    add_subdirectory(${folder})
    cmake_path(GET folder FILENAME name)
    set_property(DIRECTORY ${folder} PROPERTY LABELS unit-${name})  # for support/asan_changed.sh
    get_directory_property(targets DIRECTORY ${folder} BUILDSYSTEM_TARGETS)
    if(targets)
        add_dependencies(unit_tests ${targets})
    endif()
endforeach()
add_subdirectory(fuzz)
if(NOT MUSTER_FUZZ)
    add_subdirectory(sim)
    add_subdirectory(experiments)
    add_subdirectory(bench)
    if(MUSTER_LINTS)
        add_subdirectory(lint)
    endif()
    add_subdirectory(reference)
endif()

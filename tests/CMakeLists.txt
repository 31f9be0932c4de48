find_package(Catch2 2 REQUIRED)

# Catch2's main takes long to compile: once, for all.
add_library(muster_test_main STATIC support/main.cpp)
target_link_libraries(muster_test_main PUBLIC muster_options Catch2::Catch2)
target_compile_definitions(muster_test_main PRIVATE
    MUSTER_TEST_VECTORS="${CMAKE_CURRENT_SOURCE_DIR}/vectors")

# A failure under a sanitizer ends the test, with a stack.
set(MUSTER_TEST_ENVIRONMENT
    ASAN_OPTIONS=detect_stack_use_after_return=1:strict_string_checks=1
    UBSAN_OPTIONS=print_stacktrace=1)

# muster_test(NAME sources... LIBS targets... [APART sources...] [THREADED]): one test program, run by
# ctest. A program without a single test case fails, and a case without an assertion. APART: the cases of these sources (without
# .cpp) are tests of ctest's own, so that a long program keeps more than one core busy. THREADED: it
# starts threads, so the tsan check runs it.
add_custom_target(threaded_tests)
function(muster_test name)
    if(MUSTER_FUZZ)
        return()
    endif()
    cmake_parse_arguments(PARSE_ARGV 1 ARG "THREADED" "" "LIBS;APART")
    add_executable(${name} ${ARG_UNPARSED_ARGUMENTS})
    target_link_libraries(${name} PRIVATE muster_test_main ${ARG_LIBS})
    set(tests ${name})
    set(rest)
    foreach(source ${ARG_APART})
        add_test(NAME ${name}_${source} COMMAND ${name} "-#" "[#${source}]")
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

# muster_link_first(NAME libraries...): of a template's function the linker keeps the first copy that it
# meets. In a Debug build that would be a test's, which is not optimised, also for libraries that are:
# scenarios take a third longer with those.
function(muster_link_first name)
    if(CMAKE_BUILD_TYPE STREQUAL "Debug")
        list(TRANSFORM ARGN REPLACE ".+" "$<TARGET_FILE:\\0>" OUTPUT_VARIABLE files)
        list(JOIN files "," files)
        target_link_options(${name} PRIVATE "-Wl,--whole-archive,${files},--no-whole-archive")
    endif()
endfunction()

# muster_fuzz(NAME source LIBS targets...): a fuzz target, `LLVMFuzzerTestOneInput` in one source,
# and its corpus in corpus/NAME/ beside it. With MUSTER_FUZZ it is a libFuzzer program, `fuzz_NAME`;
# otherwise an ordinary test that replays the corpus, so that no crash that was once found comes back.
add_custom_target(fuzz_targets)
function(muster_fuzz name source)
    cmake_parse_arguments(PARSE_ARGV 2 ARG "" "" "LIBS")
    set(corpus ${CMAKE_CURRENT_SOURCE_DIR}/corpus/${name})
    add_executable(fuzz_${name} ${source})
    target_link_libraries(fuzz_${name} PRIVATE muster_options ${ARG_LIBS})
    if(MUSTER_FUZZ)
        target_link_options(fuzz_${name} PRIVATE -fsanitize=fuzzer)
        add_dependencies(fuzz_targets fuzz_${name})
        add_test(NAME fuzz_${name} COMMAND fuzz_${name} -runs=0 ${corpus})
    else()
        target_sources(fuzz_${name} PRIVATE ${PROJECT_SOURCE_DIR}/tests/fuzz/replay.cpp)
        add_test(NAME corpus_${name} COMMAND fuzz_${name} ${corpus})
        set_tests_properties(corpus_${name} PROPERTIES ENVIRONMENT "${MUSTER_TEST_ENVIRONMENT}")
    endif()
endfunction()

file(GLOB areas CONFIGURE_DEPENDS LIST_DIRECTORIES true ${CMAKE_CURRENT_SOURCE_DIR}/unit/*)
foreach(area ${areas})
    if(EXISTS ${area}/CMakeLists.txt)
        add_subdirectory(${area})
    endif()
endforeach()
add_subdirectory(fuzz)
if(MUSTER_FUZZ)
    return()
endif()
foreach(area sim experiments bench lint)
    if(EXISTS ${CMAKE_CURRENT_SOURCE_DIR}/${area}/CMakeLists.txt)
        add_subdirectory(${area})
    endif()
endforeach()

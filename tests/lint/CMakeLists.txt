# Rules that a test enforces. selftest.sh checks that each lint fails on a bad tree.
#
# Lints of the sources have the label `lint`. They do not depend on the build type, so
# tests/run.sh runs them only once.
function(muster_lint name)
    add_test(NAME lint_${name} COMMAND ${ARGN} WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
    # A lint exits with 77 if its tool is not installed.
    set_tests_properties(lint_${name} PROPERTIES LABELS lint SKIP_RETURN_CODE 77)
endfunction()
muster_lint(selftest bash tests/lint/selftest.sh ${CMAKE_CXX_COMPILER})
muster_lint(runner python3 -B -m unittest discover -s tests/runner -t tests -p *_test.py)
foreach(lint shell words layers toplevel links dependencies mutants manuals)
    muster_lint(${lint} bash tests/lint/${lint}.sh)
endforeach()

# The pure libraries must not refer to clocks, sockets, threads or files.
set(archives muster_swim muster_cluster muster_election muster_ring muster_services muster_history
    muster_format muster_hooks muster_hook_driver muster_events muster_diagnostics muster_dns muster_locks muster_lock_holder
    muster_data muster_hosts muster_kv muster_remote muster_node muster_sim)
list(TRANSFORM archives REPLACE ".+" "$<TARGET_FILE:\\0>")
add_test(NAME lint_purity COMMAND bash ${CMAKE_CURRENT_SOURCE_DIR}/purity.sh ${archives})

set(programs $<TARGET_FILE:musterd> $<TARGET_FILE:muster>)
if(TARGET muster_client_shared)
    list(APPEND programs $<TARGET_FILE:muster_client_shared>)
endif()
add_test(NAME lint_waits COMMAND bash ${CMAKE_CURRENT_SOURCE_DIR}/waits.sh ${programs})

# These run the programs.
add_test(NAME lint_completions COMMAND bash ${CMAKE_CURRENT_SOURCE_DIR}/completions.sh
    $<TARGET_FILE:musterd> $<TARGET_FILE:muster>)
add_test(NAME lint_example COMMAND bash ${CMAKE_CURRENT_SOURCE_DIR}/example.sh $<TARGET_FILE:musterd>)

# Compiles each header alone, to check that it is self-contained. The tidy preset and CI build this
# target, but `all` does not.
file(GLOB_RECURSE headers CONFIGURE_DEPENDS RELATIVE ${PROJECT_SOURCE_DIR}
    ${PROJECT_SOURCE_DIR}/swim/*.h ${PROJECT_SOURCE_DIR}/agent/*.h
    ${PROJECT_SOURCE_DIR}/daemon/*.h ${PROJECT_SOURCE_DIR}/cli/*.h)
set(alone)
foreach(header ${headers})
    set(source ${CMAKE_CURRENT_BINARY_DIR}/headers/${header}.cpp)
    # Include the header twice to detect a missing include guard.
    file(CONFIGURE OUTPUT ${source} CONTENT "#include \"@header@\"\n#include \"@header@\"\n" @ONLY)
    list(APPEND alone ${source})
endforeach()
add_library(headers OBJECT EXCLUDE_FROM_ALL ${alone})
target_link_libraries(headers PRIVATE
    muster_options muster_asio muster_msgpack muster_spdlog muster_cli11 muster_toml muster_json)
set_target_properties(headers PROPERTIES CXX_CLANG_TIDY "")

# Most of that time would go to <chrono>. It is precompiled only for the headers that include it anyway,
# directly or not, so it hides no missing include.
if(CMAKE_CXX_CLANG_TIDY)
    target_precompile_headers(headers PRIVATE <chrono>)
    target_compile_options(headers PRIVATE "SHELL:-Xclang -fno-pch-timestamp")  # for ccache
    set(added "<chrono>")
    while(added)
        list(JOIN added "|" pattern)
        set(added)
        foreach(header ${headers})
            file(STRINGS ${PROJECT_SOURCE_DIR}/${header} includes REGEX "^#include ")
            foreach(line ${includes})
                if(line MATCHES "^#include \"?(${pattern})")
                    list(APPEND added ${header})
                    break()
                endif()
            endforeach()
        endforeach()
        list(REMOVE_ITEM headers ${added} "")
    endwhile()
    list(TRANSFORM headers REPLACE ".+" "${CMAKE_CURRENT_BINARY_DIR}/headers/\\0.cpp")
    set_source_files_properties(${headers} PROPERTIES SKIP_PRECOMPILE_HEADERS ON)
endif()

# Chooses each library's optimisation level and precompiled headers. Include this after the libraries.

# muster_link_first(TARGET LIBRARY...) links these libraries ahead of a program's own objects. The
# linker keeps the first copy of each template function. Without this, optimised libraries would call
# the copies of less optimised code, and simulations would take a third longer.
function(muster_link_first target)
    if(TARGET ${target})
        list(TRANSFORM ARGN REPLACE ".+" "$<TARGET_FILE:\\0>" OUTPUT_VARIABLE files)
        list(JOIN files "," files)
        target_link_options(${target} PRIVATE "-Wl,--whole-archive,${files},--no-whole-archive")
    endif()
endfunction()

# muster_find_libraries(VARIABLE FOLDER...) appends the static libraries in and below the folders.
function(muster_find_libraries variable)
    foreach(folder ${ARGN})
        get_directory_property(targets DIRECTORY ${folder} BUILDSYSTEM_TARGETS)
        foreach(target ${targets})
            get_target_property(type ${target} TYPE)
            if(type STREQUAL "STATIC_LIBRARY")
                list(APPEND ${variable} ${target})
            endif()
        endforeach()
        get_directory_property(children DIRECTORY ${folder} SUBDIRECTORIES)
        muster_find_libraries(${variable} ${children})
    endforeach()
    return(PROPAGATE ${variable})
endfunction()

# muster_share_headers(NAME LIBRARY... [OPTIONS FLAG...] [HEADERS HEADER...]) precompiles the common standard
# headers, and HEADERS, for libraries that have these flags. Debug builds do not, so they still notice a missing
# include.
function(muster_share_headers name)
    if(NOT MUSTER_UNITY)
        return()
    endif()
    cmake_parse_arguments(PARSE_ARGV 1 ARG "" "" "OPTIONS;HEADERS")
    file(CONFIGURE OUTPUT empty.cpp CONTENT "")
    add_library(${name} STATIC ${PROJECT_BINARY_DIR}/empty.cpp)
    target_link_libraries(${name} PRIVATE muster_options)
    target_compile_options(${name} PRIVATE ${ARG_OPTIONS})
    target_precompile_headers(${name} PRIVATE
        <algorithm> <array> <charconv> <chrono> <deque> <expected> <functional> <map> <memory> <optional> <set> <span>
        <string> <variant> <vector> ${ARG_HEADERS})
    foreach(library ${ARG_UNPARSED_ARGUMENTS})
        target_precompile_headers(${library} REUSE_FROM ${name})
    endforeach()
endfunction()

# The protocol libraries are those that the simulator runs. All other libraries are glue.
set(protocol muster_swim muster_format muster_cluster muster_election muster_locks muster_lock_holder
    muster_data muster_hooks muster_hosts muster_kv muster_remote muster_ring muster_services muster_node muster_sim)
muster_find_libraries(glue swim agent daemon cli)
list(REMOVE_ITEM glue ${protocol})

if(MUSTER_PRODUCTION)
    # The CLI is the largest library and the last to start. As one batch, it would leave the other cores idle.
    set_target_properties(muster_cli PROPERTIES UNITY_BUILD_BATCH_SIZE 27)
    if(MUSTER_QUICK)
        # Only the tests' simulations need optimised code, so the demo does not wait for it.
        if(NOT MUSTER_TESTS)
            list(APPEND glue ${protocol})
            set(protocol "")
        endif()
        if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
            set(protocol_flags -O1)
            set(glue_flags -O0 -U_FORTIFY_SOURCE)
            # ccache needs this for precompiled headers.
            target_compile_options(muster_options INTERFACE "SHELL:-Xclang -fno-pch-timestamp")
        else()
            # -Og compiles faster than -O0, which has to emit every small template function.
            set(glue_flags -Og)
        endif()
        foreach(target ${protocol})
            target_compile_options(${target} PRIVATE ${protocol_flags})
        endforeach()
        foreach(target ${glue} musterd muster)
            target_compile_options(${target} PRIVATE ${glue_flags})
        endforeach()
        muster_link_first(musterd muster_swim muster_cluster muster_election muster_node muster_sim)
        list(REMOVE_ITEM glue muster_log)  # spdlog needs fmt's header-only form
        # Most libraries include these, so an edit to one of them recompiles little more than it would anyway.
        set(common <cmath> <fmt/format.h> <list> <swim/output.h> <agent/core/cluster/messaging.h>
            <agent/core/cluster/tags/service_tag.h> <agent/core/election/event.h>)
        muster_share_headers(muster_standard_headers ${protocol} OPTIONS ${protocol_flags} HEADERS ${common})
        muster_share_headers(muster_glue_headers ${glue} OPTIONS ${glue_flags} HEADERS ${common} <filesystem> <mutex>
            <thread> <agent/features/history/change.h> <agent/frontends/api/protocol/command.h>)
    elseif(CMAKE_BUILD_TYPE STREQUAL "Release")
        # Most of an idle agent's RSS is code, so inlining may enlarge a batch by 10% instead of g++'s 40%.
        target_compile_options(muster_options INTERFACE $<$<CXX_COMPILER_ID:GNU>:--param=inline-unit-growth=10>)
        # Cold code is optimised for size, which makes it a third smaller than -O2. musterd's own source
        # is not, because the linker keeps the first copy of each template, including std::string's.
        set(cold muster_daemon muster_cli muster_process)
        foreach(target ${cold} muster)
            target_compile_options(${target} PRIVATE -Os)
        endforeach()
        list(REMOVE_ITEM glue ${cold})
        muster_share_headers(muster_standard_headers ${protocol} ${glue})
        if(TARGET muster_client_shared)
            add_dependencies(muster muster_client_shared)  # so that building the programs is enough to install
        endif()
    else()
        muster_share_headers(muster_standard_headers ${protocol} ${glue})
    endif()
endif()

# muster_simulated(LIBRARY...) optimises libraries that simulations run, even in a debug build. Under the
# sanitizers they would otherwise take three times as long. The ThreadSanitizer build runs no simulations.
function(muster_simulated)
    if(CMAKE_BUILD_TYPE STREQUAL "Debug" AND NOT MUSTER_SANITIZE STREQUAL "thread")
        foreach(target ${ARGN})
            target_compile_options(${target} PRIVATE -O1)
        endforeach()
    endif()
endfunction()
muster_simulated(${protocol})

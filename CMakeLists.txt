cmake_minimum_required(VERSION 4.4)

include(daemon/toolchain/prefer_clang.cmake)

# The only definition of the version. The code gets it as MUSTER_VERSION.
project(muster VERSION 0.8.0 DESCRIPTION "Gossip-based cluster membership daemon" LANGUAGES CXX)

set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)  # there are none, and the scan would preprocess each source again
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)

if(NOT CMAKE_BUILD_TYPE)
    set(CMAKE_BUILD_TYPE Release CACHE STRING "Debug, Release, RelWithDebInfo or None" FORCE)
endif()

option(BUILD_TESTING "The default of MUSTER_TESTS, under CMake's usual name" ON)
option(MUSTER_TESTS "Build the tests" ${BUILD_TESTING})
option(MUSTER_LINTS "Add the project's own rules for its sources to the tests" OFF)
option(MUSTER_FUZZ "Build the fuzz targets (clang only)" OFF)
option(MUSTER_WERROR "Treat warnings as errors" OFF)
option(MUSTER_RECORD_WARNINGS "Save each object's warnings beside it, for tests/support/build.sh" OFF)
option(MUSTER_UNITY "Compile sources and tests in batches, which makes a first build much faster" ON)
option(MUSTER_QUICK "Optimise only what the tests simulate. Such a build cannot be installed" OFF)
set(MUSTER_SANITIZE "" CACHE STRING "Sanitizers, as -fsanitize takes them: address,undefined or thread")

include(daemon/toolchain/compiler.cmake)      # warnings, hardening and sanitizers
include(daemon/toolchain/dependencies.cmake)  # third-party libraries
include(daemon/toolchain/programs.cmake)      # linking and installing the two programs

# A batch is a whole library, so that its templates are compiled once. Debug builds keep CMake's small
# batches, which are faster to recompile after an edit.
if(MUSTER_PRODUCTION AND NOT DEFINED CMAKE_UNITY_BUILD_BATCH_SIZE)
    set(CMAKE_UNITY_BUILD_BATCH_SIZE 0)
endif()
set(CMAKE_UNITY_BUILD ${MUSTER_UNITY})
add_subdirectory(swim)    # the membership protocol
add_subdirectory(agent)   # the node, its features, storage, APIs and client libraries
add_subdirectory(daemon)  # musterd
add_subdirectory(cli)     # muster
set(CMAKE_UNITY_BUILD OFF)
muster_static_program(musterd)
muster_static_program(muster)

include(daemon/toolchain/tuning.cmake)        # optimisation levels and precompiled headers
include(daemon/toolchain/editing.cmake)       # sources that compile by themselves

add_subdirectory(systemd)
add_subdirectory(docs)
if(MUSTER_TESTS OR MUSTER_FUZZ)
    enable_testing()
    add_subdirectory(tests)
endif()
include(systemd/debian/package.cmake)

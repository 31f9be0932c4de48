# Checks the compiler, and defines muster_options, which has the flags of all our targets.
include(CheckCXXSourceCompiles)

if(CMAKE_SIZEOF_VOID_P LESS 8)
    message(FATAL_ERROR "muster needs a 64-bit system, but ${CMAKE_CXX_COMPILER} builds 32-bit programs.")
endif()
set(oldest_GNU 16)
set(oldest_Clang 22)
if(CMAKE_CXX_COMPILER_VERSION VERSION_LESS "${oldest_${CMAKE_CXX_COMPILER_ID}}")
    message(FATAL_ERROR "muster needs at least g++ ${oldest_GNU} or clang ${oldest_Clang}, "
        "but ${CMAKE_CXX_COMPILER} is version ${CMAKE_CXX_COMPILER_VERSION}.")
endif()
if(MUSTER_FUZZ AND NOT CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
    message(FATAL_ERROR "MUSTER_FUZZ needs clang and its libFuzzer: use `cmake --preset fuzz`")
endif()

# A build that people install is hardened, and has the shared client library. Besides Release, packagers
# use the types None and RelWithDebInfo, with their own optimisation flags.
set(MUSTER_PRODUCTION OFF)
if(CMAKE_BUILD_TYPE STREQUAL "Release" OR NOT (CMAKE_BUILD_TYPE STREQUAL "Debug" OR MUSTER_SANITIZE))
    set(MUSTER_PRODUCTION ON)
endif()

# The launcher looks for ccache each time it runs. If the commands named ccache, installing it would
# change them, and Ninja would compile everything again.
if(NOT CMAKE_CXX_COMPILER_LAUNCHER)
    set(CMAKE_CXX_COMPILER_LAUNCHER sh ${CMAKE_CURRENT_LIST_DIR}/cached.sh ${PROJECT_SOURCE_DIR})
endif()
# Users and tests share the quick and release builds. A warning must not stop a user's build, so the
# tests look for warnings afterwards.
if(MUSTER_RECORD_WARNINGS)
    list(PREPEND CMAKE_CXX_COMPILER_LAUNCHER bash ${CMAKE_CURRENT_LIST_DIR}/record_warnings.sh)
endif()

# -O2 instead of CMake's -O3: the agent runs on every host, so its size matters more than unrolled loops.
set(CMAKE_CXX_FLAGS_RELEASE "-O2 -DNDEBUG")

# Position-independent executables. With the flags below, this meets Debian's hardening policy.
include(CheckPIESupported)
check_pie_supported(LANGUAGES CXX)
set(CMAKE_POSITION_INDEPENDENT_CODE ON)

add_library(muster_options INTERFACE)
target_include_directories(muster_options INTERFACE ${PROJECT_SOURCE_DIR})
target_compile_options(muster_options INTERFACE
    # Keeps the checkout's path out of __FILE__, so that ccache can share unity builds between clones.
    -fmacro-prefix-map=${PROJECT_SOURCE_DIR}/=
    -Wall -Wextra -Wpedantic -Wconversion -Wsign-conversion -Wshadow
    # g++ reports false positives for moved variants at -O2. The sanitizers find the real cases.
    $<$<CXX_COMPILER_ID:GNU>:-Wno-maybe-uninitialized>
    # clang reports Catch2's __COUNTER__ and hopscotch-map's std::aligned_storage.
    # g++ still finds deprecated names in our code.
    "$<$<CXX_COMPILER_ID:Clang>:-Wno-c2y-extensions;-Wno-deprecated-declarations>"
    # g++ treats the sources of a unity build as headers.
    $<$<AND:$<CXX_COMPILER_ID:GNU>,$<BOOL:${MUSTER_UNITY}>>:-Wno-subobject-linkage>
    # In a unity build, one source's names shadow another's. Other builds still warn.
    $<$<AND:$<CXX_COMPILER_ID:Clang>,$<BOOL:${MUSTER_UNITY}>>:-Wno-shadow>
    $<$<BOOL:${MUSTER_WERROR}>:-Werror>)
# Without this, conda-forge's C++ library times a condition variable by the wall clock. A step back
# would then prolong each timed wait.
target_compile_definitions(muster_options INTERFACE _GLIBCXX_USE_PTHREAD_COND_CLOCKWAIT=1)
if(MUSTER_SANITIZE)
    target_compile_options(muster_options INTERFACE
        -fsanitize=${MUSTER_SANITIZE} -fno-omit-frame-pointer -fno-sanitize-recover=all)
    target_link_options(muster_options INTERFACE -fsanitize=${MUSTER_SANITIZE})
    if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND MUSTER_SANITIZE MATCHES "thread")
        # g++ warns that TSan ignores Asio's fences. Asio's ordering relies on its mutexes, not on those.
        target_compile_options(muster_options INTERFACE -Wno-tsan)
    endif()
    if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang" AND MUSTER_SANITIZE MATCHES "undefined")
        # `vptr` probes memory through a pipe, and so fails in tests that exhaust the file descriptors.
        target_compile_options(muster_options INTERFACE -fno-sanitize=vptr)
    endif()
endif()
if(MUSTER_FUZZ)
    target_compile_options(muster_options INTERFACE -fsanitize=fuzzer-no-link)
    target_link_options(muster_options INTERFACE -fsanitize=fuzzer-no-link)
endif()
# Production builds drop unused functions, hide symbols, and check the bounds of containers, copies and
# the stack.
if(MUSTER_PRODUCTION)
    target_compile_options(muster_options INTERFACE
        -ffunction-sections -fdata-sections -fvisibility=hidden -fvisibility-inlines-hidden
        -fstack-protector-strong
        # g++ saves time if it collects no garbage below 512 MiB. The generated code is the same.
        $<$<CXX_COMPILER_ID:GNU>:--param=ggc-min-heapsize=524288>)
    target_compile_definitions(muster_options INTERFACE _GLIBCXX_ASSERTIONS)
    target_link_options(muster_options INTERFACE
        -Wl,--gc-sections -Wl,--as-needed -Wl,-z,relro -Wl,-z,now)
endif()
if(CMAKE_BUILD_TYPE STREQUAL "Release" AND NOT MUSTER_SANITIZE)
    # The compiler or a packager's flags may already have chosen a level.
    block()
        set(CMAKE_REQUIRED_FLAGS -O2)
        check_cxx_source_compiles("int main() { return _FORTIFY_SOURCE; }" MUSTER_ALREADY_FORTIFIED)
    endblock()
    if(NOT MUSTER_ALREADY_FORTIFIED)
        target_compile_definitions(muster_options INTERFACE _FORTIFY_SOURCE=2)
    endif()
endif()

# Finds the libraries of docs/dependencies.md, also under CMAKE_PREFIX_PATH. A library that needs
# definitions or linking has one interface target.

# muster_headers(NAME HEADER...) puts a header-only library on the include path of all our targets. Any
# one of the headers identifies it. Not all of these libraries have a CMake package with a stable name.
function(muster_headers name)
    find_path(muster_${name}_include NAMES ${ARGN})
    if(NOT muster_${name}_include)
        set(missing "${missing}  ${name} (${ARGV1})\n" PARENT_SCOPE)
        return()
    endif()
    target_include_directories(muster_options SYSTEM INTERFACE ${muster_${name}_include})
endfunction()

# muster_c_library(NAME HEADER LIBRARY...) adds the target muster_NAME. The library is linked by name, so
# that the linker takes the shared library, or the archive for a static program.
function(muster_c_library name header)
    set(target muster_${name})
    find_path(${target}_include ${header})
    find_library(${target}_library ${ARGV2})
    if(NOT ${target}_include OR NOT ${target}_library)
        set(missing "${missing}  ${name} (${header} and lib${ARGV2})\n" PARENT_SCOPE)
        return()
    endif()
    cmake_path(GET ${target}_library PARENT_PATH folder)
    add_library(${target} INTERFACE)
    target_include_directories(${target} SYSTEM INTERFACE ${${target}_include})
    target_link_directories(${target} INTERFACE ${folder})
    target_link_libraries(${target} INTERFACE ${ARGN})
endfunction()

set(missing "")
muster_headers(asio asio.hpp)
muster_headers(boost boost/beast/http/basic_parser.hpp)
muster_headers(cli11 CLI/CLI.hpp)
muster_headers(fmt fmt/format.h)
muster_headers(hopscotch-map tsl/bhopscotch_set.h)
muster_headers(msgpack-cxx msgpack.hpp)
muster_headers(mustache kainjow/mustache.hpp mustache.hpp)
muster_headers(nlohmann-json nlohmann/json.hpp)
muster_headers(spdlog spdlog/logger.h)
muster_headers(tomlplusplus toml++/toml.h)
muster_headers(xxhash xxhash.h)
muster_c_library(nettle nettle/gcm.h nettle)
muster_c_library(sqlite sqlite3.h sqlite3)
# evhttp, without libevent's locking, OpenSSL and DNS.
muster_c_library(libevent event2/http.h event_extra event_core)
# RE2 is static where possible, because the shared library costs an agent more memory.
find_path(muster_re2_include re2/re2.h)
find_library(MUSTER_RE2_LIBRARY NAMES libre2.a re2 NAMES_PER_DIR)
if(NOT muster_re2_include OR NOT MUSTER_RE2_LIBRARY)
    string(APPEND missing "  re2 (re2/re2.h and libre2)\n")
endif()
if(missing)
    message(FATAL_ERROR "These libraries are missing:\n${missing}"
        "Install them, or add their prefix to CMAKE_PREFIX_PATH. See docs/dependencies.md.")
endif()

find_package(Threads REQUIRED)

add_library(muster_asio INTERFACE)
target_compile_definitions(muster_asio INTERFACE
    ASIO_STANDALONE ASIO_NO_DEPRECATED
    # Asio detects this only if a standard header was included before it. Sources that disagree
    # would free each other's memory with the wrong function.
    ASIO_HAS_STD_ALIGNED_ALLOC=1)
target_link_libraries(muster_asio INTERFACE Threads::Threads)

add_library(muster_msgpack INTERFACE)
target_compile_definitions(muster_msgpack INTERFACE MSGPACK_NO_BOOST)

# clang 22 cannot compile the checks of format strings in Debian 13's fmt. g++ still runs them.
target_compile_definitions(muster_options INTERFACE $<$<CXX_COMPILER_ID:Clang>:FMT_CONSTEVAL=>)
add_library(muster_fmt STATIC swim/base/fmt.cpp)
target_link_libraries(muster_fmt PRIVATE muster_options)

# Debian's CMake targets for spdlog would link libfmt and libspdlog as shared libraries.
add_library(muster_spdlog INTERFACE)
target_compile_definitions(muster_spdlog INTERFACE SPDLOG_FMT_EXTERNAL FMT_HEADER_ONLY)
target_link_libraries(muster_spdlog INTERFACE muster_fmt Threads::Threads)

find_package(CLI11 CONFIG REQUIRED)
add_library(muster_cli11 INTERFACE)
target_link_libraries(muster_cli11 INTERFACE CLI11::CLI11)

add_library(muster_toml INTERFACE)
target_compile_definitions(muster_toml INTERFACE TOML_HEADER_ONLY=1)

find_package(nlohmann_json CONFIG REQUIRED)
add_library(muster_json INTERFACE)
target_link_libraries(muster_json INTERFACE nlohmann_json::nlohmann_json)

add_library(muster_re2 INTERFACE)
if(MUSTER_RE2_LIBRARY MATCHES "\\.a$")
    target_include_directories(muster_re2 SYSTEM INTERFACE ${muster_re2_include})
    target_link_libraries(muster_re2 INTERFACE ${MUSTER_RE2_LIBRARY})
    # Debian 13's RE2 needs Abseil, whose CMake targets are shared libraries. The linker takes only
    # what RE2 uses from these archives.
    cmake_path(GET MUSTER_RE2_LIBRARY PARENT_PATH folder)
    file(GLOB abseil ${folder}/libabsl_*.a)
    if(abseil)
        list(JOIN abseil "," abseil)
        target_link_libraries(muster_re2 INTERFACE "-Wl,--start-group,${abseil},--end-group")
    endif()
else()
    find_package(PkgConfig)
    if(NOT PKG_CONFIG_FOUND)
        message(FATAL_ERROR "This system has only a shared RE2, so the build needs pkg-config. Install it.")
    endif()
    pkg_check_modules(re2 REQUIRED IMPORTED_TARGET re2)
    # Compiling needs no -pthread, and that flag would not match the precompiled headers.
    list(REMOVE_ITEM re2_CFLAGS_OTHER -pthread)
    set_property(TARGET PkgConfig::re2 PROPERTY INTERFACE_COMPILE_OPTIONS ${re2_CFLAGS_OTHER})
    target_link_libraries(muster_re2 INTERFACE PkgConfig::re2)
endif()

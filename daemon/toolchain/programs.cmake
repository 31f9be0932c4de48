# How musterd and muster get their version, and how they are linked and installed.
include(GNUInstallDirs)

# A separate target, so that a new version recompiles only the sources that use it. Every build looks
# up the commit, and a new one recompiles only the generated source.
set(commit_source ${PROJECT_BINARY_DIR}/build_commit.cpp)
add_custom_target(muster_commit BYPRODUCTS ${commit_source} COMMENT "Looking up the commit" VERBATIM
    COMMAND ${CMAKE_COMMAND} -DSOURCE=${PROJECT_SOURCE_DIR} -DOUTPUT=${commit_source}
        -P ${PROJECT_SOURCE_DIR}/swim/base/build_commit.cmake)
add_library(muster_version STATIC ${commit_source})
target_link_libraries(muster_version PRIVATE muster_options)
target_compile_definitions(muster_version INTERFACE MUSTER_VERSION="${PROJECT_VERSION}")

# Some distributions put the static C++ runtime in an optional package.
include(CheckLinkerFlag)
check_linker_flag(CXX "-static-libstdc++;-static-libgcc" MUSTER_HAS_STATIC_RUNTIME)

if(MUSTER_QUICK)
    install(CODE [[message(FATAL_ERROR "This build is not fully optimised. Build and install the preset `release`.")]])
endif()
# After `sudo cmake --install`, the manifest belongs to root, and the user could not rewrite it.
install(CODE "file(REMOVE [[${PROJECT_BINARY_DIR}/install_manifest.txt]])")

# muster_install_path(VARIABLE FOLDER [COMPONENT NAME]) gives later install(CODE) rules the full path of a
# folder, which is either absolute or relative to the prefix. Only the installation knows the prefix, because
# of --prefix.
function(muster_install_path variable folder)
    install(CODE "cmake_path(SET ${variable} \"\${CMAKE_INSTALL_PREFIX}/\")
        cmake_path(APPEND ${variable} [[${folder}]])
        cmake_path(ABSOLUTE_PATH ${variable} NORMALIZE)" ${ARGN})
endfunction()

# muster_remove_installed_rpath(TARGET FOLDER [COMPONENT NAME]) follows the rule that installs the target in
# FOLDER. CMake itself removes only a search path that it has added. A packager's own path stays.
set(muster_remove_rpath ${CMAKE_CURRENT_LIST_DIR}/remove_rpath.cmake)
function(muster_remove_installed_rpath target folder)
    if(NOT CMAKE_INSTALL_RPATH AND NOT CMAKE_INSTALL_RPATH_USE_LINK_PATH)
        muster_install_path(folder ${folder} ${ARGN})
        install(CODE "set(PROGRAM \"\$ENV{DESTDIR}\${folder}/$<TARGET_FILE_NAME:${target}>\")
            include([[${muster_remove_rpath}]])" ${ARGN})
    endif()
endfunction()

# muster_program(TARGET) installs a program with shell completions generated from its help. The C++
# runtime is linked statically, which saves an idle agent about 0.4 MB of resident memory, unless a
# shared RE2 loads it anyway. C libraries stay shared, so that they get the host's security updates.
function(muster_program target)
    target_link_libraries(${target} PRIVATE muster_version muster_options)
    if(CMAKE_BUILD_TYPE STREQUAL "Release" AND NOT MUSTER_SANITIZE AND MUSTER_HAS_STATIC_RUNTIME
            AND NOT TARGET PkgConfig::re2)
        target_link_options(${target} PRIVATE -static-libstdc++ -static-libgcc)
    endif()
    install(TARGETS ${target} RUNTIME)
    muster_remove_installed_rpath(${target} ${CMAKE_INSTALL_BINDIR})
    set(made ${CMAKE_CURRENT_BINARY_DIR}/completions)
    set(script ${PROJECT_SOURCE_DIR}/cli/completions.sh)
    add_custom_command(TARGET ${target} POST_BUILD VERBATIM
        COMMAND bash ${script} ${target} $<TARGET_FILE:${target}> ${made})
    set_property(TARGET ${target} APPEND PROPERTY LINK_DEPENDS ${script})
    install(FILES ${made}/${target}.bash RENAME ${target}
        DESTINATION ${CMAKE_INSTALL_DATADIR}/bash-completion/completions)
    # zsh searches site-functions, except under Debian's /usr.
    muster_install_path(zsh ${CMAKE_INSTALL_DATADIR}/zsh/site-functions)
    install(CODE [[
        if(zsh STREQUAL "/usr/share/zsh/site-functions" AND EXISTS /etc/debian_version)
            set(zsh /usr/share/zsh/vendor-completions)
        endif()]])
    install(CODE "file(INSTALL [[${made}/_${target}]] DESTINATION \"\${zsh}\" TYPE FILE)")
    install(FILES ${made}/${target}.fish DESTINATION ${CMAKE_INSTALL_DATADIR}/fish/vendor_completions.d)
endfunction()

# muster_static_program(TARGET) adds TARGET_static, which links the same code with every library. It is
# built only on request. The linker warns about glibc's name lookups, which static_nss.cpp makes safe.
function(muster_static_program target)
    get_target_property(sources ${target} SOURCES)
    get_target_property(folder ${target} SOURCE_DIR)
    get_target_property(libraries ${target} LINK_LIBRARIES)
    list(TRANSFORM sources PREPEND ${folder}/)
    add_executable(${target}_static EXCLUDE_FROM_ALL ${sources} agent/platform/os/static_nss.cpp)
    target_compile_options(${target}_static PRIVATE $<TARGET_PROPERTY:${target},COMPILE_OPTIONS>)
    # -static-pie must follow the -pie that CMake adds.
    target_link_libraries(${target}_static PRIVATE ${libraries} -static-pie)
    # A C++ runtime that was built for an old glibc refers to these weakly, which would leave them out.
    set(threads __pthread_key_create pthread_cond_broadcast pthread_cond_destroy pthread_cond_signal
        pthread_cond_wait pthread_create pthread_detach pthread_getspecific pthread_join pthread_key_create
        pthread_key_delete pthread_mutex_lock pthread_mutex_unlock pthread_once pthread_rwlock_rdlock
        pthread_rwlock_unlock pthread_rwlock_wrlock pthread_setspecific sched_yield)
    list(TRANSFORM threads PREPEND LINKER:--undefined=)
    target_link_options(${target}_static PRIVATE ${threads})
    # With a search path, a static program crashes at its start.
    add_custom_command(TARGET ${target}_static POST_BUILD VERBATIM
        COMMAND ${CMAKE_COMMAND} -DPROGRAM=$<TARGET_FILE:${target}_static> -P ${muster_remove_rpath})
endfunction()

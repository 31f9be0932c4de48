# The C++ client library, whose public header is muster/client.h.
add_library(muster_client STATIC
    agent.cpp
    attachment.cpp
    leadership.cpp
    live_ring.cpp
    lock.cpp
    messaging.cpp
    responder.cpp
    ring_copy.cpp
    session.cpp
    watch.cpp)
target_link_libraries(muster_client PUBLIC muster_api_client muster_ring PRIVATE muster_lock_holder muster_os)
target_include_directories(muster_client INTERFACE ${CMAKE_CURRENT_SOURCE_DIR})
install(FILES muster.py DESTINATION lib/python3/dist-packages COMPONENT client)
install(SCRIPT install_python.cmake COMPONENT client)
install(FILES muster.sh DESTINATION ${CMAKE_INSTALL_DATADIR}/muster COMPONENT client)
if(NOT MUSTER_PRODUCTION OR MUSTER_SANITIZE)
    return()
endif()

# The installed shared library exports only that header's names. The linker drops the unused parts of
# our archives and their dependencies, which matters because the static RE2 cannot go into a shared
# library. Only nettle remains needed, because the linker decides that before it drops code.
add_library(muster_client_shared SHARED $<TARGET_OBJECTS:muster_client> call_terminate.cpp)
target_link_libraries(muster_client_shared PRIVATE
    muster_api_client muster_lock_holder muster_ring muster_os muster_options)
target_link_options(muster_client_shared PRIVATE
    -Wl,--exclude-libs,ALL -Wl,--version-script=${CMAKE_CURRENT_SOURCE_DIR}/exports -Wl,--no-undefined)
set_target_properties(muster_client_shared PROPERTIES
    OUTPUT_NAME muster-client
    EXPORT_NAME client
    # Increase this with every change that breaks the ABI.
    SOVERSION 0
    VERSION ${PROJECT_VERSION}
    LINK_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/exports)
target_compile_features(muster_client_shared INTERFACE cxx_std_17)

install(FILES muster/client.h DESTINATION ${CMAKE_INSTALL_INCLUDEDIR}/muster COMPONENT client)
install(TARGETS muster_client_shared EXPORT muster LIBRARY COMPONENT client NAMELINK_COMPONENT client
    INCLUDES DESTINATION ${CMAKE_INSTALL_INCLUDEDIR})
muster_remove_installed_rpath(muster_client_shared ${CMAKE_INSTALL_LIBDIR} COMPONENT client)
set(package ${CMAKE_INSTALL_LIBDIR}/cmake/muster)
install(EXPORT muster NAMESPACE muster:: FILE muster-config.cmake DESTINATION ${package} COMPONENT client)
include(CMakePackageConfigHelpers)
write_basic_package_version_file(muster-config-version.cmake COMPATIBILITY SameMajorVersion)
install(FILES ${CMAKE_CURRENT_BINARY_DIR}/muster-config-version.cmake DESTINATION ${package} COMPONENT client)
# The pkg-config file finds the prefix from its own path, unless that path does not depend on the prefix.
if(IS_ABSOLUTE ${CMAKE_INSTALL_LIBDIR})
    set(pc_prefix ${CMAKE_INSTALL_PREFIX})
else()
    file(RELATIVE_PATH pc_prefix /${CMAKE_INSTALL_LIBDIR}/pkgconfig /)
    string(PREPEND pc_prefix [[${pcfiledir}/]])
endif()
# An absolute folder replaces the prefix.
cmake_path(APPEND pc_includedir [[${prefix}]] ${CMAKE_INSTALL_INCLUDEDIR})
cmake_path(APPEND pc_libdir [[${prefix}]] ${CMAKE_INSTALL_LIBDIR})
configure_file(muster-client.pc.in muster-client.pc @ONLY)
install(FILES ${CMAKE_CURRENT_BINARY_DIR}/muster-client.pc DESTINATION ${CMAKE_INSTALL_LIBDIR}/pkgconfig COMPONENT client)

# The Debian package. After a release build of `musterd` and `muster`, `cpack -G DEB` in the build
# directory writes muster_VERSION_ARCHITECTURE.deb. It contains the files that `cmake --install`
# puts under /usr, and those that stage.cmake adds.
set(CPACK_GENERATOR DEB)
set(CPACK_PACKAGE_NAME muster)
set(CPACK_PACKAGE_VENDOR "the muster authors")
set(CPACK_PACKAGE_CONTACT "the muster authors <muster@lists.muster.example.org>")
set(CPACK_PACKAGE_VERSION ${PROJECT_VERSION})
set(CPACK_PACKAGE_DESCRIPTION_SUMMARY "gossip-based cluster membership daemon")
set(CPACK_PACKAGE_DESCRIPTION
"The musterd agent runs on each host of a cluster. Agents detect failures
within seconds, share a member list with tags, compute consistent-hash rings,
elect a leader and run hooks on changes. Use the local agent through the
muster command or the client libraries for C++, Python and the shell.
.
The agent uses HashiCorp Serf's gossip protocol and can share a cluster with
Serf agents.
.
Installing the package does not start the agent. Create
/etc/muster/musterd.toml, then start musterd.service.")
set(CPACK_VERBATIM_VARIABLES ON)
set(CPACK_STRIP_FILES ON)
# The units are generated at install time and must contain the final paths, not the staging paths.
set(CPACK_SET_DESTDIR ON)
set(CPACK_INSTALL_PREFIX /usr)
set(CPACK_PRE_BUILD_SCRIPTS ${CMAKE_CURRENT_LIST_DIR}/stage.cmake)

set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_DEBIAN_PACKAGE_SECTION admin)
set(CPACK_DEBIAN_PACKAGE_PRIORITY optional)
# dpkg-shlibdeps finds the library dependencies. systemd-sysusers creates the user.
set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS ON)
set(CPACK_DEBIAN_PACKAGE_DEPENDS "systemd | systemd-standalone-sysusers")
set(CPACK_DEBIAN_PACKAGE_PREDEPENDS "init-system-helpers (>= 1.54~)")
set(CPACK_DEBIAN_PACKAGE_SUGGESTS "bash-completion, curl, python3")
# The copies have Debian's modes, whatever the checkout's umask. CPack's option for that makes `triggers` executable.
foreach(name postinst prerm postrm shlibs triggers)
    set(mode OWNER_READ OWNER_WRITE GROUP_READ WORLD_READ)
    if(name MATCHES "^(pre|post)")
        list(APPEND mode OWNER_EXECUTE GROUP_EXECUTE WORLD_EXECUTE)
    endif()
    configure_file(${CMAKE_CURRENT_LIST_DIR}/${name} control/${name} COPYONLY FILE_PERMISSIONS ${mode})
    list(APPEND CPACK_DEBIAN_PACKAGE_CONTROL_EXTRA ${PROJECT_BINARY_DIR}/control/${name})
endforeach()
include(CPack)

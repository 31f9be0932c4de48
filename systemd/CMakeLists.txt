# The units contain the programs' paths, so they are generated at install time, when --prefix is known.
# systemd finds units under /usr and /usr/local. The example configuration is installed as
# documentation, because a file in /etc would let the service start.
muster_install_path(bindir ${CMAKE_INSTALL_BINDIR})
set(units)
foreach(unit musterd.service musterd-hook@.service)
    set(made ${CMAKE_CURRENT_BINARY_DIR}/${unit})
    install(CODE "configure_file(\"${CMAKE_CURRENT_SOURCE_DIR}/${unit}.in\" \"${made}\" @ONLY)")
    list(APPEND units ${made})
endforeach()
install(FILES ${units} DESTINATION lib/systemd/system)
# The service's user. The unit creates its own directories, so no tmpfiles.d entry is needed.
install(FILES muster.sysusers DESTINATION lib/sysusers.d RENAME muster.conf)
install(FILES musterd.toml DESTINATION ${CMAKE_INSTALL_DOCDIR}/examples)

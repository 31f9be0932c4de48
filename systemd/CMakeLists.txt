# The units contain the programs' paths, so they are generated at install time, when --prefix is known.
# systemd finds units under /usr and /usr/local. The example configuration is installed as
# documentation, because a file in /etc would let the service start.
muster_install_path(bindir ${CMAKE_INSTALL_BINDIR})
muster_install_path(libexecdir ${CMAKE_INSTALL_LIBEXECDIR}/muster)
set(units)
foreach(unit musterd.service musterd-hook@.service musterd-runner@.service)
    set(made ${CMAKE_CURRENT_BINARY_DIR}/${unit})
    install(CODE "configure_file(\"${CMAKE_CURRENT_SOURCE_DIR}/${unit}.in\" \"${made}\" @ONLY)")
    list(APPEND units ${made})
endforeach()
# The units pass their scripts to /bin/sh, so a drop-in's ExecPaths= need not list them. The service's
# user must be able to read the scripts and unable to replace them, so their folder ignores the umask.
install(CODE [[execute_process(COMMAND install -d -m 755 "$ENV{DESTDIR}${libexecdir}" COMMAND_ERROR_IS_FATAL ANY)]])
install(PROGRAMS libexec/check-hook-env libexec/copy-credentials libexec/reload libexec/with-home
    DESTINATION ${CMAKE_INSTALL_LIBEXECDIR}/muster)
install(FILES ${units} musterd-runner.socket DESTINATION lib/systemd/system)
# The service's user. The unit creates its own directories, so no tmpfiles.d entry is needed.
install(FILES muster.sysusers DESTINATION lib/sysusers.d RENAME muster.conf)
install(FILES musterd.toml DESTINATION ${CMAKE_INSTALL_DOCDIR}/examples)

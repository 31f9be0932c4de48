# CPack runs this on the staging directory before packaging. It adds what Debian policy requires.
set(usr ${CPACK_TEMPORARY_DIRECTORY}/usr)
set(doc ${usr}/share/doc/muster)
file(COPY ${CMAKE_CURRENT_LIST_DIR}/copyright ${CMAKE_CURRENT_LIST_DIR}/changelog DESTINATION ${doc}
    FILE_PERMISSIONS OWNER_READ OWNER_WRITE GROUP_READ WORLD_READ)
execute_process(COMMAND bash ${CMAKE_CURRENT_LIST_DIR}/../release/notices.sh dynamic
    OUTPUT_FILE ${doc}/THIRD-PARTY COMMAND_ERROR_IS_FATAL ANY)
file(GLOB pages ${usr}/share/man/man?/*)
# -n omits the name and timestamp, which keeps the package reproducible.
execute_process(COMMAND gzip -9n ${doc}/changelog ${pages} COMMAND_ERROR_IS_FATAL ANY)
# Removed with the package if it is still empty.
file(MAKE_DIRECTORY ${CPACK_TEMPORARY_DIRECTORY}/etc/muster/conf.d)

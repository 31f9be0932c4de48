# HTTP. The first library builds responses without I/O, and the second serves them.
add_library(muster_http_responses STATIC
    response.cpp
    change_buffer.cpp
    commands.cpp
    commands_openapi.cpp
    metrics.cpp
    metrics/data.cpp
    metrics/hooks.cpp
    metrics/hosts.cpp
    metrics/kv.cpp
    metrics/locks.cpp
    metrics/services.cpp
    metrics_text.cpp
    query_params.cpp
    query_records.cpp
    service_counter.cpp
    services.cpp)
target_link_libraries(muster_http_responses PUBLIC muster_api_protocol muster_dns muster_hooks)

add_library(muster_http STATIC
    command_handler.cpp
    exchange.cpp
    inlet.cpp
    libevent.cpp
    listener.cpp
    long_polls.cpp
    read_handler.cpp
    request.cpp
    server.cpp
    routes.cpp
    routes/data.cpp
    routes/history.cpp
    routes/hosts.cpp
    routes/kv.cpp
    routes/locks.cpp
    routes/members.cpp
    routes/rings.cpp
    routes/services.cpp
    routes/status.cpp
    routing_client.cpp
    sse.cpp
    api_client.cpp
    embedded_page.cpp
    zone_cache.cpp)
target_link_libraries(muster_http PUBLIC muster_http_responses muster_os PRIVATE muster_dns_server muster_libevent Threads::Threads)

# The page is embedded in musterd. A change to its files recompiles only the generated source.
file(GLOB page CONFIGURE_DEPENDS page/*.html page/*.css page/*.js page/*.json page/*.svg page/*.yaml)
list(FILTER page EXCLUDE REGEX "/\\.[^/]*$")  # hidden files, such as an editor's
set(script ${CMAKE_CURRENT_SOURCE_DIR}/embed_files.cmake)
set(archive ${CMAKE_CURRENT_BINARY_DIR}/page_archive.cpp)
add_custom_command(OUTPUT ${archive} DEPENDS ${script} ${page} VERBATIM
    COMMAND ${CMAKE_COMMAND} -DOUTPUT=${archive} "-DFILES=${page}" -P ${script})
add_library(muster_page STATIC ${archive})
target_link_libraries(muster_page PRIVATE muster_options)
set_source_files_properties(${archive} PROPERTIES COMPILE_OPTIONS -Wno-overlength-strings)
set_target_properties(muster_page PROPERTIES UNITY_BUILD OFF CXX_CLANG_TIDY "")
target_link_libraries(muster_http PUBLIC muster_page)

# A copy for configurations whose http_files names this directory, and for changing the page.
install(FILES ${page} DESTINATION ${CMAKE_INSTALL_DATADIR}/muster/page)

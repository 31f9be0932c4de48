# HTTP. The first library builds responses without I/O, and the second serves them.
add_library(muster_http_responses STATIC
    response.cpp
    change_buffer.cpp
    metrics.cpp
    metrics_text.cpp
    query_params.cpp
    services.cpp)
target_link_libraries(muster_http_responses PUBLIC muster_api_protocol muster_dns muster_hooks)

add_library(muster_http STATIC
    request.cpp
    server.cpp
    routes.cpp
    sse.cpp
    api_client.cpp
    zone_cache.cpp)
target_link_libraries(muster_http PUBLIC muster_http_responses muster_os PRIVATE muster_dns_server muster_libevent Threads::Threads)

# The page has no build step. The link lets musterd find it when it runs from the build tree.
file(GLOB page CONFIGURE_DEPENDS page/*.html page/*.css page/*.js page/*.svg page/*.yaml)
file(MAKE_DIRECTORY ${PROJECT_BINARY_DIR}/share/muster)
file(CREATE_LINK ${CMAKE_CURRENT_SOURCE_DIR}/page ${PROJECT_BINARY_DIR}/share/muster/page SYMBOLIC)
install(FILES ${page} DESTINATION ${CMAKE_INSTALL_DATADIR}/muster/page)

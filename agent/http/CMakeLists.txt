# HTTP. What is answered is decided apart from how it is sent.
add_library(muster_http_answers STATIC
    response.cpp
    change_buffer.cpp
    metrics.cpp
    metrics_text.cpp
    query_params.cpp)
target_link_libraries(muster_http_answers PUBLIC muster_api_messages muster_hooks)

add_library(muster_http STATIC
    request.cpp
    server.cpp
    routes.cpp
    sse.cpp
    api_client.cpp)
target_link_libraries(muster_http PUBLIC muster_http_answers muster_os PRIVATE muster_libevent Threads::Threads)

# The page is served as it stands here: nothing is built, and the program finds it beside its folder
# in the build tree too.
file(GLOB page CONFIGURE_DEPENDS page/*.html page/*.css page/*.js page/*.svg page/*.yaml)
file(MAKE_DIRECTORY ${PROJECT_BINARY_DIR}/share/muster)
file(CREATE_LINK ${CMAKE_CURRENT_SOURCE_DIR}/page ${PROJECT_BINARY_DIR}/share/muster/page SYMBOLIC)
install(FILES ${page} DESTINATION ${CMAKE_INSTALL_DATADIR}/muster/page)

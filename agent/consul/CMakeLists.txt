# Consul's discovery API (docs/consul.md). The first library is pure, and the second serves it.
add_library(muster_consul STATIC
    catalog.cpp
    query.cpp
    render.cpp
    request.cpp
    stable_view.cpp)
target_link_libraries(muster_consul PUBLIC muster_api_protocol)

add_library(muster_consul_server STATIC
    server/api.cpp
    server/catalog_feed.cpp
    server/reads.cpp)
target_link_libraries(muster_consul_server PUBLIC muster_consul muster_http PRIVATE muster_libevent)

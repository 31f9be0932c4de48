# Consul's discovery API (docs/consul.md). The first library is pure, and the second serves it.
add_library(muster_consul STATIC
    agent_routes.cpp
    catalog.cpp
    json_fields.cpp
    key_values.cpp
    query.cpp
    render.cpp
    request.cpp
    write_request.cpp)
target_link_libraries(muster_consul PUBLIC muster_api_protocol muster_registry)

add_library(muster_consul_server STATIC
    server/api.cpp
    server/catalog_feed.cpp
    server/kv_routes.cpp
    server/reads.cpp
    server/writes.cpp)
target_link_libraries(muster_consul_server PUBLIC muster_consul muster_http PRIVATE muster_libevent)

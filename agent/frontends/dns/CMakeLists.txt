# DNS for services (docs/proxies.md) and mDNS. The first library is pure, and the second serves DNS.
add_library(muster_dns STATIC
    config.cpp
    lookup.cpp
    mdns.cpp
    mdns_search.cpp
    message.cpp
    responder.cpp
    zone.cpp)
target_link_libraries(muster_dns PUBLIC muster_services)

add_library(muster_dns_server STATIC
    server/server.cpp
    server/tcp_listener.cpp
    server/udp_listener.cpp)
target_link_libraries(muster_dns_server PUBLIC muster_dns muster_os PRIVATE muster_libevent)

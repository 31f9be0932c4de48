# UDP, TCP and DNS with Asio, and the choice of the advertised address.
add_library(muster_net STATIC
    address_notifications.cpp
    advertise_address.cpp
    connection.cpp
    error_text.cpp
    host_address.cpp
    host_port.cpp
    interface_binding.cpp
    interfaces.cpp
    mdns_link.cpp
    name_lookup.cpp
    nonces.cpp
    resolver.cpp
    route.cpp
    seed.cpp
    sockets.cpp
    streams.cpp
    timer.cpp
    udp.cpp)
target_link_libraries(muster_net PUBLIC muster_os muster_swim PRIVATE muster_asio)

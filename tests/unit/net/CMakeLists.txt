muster_test(net_tests
    address_choice_test.cpp
    advertise_address_test.cpp
    advertise_tracker_test.cpp
    error_text_test.cpp
    host_port_test.cpp
    interface_binding_test.cpp
    mdns_link_test.cpp
    name_lookup_test.cpp
    nonces_test.cpp
    resolver_test.cpp
    route_test.cpp
    seed_test.cpp
    streams_test.cpp
    timer_test.cpp
    udp_test.cpp
    LIBS muster_net muster_asio
    THREADED)

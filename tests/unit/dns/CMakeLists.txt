muster_test(dns_tests
    config_test.cpp
    mdns_test.cpp
    responder_test.cpp
    server_test.cpp
    LIBS muster_dns_server muster_libevent resolv)

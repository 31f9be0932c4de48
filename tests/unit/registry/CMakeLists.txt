muster_test(registry_tests
    configuration_test.cpp
    registry_test.cpp
    write_request_test.cpp
    LIBS muster_consul muster_daemon muster_registry)

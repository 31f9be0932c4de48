muster_test(consul_tests
    catalog_test.cpp
    query_test.cpp
    LIBS muster_consul)

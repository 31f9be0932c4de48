muster_test(consul_tests
    catalog_test.cpp
    query_test.cpp
    stable_view_test.cpp
    LIBS muster_consul)

muster_test(http_tests
    reply_cache_test.cpp
    change_buffer_test.cpp
    commands_test.cpp
    metrics_test.cpp
    query_params_test.cpp
    query_records_test.cpp
    server_test.cpp
    routes_test.cpp
    service_counter_test.cpp
    services_test.cpp
    sse_test.cpp
    LIBS muster_http muster_libevent Threads::Threads
    THREADED)

muster_test(http_tests
    cached_test.cpp
    feed_test.cpp
    metrics_test.cpp
    question_test.cpp
    server_test.cpp
    site_test.cpp
    LIBS muster_http muster_libevent Threads::Threads
    THREADED)

muster_test(log_tests
    journald_test.cpp
    log_test.cpp
    rate_limiter_test.cpp
    LIBS muster_log muster_json
    THREADED)

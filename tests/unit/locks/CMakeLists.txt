muster_test(locks_tests
    codec_test.cpp
    holder_test.cpp
    job_periods_test.cpp
    node_test.cpp
    relay_test.cpp
    server_test.cpp
    LIBS muster_lock_holder muster_locks muster_sim)

muster_test(client_tests
    api_client_test.cpp
    leadership_test.cpp
    live_ring_test.cpp
    lock_test.cpp
    watch_cursor_test.cpp
    ring_copy_test.cpp
    services_test.cpp
    watch_test.cpp
    LIBS muster_client muster_cli_test_agent
    THREADED)

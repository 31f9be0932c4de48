muster_test(client_tests
    api_client_test.cpp
    leadership_test.cpp
    live_ring_test.cpp
    lock_test.cpp
    watch_cursor_test.cpp
    ring_copy_test.cpp
    services_test.cpp
    watch_test.cpp
    ../cli/agent.cpp
    LIBS muster_client muster_cli muster_api_client muster_fake_backend muster_asio muster_json
        muster_version
    THREADED)

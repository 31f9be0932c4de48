muster_test(agent_tests
    agent_test.cpp
    pending_join_test.cpp
    keyring_updater_test.cpp
    kv_writer_test.cpp
    ring_cache_test.cpp
    LIBS muster_agent muster_asio
    THREADED)

muster_test(node_tests
    allocation_test.cpp
    drain_timer_test.cpp
    leader_requests_test.cpp
    snapshot_test.cpp
    node_test.cpp
    ring_test.cpp
    ${PROJECT_SOURCE_DIR}/tests/support/allocations.cpp
    LIBS muster_node)

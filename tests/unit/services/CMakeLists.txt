muster_test(services_tests
    announcer_test.cpp
    catalog_test.cpp
    check_test.cpp
    damping_test.cpp
    local_instances_test.cpp
    picker_test.cpp
    routing_view_test.cpp
    saved_state_test.cpp
    section_test.cpp
    service_changes_test.cpp
    LIBS muster_history muster_services)
muster_test(check_runner_tests
    check_runner_test.cpp
    http_check_test.cpp
    socket_checks_test.cpp
    LIBS muster_asio muster_check_runner)

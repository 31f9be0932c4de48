muster_test(events_tests
    event_bus_test.cpp
    log_lines_test.cpp
    LIBS muster_events)

muster_test(events_tests
    log_lines_test.cpp
    LIBS muster_events)

muster_test(history_tests
    describe_test.cpp
    explain_test.cpp
    history_test.cpp
    instance_tags_test.cpp
    leader_tracker_test.cpp
    lock_events_test.cpp
    marks_test.cpp
    member_rows_test.cpp
    status_times_test.cpp
    LIBS muster_history)

muster_test(diagnostics_tests
    decrypt_failures_test.cpp
    doctor_test.cpp
    health_window_test.cpp
    lock_findings_test.cpp
    loop_lag_test.cpp
    notes_test.cpp
    partition_detector_test.cpp
    watch_reports_test.cpp
    LIBS muster_diagnostics)

muster_test(history_tests
    explain_test.cpp
    history_test.cpp
    LIBS muster_history)

muster_test(journal_tests
    crash_test.cpp
    data_loss_test.cpp
    deferral_test.cpp
    history_cost_test.cpp
    journal_db_test.cpp
    journal_outbox_test.cpp
    journal_test.cpp
    migration_test.cpp
    outbox_test.cpp
    past_rows_test.cpp
    ring_rows_test.cpp
    sync_test.cpp
    LIBS muster_journal muster_sqlite
    THREADED)

muster_test(store_tests
    backup_test.cpp
    data_dir_test.cpp
    data_file_test.cpp
    data_loss_test.cpp
    election_file_test.cpp
    keyring_file_test.cpp
    section_log_test.cpp
    snapshotter_test.cpp
    state_db_test.cpp
    write_throttle_test.cpp
    LIBS muster_backup muster_journal muster_store muster_sqlite
    THREADED)

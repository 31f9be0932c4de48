muster_test(os_tests
    clock_test.cpp
    journal_stream_test.cpp
    links_test.cpp
    trusted_path_test.cpp
    worker_thread_test.cpp
    LIBS muster_os Threads::Threads
    THREADED)

muster_test(process_tests child_test.cpp process_pool_test.cpp LIBS muster_process Threads::Threads THREADED)
# A separate program, because these tests wait for all children of their process.
muster_test(supervisor_tests job_control_test.cpp supervisor_test.cpp LIBS muster_process muster_os)

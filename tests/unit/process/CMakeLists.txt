muster_test(process_tests child_test.cpp LIBS muster_process Threads::Threads THREADED)
# Apart: it waits for all children of its process.
muster_test(supervisor_tests supervisor_test.cpp LIBS muster_process muster_os)

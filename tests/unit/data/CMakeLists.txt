muster_test(member_data_tests documents_test.cpp LIBS muster_data)

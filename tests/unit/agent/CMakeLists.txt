muster_test(agent_tests
    agent_test.cpp
    joining_test.cpp
    keys_test.cpp
    ring_desk_test.cpp
    LIBS muster_agent muster_asio
    THREADED)

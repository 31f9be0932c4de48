muster_test(election_tests
    absent_voters_test.cpp
    annex_test.cpp
    codec_test.cpp
    leader_lease_test.cpp
    long_leadership_test.cpp
    lost_state_test.cpp
    missing_voters_test.cpp
    record_limits_test.cpp
    rules_test.cpp
    schedules_f13_f24_test.cpp
    schedules_test.cpp
    slow_disk_test.cpp
    standbys_test.cpp
    unfenced_commands_test.cpp
    LIBS muster_election)
muster_link_first(election_tests muster_election)

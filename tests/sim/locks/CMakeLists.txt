# Locks on whole nodes, with simulated clients. `storms --locks` runs the storm with many seeds.
add_library(muster_lock_sim STATIC agents.cpp checker.cpp clients.cpp disk_losses.cpp faults.cpp storm.cpp workload.cpp)
target_link_libraries(muster_lock_sim PUBLIC muster_sim muster_locks muster_lock_holder PRIVATE muster_options)
set_target_properties(muster_lock_sim PROPERTIES UNITY_BUILD ${MUSTER_UNITY})
muster_test(lock_sim_tests
    absent_voters_test.cpp
    annex_test.cpp
    disk_loss_test.cpp
    failover_test.cpp
    handover_test.cpp
    jobs_test.cpp
    kept_test.cpp
    leader_availability_test.cpp
    mirror_test.cpp
    operations_test.cpp
    releases_test.cpp
    schedules_test.cpp
    storm_test.cpp
    waiters_test.cpp
    LIBS muster_lock_sim muster_sim_vocabulary)
muster_link_first(lock_sim_tests muster_swim muster_cluster muster_election muster_locks muster_node muster_sim)

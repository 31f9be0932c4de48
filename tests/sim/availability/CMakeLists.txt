# Small clusters with default settings, through restarts and network outages.
add_library(muster_availability_sim STATIC checker.cpp routing_checker.cpp small_cluster.cpp storm.cpp)
target_link_libraries(muster_availability_sim PUBLIC muster_storm)
set_target_properties(muster_availability_sim PROPERTIES UNITY_BUILD ${MUSTER_UNITY})
target_link_libraries(storms PRIVATE muster_availability_sim)

muster_test(availability_sim_tests clean_stop_test.cpp outage_test.cpp return_test.cpp verdict_test.cpp
    view_leader_test.cpp LIBS muster_availability_sim muster_sim_vocabulary muster_history
    APART clean_stop_test outage_test verdict_test view_leader_test)
muster_link_first(availability_sim_tests muster_swim muster_cluster muster_election muster_node muster_sim)

# Slow and partly broken networks, with default settings and all features.
muster_test(network_sim_tests network_storm_test.cpp slow_links_test.cpp
    LIBS muster_availability_sim muster_lock_sim muster_sim_vocabulary APART network_storm_test)
muster_link_first(network_sim_tests muster_swim muster_cluster muster_election muster_locks muster_node muster_sim)

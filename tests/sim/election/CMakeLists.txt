# The election in its own simulator. MUSTER_SIM_SEEDS=N runs more seeds, MUSTER_SIM_SEED=N one.
add_library(muster_election_sim STATIC invariants.cpp storm.cpp world.cpp)
target_link_libraries(muster_election_sim PUBLIC muster_election muster_sim muster_test_main)
muster_test(election_sim_tests
    basics_test.cpp
    explore_test.cpp
    failover_test.cpp
    bootstrap_test.cpp
    storm_test.cpp
    LIBS muster_election_sim
    APART bootstrap_test failover_test storm_test explore_test)
target_compile_options(muster_election_sim PRIVATE -O1)
muster_link_first(election_sim_tests muster_election muster_election_sim)

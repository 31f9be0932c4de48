muster_test(sim_parts_tests
    bounds_test.cpp
    clock_test.cpp
    disk_test.cpp
    event_checker_test.cpp
    network_test.cpp
    streams_test.cpp
    LIBS muster_sim)

# Whole nodes in the simulated world. MUSTER_SIM_SEEDS=N runs more seeds of each scenario.
add_library(muster_storm STATIC guarantees.cpp recovery_checker.cpp leaders.cpp storm.cpp storm_run.cpp)
target_link_libraries(muster_storm PUBLIC muster_sim)
set_target_properties(muster_storm PROPERTIES UNITY_BUILD ${MUSTER_UNITY})
add_library(muster_sim_vocabulary STATIC sim.cpp)
target_link_libraries(muster_sim_vocabulary PUBLIC muster_storm muster_test_main PRIVATE muster_test_options)
muster_test(sim_tests
    accusations_test.cpp
    congestion_test.cpp
    coordinates_test.cpp
    detection_test.cpp
    direct_copies_test.cpp
    event_loss_test.cpp
    events_test.cpp
    gossip_test.cpp
    heal_test.cpp
    trace_test.cpp
    hold_test.cpp
    instances_test.cpp
    join_test.cpp
    leave_test.cpp
    machine_test.cpp
    majority_test.cpp
    minority_test.cpp
    missed_move_test.cpp
    push_pull_schedule_test.cpp
    snapshot_test.cpp
    guarantees_test.cpp
    queries_test.cpp
    readdress_test.cpp
    repair_test.cpp
    restart_test.cpp
    ring_test.cpp
    seal_test.cpp
    scenarios_test.cpp
    rules_test.cpp
    services_test.cpp
    slots_test.cpp
    storm_test.cpp
    updates_test.cpp
    LIBS muster_sim_vocabulary
    APART rules_test storm_test queries_test ring_test seal_test detection_test machine_test
        snapshot_test gossip_test scenarios_test events_test join_test leave_test hold_test
        congestion_test heal_test event_loss_test minority_test repair_test restart_test)

# Whole nodes that elect a leader.
muster_test(leader_sim_tests leader_test.cpp leader_lost_test.cpp LIBS muster_sim_vocabulary)
# Whole nodes that publish member data.
muster_test(data_sim_tests member_data_test.cpp LIBS muster_sim_vocabulary)
# Who belongs: invitations, evictions, and clusters that must stay apart.
muster_test(hosts_sim_tests former_events_test.cpp host_list_test.cpp hosts_test.cpp remote_calls_test.cpp
    separation_test.cpp settings_copies_test.cpp settings_test.cpp
    start_phase_test.cpp LIBS muster_sim_vocabulary
    APART former_events_test host_list_test hosts_test separation_test settings_test)
# A cluster's life: months of shutdowns, cuts, rebuilds and edits.
muster_test(life_sim_tests life/boot_test.cpp life/event_audit.cpp life/fleet.cpp life/life_storm_test.cpp
    life/search_test.cpp life/standing_storm_test.cpp life/standing_test.cpp LIBS muster_sim_vocabulary)
# Hooks through the same kinds of faults, judged by the calls that arrive.
muster_test(hook_sim_tests life/fleet.cpp hooks/hook_agents.cpp hooks/receiver.cpp hooks/hook_storm_test.cpp
    hooks/move_storm_test.cpp hooks/quorum_hook_test.cpp hooks/rollout_test.cpp
    hooks/split_storm_test.cpp hooks/start_hook_test.cpp
    LIBS muster_sim_vocabulary muster_hook_driver muster_journal
    APART hook_storm_test move_storm_test split_storm_test)
if(TARGET hook_sim_tests AND NOT MUSTER_SANITIZE)
    add_test(NAME hook_sim_tests_rates COMMAND hook_sim_tests "[rates]")
endif()
muster_link_first(hook_sim_tests muster_swim muster_cluster muster_election muster_node muster_sim muster_hooks)
foreach(name sim_tests leader_sim_tests data_sim_tests hosts_sim_tests life_sim_tests)
    muster_link_first(${name} muster_swim muster_cluster muster_election muster_node muster_sim)
endforeach()

# Runs thousands of storms without a test framework. See tests/sim/run.sh.
add_executable(storms storms.cpp)
target_link_libraries(storms PRIVATE muster_storm muster_lock_sim muster_options)
add_subdirectory(election)
add_subdirectory(locks)
add_subdirectory(availability)
muster_link_first(storms muster_swim muster_cluster muster_election muster_node muster_sim)
add_subdirectory(networks)
add_subdirectory(crashes)
muster_simulated(muster_storm muster_lock_sim muster_availability_sim)

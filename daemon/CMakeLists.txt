# Options and configuration: one table, from which flags, variables and keys are made.
add_library(muster_daemon STATIC
    check.cpp
    config_files.cpp
    directories.cpp
    ending.cpp
    event_handler.cpp
    flags.cpp
    hook_tables.cpp
    import_serf.cpp
    keyring_source.cpp
    knobs.cpp
    load.cpp
    memory.cpp
    node_config.cpp
    notify.cpp
    options.cpp
    options_election.cpp
    options_journal.cpp
    options_service.cpp
    place.cpp
    ring_tables.cpp
    service_reports.cpp
    shown.cpp
    signals.cpp
    toml_file.cpp)
target_link_libraries(muster_daemon PUBLIC muster_cluster muster_election muster_history muster_hook_rules muster_log muster_ring PRIVATE muster_keyring_file
    muster_net muster_cli11 muster_json muster_toml)

# The simulated world as a command.
add_library(muster_rehearse STATIC rehearse.cpp)
target_link_libraries(muster_rehearse PUBLIC muster_daemon muster_sim
    PRIVATE muster_api_messages)

add_executable(musterd main.cpp service.cpp)
target_link_libraries(musterd PRIVATE muster_agent muster_daemon muster_rehearse)
muster_program(musterd)

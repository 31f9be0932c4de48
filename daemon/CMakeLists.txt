# Configuration, signals and systemd support.
add_library(muster_daemon STATIC
    config/addresses.cpp
    config/check_tables.cpp
    config/effective.cpp
    config/environment.cpp
    config/event_handler.cpp
    config/file_notes.cpp
    config/files.cpp
    config/flag_hints.cpp
    config/flags.cpp
    config/help.cpp
    config/hook_tables.cpp
    config/keyring_source.cpp
    config/load.cpp
    config/normalize.cpp
    config/open_gossip.cpp
    config/options.cpp
    config/origin.cpp
    config/provide_tables.cpp
    config/ring_tables.cpp
    config/secret_files.cpp
    config/secret_values.cpp
    config/service_access.cpp
    config/spec_warnings.cpp
    config/table_reader.cpp
    config/toml_file.cpp
    config/toml_text.cpp
    config/validate.cpp
    import/consul_files.cpp
    import/import_consul.cpp
    import/import_output.cpp
    import/import_serf.cpp
    import/serf_config.cpp
    import/serf_flags.cpp
    import/serf_limits.cpp
    lifecycle/sd_notify.cpp
    lifecycle/shutdown_mode.cpp
    lifecycle/signals.cpp
    lifecycle/status_reporter.cpp
    resident_memory.cpp)
target_link_libraries(muster_daemon PUBLIC muster_api_protocol muster_cluster muster_election muster_history muster_hooks muster_log muster_ring PRIVATE muster_store
    muster_dns muster_net muster_process muster_cli11 muster_json muster_registry muster_nettle muster_toml)

# `musterd rehearse`, which runs the simulator.
add_library(muster_rehearse STATIC rehearse.cpp)
target_link_libraries(muster_rehearse PUBLIC muster_daemon muster_sim
    PRIVATE muster_api_protocol)

add_executable(musterd main.cpp lifecycle/systemd.cpp restore.cpp run_hooks.cpp)
target_link_libraries(musterd PRIVATE muster_agent muster_backup muster_daemon muster_rehearse)
muster_program(musterd)

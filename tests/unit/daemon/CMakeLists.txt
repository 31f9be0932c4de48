muster_test(daemon_tests
    addresses_test.cpp
    config_files_test.cpp
    directories_test.cpp
    election_options_test.cpp
    shutdown_mode_test.cpp
    hook_tables_test.cpp
    import_serf_test.cpp
    journal_options_test.cpp
    keyring_source_test.cpp
    load_test.cpp
    sd_notify_test.cpp
    service_identity_test.cpp
    open_gossip_test.cpp
    options_test.cpp
    provide_tables_test.cpp
    rehearse_test.cpp
    ring_tables_test.cpp
    effective_config_test.cpp
    spec_warnings_test.cpp
    LIBS muster_daemon muster_rehearse muster_json)

# Runs musterd on the example configuration that is shipped.
add_test(NAME rehearse_example COMMAND musterd rehearse
    --config ${PROJECT_SOURCE_DIR}/systemd/musterd.toml --nodes 12 --scenario mass-crash --seed 7 --format json)
set_tests_properties(rehearse_example PROPERTIES ENVIRONMENT "${MUSTER_TEST_ENVIRONMENT}"
    PASS_REGULAR_EXPRESSION "\"detection\":{\"count\":20,.*\"unreported\":0,.*\"reached\":true,.*\"broken\":\\[\\]}")

# Runs the CLI against a scripted agent. The client library's tests use it too.
add_library(muster_cli_test_agent STATIC agent.cpp)
target_link_libraries(muster_cli_test_agent
    PUBLIC muster_cli muster_fake_backend muster_asio muster_json muster_version muster_test_main
    PRIVATE muster_test_options)

muster_test(cli_tests
    backup_test.cpp
    command_line_test.cpp
    context_test.cpp
    cursor_test.cpp
    explain_test.cpp
    history_test.cpp
    history_text_test.cpp
    hooks_test.cpp
    hooks_text_test.cpp
    keygen_test.cpp
    keys_test.cpp
    leader_test.cpp
    locks_test.cpp
    member_versions_test.cpp
    members_test.cpp
    messaging_test.cpp
    outcomes_test.cpp
    output_file_test.cpp
    proxy_config_test.cpp
    render_test.cpp
    ring_test.cpp
    rotation_plan_test.cpp
    services_test.cpp
    spelling_test.cpp
    status_test.cpp
    table_test.cpp
    termination_signals_test.cpp
    trace_test.cpp
    wait_test.cpp
    watch_test.cpp
    ../api/vectors.cpp
    LIBS muster_cli_test_agent)

muster_test(period_tests summer_time_test.cpp LIBS muster_cli muster_locks)

# `muster top` polls the agent from its own thread.
muster_test(top_tests
    top_poller_test.cpp
    top_screen_test.cpp
    top_test.cpp
    LIBS muster_cli_test_agent
    THREADED)

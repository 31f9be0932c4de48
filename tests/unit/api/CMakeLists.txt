# A scripted backend, for the tests of the API and of its clients.
add_library(muster_fake_backend STATIC fake_backend.cpp)
target_link_libraries(muster_fake_backend PUBLIC muster_api PRIVATE muster_test_options)

muster_test(api_tests
    change_record_test.cpp
    command_test.cpp
    encoder_test.cpp
    error_codes_test.cpp
    event_filter_test.cpp
    explain_handlers_test.cpp
    framer_test.cpp
    history_handlers_test.cpp
    hooks_handlers_test.cpp
    instance_list_test.cpp
    key_text_test.cpp
    leader_handlers_test.cpp
    lease_test.cpp
    locks_handlers_test.cpp
    member_filter_test.cpp
    members_handlers_test.cpp
    messaging_handlers_test.cpp
    record_reader_test.cpp
    ring_handlers_test.cpp
    rpc_session_auth_test.cpp
    rpc_session_test.cpp
    rpc_session_vectors_test.cpp
    schema_test.cpp
    server_abuse_test.cpp
    server_cluster_test.cpp
    server_test.cpp
    server_watch_test.cpp
    services_handlers_test.cpp
    socket_path_test.cpp
    test_session.cpp
    time_spec_test.cpp
    trace_handlers_test.cpp
    value_test.cpp
    vectors.cpp
    watch_handlers_test.cpp
    world.cpp
    LIBS muster_fake_backend muster_api_client muster_asio muster_json muster_hooks)

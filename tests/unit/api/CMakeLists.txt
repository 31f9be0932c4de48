# A backend whose answers a test writes down: for the tests of the API, and of whatever asks one.
add_library(muster_fake_backend STATIC fake_backend.cpp)
target_link_libraries(muster_fake_backend PUBLIC muster_api PRIVATE muster_test_options)

muster_test(api_tests
    address_test.cpp
    conversation_auth_test.cpp
    conversation_cluster_test.cpp
    conversation_history_test.cpp
    conversation_hooks_test.cpp
    conversation_ring_test.cpp
    conversation_story_test.cpp
    conversation_leader_test.cpp
    conversation_test.cpp
    conversation_trace_test.cpp
    change_from_test.cpp
    conversation_vectors_test.cpp
    conversation_watch_test.cpp
    encoder_test.cpp
    event_filter_test.cpp
    fields_test.cpp
    key_text_test.cpp
    lease_test.cpp
    member_filter_test.cpp
    messages_test.cpp
    moment_test.cpp
    server_abuse_test.cpp
    server_cluster_test.cpp
    server_test.cpp
    server_watch_test.cpp
    splitter_test.cpp
    talk.cpp
    value_test.cpp
    vectors.cpp
    world.cpp
    LIBS muster_fake_backend muster_api_client muster_asio muster_json muster_hooks)

# memberlist's wire format.
muster_test(swim_wire_tests
    allocation_test.cpp
    base_test.cpp
    codec_test.cpp
    crc32_test.cpp
    endpoint_test.cpp
    keyring_test.cpp
    lzw_test.cpp
    message_test.cpp
    msgpack_test.cpp
    packet_test.cpp
    repair_messages_test.cpp
    seal_test.cpp
    stream_reader_test.cpp
    stream_test.cpp
    vectors.cpp
    vectors_test.cpp
    ${PROJECT_SOURCE_DIR}/tests/support/allocations.cpp
    LIBS muster_swim muster_json)

# The state machine: its components, and one member with scripted peers.
muster_test(swim_state_tests
    broadcast_queue_test.cpp
    counts_test.cpp
    push_pull_test.cpp
    formulas_test.cpp
    gossip_test.cpp
    join_forwarder_test.cpp
    member_table_test.cpp
    membership_test.cpp
    precedence_test.cpp
    refutation_rate_test.cpp
    repair_test.cpp
    address_change_test.cpp
    probe_schedule_test.cpp
    suspicion_test.cpp
    sweep_test.cpp
    swim_test.cpp
    token_bucket_test.cpp
    LIBS muster_swim muster_json)

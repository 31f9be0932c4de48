# SWIM and Lifeguard, memberlist's wire format (wire/), and the types that all code shares (base/). Pure.
add_library(muster_swim STATIC
    accusation_counter.cpp
    address_change.cpp
    address_change_retries.cpp
    base/assert.cpp
    base/base64.cpp
    base/endpoint.cpp
    base/hash.cpp
    broadcast_queue.cpp
    config.cpp
    formulas.cpp
    gossip.cpp
    indirect_probes.cpp
    join_forwarder.cpp
    leave_acks.cpp
    member_table.cpp
    membership.cpp
    missed_moves.cpp
    mtu_check.cpp
    output.cpp
    pinger.cpp
    precedence.cpp
    probe_schedule.cpp
    prober.cpp
    push_pull.cpp
    push_pull_scheduler.cpp
    recent_broadcasts.cpp
    repair.cpp
    sender.cpp
    slowdown.cpp
    suspect_notifier.cpp
    suspicion.cpp
    sweep.cpp
    swim.cpp
    wire/cipher.cpp
    wire/codec.cpp
    wire/crc32.cpp
    wire/digest.cpp
    wire/fields.cpp
    wire/keyring.cpp
    wire/lzw.cpp
    wire/message.cpp
    wire/msgpack.cpp
    wire/packet.cpp
    wire/repair_messages.cpp
    wire/seal.cpp
    wire/stream.cpp
    wire/stream_reader.cpp)
target_link_libraries(muster_swim PUBLIC muster_options muster_fmt PRIVATE muster_msgpack muster_nettle)
# The purity lint grants these files exceptions by the names of their objects.
set_source_files_properties(base/assert.cpp base/hash.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)

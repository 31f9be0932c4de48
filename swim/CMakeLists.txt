# SWIM and Lifeguard, and memberlist's bytes. Decides: pure. One dependency ciphers; xxHash is a header
# of its package, inside hash.cpp.
find_path(MUSTER_XXHASH xxhash.h REQUIRED)
add_library(muster_swim STATIC
    accuser.cpp
    assert.cpp
    broadcast_queue.cpp
    config.cpp
    endpoint.cpp
    exchanges.cpp
    formulas.cpp
    gossip.cpp
    hash.cpp
    introductions.cpp
    member_table.cpp
    membership.cpp
    membership_moves.cpp
    merge.cpp
    output.cpp
    precedence.cpp
    prober.cpp
    relays.cpp
    relocation.cpp
    sender.cpp
    slots.cpp
    stragglers.cpp
    suspicion.cpp
    swim.cpp
    wire/cipher.cpp
    wire/codec.cpp
    wire/crc32.cpp
    wire/keyring.cpp
    wire/lzw.cpp
    wire/message.cpp
    wire/msgpack.cpp
    wire/msgpack_writer.cpp
    wire/packet.cpp
    wire/seal.cpp
    wire/stream.cpp
    wire/stream_reader.cpp)
# What only these may do, the lint of purity knows by the names of their objects.
set_source_files_properties(assert.cpp hash.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
target_link_libraries(muster_swim PUBLIC muster_options PRIVATE muster_nettle)
target_include_directories(muster_swim SYSTEM PRIVATE ${MUSTER_XXHASH})

// Decodes the input as each Serf payload: intents, push/pull state, events, queries, responses,
// filters, keys, tags and coordinates. Decoded values must survive a round trip.
#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "agent/core/cluster/coordinates/coordinate.h"
#include "agent/core/cluster/hold_out/hold_notice.h"
#include "agent/core/cluster/queries/internal_queries.h"
#include "agent/core/cluster/queries/query_filters.h"
#include "agent/core/cluster/tags/tags.h"
#include "agent/core/cluster/wire/internal_messages.h"
#include "agent/core/cluster/wire/messages.h"
#include "agent/core/cluster/wire/query_messages.h"
#include "swim/base/assert.h"

using namespace muster;
using namespace muster::cluster;

namespace {

template <class Message>
Bytes written(const Message& message) {
    Bytes bytes;
    encode(message, bytes);
    return bytes;
}

void intents(BytesView bytes) {
    if (const auto leave = decode_leave(bytes)) {
        const Bytes once = written(*leave);
        const auto again = decode_leave(once);
        MUSTER_ASSERT(again && written(*again) == once);
    }
    if (const auto join = decode_join(bytes)) {
        const Bytes once = written(*join);
        const auto again = decode_join(once);
        MUSTER_ASSERT(again && written(*again) == once);
    }
}

void push_pull(BytesView bytes) {
    swim::Scratch scratch;
    if (const auto state = decode_push_pull(bytes, scratch)) {
        const Bytes once = written(*state);
        const auto again = decode_push_pull(once, scratch);
        MUSTER_ASSERT(again && written(*again) == once);
    }
}

// Checks the round trip of one message type.
template <class Decode>
void goes_round(BytesView bytes, Decode decode) {
    swim::Scratch scratch;
    if (const auto message = decode(bytes, scratch)) {
        const Bytes once = written(*message);
        const auto again = decode(once, scratch);
        MUSTER_ASSERT(again && written(*again) == once);
    }
}

void queries(BytesView bytes) {
    goes_round(bytes, decode_user_event);
    // A negative timeout is accepted, as in Serf, but never encoded.
    goes_round(bytes, [](BytesView message, swim::Scratch& scratch) {
        Result<Query> query = decode_query(message, scratch);
        if (query)
            query->timeout = std::max(query->timeout, Duration::zero());
        return query;
    });
    goes_round(bytes, decode_query_response);
    goes_round(bytes, decode_relay);
    std::uint64_t effort = 0;
    (void)filters_match({bytes}, "n0", {{"role", "web"}, {"", Bytes(bytes.substr(0, 64))}}, effort);
}

// Decodes the input as the payload of a hold notice.
void hold_notice(BytesView bytes) {
    Query query;
    query.name = hold_query;
    query.flags = query_is_not_rebroadcast;
    query.payload = bytes;
    if (const auto notice = decode_hold_notice(query))
        MUSTER_ASSERT(notice->reason <= HoldReason::CrashLoop && notice->member == bytes.substr(1));
}

void internal(BytesView bytes) {
    if (const auto record = decode_conflict_response(bytes)) {
        Bytes once;
        encode_conflict_response(*record, once);
        const auto again = decode_conflict_response(once);
        MUSTER_ASSERT(again && again->has_value() == record->has_value());
    }
    if (const auto key = decode_key_request(bytes)) {
        Bytes once;
        encode_key_request(*key, once);
        MUSTER_ASSERT(*decode_key_request(once) == *key);
    }
    if (const auto response = decode_key_response(bytes)) {
        Bytes once;
        encode_key_response({response->result, response->message, response->keys}, true, once);
        MUSTER_ASSERT(decode_key_response(once)->keys == response->keys);
    }
}

void tags(BytesView bytes) {
    const Tags decoded = decode_tags(bytes);
    if (const auto once = encode_tags(decoded))
        MUSTER_ASSERT(decode_tags(*once) == decoded);
}

void coordinates(BytesView bytes) {
    if (const auto coordinate = decode_ack_payload(bytes)) {
        Bytes once;
        encode_ack_payload(*coordinate, once);
        const auto again = decode_ack_payload(once);
        MUSTER_ASSERT(again && again->is_valid() == coordinate->is_valid());
        MUSTER_ASSERT(!coordinate->is_valid() || *again == *coordinate);
    }
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* bytes, std::size_t size) {
    const BytesView input(reinterpret_cast<const char*>(bytes), size);
    intents(input);
    push_pull(input);
    queries(input);
    hold_notice(input);
    internal(input);
    tags(input);
    coordinates(input);
    return 0;
}

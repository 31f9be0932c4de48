// Decodes the input as a lock message and as a record's extension. Whatever decodes must survive a
// round trip, and a leader must be able to handle it and send only messages that decode.
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "agent/locks/server.h"
#include "swim/base/assert.h"

using namespace muster;
using namespace muster::locks;

namespace {

void serve_message(const Message& message) {
    election::Record record;
    record.key = {2, 2};
    record.lease_ms = 800;
    record.after_reset = true;  // starts a grace period, so that reclaims are accepted
    std::vector<Outgoing> out;
    Stats counters;
    TimePoint now{std::chrono::hours(1)};
    Server server(now, record, out, counters);
    const VoterClocks clocks{{1000}, 1};
    for (int round = 0; round < 3; ++round) {
        if (const auto* page = std::get_if<TablePage>(&message.body))
            server.adopt(now, {page->grace, page->entries});
        server.serve({now, record, clocks, {message.from}, message.seq}, message.body);
        server.serve({now, record, clocks, {message.from}, message.seq}, ListPage{});
        if (const auto next = server.has_proposal() ? server.propose(record) : std::nullopt) {
            record = *next;
            ++record.key.index;
            server.on_committed(now, record.key);
        }
        now += std::chrono::seconds(40);
    }
    for (const Outgoing& each : out)
        MUSTER_ASSERT(decode_message(encode(Message{each.seq, "leader", each.body})).has_value());
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* bytes, std::size_t size) {
    const BytesView input(reinterpret_cast<const char*>(bytes), size);
    if (const Result<Message> message = decode_message(input)) {
        const Bytes encoded = encode(*message);
        // A string may have arrived in a shorter form than the one that is written.
        MUSTER_ASSERT(encoded.size() > max_message_size || decode_message(encoded).has_value());
        serve_message(*message);
    }
    if (!input.empty() && input.size() <= election::max_record_size) {
        election::Record record;
        record.extension_entries = octet(input.front()) % 8;
        record.extension = input.substr(1);
        const Extension extension = read_extension(record).extension;
        MUSTER_ASSERT(read_extension(with_extension(record, extension)).extension == extension);
    }
    return 0;
}

// Decodes the input as a lock message and as a record's extension. Whatever decodes must survive a
// round trip, and a leader and a voter must be able to handle it and send only messages that
// decode.
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "agent/features/locks/mirror.h"
#include "agent/features/locks/mirror_fetch.h"
#include "agent/features/locks/server.h"
#include "swim/base/assert.h"

using namespace muster;
using namespace muster::locks;

namespace {

constexpr election::VoterId leader_id{1};
constexpr election::VoterId follower_id{2};

// Gives the message to a voter's mirror and to a new leader's fetch, both in the message's epoch.
// Returns the table that the leader would adopt.
std::optional<FinalTable> mirror_message(TimePoint now, const election::Record& record,
                                         const Body& body, std::vector<Outgoing>& out) {
    const auto* report = std::get_if<MirrorReport>(&body);
    Epoch epoch = report != nullptr ? report->page.epoch : Epoch{};
    std::visit(
        [&epoch](const auto& each) {
            if constexpr (requires { each.epoch; })
                epoch = each.epoch;
        },
        body);
    Mirror mirror(0);
    mirror.on_page(now, {epoch, 1, 0, 0, 1});
    if (const auto* page = std::get_if<MirrorPage>(&body))
        mirror.on_page(now, *page);
    if (const auto* update = std::get_if<MirrorUpdate>(&body))
        mirror.on_update(now, *update);
    out.push_back({{}, 0, mirror.ack(follower_id)});
    const TableSnapshot own = mirror.snapshot(now + std::chrono::seconds(1), epoch);
    const auto* request = std::get_if<MirrorRequest>(&body);
    for (const MirrorPage& page : own.window(request != nullptr ? request->index : 0))
        out.push_back({{}, 0, MirrorReport{follower_id, page}});
    MirrorFetch fetch(now, record, epoch, leader_id, own, out);
    if (report != nullptr)
        fetch.on_report(now, record.key.term, *report);
    fetch.tick(now);
    return own.number() > 1 || report != nullptr ? fetch.table() : std::nullopt;
}

void serve_message(const Message& message) {
    election::Record record;
    record.key = {2, 2};
    record.lease_ms = 800;
    record.voters = {{"a", leader_id}, {"b", follower_id}};
    record.after_reset = true;  // starts a grace period, so that reclaims are accepted
    std::vector<Outgoing> out;
    Stats counters;
    TimePoint now{std::chrono::hours(1)};
    Server server(now, record, out, counters);
    const VoterClocks clocks{{1000}, 1};
    if (const auto table = mirror_message(now, record, message.body, out))
        server.adopt(now, *table);
    server.start_mirroring(leader_id);
    // These give a Revoke and a RemoveJob something to find.
    server.serve({now, record, clocks, {"m"}, 1}, Hold{.name = "held", .id = 1, .token = 1});
    server.serve({now, record, clocks, {"m"}, 2}, ClaimJob{"job", 1, 960, 60});
    for (int round = 0; round < 3; ++round) {
        server.on_ack(now, {{}, 0, follower_id});
        server.tick(now, record);
        if (const auto* ack = std::get_if<MirrorAck>(&message.body))
            server.on_ack(now, *ack);
        for (const Server::Deferred& each : server.take_ready())
            server.serve({now, record, clocks, each.from, each.seq}, each.request);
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

#include "agent/ring/status.h"

#include <algorithm>
#include <chrono>
#include <string>
#include <utility>

#include "agent/cluster/wire/record_reader.h"
#include "swim/wire/msgpack.h"

namespace muster::ring {
namespace {

using cluster::any_u64;
using cluster::in_field;
using cluster::RecordError;
using swim::MsgpackReader;

// An upper bound on the size of a response without its names and rings: the keys, the container
// heads and the HeldMore count.
constexpr std::size_t response_overhead = 48;

// Appends `entry` and increments `count` if `out` stays within `limit` bytes.
bool append_if_fits(const Bytes& entry, std::size_t limit, Bytes& out, std::size_t& count) {
    if (out.size() + entry.size() > limit)
        return false;
    out += entry;
    ++count;
    return true;
}

Bytes ring_entry(const Bytes& name, const RingState& state) {
    Bytes entry;
    swim::write_string(name, entry);
    swim::write_map(state.pending ? 3 : 1, entry);
    if (state.pending) {
        const auto wait = std::chrono::ceil<std::chrono::milliseconds>(
            std::max(state.pending_in, Duration::zero()));
        cluster::write_field("InMs", static_cast<std::uint64_t>(wait.count()), entry);
    }
    cluster::write_field("InUse", state.in_use, entry);
    if (state.pending)
        cluster::write_field("Pending", *state.pending, entry);
    return entry;
}

bool read_state(MsgpackReader& reader, RecordError& fault, RingState& state) {
    std::uint64_t wait = 0;
    const bool read = cluster::read_record(reader, [&](BytesView key) {
        if (key == "InMs")
            return in_field(fault, "Rings.InMs", reader.read_uint(wait, 0xFFFFFFFF));
        if (key == "InUse")
            return in_field(fault, "Rings.InUse", reader.read_uint(state.in_use, any_u64));
        if (key == "Pending") {
            std::uint64_t pending = 0;
            const bool ok = reader.read_uint(pending, any_u64);
            state.pending = pending;
            return in_field(fault, "Rings.Pending", ok);
        }
        return reader.skip();
    });
    state.pending_in = state.pending ? std::chrono::milliseconds(wait) : Duration::zero();
    return read;
}

bool read_rings(MsgpackReader& reader, RecordError& fault, StatusResponse& response) {
    std::size_t count = 0;
    if (!reader.read_map(count) || !cluster::within(fault, "Rings", count, max_rings))
        return false;
    response.rings.clear();
    for (std::size_t i = 0; i < count; ++i) {
        BytesView name;
        RingState state;
        if (!reader.read_string(name) || !read_state(reader, fault, state))
            return false;
        response.rings.insert_or_assign(Bytes(name), state);
    }
    return true;
}

bool read_names(MsgpackReader& reader, RecordError& fault, std::vector<Bytes>& names) {
    std::size_t count = 0;
    if (!reader.read_array(count) || !cluster::within(fault, "Held", count, max_held_names))
        return false;
    names.clear();
    for (std::size_t i = 0; i < count; ++i) {
        BytesView name;
        if (!reader.read_string(name))
            return false;
        names.emplace_back(name);
    }
    return true;
}

}  // namespace

StatusResponse make_status_response(TimePoint now, const Rings& rings, BytesView payload,
                                    std::vector<Bytes> held) {
    StatusResponse response;
    for (const Tracker& tracker : rings.all()) {
        if (!payload.empty() && payload != tracker.settings().name)
            continue;
        RingState state;
        state.in_use = tracker.in_use()->fingerprint();
        if (const SharedMembers pending = tracker.pending()) {
            state.pending = pending->fingerprint();
            state.pending_in = std::max(tracker.next_deadline() - now, Duration::zero());
        }
        response.rings.emplace(tracker.settings().name, state);
    }
    response.held = std::move(held);
    return response;
}

Duration response_delay(Duration timeout, std::size_t members, Random& random) {
    const auto spread = std::chrono::milliseconds(members);
    return random.below(std::min(timeout / 4, Duration(spread)));
}

Bytes encode_status(const StatusResponse& response, std::size_t limit) {
    const std::size_t space = limit > response_overhead ? limit - response_overhead : 0;
    Bytes rings;
    std::size_t ring_count = 0;
    for (const auto& [name, state] : response.rings)
        append_if_fits(ring_entry(name, state), space, rings, ring_count);
    Bytes held;
    std::size_t held_count = 0;
    for (const Bytes& name : response.held) {
        Bytes entry;
        swim::write_string(name, entry);
        append_if_fits(entry, space - rings.size(), held, held_count);
    }
    Bytes out;
    swim::write_map(3, out);
    swim::write_string("Held", out);
    swim::write_array(held_count, out);
    out += held;
    cluster::write_field("HeldMore", response.held.size() - held_count + response.held_more, out);
    swim::write_string("Rings", out);
    swim::write_map(ring_count, out);
    out += rings;
    return out;
}

Result<StatusResponse> decode_status(BytesView payload) {
    swim::Scratch unused;  // only read_bytes() uses it
    MsgpackReader reader(payload, unused);
    StatusResponse response;
    RecordError fault;
    const bool read = cluster::read_record(reader, [&](BytesView key) {
        if (key == "Held")
            return in_field(fault, "Held", read_names(reader, fault, response.held));
        if (key == "HeldMore") {
            std::uint64_t more = 0;
            const bool ok = reader.read_uint(more, any_u64);
            response.held_more = more;
            return in_field(fault, "HeldMore", ok);
        }
        if (key == "Rings")
            return in_field(fault, "Rings", read_rings(reader, fault, response));
        return reader.skip();
    });
    if (!read)
        return cluster::message_error("ring status", fault, reader);
    return response;
}

// ---- AgreementCount ----

AgreementCount::AgreementCount(Bytes ring, std::set<Bytes, std::less<>> expected)
    : ring_(std::move(ring)), waiting_(std::move(expected)) {}

void AgreementCount::add_response(BytesView from, BytesView payload) {
    if (responses_.find(from) != responses_.end())
        return;
    responses_.emplace(Bytes(from), decode_status(payload));
    if (const auto position = waiting_.find(from); position != waiting_.end())
        waiting_.erase(position);
}

Agreement AgreementCount::finish(std::uint64_t local_fingerprint) const {
    Agreement agreement;
    for (const auto& [name, response] : responses_) {
        Agreement::Differing differing;
        differing.name = name;
        if (!response) {
            differing.error = response.error().text;
        } else {
            const auto state = response->rings.find(ring_);
            if (state != response->rings.end()) {
                if (state->second.in_use == local_fingerprint) {
                    agreement.agree.push_back(name);
                    continue;
                }
                differing.state = state->second;
            }
            differing.held = response->held;
            differing.held_more = response->held_more;
        }
        agreement.differ.push_back(std::move(differing));
    }
    agreement.silent.assign(waiting_.begin(), waiting_.end());
    return agreement;
}

}  // namespace muster::ring

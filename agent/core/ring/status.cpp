#include "agent/core/ring/status.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "agent/core/cluster/wire/records.h"

namespace muster::ring {
namespace {

using swim::AsRecord;
using swim::Field;
using swim::field;

// An upper bound on the size of a response without its names and rings: the keys, the container
// heads and the HeldMore count.
constexpr std::size_t response_overhead = 48;

struct RingBody {
    std::uint64_t in_use = 0;
    std::optional<std::uint64_t> pending;
    std::optional<std::uint32_t> in_ms;
};
constexpr Field<RingBody> ring_fields[] = {
    field<&RingBody::in_ms>("InMs", swim::AsOptional<>{}),
    field<&RingBody::in_use>("InUse"),
    field<&RingBody::pending>("Pending", swim::AsOptional<>{}),
};

struct StatusBody {
    std::vector<std::pair<BytesView, RingBody>> rings;
    std::vector<Bytes> held;
    std::size_t held_more = 0;
};
constexpr Field<StatusBody> status_fields[] = {
    field<&StatusBody::held>("Held", swim::AsList<max_held_names>{}),
    field<&StatusBody::held_more>("HeldMore"),
    field<&StatusBody::rings>("Rings", swim::AsMap<max_rings + 1, AsRecord<ring_fields>>{}),
};

// Subtracts the encoded size of an entry from `space`. Returns false if it does not fit.
bool take_space(std::size_t& space, BytesView name, const RingBody* ring = nullptr) {
    Bytes entry;
    swim::write_string(name, entry);
    if (ring != nullptr)
        AsRecord<ring_fields>::write(*ring, entry);
    if (entry.size() > space)
        return false;
    space -= entry.size();
    return true;
}

}  // namespace

StatusResponse make_status_response(TimePoint now, const Rings& rings, BytesView payload,
                                    std::vector<Bytes> held) {
    StatusResponse response;
    for (const Tracker& tracker : rings.all()) {
        if (!payload.empty() && payload != tracker.config().name)
            continue;
        RingState state;
        state.in_use = tracker.in_use()->fingerprint();
        if (const SharedMembers pending = tracker.pending()) {
            state.pending = pending->fingerprint();
            state.pending_in = std::max(tracker.next_deadline() - now, Duration::zero());
        }
        response.rings.emplace(tracker.config().name, state);
    }
    response.held = std::move(held);
    return response;
}

Duration response_delay(Duration timeout, std::size_t members, Random& random) {
    const auto spread = std::chrono::milliseconds(members);
    return random.below(std::min(timeout / 4, Duration(spread)));
}

Bytes encode_status(const StatusResponse& response, std::size_t limit) {
    std::size_t space = limit > response_overhead ? limit - response_overhead : 0;
    StatusBody body;
    for (const auto& [name, state] : response.rings) {
        const auto wait = std::chrono::ceil<std::chrono::milliseconds>(
            std::max(state.pending_in, Duration::zero()));
        RingBody ring{state.in_use, state.pending, std::nullopt};
        if (state.pending)
            ring.in_ms = static_cast<std::uint32_t>(wait.count());
        if (take_space(space, name, &ring))
            body.rings.emplace_back(name, ring);
    }
    for (const Bytes& name : response.held)
        if (take_space(space, name))
            body.held.push_back(name);
    body.held_more = response.held.size() - body.held.size() + response.held_more;
    Bytes out;
    AsRecord<status_fields>::write(body, out);
    return out;
}

Result<StatusResponse> decode_status(BytesView payload) {
    auto body = cluster::decode_record<status_fields>("ring status", payload);
    if (!body)
        return body.error();
    StatusResponse response{{}, std::move(body->held), body->held_more};
    for (const auto& [name, ring] : body->rings) {
        const std::chrono::milliseconds wait(ring.pending ? ring.in_ms.value_or(0) : 0);
        response.rings[Bytes(name)] = {ring.in_use, ring.pending, wait};
    }
    return response;
}

// ---- AgreementCount ----

AgreementCount::AgreementCount(Bytes ring, std::set<Bytes, std::less<>> expected)
    : ring_(std::move(ring)), waiting_(std::move(expected)) {}

void AgreementCount::add_response(BytesView from, BytesView payload) {
    if (responses_.contains(from))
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
    agreement.silent.assign_range(waiting_);
    return agreement;
}

}  // namespace muster::ring

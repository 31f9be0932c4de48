#include "agent/core/cluster/wire/messages.h"

#include <algorithm>
#include <chrono>
#include <span>

#include "agent/core/cluster/config.h"
#include "agent/core/cluster/wire/records.h"

namespace muster::cluster {
namespace {

constexpr Field<Leave> leave_fields[] = {
    field<&Leave::ltime>("LTime"),
    field<&Leave::node>("Node"),
    field<&Leave::prune>("Prune"),
};

constexpr Field<Join> join_fields[] = {
    field<&Join::ltime>("LTime"),
    field<&Join::node>("Node"),
};

constexpr Field<PushPull::Event> slot_event_fields[] = {
    field<&PushPull::Event::name>("Name"),
    field<&PushPull::Event::payload>("Payload", swim::NilIfEmpty<swim::AsBytes>{}),
};

constexpr Field<PushPull::Slot> slot_fields[] = {
    field<&PushPull::Slot::events>("Events",
                                   swim::AsList<max_events, AsRecord<slot_event_fields>>{}),
    field<&PushPull::Slot::ltime>("LTime"),
};

// The event buffer is an array in which each unused slot is nil.
bool read_slots(swim::MsgpackReader& in, PushPull& state, swim::FieldError& error) {
    if (!in.read_array(state.slots) || !error.within(state.slots, max_event_slots))
        return false;
    state.events.clear();
    std::size_t total = 0;
    for (std::size_t position = 0; position < state.slots; ++position) {
        if (in.next_is_nil() && in.skip())
            continue;
        PushPull::Slot& slot = state.events.emplace_back();
        slot.position = position;
        if (!AsRecord<slot_fields>::read(in, slot, error))
            return false;
        total += slot.events.size();
        if (!error.within(total, max_events))
            return error.fail_in("Events");
    }
    return true;
}

void write_slots(const PushPull& state, Bytes& out) {
    swim::write_array(state.slots, out);
    std::size_t position = 0;
    for (const PushPull::Slot& slot : state.events) {
        for (; position < slot.position; ++position)
            swim::write_nil(out);
        AsRecord<slot_fields>::write(slot, out);
        ++position;
    }
    for (; position < state.slots; ++position)
        swim::write_nil(out);
}

// Whole milliseconds. The decoder clamps them to max_hold_time.
struct AsHoldTime {
    static bool read(swim::MsgpackReader& in, Duration& time, swim::FieldError& error) {
        constexpr std::uint64_t limit = max_hold_time / std::chrono::milliseconds(1);
        std::uint64_t count = 0;
        const bool ok = swim::AsScalar::read(in, count, error);
        time = std::chrono::milliseconds(std::min(count, limit));
        return ok;
    }
    static void write(Duration time, Bytes& out) {
        swim::AsScalar::write(std::chrono::ceil<std::chrono::milliseconds>(time).count(), out);
    }
};

struct AsHolds : swim::AsMap<max_held, AsHoldTime> {
    static void write(std::span<const HeldTime> holds, Bytes& out) {
        AsMap::write(holds.first(std::min(holds.size(), max_held)), out);
    }
    static bool is_omitted(std::span<const HeldTime> holds) { return holds.empty(); }
};

struct AsOptionalText : swim::AsScalar {
    static bool is_omitted(BytesView text) { return text.empty(); }
};

constexpr Field<PushPull> push_pull_fields[] = {
    field<&PushPull::event_ltime>("EventLTime"),
    {"Events", read_slots, write_slots},
    field<&PushPull::ltime>("LTime"),
    field<&PushPull::left_members>("LeftMembers", swim::AsList<max_status_times>{}),
    field<&PushPull::held>("MusterHeld", AsHolds{}),
    field<&PushPull::sync_state>("MusterKv", AsOptionalText{}),
    field<&PushPull::query_ltime>("QueryLTime"),
    field<&PushPull::status_ltimes>("StatusLTimes", swim::AsMap<max_status_times>{}),
};

// Sorts by name and removes duplicates. The last duplicate wins, as in Serf's map.
void sort_by_name(std::vector<PushPull::StatusTime>& times) {
    std::ranges::stable_sort(times, [](const auto& a, const auto& b) { return a.name < b.name; });
    std::size_t kept = 0;
    for (const PushPull::StatusTime& time : times) {
        if (kept > 0 && times[kept - 1].name == time.name)
            --kept;
        times[kept++] = time;
    }
    times.resize(kept);
}

}  // namespace

LamportTime status_ltime(const PushPull& state, BytesView name) {
    const auto entry =
        std::ranges::lower_bound(state.status_ltimes, name, {}, &PushPull::StatusTime::name);
    return entry != state.status_ltimes.end() && entry->name == name ? entry->ltime : 0;
}

void encode(const Leave& leave, Bytes& out) {
    encode_typed<leave_fields>(MessageType::Leave, leave, out);
}

void encode(const Join& join, Bytes& out) {
    encode_typed<join_fields>(MessageType::Join, join, out);
}

void encode(const PushPull& state, Bytes& out) {
    encode_typed<push_pull_fields>(MessageType::PushPull, state, out);
}

Result<Leave> decode_leave(BytesView message) {
    swim::Scratch unused;
    return decode_typed<leave_fields>("leave", MessageType::Leave, message, unused);
}

Result<Join> decode_join(BytesView message) {
    swim::Scratch unused;
    return decode_typed<join_fields>("join", MessageType::Join, message, unused);
}

Result<PushPull> decode_push_pull(BytesView message, swim::Scratch& scratch) {
    auto state =
        decode_typed<push_pull_fields>("push/pull", MessageType::PushPull, message, scratch);
    if (state)
        sort_by_name(state->status_ltimes);
    return state;
}

}  // namespace muster::cluster

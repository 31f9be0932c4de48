#include "agent/cluster/wire/messages.h"

#include <algorithm>
#include <chrono>
#include <string>

#include "agent/cluster/config.h"
#include "agent/cluster/wire/record_reader.h"
#include "swim/wire/msgpack.h"

namespace muster::cluster {
namespace {

using swim::MsgpackReader;

constexpr const char* held_key = "MusterHeld";

bool read_event(MsgpackReader& reader, RecordError& error, PushPull::Event& event) {
    return read_record(reader, [&](BytesView key) {
        if (key == "Name")
            return in_field(error, "Events.Events.Name", reader.read_string(event.name));
        if (key == "Payload")
            return in_field(error, "Events.Events.Payload", reader.read_bytes(event.payload));
        return reader.skip();
    });
}

bool read_slot_events(MsgpackReader& reader, RecordError& error, std::size_t& total,
                      std::vector<PushPull::Event>& events) {
    std::size_t count = 0;
    if (!reader.read_array(count) || !within(error, "Events.Events", total += count, max_events))
        return false;
    events.clear();
    for (std::size_t i = 0; i < count; ++i) {
        PushPull::Event event;
        if (!read_event(reader, error, event))
            return false;
        events.push_back(event);
    }
    return true;
}

bool read_slot(MsgpackReader& reader, RecordError& error, std::size_t& total,
               PushPull::Slot& slot) {
    return read_record(reader, [&](BytesView key) {
        if (key == "LTime")
            return in_field(error, "Events.LTime", reader.read_uint(slot.ltime, any_u64));
        if (key == "Events") {
            return in_field(error, "Events.Events",
                            read_slot_events(reader, error, total, slot.events));
        }
        return reader.skip();
    });
}

bool read_slots(MsgpackReader& reader, RecordError& error, PushPull& state) {
    std::size_t slots = 0;
    if (!reader.read_array(slots) || !within(error, "Events", slots, max_event_slots))
        return false;
    state.slots = slots;
    state.events.clear();
    std::size_t total = 0;
    for (std::size_t position = 0; position < slots; ++position) {
        if (reader.next_is_nil()) {
            if (!reader.skip())
                return false;
            continue;
        }
        PushPull::Slot slot;
        slot.position = position;
        if (!read_slot(reader, error, total, slot))
            return false;
        state.events.push_back(std::move(slot));
    }
    return true;
}

bool read_names(MsgpackReader& reader, RecordError& error, std::vector<BytesView>& names) {
    std::size_t count = 0;
    if (!reader.read_array(count) || !within(error, "LeftMembers", count, max_status_times))
        return false;
    names.clear();
    for (std::size_t i = 0; i < count; ++i) {
        BytesView name;
        if (!reader.read_string(name))
            return false;
        names.push_back(name);
    }
    return true;
}

// Sorts by name and removes duplicates. The last duplicate wins, as in Serf's map.
void sort_by_name(std::vector<PushPull::StatusTime>& times) {
    std::stable_sort(times.begin(), times.end(),
                     [](const auto& a, const auto& b) { return a.name < b.name; });
    std::size_t kept = 0;
    for (const PushPull::StatusTime& time : times) {
        if (kept > 0 && times[kept - 1].name == time.name)
            --kept;
        times[kept++] = time;
    }
    times.resize(kept);
}

bool read_status_times(MsgpackReader& reader, RecordError& error,
                       std::vector<PushPull::StatusTime>& times) {
    std::size_t count = 0;
    if (!reader.read_map(count) || !within(error, "StatusLTimes", count, max_status_times))
        return false;
    times.clear();
    for (std::size_t i = 0; i < count; ++i) {
        PushPull::StatusTime time;
        if (!reader.read_string(time.name) || !reader.read_uint(time.ltime, any_u64))
            return false;
        times.push_back(time);
    }
    sort_by_name(times);
    return true;
}

bool read_push_pull_field(MsgpackReader& reader, RecordError& error, BytesView key,
                          PushPull& state) {
    if (key == "LTime")
        return in_field(error, "LTime", reader.read_uint(state.ltime, any_u64));
    if (key == "EventLTime")
        return in_field(error, "EventLTime", reader.read_uint(state.event_ltime, any_u64));
    if (key == "QueryLTime")
        return in_field(error, "QueryLTime", reader.read_uint(state.query_ltime, any_u64));
    if (key == "LeftMembers")
        return in_field(error, "LeftMembers", read_names(reader, error, state.left_members));
    if (key == "StatusLTimes") {
        return in_field(error, "StatusLTimes",
                        read_status_times(reader, error, state.status_ltimes));
    }
    if (key == "Events")
        return in_field(error, "Events", read_slots(reader, error, state));
    if (key == held_key)
        return in_field(error, held_key, read_held(reader, error, state.held));
    return reader.skip();
}

void write_events(const PushPull& state, Bytes& out) {
    swim::write_array(state.slots, out);
    std::size_t position = 0;
    for (const PushPull::Slot& slot : state.events) {
        for (; position < slot.position; ++position)
            swim::write_nil(out);
        swim::write_map(2, out);
        swim::write_string("Events", out);
        swim::write_array(slot.events.size(), out);
        for (const PushPull::Event& event : slot.events) {
            swim::write_map(2, out);
            swim::write_string("Name", out);
            swim::write_string(event.name, out);
            swim::write_string("Payload", out);
            swim::write_bytes_or_nil(event.payload, out);
        }
        write_field("LTime", slot.ltime, out);
        ++position;
    }
    for (; position < state.slots; ++position)
        swim::write_nil(out);
}

}  // namespace

LamportTime status_ltime(const PushPull& state, BytesView name) {
    const auto entry = std::lower_bound(
        state.status_ltimes.begin(), state.status_ltimes.end(), name,
        [](const PushPull::StatusTime& time, BytesView key) { return time.name < key; });
    return entry != state.status_ltimes.end() && entry->name == name ? entry->ltime : 0;
}

void write_held(const std::vector<HeldTime>& holds, Bytes& out) {
    const std::size_t count = std::min(holds.size(), max_held);
    swim::write_map(count, out);
    for (std::size_t i = 0; i < count; ++i) {
        const auto remaining = std::chrono::ceil<std::chrono::milliseconds>(holds[i].remaining);
        write_field(holds[i].name, static_cast<std::uint64_t>(remaining.count()), out);
    }
}

bool read_held(swim::MsgpackReader& reader, RecordError& error, std::vector<HeldTime>& held) {
    std::size_t count = 0;
    if (!reader.read_map(count) || !within(error, held_key, count, max_held))
        return false;
    held.clear();
    for (std::size_t i = 0; i < count; ++i) {
        HeldTime each;
        std::uint64_t milliseconds = 0;
        if (!reader.read_string(each.name) || !reader.read_uint(milliseconds, any_u64))
            return false;
        const auto max_milliseconds = static_cast<std::uint64_t>(
            std::chrono::duration_cast<std::chrono::milliseconds>(max_hold_time).count());
        each.remaining = std::chrono::milliseconds(std::min(milliseconds, max_milliseconds));
        held.push_back(each);
    }
    return true;
}

void encode(const Leave& leave, Bytes& out) {
    write_type(MessageType::Leave, out);
    swim::write_map(3, out);
    write_field("LTime", leave.ltime, out);
    swim::write_string("Node", out);
    swim::write_string(leave.node, out);
    swim::write_string("Prune", out);
    swim::write_bool(leave.prune, out);
}

void encode(const Join& join, Bytes& out) {
    write_type(MessageType::Join, out);
    swim::write_map(2, out);
    write_field("LTime", join.ltime, out);
    swim::write_string("Node", out);
    swim::write_string(join.node, out);
}

void encode(const PushPull& state, Bytes& out) {
    write_type(MessageType::PushPull, out);
    swim::write_map(state.held.empty() ? 6 : 7, out);
    write_field("EventLTime", state.event_ltime, out);
    swim::write_string("Events", out);
    write_events(state, out);
    write_field("LTime", state.ltime, out);
    swim::write_string("LeftMembers", out);
    swim::write_array(state.left_members.size(), out);
    for (BytesView name : state.left_members)
        swim::write_string(name, out);
    if (!state.held.empty()) {
        swim::write_string(held_key, out);
        write_held(state.held, out);
    }
    write_field("QueryLTime", state.query_ltime, out);
    swim::write_string("StatusLTimes", out);
    swim::write_map(state.status_ltimes.size(), out);
    for (const PushPull::StatusTime& time : state.status_ltimes)
        write_field(time.name, time.ltime, out);
}

Result<Leave> decode_leave(BytesView message) {
    if (!has_type(message, MessageType::Leave))
        return type_error("leave", message);
    swim::Scratch unused;  // decoding strings needs no scratch space
    MsgpackReader reader(message.substr(1), unused);
    Leave leave;
    RecordError error;
    const bool read = read_record(reader, [&](BytesView key) {
        if (key == "LTime")
            return in_field(error, "LTime", reader.read_uint(leave.ltime, any_u64));
        if (key == "Node")
            return in_field(error, "Node", reader.read_string(leave.node));
        if (key == "Prune")
            return in_field(error, "Prune", reader.read_bool(leave.prune));
        return reader.skip();
    });
    if (!read)
        return message_error("leave", error, reader);
    return leave;
}

Result<Join> decode_join(BytesView message) {
    if (!has_type(message, MessageType::Join))
        return type_error("join", message);
    swim::Scratch unused;  // decoding strings needs no scratch space
    MsgpackReader reader(message.substr(1), unused);
    Join join;
    RecordError error;
    const bool read = read_record(reader, [&](BytesView key) {
        if (key == "LTime")
            return in_field(error, "LTime", reader.read_uint(join.ltime, any_u64));
        if (key == "Node")
            return in_field(error, "Node", reader.read_string(join.node));
        return reader.skip();
    });
    if (!read)
        return message_error("join", error, reader);
    return join;
}

Result<PushPull> decode_push_pull(BytesView message, swim::Scratch& scratch) {
    if (!has_type(message, MessageType::PushPull))
        return type_error("push/pull", message);
    MsgpackReader reader(message.substr(1), scratch);
    PushPull state;
    RecordError error;
    const bool read = read_record(
        reader, [&](BytesView key) { return read_push_pull_field(reader, error, key, state); });
    if (!read)
        return message_error("push/pull", error, reader);
    return state;
}

}  // namespace muster::cluster

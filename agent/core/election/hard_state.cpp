#include "agent/core/election/hard_state.h"

#include <algorithm>
#include <utility>

#include "agent/core/election/field_codec.h"
#include "swim/base/assert.h"
#include "swim/base/byte_order.h"
#include "swim/wire/crc32.h"

namespace muster::election {

namespace {

constexpr unsigned slot_version = 1;
// The version of a slot whose record has an annex (docs/internals/election.md, F27).
constexpr unsigned annex_slot_version = 2;
constexpr BytesView magic = "muster-election\x01";
constexpr std::size_t counter_at = 16;
constexpr std::size_t length_at = 24;
constexpr std::size_t payload_at = 28;
constexpr std::size_t checksum_at = slot_size - 4;

template <class T>
void put(T value, std::size_t at, Bytes& slot) {
    store_little_endian(value, sizeof(T), &slot[at]);
}

template <class T>
T get(BytesView slot, std::size_t at) {
    return read_little_endian<T>(slot.substr(at, sizeof(T)));
}

void write_record(FieldWriter& writer, const char* key, const Record& record) {
    Bytes bytes;
    encode(record, bytes);
    writer.raw(key, bytes);
}

void read_record(FieldReader& reader, const char* key, Record& record) {
    Result<Record> decoded = decode_record(reader.take(key));
    if (decoded)
        record = std::move(*decoded);
    else
        reader.fail(key, "invalid record");
}

template <class Fields, class Value>
void describe_state(Fields& field, Value& state) {
    field("name", state.name);
    field("id", state.id);
    field("term", state.term);
    field("voted_for", state.voted_for);
    field("longest_promise", state.longest_promise_ms);
    field("term_floor", state.term_floor);
    field("decided", state.decided);
    field("forsaken", state.forsaken);
}

template <class Fields, class Value>
void describe_prepared(Fields& field, Value& prepared) {
    field("attempt", prepared.attempt);
    field("recover", prepared.recover);
    field("founder", prepared.founder);
    field("founder_name", prepared.founder_name);
}

Bytes encode_state(const HardState& state) {
    FieldWriter writer;
    describe_state(writer, state);
    if (state.record)
        write_record(writer, "record", *state.record);
    if (state.prepared) {
        FieldWriter prepared;
        describe_prepared(prepared, *state.prepared);
        write_record(prepared, "plan", state.prepared->plan);
        Bytes bytes;
        prepared.finish(bytes);
        writer.raw("lock", bytes);
    }
    Bytes out;
    writer.finish(out);
    return out;
}

Result<HardState> decode_state(BytesView bytes) {
    FieldReader reader(bytes);
    HardState state;
    if (reader.error().empty())
        describe_state(reader, state);
    if (reader.has("record"))
        read_record(reader, "record", state.record.emplace());
    if (reader.has("lock")) {
        FieldReader prepared(reader.take("lock"));
        describe_prepared(prepared, state.prepared.emplace());
        read_record(prepared, "plan", state.prepared->plan);
        if (!prepared.error().empty())
            return Error{"lock: " + prepared.error()};
    }
    if (reader.error().empty() && state.id == no_voter)
        reader.fail("id", "none");
    if (!reader.error().empty())
        return Error{reader.error()};
    return state;
}

bool blank(BytesView slot) {
    return std::ranges::all_of(slot, [](char each) { return each == '\0'; });
}

}  // namespace

Bytes encode_slot(const HardState& state, std::uint64_t counter) {
    const Bytes payload = encode_state(state);
    MUSTER_ASSERT(payload_at + payload.size() <= checksum_at);
    Bytes slot(slot_size, '\0');
    std::ranges::copy(magic, slot.begin());
    if (state.record && state.record->annex)
        slot[magic.size() - 1] = static_cast<char>(annex_slot_version);
    put(counter, counter_at, slot);
    put(static_cast<std::uint32_t>(payload.size()), length_at, slot);
    std::ranges::copy(payload, slot.begin() + payload_at);
    put(swim::crc32(BytesView(slot).substr(0, checksum_at)), checksum_at, slot);
    return slot;
}

namespace {

bool has_valid_checksum(BytesView bytes) {
    return bytes.size() == slot_size &&
           get<std::uint32_t>(bytes, checksum_at) == swim::crc32(bytes.substr(0, checksum_at));
}

// Returns the format version in the slot's header, or nullopt if it has no header.
std::optional<unsigned> version_of(BytesView bytes) {
    const std::size_t at = magic.size() - 1;
    if (bytes.size() <= at || bytes.substr(0, at) != magic.substr(0, at))
        return std::nullopt;
    return static_cast<unsigned char>(bytes[at]);
}

}  // namespace

Result<Slot> decode_slot(BytesView bytes) {
    if (bytes.size() != slot_size)
        return Error{"truncated or unreadable"};
    if (!has_valid_checksum(bytes))
        return Error{"checksum mismatch"};
    const std::optional<unsigned> version = version_of(bytes);
    if (!version || (*version != slot_version && *version != annex_slot_version))
        return Error{"unknown format or version"};
    const auto length = get<std::uint32_t>(bytes, length_at);
    if (length > checksum_at - payload_at)
        return Error{"invalid length"};
    Result<HardState> state = decode_state(bytes.substr(payload_at, length));
    if (!state)
        return state.error();
    return Slot{std::move(*state), get<std::uint64_t>(bytes, counter_at)};
}

LoadedState choose_slot(BytesView first, BytesView second, BytesView node_name) {
    LoadedState loaded;
    std::string damage;
    const BytesView slots[] = {first, second};
    for (std::size_t i = 0; i < 2; ++i) {
        if (blank(slots[i]))
            continue;
        if (const auto version = version_of(slots[i]);
            version && *version > annex_slot_version && has_valid_checksum(slots[i])) {
            LoadedState refused;
            refused.newer_version = version;
            return refused;
        }
        Result<Slot> slot = decode_slot(slots[i]);
        if (!slot) {
            damage = slot.error().text;
        } else if (!loaded.slot || slot->counter > loaded.slot->counter) {
            loaded.slot = std::move(*slot);
            loaded.stale_slot = 1 - i;
        }
    }
    loaded.in_both_slots = first == second;
    if (loaded.slot && loaded.slot->state.name != node_name) {
        loaded.problem = "the election state belongs to node \"" + loaded.slot->state.name +
                         "\": this agent starts with a new voter id";
        loaded.slot.reset();
    } else if (!loaded.slot && !damage.empty()) {
        loaded.problem = "the election state is lost (" + damage +
                         "): this agent has a new voter id and does not count as a voter until it "
                         "is added again";
    } else if (!damage.empty()) {
        loaded.problem =
            "one copy of the election state was damaged (" + damage + "); the other copy is intact";
    }
    return loaded;
}

void choose_annex(BytesView first, BytesView second, LoadedState& loaded) {
    if (!loaded.slot || !loaded.slot->state.lacks_annex())
        return;
    AnnexRef& annex = *loaded.slot->state.record->annex;
    const AnnexPtr copies[] = {Annex::decode(first, annex.hash), Annex::decode(second, annex.hash)};
    loaded.annex_slot = copies[0] ? 0 : 1;
    annex.content = copies[loaded.annex_slot];
    if (annex.content && !copies[1 - loaded.annex_slot])
        loaded.in_both_slots = false;
    if (!annex.content) {
        loaded.problem =
            "election.annex is missing or damaged: this agent votes, but cannot lead until it has "
            "fetched a copy from another voter";
    }
}

// The term itself stays, so that the node accepts the Appends of a leader that has survived.
HardState restored_state(HardState archived, VoterId id, std::uint64_t age_s) {
    // This allows for 16 recoveries. The age allows for one election per second.
    constexpr Term margin = Term{16} << 20U;
    constexpr std::uint64_t max_age_s = std::uint64_t{10} * 366 * 24 * 3600;
    HardState state = std::move(archived);
    state.id = id;
    state.voted_for = no_voter;
    state.prepared.reset();
    state.decided = no_cluster;
    if (state.record) {
        state.term_floor =
            std::max(state.term_floor, state.term + margin + std::min(age_s, max_age_s));
    }
    return state;
}

}  // namespace muster::election

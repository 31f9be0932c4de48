#include "agent/core/election/record.h"

#include <algorithm>
#include <string>

#include "agent/core/election/field_codec.h"
#include "agent/core/election/timing.h"

namespace muster::election {

static_assert(max_voters <= max_list_size && max_once <= max_list_size);

static void encode_value(const AnnexRef& value, Bytes& out) {
    encode_value(value.hash, out);
}

static bool decode_value(swim::MsgpackReader& reader, AnnexRef& value) {
    return decode_value(reader, value.hash);
}

namespace {

// A key is an array of two integers, each of 1 to 9 bytes.
constexpr std::size_t min_key_size = 3;
constexpr std::size_t max_key_size = 19;
constexpr std::size_t max_inherited_size = max_record_size + max_key_size - min_key_size;

bool read_tuple(swim::MsgpackReader& reader, std::size_t elements) {
    std::size_t count = 0;
    return reader.read_array(count) && count == elements;
}

const Voter* find(const std::vector<Voter>& voters, VoterId id) {
    const auto found = std::ranges::find(voters, id, &Voter::id);
    return found == voters.end() ? nullptr : &*found;
}

// Describes the fields for both encoding and decoding. `rec` is const when encoding.
template <class Fields, class Rec>
void describe_record(Fields& field, Rec& rec) {
    field("k", rec.key);
    field("c", rec.cluster);
    field("n", rec.target);
    field("l", rec.lease_ms);
    field("d", rec.drift_ppm);
    field("v", rec.voters);
    field("a", rec.added);
    field("r", rec.removed);
    field("b", rec.lease_before);
    field("o", rec.once);
    field("f", rec.after_reset);
    field("A", rec.annex);
    field.rest(rec.extension, rec.extension_entries);
}

Result<void> validate_voters(const Record& record) {
    if (record.voters.empty() || record.voters.size() > max_voters)
        return Error{"1 to 9 voters are needed"};
    for (const Voter& voter : record.voters) {
        const auto same = std::ranges::count_if(record.voters, [&](const Voter& other) {
            return other.id == voter.id || other.name == voter.name;
        });
        if (same != 1)
            return Error{"a voter is listed twice"};
        if (voter.id == no_voter || voter.name.empty() || voter.name.size() > max_name)
            return Error{"a voter has an invalid name or id"};
    }
    if (std::ranges::all_of(record.voters, [](const Voter& each) { return each.priority == 0; }))
        return Error{"no voter can lead: all have priority 0"};
    return {};
}

}  // namespace

std::uint32_t Record::counted_lease_ms() const {
    return lease_before == 0 ? lease_ms : std::min(lease_ms, lease_before);
}

std::uint32_t Record::requested_lease_ms() const {
    return std::max(lease_ms, lease_before);
}

std::uint32_t Record::requested_promise_ms() const {
    return promise_ms(requested_lease_ms(), drift_ppm);
}

std::vector<Voter> Record::previous_voters() const {
    std::vector<Voter> set;
    for (const Voter& voter : voters)
        if (!added || voter.id != added->id)
            set.push_back(voter);
    if (removed)
        set.push_back(*removed);
    return set;
}

const Voter* Record::voter(VoterId id) const {
    return find(voters, id);
}

const Voter* Record::voter_named(BytesView name) const {
    const auto found = std::ranges::find(voters, name, &Voter::name);
    return found == voters.end() ? nullptr : &*found;
}

bool Record::in_electorate(VoterId id) const {
    return voter(id) != nullptr || (removed && removed->id == id);
}

std::vector<Voter> Record::electorate() const {
    std::vector<Voter> all = voters;
    if (removed)
        all.push_back(*removed);
    return all;
}

Result<void> validate(const Record& record) {
    if (record.key.term == 0 || record.key.index == 0 || record.cluster == no_cluster)
        return Error{"missing key or cluster id"};
    const auto lease_ok = [](std::uint32_t lease) {
        return lease >= min_lease_ms && lease <= max_lease_ms;
    };
    if (!lease_ok(record.lease_ms) || record.drift_ppm > max_drift_ppm ||
        (record.lease_before != 0 && !lease_ok(record.lease_before))) {
        return Error{"lease or drift out of range"};
    }
    if (record.target == 0 || record.target > max_voters || record.once.size() > max_once)
        return Error{"target or once keys out of range"};
    if (Result<void> valid = validate_voters(record); !valid)
        return valid;
    if (record.added && (find(record.voters, record.added->id) == nullptr))
        return Error{"the added voter is not in the set"};
    if (record.removed && find(record.voters, record.removed->id) != nullptr)
        return Error{"the removed voter is in the set"};
    if (record.added && record.voters.size() == 1 && !record.removed)
        return Error{"the previous voter set is empty"};
    return {};
}

void encode_value(const Key& value, Bytes& out) {
    swim::write_array(2, out);
    encode_value(value.term, out);
    encode_value(value.index, out);
}

bool decode_value(swim::MsgpackReader& reader, Key& value) {
    return read_tuple(reader, 2) && decode_value(reader, value.term) &&
           decode_value(reader, value.index);
}

void encode_value(const Voter& value, Bytes& out) {
    swim::write_array(3, out);
    encode_value(value.name, out);
    encode_value(value.id, out);
    encode_value(value.priority, out);
}

bool decode_value(swim::MsgpackReader& reader, Voter& value) {
    return read_tuple(reader, 3) && decode_value(reader, value.name) &&
           decode_value(reader, value.id) && decode_value(reader, value.priority) &&
           !value.name.empty() && value.name.size() <= max_name && value.id != no_voter;
}

void encode_value(const OnceKey& value, Bytes& out) {
    swim::write_array(2, out);
    encode_value(value.hash, out);
    encode_value(value.expiry, out);
}

bool decode_value(swim::MsgpackReader& reader, OnceKey& value) {
    return read_tuple(reader, 2) && decode_value(reader, value.hash) &&
           decode_value(reader, value.expiry);
}

void encode(const Record& record, Bytes& out) {
    FieldWriter writer;
    describe_record(writer, record);
    writer.finish(out);
}

std::size_t greatest_size(const Record& record) {
    Bytes bytes;
    encode(record, bytes);
    Bytes key;
    encode_value(record.key, key);
    return bytes.size() - key.size() + max_key_size;
}

bool fits(const Record& record) {
    return greatest_size(record) <= max_record_size;
}

bool can_inherit(const Record& record) {
    return greatest_size(record) <= max_inherited_size;
}

Result<Record> decode_record(BytesView bytes) {
    const auto too_large = [&bytes] {
        return Error{"record: too large (" + std::to_string(bytes.size()) + " bytes)"};
    };
    if (bytes.size() > max_inherited_size)
        return too_large();
    FieldReader reader(bytes);
    Record record;
    if (reader.error().empty())
        describe_record(reader, record);
    if (!reader.error().empty())
        return Error{"record: " + reader.error()};
    if (!can_inherit(record))
        return too_large();
    if (const Result<void> valid = validate(record); !valid)
        return Error{"record: " + valid.error().text};
    return record;
}

}  // namespace muster::election

#include "agent/locks/extension.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "agent/election/bootstrap.h"
#include "agent/locks/tuple_codec.h"
#include "swim/base/hash.h"

namespace muster::locks {

static_assert(max_record_bytes == election::max_extended_size);

// The value of "h". Every recovery begins a new epoch, whichever version performs it, because it
// adds Bootstrap::recovery_step to the term.
struct StampedCovers {
    std::uint64_t epoch = 0;
    Bytes covers;
};

// The value of "j": one string, in which each job takes job_size bytes.
struct PackedJobs {
    std::vector<Job> jobs;
};

namespace {

constexpr std::uint8_t longest_cover = max_ttl_ms / 1000;
constexpr std::size_t job_size = 6 + 4 + 4 + 4;

std::uint64_t epoch_of(const election::Record& record) {
    return record.key.term / election::Bootstrap::recovery_step;
}

void append_big_endian(std::uint64_t number, unsigned size, Bytes& out) {
    for (; size > 0; --size)
        out.push_back(static_cast<char>(number >> (8 * (size - 1))));
}

std::uint64_t take_big_endian(unsigned size, BytesView& bytes) {
    std::uint64_t number = 0;
    for (const char byte : bytes.substr(0, size))
        number = (number << 8U) | octet(byte);
    bytes.remove_prefix(size);
    return number;
}

}  // namespace

static void encode_value(const StampedCovers& value, Bytes& out) {
    encode_tuple(out, value.epoch, value.covers);
}

static bool decode_value(swim::MsgpackReader& reader, StampedCovers& value) {
    return decode_tuple(reader, value.epoch, value.covers) && value.covers.size() == bucket_count &&
           std::all_of(value.covers.begin(), value.covers.end(),
                       [](char cover) { return octet(cover) <= longest_cover; });
}

static void encode_value(const Mark& value, Bytes& out) {
    encode_tuple(out, value.term, value.epoch, value.voters);
}

static bool decode_value(swim::MsgpackReader& reader, Mark& value) {
    return decode_tuple(reader, value.term, value.epoch, value.voters);
}

static void encode_value(const KeptHold& value, Bytes& out) {
    encode_tuple(out, value.name, value.member, value.slot, value.limit, value.token);
}

static bool decode_value(swim::MsgpackReader& reader, KeptHold& value) {
    return decode_tuple(reader, value.name, value.member, value.slot, value.limit, value.token) &&
           validate_name(value.name).empty() && value.slot < max_limit && value.limit > 0 &&
           value.limit <= max_limit;
}

static void encode_value(const PackedJobs& value, Bytes& out) {
    swim::write_string_head(value.jobs.size() * job_size, out);
    for (const Job& job : value.jobs) {
        append_big_endian(job.hash, 6, out);
        for (const std::uint32_t number : {job.start, job.end, job.claimant})
            append_big_endian(number, 4, out);
    }
}

static bool decode_value(swim::MsgpackReader& reader, PackedJobs& value) {
    BytesView bytes;
    if (!reader.read_string(bytes) || bytes.size() % job_size != 0)
        return false;
    while (!bytes.empty()) {
        Job& job = value.jobs.emplace_back();
        job.hash = take_big_endian(6, bytes);
        for (std::uint32_t* number : {&job.start, &job.end, &job.claimant})
            *number = static_cast<std::uint32_t>(take_big_endian(4, bytes));
    }
    return true;
}

std::size_t bucket_of(BytesView name) {
    return xxh3_64(name) % bucket_count;
}

Entry to_entry(const KeptHold& hold) {
    return {hold.name, hold.member, State::Kept, hold.limit, hold.slot, hold.token};
}

StoredExtension read_extension(const election::Record& record) {
    Bytes map;
    swim::write_map(record.extension_entries, map);
    map += record.extension;
    election::FieldReader field(map);
    std::optional<StampedCovers> stamped;
    std::optional<std::vector<KeptHold>> kept;
    std::optional<PackedJobs> packed;
    std::optional<Mark> mark;
    field("h", stamped);
    field("m", mark);
    field("p", kept);
    field("j", packed);

    StoredExtension stored;
    Extension& extension = stored.extension;
    field.rest(extension.unknown, extension.unknown_entries);
    stored.present = stamped.has_value();
    extension.covers.fill(longest_cover);
    if (!field.error().empty())
        return stored;
    if (stamped && stamped->epoch == epoch_of(record)) {
        std::transform(stamped->covers.begin(), stamped->covers.end(), extension.covers.begin(),
                       octet);
    } else if (!stamped && epoch_of(record) == 0 && !record.after_reset) {
        extension.covers.fill(0);
    }
    extension.mark = mark;
    if (kept)
        extension.kept = std::move(*kept);
    if (packed)
        extension.jobs = std::move(packed->jobs);
    return stored;
}

election::Record with_extension(election::Record record, const Extension& extension) {
    record.extension.clear();
    record.extension_entries = extension.unknown_entries;
    const auto add = [&record](const char* key, const auto& value) {
        using election::encode_value;
        swim::write_string(key, record.extension);
        encode_value(value, record.extension);
        ++record.extension_entries;
    };
    add("h",
        StampedCovers{epoch_of(record), Bytes(extension.covers.begin(), extension.covers.end())});
    if (extension.mark)
        add("m", *extension.mark);
    if (!extension.kept.empty())
        add("p", extension.kept);
    if (!extension.jobs.empty())
        add("j", PackedJobs{extension.jobs});
    record.extension += extension.unknown;
    return record;
}

}  // namespace muster::locks

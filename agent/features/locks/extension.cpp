#include "agent/features/locks/extension.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "agent/core/election/bootstrap.h"
#include "agent/features/locks/jobs.h"
#include "agent/features/locks/tuple_codec.h"
#include "swim/base/byte_order.h"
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

bool is_valid_hold(const KeptHold& hold) {
    return !hold.name.empty() && hold.name.size() <= max_name_size &&
           hold.member.size() <= election::max_name && hold.slot < max_limit && hold.limit > 0 &&
           hold.limit <= max_limit;
}

// Each row of the annex is a tuple that begins with its kind.
enum class RowKind : std::uint8_t { Job = 1, KeptHold = 2 };
constexpr std::size_t longest_row = 40 + max_name_size + election::max_name;
static_assert(longest_row <= election::max_row_size &&
              (max_jobs + max_kept) * (longest_row + 1) < election::max_annex_size);

// The value of "J" is a list of [name] or [name, member, claimant]. A stored label can be older
// than the job's claim, so a member counts only for its own claim.
struct JobLabel {
    Bytes name;
    Bytes member = {};
    std::uint32_t claimant = 0;
};

Bytes encode_labels(const std::vector<JobLabel>& labels) {
    Bytes out;
    swim::write_string("J", out);
    swim::write_array(labels.size(), out);
    for (const JobLabel& label : labels)
        if (label.member.empty())
            encode_tuple(out, label.name);
        else
            encode_tuple(out, label.name, label.member, label.claimant);
    return out;
}

// Adds as many names as fit, the latest claims first, and then as many members. The room of all
// --once keys stays free, so that no version refuses one because of the names.
void add_labels(const std::vector<Job>& jobs, election::Record& record) {
    election::Record filled = record;
    filled.once.resize(election::max_once, {UINT64_MAX, UINT32_MAX});
    const std::size_t used = election::greatest_size(filled);
    std::vector<JobLabel> labels;
    const auto fits = [&] { return used + encode_labels(labels).size() <= max_record_bytes; };
    std::vector<const Job*> named;
    for (std::size_t left = jobs.size(); left > 0; --left) {
        const Job* job = &jobs[left - 1];
        labels.push_back({job->name});
        if (!job->name.empty() && fits())
            named.push_back(job);
        else
            labels.pop_back();
    }
    for (std::size_t i = 0; i < named.size(); ++i) {
        labels[i] = {named[i]->name, named[i]->member, named[i]->claimant};
        if (!fits())
            labels[i].member.clear();
    }
    if (!labels.empty()) {
        record.extension += encode_labels(labels);
        ++record.extension_entries;
    }
}

void read_labels(BytesView encoded, std::vector<Job>& jobs) {
    using election::decode_value;
    swim::Scratch scratch;
    swim::MsgpackReader reader(encoded, scratch);
    std::size_t count = 0;
    if (!reader.read_array(count))
        return;
    for (; count > 0; --count) {
        JobLabel label;
        std::size_t fields = 0;
        const bool is_valid = reader.read_array(fields) && decode_value(reader, label.name) &&
                              (fields == 1 || (fields == 3 && decode_value(reader, label.member) &&
                                               decode_value(reader, label.claimant)));
        if (!is_valid || label.name.size() > max_name_size ||
            label.member.size() > election::max_name) {
            return;
        }
        const std::uint64_t hash = make_job({label.name}).hash;
        for (Job& job : jobs) {
            if (job.hash == hash) {
                job.name = label.name;
                job.member = job.claimant == label.claimant ? label.member : Bytes();
            }
        }
    }
}

election::AnnexPtr make_annex(const Extension& extension) {
    std::vector<Bytes> rows;
    rows.reserve(extension.jobs.size() + extension.kept.size());
    for (const Job& job : extension.jobs) {
        encode_tuple(rows.emplace_back(), RowKind::Job, job.hash, job.start, job.end, job.claimant,
                     job.name, job.member);
    }
    for (const KeptHold& hold : extension.kept) {
        encode_tuple(rows.emplace_back(), RowKind::KeptHold, hold.name, hold.member, hold.slot,
                     hold.limit, hold.token, hold.since);
    }
    return election::Annex::from_rows(std::move(rows));
}

template <class... T>
bool decode_row(BytesView row, RowKind expected, T&... values) {
    swim::Scratch scratch;
    swim::MsgpackReader reader(row, scratch);
    RowKind kind{};
    return decode_tuple(reader, kind, values...) && kind == expected;
}

// Skips the rows that no leader can have written, so that the next annex is within its limits.
void read_annex(const election::Annex& annex, Extension& extension) {
    for (const BytesView row : annex.rows()) {
        Job job;
        KeptHold hold;
        if (decode_row(row, RowKind::Job, job.hash, job.start, job.end, job.claimant, job.name,
                       job.member)) {
            if (job.name.size() <= max_name_size && job.member.size() <= election::max_name &&
                extension.jobs.size() < max_jobs) {
                extension.jobs.push_back(std::move(job));
            }
        } else if (decode_row(row, RowKind::KeptHold, hold.name, hold.member, hold.slot, hold.limit,
                              hold.token, hold.since) &&
                   is_valid_hold(hold) && extension.kept.size() < max_kept) {
            extension.kept.push_back(std::move(hold));
        }
    }
}

}  // namespace

static void encode_value(const StampedCovers& value, Bytes& out) {
    encode_tuple(out, value.epoch, value.covers);
}

static bool decode_value(swim::MsgpackReader& reader, StampedCovers& value) {
    return decode_tuple(reader, value.epoch, value.covers) && value.covers.size() == bucket_count &&
           std::ranges::all_of(value.covers,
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
           is_valid_hold(value);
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

Entry to_entry(const KeptHold& hold, std::uint64_t wall) {
    Entry entry{hold.name, hold.member, State::Kept, hold.limit, hold.slot, hold.token};
    if (hold.since != 0 && wall != 0)
        entry.age_ms = 1000 * (wall - std::min(wall, hold.since));
    return entry;
}

StoredExtension read_extension(const election::Record& record) {
    Bytes map;
    swim::write_map(record.extension_entries, map);
    map += record.extension;
    election::FieldReader field(map);
    std::optional<StampedCovers> stamped;
    std::optional<std::vector<KeptHold>> kept;
    std::optional<PackedJobs> packed;
    std::optional<bool> no_annex;
    std::optional<Mark> mark;
    field("h", stamped);
    field("m", mark);
    field("p", kept);
    field("j", packed);
    field("N", no_annex);
    const BytesView labels = field.take("J");

    StoredExtension stored;
    Extension& extension = stored.extension;
    field.rest(extension.unknown, extension.unknown_entries);
    stored.present = stamped.has_value();
    extension.covers.fill(longest_cover);
    if (record.annex)
        extension.annex = AnnexMode::Enabled;
    if (record.annex && record.annex->content)
        read_annex(*record.annex->content, extension);
    if (!field.error().empty())
        return stored;
    if (stamped && stamped->epoch == epoch_of(record))
        std::ranges::transform(stamped->covers, extension.covers.begin(), octet);
    else if (!stamped && epoch_of(record) == 0 && !record.after_reset)
        extension.covers.fill(0);
    extension.mark = mark;
    if (record.annex)
        return stored;
    if (kept)
        extension.kept = std::move(*kept);
    if (packed)
        extension.jobs = std::move(packed->jobs);
    read_labels(labels, extension.jobs);
    if (no_annex.value_or(false))
        extension.annex = AnnexMode::Disabled;
    return stored;
}

// Replaces the entries in the record itself. An annex gets a placeholder with the longest hash.
static election::Record with_entries(election::Record record, const Extension& extension) {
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
    record.annex.reset();
    if (extension.annex == AnnexMode::Enabled)
        record.annex = election::AnnexRef{UINT64_MAX};
    if (extension.annex == AnnexMode::Disabled)
        add("N", true);
    if (!record.annex && !extension.kept.empty())
        add("p", extension.kept);
    if (!record.annex && !extension.jobs.empty())
        add("j", PackedJobs{extension.jobs});
    record.extension += extension.unknown;
    return record;
}

election::Record with_extension(election::Record record, const Extension& extension) {
    record = with_entries(std::move(record), extension);
    if (record.annex) {
        record.annex->content = make_annex(extension);
        record.annex->hash = record.annex->content->hash();
    } else if (extension.annex == AnnexMode::WhenNeeded) {
        add_labels(extension.jobs, record);
    }
    return record;
}

std::size_t size_with_extension(const election::Record& record, const Extension& extension) {
    return election::greatest_size(with_entries(record, extension));
}

}  // namespace muster::locks

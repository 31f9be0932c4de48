// Extension is what the locks store in the voters' record: covers, kept holds and jobs. The
// election passes it on without reading it, and so do voters that run a version without locks.
// The kept holds and jobs may be in the record's annex instead (docs/internals/annex.md).
//
// The numbered rules are in docs/internals/locks.md.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "agent/core/election/record.h"
#include "agent/features/locks/request.h"

namespace muster::locks {

inline constexpr std::size_t bucket_count = 32;
// Returns the bucket of a lock. Covers are stored, so this function must never change.
std::size_t bucket_of(BytesView name);

// For each bucket, the longest TTL in seconds that a lease in it may have.
using Covers = std::array<std::uint8_t, bucket_count>;

struct KeptHold {
    Bytes name;
    Bytes member;  // see agent/core/election/short_name.h
    std::uint32_t slot = 0;
    std::uint32_t limit = 1;
    Token token = 0;
    std::uint64_t since = 0;  // Unix seconds, or 0 if unknown; stored only in the annex
    bool operator==(const KeptHold&) const = default;
};
// `wall` is the time in Unix seconds. Without it, the age is unknown.
Entry to_entry(const KeptHold& hold, std::uint64_t wall = 0);

// The last period that was claimed for one job.
struct Job {
    std::uint64_t hash = 0;   // 48 bits of the name's hash
    std::uint32_t start = 0;  // Unix seconds
    std::uint32_t end = 0;
    std::uint32_t claimant = 0;  // 32 bits derived from the claim's ID, or see exit_code_of()
    // Without the annex these are stored only while the record has room, so they may be empty.
    Bytes name = {};
    Bytes member = {};  // the short name of the claimant's member
    bool operator==(const Job&) const = default;
};

// States that the leader of `term` mirrors its table to one set of voters (rule 17).
struct Mark {
    election::Term term = 0;
    std::uint32_t epoch = 0;
    std::uint64_t voters = 0;  // a hash of their ids
    bool operator==(const Mark&) const = default;
};

enum class AnnexMode : std::uint8_t {
    WhenNeeded,  // the rows are in the record, and move to the annex when they outgrow it
    Enabled,
    Disabled,  // stored by versions up to 0.6.0; the rows stay in the record until it is enabled
};

struct Extension {
    Covers covers{};
    std::optional<Mark> mark;
    std::vector<KeptHold> kept;
    std::vector<Job> jobs;
    // The encoded entries that a newer version added, and their number.
    Bytes unknown;
    std::uint8_t unknown_entries = 0;
    AnnexMode annex = AnnexMode::WhenNeeded;
    bool operator==(const Extension&) const = default;
};

struct StoredExtension {
    Extension extension;
    bool present = false;  // false if no leader has written one yet
};

// Reads the extension of `record`. Every cover is the longest TTL if the stored covers may be
// incomplete: after a recovery or a reset, or if they cannot be decoded (rule 12).
StoredExtension read_extension(const election::Record& record);
// Returns `record` with its extension and its annex replaced.
election::Record with_extension(election::Record record, const Extension& extension);
// Returns the greatest_size() of that record, without building the annex. The names of jobs do not
// count, because they use only spare room.
std::size_t size_with_extension(const election::Record& record, const Extension& extension);

}  // namespace muster::locks

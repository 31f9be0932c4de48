// The rules of the job table, with which at most one client runs a job in each period
// (docs/internals/locks.md, "Jobs").
//
// The table has one entry per job: the last period that was claimed. A period can be claimed only
// while the clocks of a majority of the voters are in or near it. One wrong clock therefore cannot
// claim a future period, nor a past one whose entry has been removed.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "agent/features/locks/extension.h"
#include "agent/features/locks/request.h"
#include "swim/base/hash.h"

namespace muster::locks {

// An entry prevents nothing any more this long after its period has ended.
inline constexpr std::uint64_t job_retention_s = 300;

struct VoterClocks {
    std::vector<std::uint64_t> walls;  // of the voters that respond, in Unix seconds
    std::size_t voters = 0;            // responding or not
};

// Returns the 48 bits that identify a job. They are stored, so this function must never change.
inline std::uint64_t job_hash(BytesView name) {
    return xxh3_64(name) >> 16U;
}

// Returns the entry that `claim` would store.
// REQUIRES: `claim` is valid.
Job make_job(const ClaimJob& claim, BytesView member = {});
// Returns the entry with the same hash as `job`, or null.
const Job* find_job(const std::vector<Job>& jobs, const Job& job);

// A run that has ended needs its claimant no longer, so its exit code takes that place. An outcome
// therefore needs no room in the record, and every version passes it on, and replaces it with the
// next claim. One claim in 2^24 looks like an outcome until its run ends.
void set_exit_code(Job& job, std::uint8_t exit_code);
std::optional<std::uint8_t> exit_code_of(const Job& job);

enum class JobVerdict : std::uint8_t {
    Free,         // the period may be claimed
    Yours,        // the table has this very claim
    Taken,        // the table has another claim of this period or a later one
    Implausible,  // the period, or the one in the table, is too far from the voters' clocks
};
JobVerdict judge_claim(const std::vector<Job>& jobs, const Job& job, const VoterClocks& clocks);

// Adds `job`, or replaces its previous period.
void store_job(const Job& job, std::vector<Job>& jobs);
// Removes the entries whose period ended job_retention_s ago by the clocks of a majority, if the
// job has also missed two periods. A new job therefore never takes the entry of one that still
// runs.
void remove_abandoned_jobs(const VoterClocks& clocks, std::vector<Job>& jobs);

}  // namespace muster::locks

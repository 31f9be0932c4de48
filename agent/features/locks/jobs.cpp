#include "agent/features/locks/jobs.h"

#include <algorithm>

#include "agent/core/election/once.h"
#include "agent/core/election/short_name.h"
#include "swim/base/hex.h"

namespace muster::locks {

namespace {

constexpr std::uint32_t outcome_mark = 0xFFFFFF00;

template <class Predicate>
bool majority_of(const VoterClocks& clocks, Predicate predicate) {
    const auto count = std::ranges::count_if(clocks.walls, predicate);
    return 2 * static_cast<std::size_t>(count) > clocks.voters;
}

bool has_begun(const Job& job, std::uint64_t wall) {
    return job.start <= wall + max_clock_skew_s;
}

// Returns true if the periods overlap and differ only by a time zone or an offset. A change of the
// clocks may add an hour to one of them, or take one away.
bool is_shifted_period(const Job& last, const Job& job) {
    const std::uint32_t a = last.end - last.start;
    const std::uint32_t b = job.end - job.start;
    const bool are_alike =
        a == b || (std::min(a, b) >= 3600 && std::max(a, b) - std::min(a, b) <= 3600);
    return job.start < last.end && are_alike && (last.start % a != 0 || job.start % b != 0);
}

}  // namespace

Job make_job(const ClaimJob& claim, BytesView member) {
    return {job_hash(claim.name),
            static_cast<std::uint32_t>(claim.start),
            static_cast<std::uint32_t>(claim.start + claim.period),
            static_cast<std::uint32_t>(xxh3_64(hex16(claim.id))),
            claim.name,
            election::short_name(member)};
}

const Job* find_job(const std::vector<Job>& jobs, const Job& job) {
    const auto found = std::ranges::find(jobs, job.hash, &Job::hash);
    return found == jobs.end() ? nullptr : &*found;
}

void set_exit_code(Job& job, std::uint8_t exit_code) {
    job.claimant = outcome_mark + exit_code;
}

std::optional<std::uint8_t> exit_code_of(const Job& job) {
    if (job.claimant < outcome_mark)
        return std::nullopt;
    return static_cast<std::uint8_t>(job.claimant - outcome_mark);
}

JobVerdict judge_claim(const std::vector<Job>& jobs, const Job& job, const VoterClocks& clocks) {
    const Job* last = find_job(jobs, job);
    if (last != nullptr && last->start == job.start && last->end == job.end &&
        last->claimant == job.claimant) {
        return JobVerdict::Yours;
    }
    const auto is_current = [&job](std::uint64_t wall) {
        return has_begun(job, wall) && wall < job.end + max_clock_skew_s;
    };
    if (!majority_of(clocks, is_current))
        return JobVerdict::Implausible;
    if (last == nullptr)
        return JobVerdict::Free;
    if (last->start < job.start) {
        // Hosts that disagree on the zone or the offset must not both run the job. The next
        // scheduled run comes after the last period's end, so changing them skips nothing.
        const auto is_running = [last](std::uint64_t wall) {
            return wall + max_clock_skew_s < last->end;
        };
        return is_shifted_period(*last, job) && majority_of(clocks, is_running) ? JobVerdict::Taken
                                                                                : JobVerdict::Free;
    }
    // If the voters' clocks were set back, "taken" would hide that no member runs the job.
    return majority_of(clocks, [last](std::uint64_t wall) { return has_begun(*last, wall); })
               ? JobVerdict::Taken
               : JobVerdict::Implausible;
}

void store_job(const Job& job, std::vector<Job>& jobs) {
    std::erase_if(jobs, [&job](const Job& each) { return each.hash == job.hash; });
    jobs.push_back(job);
}

void remove_abandoned_jobs(const VoterClocks& clocks, std::vector<Job>& jobs) {
    const std::uint64_t wall = election::majority_wall(clocks.walls, clocks.voters);
    std::erase_if(jobs, [wall](const Job& each) {
        const std::uint64_t period = each.end - each.start;
        return each.end + std::max(job_retention_s, 2 * period) <= wall;
    });
}

}  // namespace muster::locks

// JobEventLimiter selects the job events that enter the history, so that many frequent jobs do not
// push the membership changes out of it. Each job is recorded at least once an hour, because
// `muster jobs` takes names from the history. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <utility>

#include "agent/features/locks/request.h"
#include "swim/base/token_bucket.h"

namespace muster::history {

class JobEventLimiter {
public:
    enum class Verdict : std::uint8_t { Record, Omit, Repeated };

    Verdict admit(TimePoint now, const locks::ClaimJob& claim) {
        if (jobs_.size() >= 2 * locks::max_jobs && !jobs_.contains(claim.name))
            jobs_.clear();
        Job& job = jobs_[claim.name];
        const std::pair attempt(claim.id, claim.start);
        if (std::exchange(job.last_attempt, attempt) == attempt)
            return Verdict::Repeated;
        if (now < job.due && budget_.take(now))
            return Verdict::Omit;
        job.due = now + std::chrono::hours(1);
        return Verdict::Record;
    }

private:
    struct Job {
        std::pair<locks::Id, std::uint64_t> last_attempt;
        TimePoint due;  // from then on, its next event needs no budget
    };

    std::map<Bytes, Job> jobs_;
    TokenBucket budget_{std::chrono::seconds(20), 200};
};

}  // namespace muster::history

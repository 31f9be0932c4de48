// LocalInstance is one of this agent's instances with the state of its checks. Pure.
#pragma once

#include <cstdint>
#include <vector>

#include "agent/features/services/check.h"

namespace muster::services {

// A changed instance keeps its old announcement, which nothing checks any more, for at most this
// long.
inline constexpr Duration max_change_time = std::chrono::seconds(10);

struct LocalInstance {
    LocalInstance(const Spec& declaration, TimePoint now, Random& random);

    // Returns true if all checks pass.
    bool passing() const;
    // Returns the first check that has failed, or else that has no result yet, or else the first
    // check. Returns null if there are none.
    const Check* deciding_check() const;
    // Returns true if no check has failed, but one has yet to pass for the first time.
    bool awaits_result() const;
    // Returns the check of kind Attached, or null.
    Check* attachment();

    // These continue from an earlier state of the instance, and return false if none of it holds.
    // A check keeps its state if its kind and the instance's endpoint are the same. A polled check
    // that joins passing ones passes until its first result, so adding one causes no outage.
    bool inherit(TimePoint now, const LocalInstance& before);
    bool restore(TimePoint now, const std::vector<SavedInstance>& saved, bool is_restart);
    // Returns one record for each check, or a single one if there are no checks.
    std::vector<SavedInstance> save(const Damper::Series& series) const;

    Spec spec;
    std::vector<Check> checks;  // as in spec.checks
    bool declared = true;       // false if an attachment created the instance
    std::int32_t pid = 0;       // of the attached process; 0 if unknown
    // Set while an instance that was up before a change awaits its first result.
    TimePoint changing_until = never;
};

}  // namespace muster::services

// ConnectionTests decides when to open a TCP connection to each instance whose member is in doubt
// (docs/internals/routing.md, "When the agent is cut off"). Pure.
#pragma once

#include <chrono>
#include <map>
#include <set>
#include <vector>

#include "agent/features/services/catalog.h"
#include "swim/base/time.h"

namespace muster::services {

class ConnectionTests {
public:
    static constexpr Duration timeout = std::chrono::seconds(2);
    // An instance on a failed member is no longer tested once it has not answered for this long.
    // Whatever accepts a connection there later may be another application.
    static constexpr Duration max_absence = std::chrono::minutes(10);
    static constexpr std::size_t max_running = 64;

    // Replaces the endpoints to test. Those that stay keep their results, and new ones are due at
    // `first_test`.
    void set_targets(const TestTargets& endpoints, TimePoint first_test);
    // Returns the endpoints to connect to now. The caller must call finish() for each.
    std::vector<Endpoint> start_due(TimePoint now);
    // Returns true if results() or members_in_use() may have changed. Ignores a test whose target
    // was dropped meanwhile, even if it is a target again, because its member has responded since.
    bool finish(TimePoint now, const Endpoint& endpoint, TestResult outcome);
    TimePoint next_deadline() const;

    const TestResults& results() const { return results_; }
    // Returns true if every target has a result, and at least one has passed.
    bool has_found_instance() const;
    bool has_unreachable() const;
    // Returns the failed members with an instance that has passed a test within max_absence.
    std::set<Bytes, std::less<>> members_in_use() const;

private:
    struct Target {
        TimePoint due;
        TimePoint changed_at = {};  // when its result last changed
        Bytes failed_member = {};
        bool has_passed = false;
        bool awaits_result = false;
    };

    std::map<Endpoint, Target> targets_;
    std::set<Endpoint> running_;  // may include former targets
    TestResults results_;
};

}  // namespace muster::services

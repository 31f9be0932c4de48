// OpenQuery combines the results of the hooks that run for one query on this agent. Pure.
//
// Normally, the first output is the response at once. A querier that wants all hooks to succeed
// takes a response for that success, so the outputs then wait until the last hook has ended.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "agent/core/cluster/messaging.h"
#include "agent/features/hooks/scheduler.h"

namespace muster::hooks {

class OpenQuery {
public:
    using Kind = cluster::QueryOutcome::Kind;
    struct Run {
        std::string hook;
        RunResult result;
    };

    // `has_client` is true if an API client may respond too.
    OpenQuery(cluster::IncomingQuery query, bool has_client);

    const cluster::IncomingQuery& query() const { return query_; }
    // Returns what to report if no hook responds.
    const cluster::QueryOutcome& outcome() const { return outcome_; }
    bool is_running() const { return running_ > 0; }
    bool is_answered() const { return is_answered_; }

    // REQUIRES: all hooks are started or skipped before the first one ends.
    void on_started() { ++running_; }
    // Returns the runs to report now. The output of a successful one is a response to send.
    std::vector<Run> on_ended(Run run);
    void on_answered() { is_answered_ = true; }
    // Records why a hook gives no response.
    void note(Kind kind, const std::string& hook, const std::string& why);

private:
    cluster::IncomingQuery query_;
    cluster::QueryOutcome outcome_;
    std::size_t running_ = 0;
    bool is_answered_ = false;
    bool all_succeed_ = true;  // no hook has failed or was skipped
    std::vector<Run> held_;    // the successful runs whose output waits for the others
};

}  // namespace muster::hooks

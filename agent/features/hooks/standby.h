// Standby decides what an agent that does not lead does with an event of a hook with
// `only = "leader"` (docs/hooks.md, "Hooks on the leader").
//
// It keeps the event until the leader reports that it has finished all events up to that time.
// Events have no identity across hosts, so reports give ages. If the leader cannot run the hook,
// the next member in line takes its place. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "swim/base/bytes.h"
#include "swim/base/time.h"

namespace muster::hooks {

// How far a member has got with one hook. The default covers no event.
struct Progress {
    Duration watching_for{};  // how long it has received the cluster's events
    Duration backlog{};       // the age of its oldest unfinished event
};
// For a member that is too old to report, or does not have the hook.
inline constexpr Progress presumed_progress{std::chrono::years(1), {}};

// Returns the members that come before `self`: the leader, and then `standbys` by name.
std::vector<Bytes> members_ahead(const Bytes& self, const Bytes& leader,
                                 std::vector<Bytes> standbys);

class Standby {
public:
    // The leader has learned of an event at most this long after this agent.
    static constexpr Duration spread_time = std::chrono::seconds(3);
    static constexpr Duration ask_interval = std::chrono::seconds(1);

    enum class Verdict : std::uint8_t { Run, Wait, Skip };
    struct Decision {
        Verdict verdict;
        std::optional<Bytes> ask = {};  // the caller must ask this member, and call on_report()
    };
    // Decides whether to run the hook for an event that arrived at `added`. `ahead` is empty while
    // there is no leader.
    Decision decide(TimePoint now, TimePoint added, const std::vector<Bytes>& ahead);
    // Pass the default Progress if the member has not answered.
    void on_report(TimePoint now, const Bytes& member, const Progress& progress);

private:
    struct Report {
        TimePoint asked_at;
        TimePoint watching_since;
        TimePoint finished_before;
    };
    std::map<Bytes, Report> reports_;
    std::optional<TimePoint> asked_at_;  // set while a question is open
};

}  // namespace muster::hooks

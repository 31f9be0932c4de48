// Announcer decides when changes of this agent's instances are gossiped
// (docs/internals/services.md, "Announcements"). Pure.
//
// A change is announced at once, unless a burst has preceded it. Announcements are then
// announcement_gap apart.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <vector>

#include "agent/features/services/roster.h"
#include "swim/base/token_bucket.h"

namespace muster::services {

inline constexpr Duration announcement_gap = std::chrono::milliseconds(100);
inline constexpr std::uint32_t announcement_burst = 16;

class Announcer {
public:
    // `instances` are part of the node's first alive message. The counter continues from
    // `saved_counter`, so that a restart changes no tag, or else starts at `counter`.
    Announcer(Roster instances, std::uint8_t counter,
              std::optional<std::uint8_t> saved_counter = {});

    // Sets what should be announced.
    void set(Roster instances);
    // Sets what is announced in place of wanted(), until the next set(). See Roster::interim().
    void set_interim(std::optional<Roster> instances);
    const Roster& wanted() const { return wanted_; }
    const Roster& announced() const { return announced_; }

    // Returns when to call announce(), or `never`. Only the loss of an instance that is up may be
    // announced before `quiet_until`.
    TimePoint next_deadline(TimePoint quiet_until) const;
    // Applies all changes. The caller then broadcasts tags(), with the section and health of
    // announced().
    void announce(TimePoint now);

    // Returns the tags of the last announcement. The counter stays after the last instance is gone.
    // It has the `mark_limit` newest marks (marks.h). No room is reserved for these.
    cluster::Tags tags(std::size_t mark_limit = 0) const;
    std::size_t mark_count() const { return marks_.size(); }
    // Returns whether the last announcement had this instance as up, in the form that is wanted.
    bool is_up(const InstanceName& name) const;
    // Returns the value of the counter tag, or nullopt if tags() has none.
    std::optional<std::uint8_t> counter() const;
    std::uint64_t announcements() const { return announcements_; }

private:
    const Roster& next() const { return interim_ ? *interim_ : wanted_; }
    void plan();
    void update_marks();

    Roster wanted_;
    std::optional<Roster> interim_;
    Roster announced_;
    std::vector<Bytes> marks_;  // for announced_; the newest comes first
    std::uint8_t counter_;
    bool has_counter_;
    std::uint64_t announcements_ = 0;
    TokenBucket limit_{announcement_gap, announcement_burst};
    TimePoint due_ = never;
    bool is_urgent_ = false;  // an instance that is announced as up is not up any more
};

}  // namespace muster::services

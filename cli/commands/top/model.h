// The data that `muster top` displays: the agent's latest replies. No I/O and no rendering.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "agent/frontends/api/protocol/history.h"
#include "agent/frontends/api/protocol/leader.h"
#include "agent/frontends/api/protocol/locks.h"
#include "agent/frontends/api/protocol/members.h"
#include "agent/frontends/api/protocol/ring.h"
#include "agent/frontends/api/protocol/services.h"

namespace muster::cli {

// The most recent history changes, oldest first and without gaps.
class RecentChanges {
public:
    static constexpr std::size_t max_changes = 3000;

    void append(history::ChangeRecord change);
    // Call when the agent's journal may have been replaced or changes may have been missed.
    void clear() { changes_.clear(); }

    const std::deque<history::ChangeRecord>& changes() const { return changes_; }
    // Returns each member's number of failures since `since_ns`, counting only the retained
    // changes.
    std::map<Bytes, unsigned> failures(std::int64_t since_ns) const;
    // Returns the change that made `member` a suspect. Returns null if the member's latest change
    // is not a suspicion or has been evicted.
    const history::ChangeRecord* suspicion(BytesView member) const;

private:
    std::deque<history::ChangeRecord> changes_;
};

// The agent's reply to `explain`.
struct MemberExplanation {
    Bytes member;  // empty if no explanation was requested
    std::vector<Bytes> sentences;
    std::string error;  // why there are no sentences; empty on success
};

struct Model {
    std::int64_t last_reply_ns = 0;  // Unix time of the last successful poll; 0 if none
    std::string last_error;          // why the last poll failed; empty if it succeeded
    api::MembersReply members;
    // The remaining fields are only available from musterd, not from a Serf agent.
    api::CoordinatesReply coordinates;
    std::optional<api::LeaderReply> leader;
    std::optional<api::RingReply> ring;
    std::optional<api::LocksReply> locks;
    std::int64_t locks_polled_ns = 0;            // Unix time to which the ages in `locks` refer
    std::optional<api::ServicesReply> services;  // polled only if a member may have extra instances
    format::TextMap host_stats;  // that section of `stats`; empty unless the agent has an identity
    std::int64_t hosts_polled_ns = 0;
    RecentChanges history;
    MemberExplanation explanation;

    // Returns the name of the polled agent, or an empty string if it is unknown.
    Bytes node() const;
    // Returns the polled instances, or else derives them from the members as the agent does.
    std::vector<api::InstanceInfo> instances() const;
    // Returns the instances (NAME or NAME.ID) whose check is down, by member. Drained instances are
    // not included, and neither are those of a failed member.
    std::map<Bytes, std::vector<Bytes>> failing_instances() const;
};

}  // namespace muster::cli

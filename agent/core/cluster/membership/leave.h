// State machines for the local node's graceful leave and for the forced leave of other members
// (docs/protocol/serf.md sections 10.5 and 10.6).
//
// They only track phases and deadlines. Cluster creates the intents and broadcasts. Every phase has
// a timeout, after which the next phase starts. So a graceful leave cannot get stuck, as it can in
// Serf 0.9.4.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "agent/core/cluster/config.h"
#include "agent/core/cluster/membership/events.h"
#include "agent/core/cluster/output.h"
#include "swim/base/time.h"

namespace muster::cluster {

// Serf's error text for a leave request during another leave.
inline constexpr const char* leave_in_progress = "Leave already in progress";

// The phases run in the order in which they are declared.
class GracefulLeave {
public:
    enum class Phase : std::uint8_t {
        Running,
        Broadcasting,  // the leave intent is being broadcast
        LeavingWire,   // the SWIM layer is leaving
        Lingering,     // still answers probes while the leave spreads; skipped when alone
        Left,
    };

    explicit GracefulLeave(const Config& config) : config_(config) {}

    Phase phase() const { return phase_; }
    TimePoint next_deadline() const { return deadline_; }

    // Starts the leave. `broadcast` identifies the leave intent, or is nullopt if no other member
    // is alive.
    // REQUIRES: phase() == Running
    void start(TimePoint now, std::optional<BroadcastId> broadcast);
    // Reports that a broadcast has completed.
    void transmitted(TimePoint now, BroadcastId id);
    // Reports that the SWIM layer has left.
    void wire_left(TimePoint now);
    void tick(TimePoint now);

private:
    void enter(Phase phase, TimePoint deadline);
    void linger(TimePoint now);

    Config config_;
    Phase phase_ = Phase::Running;
    TimePoint deadline_ = never;
    std::optional<BroadcastId> broadcast_;
};

// Appends the completion of `request` to `done`. An empty `error` means success.
void finish(RequestId request, std::string error, std::vector<RequestDone>& done);

// Tracks force-leave requests until their broadcasts complete.
class ForcedLeaves {
public:
    void add(RequestId request, BroadcastId id, TimePoint deadline);
    void transmitted(BroadcastId id, std::vector<RequestDone>& done);
    // Fails the requests that have timed out, with Serf's error text.
    void tick(TimePoint now, std::vector<RequestDone>& done);
    TimePoint next_deadline() const;

private:
    struct Waiting {
        RequestId request;
        BroadcastId id;
        TimePoint deadline;
    };
    std::vector<Waiting> waiting_;  // sorted by deadline, because all have the same timeout
};

}  // namespace muster::cluster

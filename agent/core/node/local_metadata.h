// LocalMetadata owns the metadata that this node gossips about itself: the user's tags, the tags of
// its features, the reserved muster tag and the drain flag inside that tag. It broadcasts each
// change and completes the request that caused it. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "agent/core/cluster/tags/muster_tag.h"
#include "agent/core/cluster/tags/tags.h"
#include "agent/core/node/drain_timer.h"
#include "agent/core/node/feature.h"
#include "agent/core/node/join_quiet_period.h"
#include "agent/core/node/snapshot_tracker.h"
#include "swim/base/result.h"
#include "swim/swim.h"

namespace muster {

class LocalMetadata {
public:
    // Starts with the configured tags and with the live tags and drain of the snapshot. A request
    // completes when its broadcast has been sent, or after the broadcast timeout. `features` may be
    // constructed later, but before start().
    LocalMetadata(const NodeConfig& config, swim::Swim& swim, SnapshotTracker& snapshot_tracker,
                  const Features& features);

    // Returns the encoded metadata for the node's first alive message. Broadcasts nothing.
    Bytes start(TimePoint now, Bytes muster_tag);

    // Returns an error if `tags` contain the muster tag.
    static Result<void> check_names(const cluster::Tags& tags);
    // The same, and also if a feature rejects them.
    Result<void> validate(const cluster::Tags& tags) const;
    // Replaces the tags. REQUIRES: validate() returns no error.
    void set_tags(TimePoint now, RequestId request, const cluster::Tags& tags, Effects& effects);
    // Records the tags of a reloaded configuration. The current tags do not change.
    void set_configured_tags(const cluster::Tags& tags);
    // Broadcasts the changes of the features' tags that are due, and returns true if so.
    bool announce_due(TimePoint now, Effects& effects);
    // Replaces the value of the muster tag. Returns true if it changed. During the quiet period
    // after a join it changes nothing, and the caller must call it again at next_deadline().
    bool set_muster_tag(TimePoint now, Bytes muster_tag, Effects& effects);
    JoinQuietPeriod& quiet_period() { return quiet_period_; }
    // Drains the node until `until`, or ends the drain if that is nullopt. Returns true if
    // draining() changed.
    bool set_drain(TimePoint now, RequestId request, std::optional<TimePoint> until,
                   Effects& effects);
    // Announces what the features have held back, and then stops broadcasting changes because the
    // node is leaving. Later changes are still saved in the snapshot, for the next run.
    void stop_announcing(TimePoint now, Effects& effects);

    // Completes the request that waits for this broadcast. Returns false if there is none.
    bool on_broadcast_finished(std::uint64_t ticket, Effects& effects);
    // Ends the drain if its deadline has passed, and returns true if so.
    bool expire_drain(TimePoint now, Effects& effects);
    // Completes the requests whose broadcast has timed out.
    void expire_updates(TimePoint now, Effects& effects);
    TimePoint next_deadline() const;
    // Sets the offset from TimePoint to wall time.
    void set_wall(Duration offset) {
        wall_offset_ = offset;
        drain_.set_wall(offset);
    }
    Duration wall(TimePoint now) const { return now.time_since_epoch() + wall_offset_; }

    // Returns the current tags, without the muster tag and those of the features.
    const cluster::Tags& tags() const { return tags_; }
    const cluster::Tags& configured_tags() const { return configured_tags_; }
    const Bytes& longest_muster_tag() const { return longest_muster_tag_; }
    bool draining() const { return drain_.active(); }
    const std::optional<TimePoint>& drained_until() const { return drain_.until(); }

private:
    // A request that waits for its metadata broadcast to finish.
    struct PendingUpdate {
        std::uint64_t ticket = 0;
        RequestId request = 0;
        TimePoint deadline{};
    };

    // Keeps these tickets apart from the others (see leave_ticket in node.cpp).
    static constexpr std::uint64_t ticket_base = std::uint64_t{1} << 61U;

    Bytes encode() const;
    void announce(TimePoint now, std::optional<RequestId> request, swim::DirectCopies copies,
                  Effects& effects);

    swim::Swim& swim_;
    SnapshotTracker& snapshot_tracker_;
    const Features& features_;
    const Bytes longest_muster_tag_;
    const Bytes priority_;  // the value of the priority tag; empty if it is not sent
    const Duration broadcast_timeout_;
    cluster::Tags configured_tags_;
    cluster::Tags tags_;
    Bytes muster_tag_{cluster::plain_muster_tag};  // without the drain flag
    JoinQuietPeriod quiet_period_;
    bool muster_tag_deferred_ = false;
    DrainTimer drain_;
    Duration wall_offset_{};
    bool has_left_ = false;
    std::vector<PendingUpdate> updates_;
    std::uint64_t last_ticket_ = ticket_base;
};

}  // namespace muster

// DeliveryQueue holds one hook's pending deliveries and decides the order in which they may run. It
// is part of the Scheduler. Pure.
//
// A group is the input of one run: a single delivery or a batch. A group may run once it is first
// in the queue of each of its subjects.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "agent/features/history/outbox.h"
#include "agent/features/hooks/batch.h"
#include "agent/features/hooks/circuit_breaker.h"
#include "agent/features/hooks/spec.h"
#include "swim/base/time.h"

namespace muster::hooks {

class DeliveryQueue {
public:
    using GroupId = std::uint64_t;  // sequence number of the group's first delivery
    struct Group {
        std::vector<std::uint64_t> seqs = {};  // empty if all were dropped while it runs
        history::Kind kind{};
        std::vector<Bytes> subjects = {};
        // By member, the deliveries that run as one merged event. Empty if the group is not merged.
        std::map<Bytes, std::vector<BatchItem>> merged = {};
        unsigned attempts = 0;  // failed or interrupted attempts
        TimePoint added{};
        TimePoint due{};
        TimePoint retry_at = TimePoint::min();  // what `due` was before advance_retries()
        bool running = false;
        bool is_replay = false;  // the operator replayed it from the dead letters
    };

    explicit DeliveryQueue(const Spec& spec) : spec_(std::make_shared<Spec>(spec)) {}

    const Spec& spec() const { return *spec_; }
    std::shared_ptr<const Spec> shared_spec() const { return spec_; }
    // Replaces the spec. Debounce delays are capped at the new setting.
    void set_spec(const Spec& spec);
    // Makes the groups that wait for a retry due at once.
    void advance_retries();

    // Adds a delivery that may run after `delay`. Appends the sequence numbers of deliveries
    // superseded by Spec::debounce to `replaced`.
    void add(TimePoint now, const history::Delivery& delivery, Duration delay,
             std::vector<std::uint64_t>& replaced);
    // Adds a replay in place of any pending delivery of its change. If that is running, the replay
    // runs afterwards. Call admit_replays() before next().
    void add_replay(const history::Delivery& delivery);
    void admit_replays(TimePoint now, std::vector<std::uint64_t>& replaced);
    // Makes the current batch and all later ones close without waiting.
    void stop_batching() { batching_stopped_ = true; }
    // Turns the current batch into groups if its window has ended. Appends the sequence numbers of
    // deliveries that were coalesced away to `skipped`.
    void close_batch(TimePoint now, std::vector<std::uint64_t>& skipped);

    // Sets whether a Serf handler skips a member's events when they cancel out.
    void set_may_cancel(bool may_cancel) { may_cancel_ = may_cancel; }
    // Returns whether a Serf handler has a merged event about `member` pending that ends before
    // `seq`. An earlier start counts if the handler gets it as joins (start_joins.h).
    bool has_event_before(const Bytes& member, std::uint64_t seq) const;
    bool has_service_event(const Bytes& member) const;
    // Returns true if a change of this host's role waits behind a delivery that has failed.
    bool delays_leader_change() const;
    // Returns the runnable group that is, or must run before, a possible end of this host's
    // leadership. Returns nullopt if there is none.
    std::optional<GroupId> next_for_demotion() const;
    // Returns true if the group is, or must run before, an event that the stop of `self` causes.
    bool serves_stop(GroupId id, BytesView self) const;
    // Moves `members` from a runnable group to a new one, and returns the group of the others.
    // REQUIRES: `members` are some, but not all, of the keys of Group::merged.
    GroupId split_off(GroupId id, const std::vector<Bytes>& members);

    // Makes the groups that are due available to next().
    void promote_due(TimePoint now);
    // Returns the lowest runnable group above `after`, or else the lowest runnable group, or
    // nullopt. The group stays runnable until mark_running() is called.
    std::optional<GroupId> next(GroupId after = 0) const;
    const Group& group(GroupId id) const { return groups_.at(id); }
    void mark_running(GroupId id);
    // Removes a group and unblocks the groups that wait behind it.
    void finish(GroupId id);
    // Schedules a retry at `due` for a running group that has failed.
    void postpone(GroupId id, TimePoint due, unsigned attempts);
    // Removes a delivery. If it is running, the run continues but is not retried for it. Returns
    // false if the delivery was not found.
    bool drop(std::uint64_t seq);

    // Returns when the next group becomes due or the batch window ends. Ignores groups that are
    // already runnable.
    TimePoint next_deadline() const;
    std::size_t waiting() const {
        return deliveries_ + replays_.size();
    }  // includes running deliveries
    std::size_t running() const { return running_; }
    // Returns when the oldest pending delivery was added.
    std::optional<TimePoint> oldest() const;
    // Returns the lowest pending sequence number, or nullopt if there is none.
    std::optional<std::uint64_t> first_seq() const;

private:
    void flush_batch(TimePoint now, std::vector<std::uint64_t>& skipped);
    bool debounce(const BatchItem& item, Group& group, std::vector<std::uint64_t>& replaced);
    void drop_earlier_event(const BatchItem& item, std::vector<std::uint64_t>& replaced);
    void enqueue(Group group);
    void release(GroupId id, const std::vector<Bytes>& subjects);
    void schedule_fronts(const std::vector<Bytes>& subjects);
    bool has_kind(const Bytes& subject, history::Kind kind) const;
    void unschedule(GroupId id);
    void advance(GroupId id, Group& group, TimePoint due);
    bool is_first(const Group& group, GroupId id) const;
    TimePoint batch_deadline() const;

    std::shared_ptr<const Spec> spec_;
    std::map<GroupId, Group> groups_;
    // The groups of each subject, in order. Only the first may run.
    std::map<Bytes, std::vector<GroupId>> by_subject_;
    // Idle groups that are first for all their subjects, by due time. TimePoint::min() marks those
    // that promote_due() has made runnable.
    std::set<std::pair<TimePoint, GroupId>> startable_;
    std::map<std::uint64_t, history::Delivery> replays_;  // not yet admitted, by number
    std::vector<BatchItem> batch_;
    std::map<Bytes, std::uint64_t> batch_last_seq_;  // per name in batch_
    TimePoint batch_first_at_{};
    TimePoint batch_last_at_{};
    bool batching_stopped_ = false;
    LastDeliveredMap last_delivered_;  // only for Serf handlers
    bool may_cancel_ = true;
    std::size_t deliveries_ = 0;
    std::size_t running_ = 0;
};

// Serf's coalescing periods (docs/protocol/serf.md section 7.4).
inline constexpr Duration serf_coalesce_period = std::chrono::seconds(3);
inline constexpr Duration serf_quiescent_period = std::chrono::seconds(1);

}  // namespace muster::hooks

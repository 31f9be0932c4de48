#include "agent/features/hooks/delivery_queue.h"

#include <algorithm>

#include "agent/features/hooks/split_guard.h"
#include "agent/features/hooks/start_joins.h"
#include "swim/base/assert.h"

namespace muster::hooks {

namespace {

// The limit on `last_delivered_`. It is larger than any cluster.
constexpr std::size_t max_tracked_members = 16384;

// Returns the subject by which deliveries are ordered. A prefix keeps members, user events and
// rings with the same name apart.
Bytes subject_of(history::Kind kind, BytesView name) {
    const char group = history::is_member_event(kind)     ? 'm'
                       : history::is_service_event(kind)  ? 's'
                       : history::is_lock_event(kind)     ? 'k'
                       : history::is_job_event(kind)      ? 'j'
                       : kind == history::Kind::UserEvent ? 'u'
                       : kind == history::Kind::Ring      ? 'r'
                       : kind == history::Kind::Conflict  ? 'c'
                       : kind == history::Kind::Gap       ? 'g'
                                                          : 'l';
    // Leader, quorum, reachability and start events share one subject, whichever member they name.
    // A start is included because it invalidates the earlier ones.
    return Bytes(1, group) + (group == 'l' ? Bytes() : Bytes(name));
}

bool is_member_subject(const Bytes& subject) {
    return subject.front() == 'm';
}

bool carries_member_list(history::Kind kind) {
    return kind == history::Kind::Start || kind == history::Kind::Gap;
}

// Sets the sequence numbers and subjects of a group from Group::merged.
void index_merged(DeliveryQueue::Group& group) {
    group.seqs.clear();
    group.subjects.clear();
    for (const auto& [name, items] : group.merged) {
        group.subjects.push_back(subject_of(group.kind, name));
        for (const BatchItem& item : items)
            group.seqs.push_back(item.seq);
    }
    std::ranges::sort(group.seqs);
}

}  // namespace

void DeliveryQueue::add(TimePoint now, const history::Delivery& delivery, Duration delay,
                        std::vector<std::uint64_t>& replaced) {
    if (groups_.contains(delivery.seq))
        return;
    const BatchItem item{delivery.seq, delivery.kind, delivery.subject, delivery.attempts,
                         delivery.details};
    const bool member = history::is_member_event(delivery.kind);
    const bool batches = spec_->batch > Duration::zero();
    const bool is_debounced_service =
        history::is_service_event(delivery.kind) && debounces_services(*spec_);
    const bool joins_batch =
        member ? batches || spec_->serf
               : is_debounced_service || (batches && delivery.kind == history::Kind::UserEvent);
    if (joins_batch && delivery.next_ns == 0 && !delivery.is_replay) {
        // SplitGuard may yet skip an inferred failure, so that must not replace a true event.
        if (is_debounced_service && !(needs_large_side(spec_->only) && is_failure(delivery)))
            drop_earlier_event(item, replaced);
        if (batch_.empty())
            batch_first_at_ = now;
        batch_last_at_ = now;
        batch_.push_back(item);
        if (member)
            batch_last_seq_[item.name] = item.seq;
        ++deliveries_;
        return;
    }
    Group group{.seqs = {delivery.seq},
                .kind = delivery.kind,
                .subjects = {subject_of(delivery.kind, delivery.subject)},
                .attempts = delivery.attempts,
                .added = now,
                .due = now + delay,
                .is_replay = delivery.is_replay};
    if (member && spec_->debounce > Duration::zero() && !debounce(item, group, replaced))
        return;
    // A resync runs after the queued member events. They are older than the lost ones, and would
    // overwrite the list with stale state.
    if (delivery.kind == history::Kind::Gap && !delivery.subject.empty() && !delivery.is_replay) {
        flush_batch(now, replaced);
        for (const auto& [subject, queue] : by_subject_)
            if (is_member_subject(subject))
                group.subjects.push_back(subject);
    }
    enqueue(std::move(group));
}

void DeliveryQueue::add_replay(const history::Delivery& delivery) {
    (void)drop(delivery.seq);
    replays_.emplace(delivery.seq, delivery);
}

// A replay has to wait while a group still has its number as id.
void DeliveryQueue::admit_replays(TimePoint now, std::vector<std::uint64_t>& replaced) {
    for (auto& [seq, delivery] : std::exchange(replays_, {}))
        if (groups_.contains(seq))
            replays_.emplace(seq, std::move(delivery));
        else
            add(now, delivery, {}, replaced);
}

// Delays `group`, which holds only `item`, and merges the member's waiting group into it. Returns
// false if `item` is a replay that a newer event supersedes.
bool DeliveryQueue::debounce(const BatchItem& item, Group& group,
                             std::vector<std::uint64_t>& replaced) {
    group.due = std::max(group.due, group.added + spec_->debounce);
    std::vector<BatchItem> items;
    if (const auto queue = by_subject_.find(group.subjects.front()); queue != by_subject_.end()) {
        const GroupId id = queue->second.back();
        const Group& previous = groups_.at(id);
        if (!previous.running && previous.seqs.back() > item.seq) {
            replaced.push_back(item.seq);
            return false;
        }
        // A group batched before a reload may cover other members, so it is not merged.
        if (!previous.running && previous.subjects.size() == 1) {
            if (previous.merged.empty())
                for (const std::uint64_t seq : previous.seqs)
                    items.push_back({seq, previous.kind, item.name});
            else
                items = previous.merged.begin()->second;
            finish(id);
        }
    }
    items.push_back(item);
    group.kind = keep_net_change(items, replaced);
    group.merged[item.name] = std::move(items);
    index_merged(group);
    return true;
}

// Drops the batched event about the same instance as `item`, if there is one.
void DeliveryQueue::drop_earlier_event(const BatchItem& item,
                                       std::vector<std::uint64_t>& replaced) {
    const auto earlier = std::ranges::find_if(batch_, [&](const BatchItem& each) {
        return each.name == item.name && each.details == item.details && each.seq < item.seq;
    });
    if (item.details.empty() || earlier == batch_.end())
        return;
    replaced.push_back(earlier->seq);
    batch_.erase(earlier);
    --deliveries_;
}

TimePoint DeliveryQueue::batch_deadline() const {
    if (batch_.empty())
        return never;
    if (batching_stopped_)
        return TimePoint::min();
    if (spec_->serf) {
        return std::min(batch_first_at_ + serf_coalesce_period,
                        batch_last_at_ + serf_quiescent_period);
    }
    if (debounces_services(*spec_))
        return std::min(batch_last_at_, batch_first_at_ + max_service_burst) + spec_->debounce;
    return batch_first_at_ + spec_->batch;
}

void DeliveryQueue::close_batch(TimePoint now, std::vector<std::uint64_t>& skipped) {
    if (now >= batch_deadline())
        flush_batch(now, skipped);
}

void DeliveryQueue::flush_batch(TimePoint now, std::vector<std::uint64_t>& skipped) {
    batch_last_seq_.clear();
    const std::vector<BatchItem> batched = std::exchange(batch_, {});
    deliveries_ -= batched.size();
    // A hook that does not receive reaps never removes entries, so the map needs a limit. Clearing
    // it can only cause a repeated event.
    if (last_delivered_.size() > max_tracked_members || !may_cancel_)
        last_delivered_.clear();
    const std::vector<BatchedCall> calls =
        spec_->serf ? coalesce_like_serf(batched, last_delivered_, skipped)
                    : batch_in_order(batched);
    for (const BatchedCall& call : calls) {
        Group group{
            .kind = call.kind, .attempts = call.attempts, .added = batch_first_at_, .due = now};
        for (const BatchItem& item : call.items) {
            group.seqs.push_back(item.seq);
            group.subjects.push_back(subject_of(item.kind, item.name));
            if (spec_->serf)
                group.merged[item.name].push_back(item);
        }
        std::ranges::sort(group.subjects);
        group.subjects.erase(std::ranges::unique(group.subjects).begin(), group.subjects.end());
        enqueue(std::move(group));
    }
}

bool DeliveryQueue::has_event_before(const Bytes& member, std::uint64_t seq) const {
    // A start that has yet to run will get only the members that are live then.
    const auto is_earlier_start = [&](GroupId id) {
        return id < seq && groups_.at(id).kind == history::Kind::Start && groups_.at(id).running;
    };
    if (const auto starts = by_subject_.find(subject_of(history::Kind::Start, {}));
        starts != by_subject_.end() && gets_start_as_joins(*spec_) &&
        std::ranges::any_of(starts->second, is_earlier_start)) {
        return true;
    }
    const auto queue = by_subject_.find(subject_of(history::Kind::MemberJoin, member));
    if (queue != by_subject_.end()) {
        for (const GroupId id : queue->second) {
            const auto& merged = groups_.at(id).merged;
            if (const auto items = merged.find(member); items != merged.end())
                return items->second.back().seq < seq;
        }
    }
    const auto batched = batch_last_seq_.find(member);
    return batched != batch_last_seq_.end() && batched->second < seq;
}

bool DeliveryQueue::has_service_event(const Bytes& member) const {
    return by_subject_.contains(subject_of(history::Kind::ServiceDown, member)) ||
           std::ranges::any_of(batch_, [&](const BatchItem& item) {
               return history::is_service_event(item.kind) && item.name == member;
           });
}

bool DeliveryQueue::delays_leader_change() const {
    using history::Kind;
    const auto queue = by_subject_.find(subject_of(Kind::LeaderAcquired, {}));
    if (queue == by_subject_.end() || groups_.at(queue->second.front()).attempts == 0)
        return false;
    return std::any_of(queue->second.begin() + 1, queue->second.end(), [this](GroupId id) {
        const Kind kind = groups_.at(id).kind;
        return kind == Kind::LeaderAcquired || kind == Kind::LeaderLost ||
               kind == Kind::UnfencedLeader;
    });
}

bool DeliveryQueue::has_kind(const Bytes& subject, history::Kind kind) const {
    const auto queue = by_subject_.find(subject);
    return queue != by_subject_.end() && std::ranges::any_of(queue->second, [&](GroupId id) {
               return groups_.at(id).kind == kind;
           });
}

std::optional<DeliveryQueue::GroupId> DeliveryQueue::next_for_demotion() const {
    using history::Kind;
    const Bytes subject = subject_of(Kind::LeaderLost, {});
    if (!has_kind(subject, Kind::LeaderLost) && !has_kind(subject, Kind::UnfencedLeader))
        return std::nullopt;
    const GroupId first = by_subject_.at(subject).front();
    return startable_.contains({TimePoint::min(), first}) ? std::optional(first) : std::nullopt;
}

bool DeliveryQueue::serves_stop(GroupId id, BytesView self) const {
    using history::Kind;
    const auto precedes = [&](Kind kind) {
        const Bytes subject = subject_of(kind, self);
        return std::ranges::contains(groups_.at(id).subjects, subject) && has_kind(subject, kind);
    };
    return precedes(Kind::LeaderLost) || precedes(Kind::UnfencedLeader) ||
           precedes(Kind::MemberLeave) || precedes(Kind::ServiceDown);
}

DeliveryQueue::GroupId DeliveryQueue::split_off(GroupId id, const std::vector<Bytes>& members) {
    unschedule(id);
    Group rest = std::move(groups_.extract(id).mapped());
    // Release the subjects of members whose deliveries were dropped.
    std::vector<Bytes> unused = std::move(rest.subjects);
    std::erase_if(unused,
                  [&](const Bytes& subject) { return rest.merged.contains(subject.substr(1)); });
    release(id, unused);
    Group moved{.kind = rest.kind, .attempts = rest.attempts, .added = rest.added, .due = rest.due};
    for (const Bytes& member : members)
        moved.merged.insert(rest.merged.extract(member));
    const auto put_back = [this](Group group) {
        index_merged(group);
        const GroupId new_id = group.seqs.front();
        for (const Bytes& subject : group.subjects)
            by_subject_.at(subject).front() = new_id;
        groups_.emplace(new_id, std::move(group));
        startable_.emplace(TimePoint::min(), new_id);
        return new_id;
    };
    put_back(std::move(moved));
    return put_back(std::move(rest));
}

void DeliveryQueue::enqueue(Group group) {
    const GroupId id = group.seqs.front();
    deliveries_ += group.seqs.size();
    for (const Bytes& subject : group.subjects) {
        std::vector<GroupId>& queue = by_subject_[subject];
        auto position = queue.end();
        // A replayed delivery goes after the running group but before newer ones.
        if (group.is_replay) {
            position = std::ranges::find_if(queue, [&](GroupId other) {
                return !groups_.at(other).running && groups_.at(other).seqs.back() > id;
            });
        }
        if (position == queue.begin() && position != queue.end())
            unschedule(*position);
        queue.insert(position, id);
    }
    const Group& inserted = groups_.insert_or_assign(id, std::move(group)).first->second;
    if (is_first(inserted, id))
        startable_.emplace(inserted.due, id);
}

void DeliveryQueue::unschedule(GroupId id) {
    startable_.erase({TimePoint::min(), id});
    startable_.erase({groups_.at(id).due, id});
}

void DeliveryQueue::set_spec(const Spec& spec) {
    spec_ = std::make_shared<Spec>(spec);
    for (auto& [id, group] : groups_)
        if (!group.running && group.attempts == 0)
            advance(id, group, group.added + spec.debounce);
}

void DeliveryQueue::advance_retries() {
    for (auto& [id, group] : groups_) {
        if (group.running || group.attempts == 0)
            continue;
        group.retry_at = std::max(group.retry_at, group.due);
        advance(id, group, group.added);
    }
}

void DeliveryQueue::advance(GroupId id, Group& group, TimePoint due) {
    const bool may_start = startable_.erase({group.due, id}) > 0;
    group.due = std::min(group.due, due);
    if (may_start)
        startable_.emplace(group.due, id);
}

bool DeliveryQueue::is_first(const Group& group, GroupId id) const {
    return std::ranges::all_of(group.subjects, [&](const Bytes& subject) {
        return by_subject_.at(subject).front() == id;
    });
}

// Re-keying with TimePoint::min() sorts due groups first, by sequence number.
void DeliveryQueue::promote_due(TimePoint now) {
    for (auto it = startable_.lower_bound({TimePoint::min() + Duration(1), 0});
         it != startable_.end() && it->first <= now;) {
        startable_.emplace(TimePoint::min(), it->second);
        it = startable_.erase(it);
    }
}

std::optional<DeliveryQueue::GroupId> DeliveryQueue::next(GroupId after) const {
    const auto found = startable_.lower_bound({TimePoint::min(), after + 1});
    if (found != startable_.end() && found->first == TimePoint::min())
        return found->second;
    if (!startable_.empty() && startable_.begin()->first == TimePoint::min())
        return startable_.begin()->second;
    return std::nullopt;
}

void DeliveryQueue::mark_running(GroupId id) {
    Group& group = groups_.at(id);
    MUSTER_ASSERT(!group.running);
    startable_.erase({TimePoint::min(), id});
    group.running = true;
    if (carries_member_list(group.kind))
        last_delivered_.clear();
    ++running_;
}

void DeliveryQueue::postpone(GroupId id, TimePoint due, unsigned attempts) {
    Group& group = groups_.at(id);
    MUSTER_ASSERT(group.running);
    group.running = false;
    --running_;
    group.due = due;
    group.attempts = attempts;
    startable_.emplace(due, id);
}

void DeliveryQueue::finish(GroupId id) {
    const auto found = groups_.find(id);
    Group& group = found->second;
    if (group.running)
        --running_;
    // The list may have shown a state between two events that would otherwise cancel out.
    if (carries_member_list(group.kind))
        last_delivered_.clear();
    startable_.erase({TimePoint::min(), id});
    startable_.erase({group.due, id});
    deliveries_ -= group.seqs.size();
    const std::vector<Bytes> subjects = std::move(group.subjects);
    groups_.erase(found);
    release(id, subjects);
}

// Removes a group from the queues of `subjects`, and schedules the groups behind it.
void DeliveryQueue::release(GroupId id, const std::vector<Bytes>& subjects) {
    for (const Bytes& subject : subjects) {
        const auto queue = by_subject_.find(subject);
        std::erase(queue->second, id);
        if (queue->second.empty())
            by_subject_.erase(queue);
    }
    schedule_fronts(subjects);
}

void DeliveryQueue::schedule_fronts(const std::vector<Bytes>& subjects) {
    for (const Bytes& subject : subjects) {
        const auto queue = by_subject_.find(subject);
        if (queue == by_subject_.end())
            continue;
        const GroupId id = queue->second.front();
        const Group& group = groups_.at(id);
        if (!group.running && is_first(group, id) && !startable_.contains({TimePoint::min(), id}))
            startable_.emplace(group.due, id);
    }
}

bool DeliveryQueue::drop(std::uint64_t seq) {
    if (replays_.erase(seq) > 0)
        return true;
    const auto batched = std::ranges::find(batch_, seq, &BatchItem::seq);
    if (batched != batch_.end()) {
        batch_last_seq_.erase(batched->name);
        batch_.erase(batched);
        --deliveries_;
        return true;
    }
    for (auto& [id, group] : groups_) {
        const auto found = std::ranges::find(group.seqs, seq);
        if (found == group.seqs.end())
            continue;
        if (group.seqs.size() == 1 && !group.running) {
            finish(id);
        } else {
            // The group keeps the dropped delivery's subject, which only makes the ordering
            // stricter than needed for a while. A running group stays until it exits, even if it is
            // now empty.
            group.seqs.erase(found);
            --deliveries_;
            for (auto& [name, items] : group.merged)
                std::erase_if(items, [&](const BatchItem& item) { return item.seq == seq; });
            std::erase_if(group.merged, [](const auto& each) { return each.second.empty(); });
        }
        return true;
    }
    return false;
}

TimePoint DeliveryQueue::next_deadline() const {
    const auto later = startable_.lower_bound({TimePoint::min() + Duration(1), 0});
    return later == startable_.end() ? batch_deadline() : std::min(batch_deadline(), later->first);
}

std::optional<std::uint64_t> DeliveryQueue::first_seq() const {
    std::optional<std::uint64_t> first;
    if (!batch_.empty())
        first = batch_.front().seq;
    if (!groups_.empty() && (!first || groups_.begin()->first < *first))
        first = groups_.begin()->first;
    return first;
}

std::optional<TimePoint> DeliveryQueue::oldest() const {
    std::optional<TimePoint> oldest;
    if (!batch_.empty())
        oldest = batch_first_at_;
    if (!groups_.empty() && (!oldest || groups_.begin()->second.added < *oldest))
        oldest = groups_.begin()->second.added;
    return oldest;
}

}  // namespace muster::hooks

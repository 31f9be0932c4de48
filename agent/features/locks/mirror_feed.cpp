// Schedules M3 and M4 are in docs/internals/locks.md.
#include "agent/features/locks/mirror_feed.h"

#include <algorithm>
#include <utility>

#include "agent/core/election/timing.h"
#include "agent/features/locks/mirror.h"
#include "agent/features/locks/mirror_fetch.h"
#include "swim/base/assert.h"

namespace muster::locks {

namespace {

// A probe finds a restarted voter well before it may vote again.
constexpr Duration probe_interval = std::chrono::milliseconds(250);
constexpr Duration follower_timeout = std::chrono::milliseconds(800);
// An epoch that fails delays grants and costs two writes, so epochs begin at most this often.
// The interval doubles while no snapshot arrives, as on a path that drops large datagrams.
constexpr Duration min_epoch_interval = std::chrono::seconds(5);
constexpr unsigned max_epoch_doublings = 6;
constexpr std::size_t max_log_size = 2 * max_entries;
// The time that a waiter has to reach the next leader. It is short, because the waiter may have
// died with this one. A waiter that comes later still shows its place.
constexpr std::uint32_t mirrored_waiter_ms = 1000;

}  // namespace

MirrorFeed::MirrorFeed(const election::Record& record, Table& table, const GracePeriods& grace,
                       Replicated& replicated, std::vector<Outgoing>& out)
    : drift_ppm_(record.drift_ppm),
      table_(table),
      grace_(grace),
      replicated_(replicated),
      out_(out),
      epoch_{record.cluster, record.key.term} {}

bool MirrorFeed::is_safe(ChangeNumber change) const {
    return !mark_ || change <= mirrored_;
}

void MirrorFeed::on_ack(TimePoint now, const MirrorAck& ack) {
    const auto follower = std::ranges::find_if(
        followers_, [&ack](const Follower& each) { return each.voter.id == ack.voter; });
    if (follower == followers_.end())
        return;
    follower->responsive_until = now + follower_timeout;
    Progress& progress = follower->progress;
    if (std::exchange(follower->nonce, ack.nonce) != ack.nonce)
        progress = {};
    const ChangeNumber number = ack.epoch == epoch_ ? ack.number : 0;
    if (!mark_ || number > table_.last_change())
        return;
    if (number > progress.acknowledged) {
        progress.acknowledged = number;
        progress.sent = std::max(progress.sent, number);
        progress.retry_at = now + mirror_retry_interval;
    } else if (ack.snapshot == progress.snapshot.number() && ack.index > progress.next_page) {
        progress.next_page = ack.index;
        progress.retry_at = now;
    } else if (number != table_.last_change()) {
        return;
    }
    follower->advancing_until = now + follower_timeout;

    std::vector<ChangeNumber> numbers{table_.last_change()};
    for (const Follower& each : followers_)
        numbers.push_back(each.progress.acknowledged);
    std::ranges::sort(numbers, std::greater());
    mirrored_ = std::max(mirrored_, numbers[numbers.size() / 2]);
    if (numbers[numbers.size() / 2] != 0) {
        failed_epochs_ = 0;
        begin_at_ = std::min(begin_at_, now + min_epoch_interval);
    }
}

void MirrorFeed::tick(TimePoint now, const election::Record& record) {
    if (self_ != election::no_voter)
        update_epoch(now, record);
    update_log(now);
    if (now >= probe_at_) {
        probe_at_ = now + probe_interval;
        const TableRequest probe{epoch_.cluster, probe_term};
        for (const Follower& follower : followers_)
            out_.push_back({{follower.voter.name}, epoch_.term, probe});
    }
    for (Follower& follower : followers_)
        if (!mark_ || now >= follower.responsive_until)
            follower.progress = {};
        else if (follower.progress.acknowledged < log_base_)
            send_snapshot(now, follower);
        else
            send_changes(now, follower);
}

TimePoint MirrorFeed::next_deadline() const {
    TimePoint next = probe_at_;
    for (const Follower& follower : followers_)
        next = std::min(next, follower.progress.retry_at);
    return next;
}

void MirrorFeed::describe(TimePoint now, Stats& stats) const {
    for (const Follower& follower : followers_)
        if (follower.progress.acknowledged != 0 && now < follower.advancing_until)
            ++stats.mirrors;
    stats.mirrored = wants_mark() && replicated_.committed().mark == mark_ &&
                     stats.mirrors >= mirrors_needed(followers_.size() + 1);
}

// ---- Epochs ----

void MirrorFeed::update_epoch(TimePoint now, const election::Record& record) {
    const bool needed = record.voters.size() > 1 && replicated_.wanted().covers != Covers{};
    const std::uint64_t voters = hash_of_voters(record);
    const bool failed =
        mark_ && (voters != voters_ || !has_majority(now, &Follower::advancing_until));
    if (replicated_.wanted().mark && (!needed || failed))
        (void)want_mark(record, std::nullopt);
    if (!needed)
        probe_at_ = never;
    else if (probe_at_ == never)
        probe_at_ = now;

    // The next leader may start from any version of the record (M3).
    for (const Extension* version : replicated_.versions())
        if (mark_ && version->mark == mark_)
            return;
    mark_.reset();
    if (std::exchange(voters_, voters) != voters) {
        begin_at_ = now;
        followers_.clear();
        for (const election::Voter& voter : record.voters)
            if (voter.id != self_)
                followers_.push_back({voter});
    }
    if (needed && now >= begin_at_ && has_majority(now, &Follower::responsive_until))
        begin_epoch(now, record);
}

void MirrorFeed::begin_epoch(TimePoint now, const election::Record& record) {
    begin_at_ = now + min_epoch_interval * (1U << std::min(failed_epochs_++, max_epoch_doublings));
    ++epoch_.index;  // the mirrors of the last epoch lack the grants since its end (M4)
    const Mark mark{epoch_.term, epoch_.index, voters_};
    if (!want_mark(record, mark))
        return;
    mark_ = mark;
    table_.touch_all();
    mirrored_ = table_.last_change();
    for (Follower& follower : followers_) {
        follower.advancing_until = now + follower_timeout;
        follower.progress = {};
    }
}

bool MirrorFeed::want_mark(const election::Record& record, std::optional<Mark> mark) {
    Extension next = replicated_.wanted();
    next.mark = mark;
    return replicated_.want(std::move(next), record, election::max_record_size);
}

bool MirrorFeed::has_majority(TimePoint now, TimePoint Follower::* until) const {
    std::size_t count = 1;
    for (const Follower& follower : followers_)
        count += now < follower.*until ? 1U : 0U;
    return 2 * count > followers_.size() + 1;
}

// ---- Sending ----

// Appends the table's changes, and drops those that no follower needs.
void MirrorFeed::update_log(TimePoint now) {
    const std::vector<Table::Change> changes = table_.take_changes();
    if (log_base_ + log_.size() + changes.size() != table_.last_change()) {  // see touch_all()
        log_.clear();
        log_base_ = table_.last_change() - changes.size();
    }
    for (const Table::Change& change : changes) {
        log_.push_back(entry_for(now, change.name, change.client));
        if (change.removed)
            log_.back().left_ms = 0;
    }
    ChangeNumber oldest = table_.last_change();
    for (const Follower& follower : followers_) {
        const Progress& progress = follower.progress;
        if (const ChangeNumber has = std::max(progress.acknowledged, progress.snapshot.number()))
            oldest = std::min(oldest, has);
    }
    for (; log_base_ < oldest || log_.size() > max_log_size; ++log_base_)
        log_.pop_front();
}

void MirrorFeed::send_snapshot(TimePoint now, Follower& follower) {
    Progress& progress = follower.progress;
    if (progress.snapshot.number() < log_base_) {
        FinalTable table{grace_.left(now), {}};
        for (const auto& [name, lock] : table_.all()) {
            for (const std::vector<Client>* clients : {&lock.holders, &lock.waiters})
                for (const Client& client : *clients)
                    table.entries.push_back(entry_for(now, name, client));
        }
        progress.snapshot = TableSnapshot(epoch_, table_.last_change(), follower.nonce, table);
        progress.next_page = 0;
    } else if (now < progress.retry_at) {
        return;
    }
    progress.retry_at = now + mirror_retry_interval;
    for (MirrorPage& page : progress.snapshot.window(progress.next_page))
        out_.push_back({{follower.voter.name}, 0, std::move(page)});
}

void MirrorFeed::send_changes(TimePoint now, Follower& follower) {
    Progress& progress = follower.progress;
    progress.snapshot = {};
    if (now >= progress.retry_at)
        progress.sent = progress.acknowledged;
    const ChangeNumber last =
        std::min(table_.last_change(), progress.acknowledged + max_unacknowledged);
    if (progress.sent == progress.acknowledged)
        progress.retry_at = progress.sent < last ? now + mirror_retry_interval : never;
    while (progress.sent < last) {
        MirrorUpdate update{epoch_, progress.sent};
        for (PageBudget budget; progress.sent < last; ++progress.sent) {
            const TableEntry& entry = log_[progress.sent - log_base_];
            if (!budget.take(entry.name, entry.member))
                break;
            update.entries.push_back(entry);
        }
        out_.push_back({{follower.voter.name}, 0, std::move(update)});
    }
}

// Renewals are not mirrored, so the next leader must give each holder a whole lease.
TableEntry MirrorFeed::entry_for(TimePoint now, const Bytes& name, const Client& client) const {
    const std::uint32_t lease_ms = election::promise_ms(client.ttl_ms, drift_ppm_);
    return client.to_table_entry(now, name, client.token != 0 ? lease_ms : mirrored_waiter_ms);
}

void MirrorFeed::check() const {
    const ChangeNumber last = table_.last_change();
    MUSTER_ASSERT(mirrored_ <= last && log_base_ + log_.size() <= last);
    for (const Follower& follower : followers_) {
        const Progress& progress = follower.progress;
        MUSTER_ASSERT(progress.acknowledged <= progress.sent && progress.sent <= last);
    }
    MUSTER_ASSERT(!mark_ || *mark_ == (Mark{epoch_.term, epoch_.index, voters_}));
    // An epoch runs for as long as the next leader may inherit its mark (M3).
    for (const Extension* version : replicated_.versions())
        if (version->mark && version->mark->term == epoch_.term)
            MUSTER_ASSERT(version->mark == mark_);
}

}  // namespace muster::locks

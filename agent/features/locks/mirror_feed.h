// MirrorFeed keeps the other voters' mirrors of the leader's table current, and maintains the mark
// in the record (docs/internals/locks.md, rules 15, 17 and 18).
//
// An epoch begins when locks are in use and a majority answers the probes. Its voters never change.
// It ends when no version of the record has its mark. Pure.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <vector>

#include "agent/features/locks/replicated.h"
#include "agent/features/locks/snapshot.h"
#include "agent/features/locks/table.h"

namespace muster::locks {

class MirrorFeed {
public:
    // All arguments but `record` must outlive the feed. Messages are appended to `out`.
    MirrorFeed(const election::Record& record, Table& table, const GracePeriods& grace,
               Replicated& replicated, std::vector<Outgoing>& out);

    // Allows epochs to begin. Their snapshots overwrite the mirrors of the previous leader.
    void start(election::VoterId self) { self_ = self; }
    void on_ack(TimePoint now, const MirrorAck& ack);
    // Begins and ends epochs, and sends what is due. Call after the table has changed.
    void tick(TimePoint now, const election::Record& record);
    TimePoint next_deadline() const;

    // Returns true if no later leader can adopt a mirror that lacks this change.
    bool is_safe(ChangeNumber change) const;
    // Returns true if the next proposal has the mark of a running epoch.
    bool wants_mark() const { return mark_ && replicated_.wanted().mark == mark_; }
    void describe(TimePoint now, Stats& stats) const;
    void check() const;  // see Server::check()

private:
    // How far one run of a voter has got in one epoch.
    struct Progress {
        ChangeNumber acknowledged = 0;
        ChangeNumber sent = 0;
        TableSnapshot snapshot;  // until it is acknowledged
        std::uint32_t next_page = 0;
        TimePoint retry_at = never;
    };
    struct Follower {
        election::Voter voter;
        std::uint64_t nonce = 0;
        TimePoint responsive_until = TimePoint::min();
        TimePoint advancing_until = TimePoint::min();  // it is current, or is catching up
        Progress progress = {};
    };

    void update_epoch(TimePoint now, const election::Record& record);
    void begin_epoch(TimePoint now, const election::Record& record);
    bool want_mark(const election::Record& record, std::optional<Mark> mark);
    bool has_majority(TimePoint now, TimePoint Follower::* until) const;
    void update_log(TimePoint now);
    void send_snapshot(TimePoint now, Follower& follower);
    void send_changes(TimePoint now, Follower& follower);
    TableEntry entry_for(TimePoint now, const Bytes& name, const Client& client) const;

    const std::uint32_t drift_ppm_;
    Table& table_;
    const GracePeriods& grace_;
    Replicated& replicated_;
    std::vector<Outgoing>& out_;
    election::VoterId self_ = election::no_voter;
    Epoch epoch_;               // the latest
    std::optional<Mark> mark_;  // while it is running
    std::uint64_t voters_ = 0;  // the hash of followers_ and this voter
    std::vector<Follower> followers_;
    ChangeNumber mirrored_ = 0;   // by a majority, or in every snapshot of the epoch
    std::deque<TableEntry> log_;  // the changes after log_base_
    ChangeNumber log_base_ = 0;
    TimePoint probe_at_ = never;
    TimePoint begin_at_ = TimePoint::min();  // no epoch begins before this time
    unsigned failed_epochs_ = 0;             // begun since a majority last had a mirror
};

}  // namespace muster::locks

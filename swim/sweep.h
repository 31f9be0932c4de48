// Sweep finds out whether this node is cut off, by pinging the members directly
// (docs/internals/detection.md, "Sweeps"). Probes alone would take minutes, because Lifeguard reads
// the silence of the relays as a sign that this node is slow, and probes less often.
//
//     Sampling     pings a few random members in each of three rounds
//     Polling      pings all members for three rounds, and a few over TCP
//     Suspecting   the members that did not answer are silent; pings them until the verdict
//
// It ends in any phase once enough members have answered. Otherwise the silent
// members fail together. Neither the suspicions nor the verdicts leave this node. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "swim/awareness.h"
#include "swim/base/connectivity.h"
#include "swim/config.h"
#include "swim/membership.h"
#include "swim/pinger.h"
#include "swim/push_pull.h"

namespace muster::swim {

class Sweep {
public:
    Sweep(const Config& config, MemberTable& table, Membership& membership, Pinger& pinger,
          PushPull& push_pull, Awareness& awareness, Random& random);

    // Returns true if many members are suspected or have just failed. They are never relays, so a
    // probe's nacks do not show this.
    bool is_outage_apparent() const;
    // Starts a sweep, unless one is running or has just found no cut.
    void start(TimePoint now);
    // Ends the sweep without a verdict, because silence would now prove nothing.
    void abandon(TimePoint now, Output& out);

    // These return true if the ack or the stream belongs to this sweep.
    bool ack(TimePoint now, std::uint32_t sequence, Output& out);
    bool stream_ack(TimePoint now, StreamId id, Output& out);

    // Returns true once after a sweep has found that several members are down, and that this node
    // reaches at least half of the cluster without loss.
    bool take_outage() { return std::exchange(has_found_outage_, false); }

    void tick(TimePoint now, Output& out);
    TimePoint next_deadline() const { return next_batch_; }

    // Returns what the running sweep has found so far, or nullopt if none is running.
    std::optional<Connectivity> finding() const;
    std::uint64_t count() const { return count_; }

private:
    enum class Phase : std::uint8_t { Idle, Sampling, Polling, Suspecting };

    std::vector<Bytes> choose_targets(std::size_t count);
    Connectivity tally() const;
    bool is_settled() const;
    bool are_answers_clean() const;
    void end_round(TimePoint now, Output& out);
    void start_polling(TimePoint now, Output& out);
    void start_suspecting(TimePoint now, Output& out);
    void send_batch(TimePoint now, Output& out);
    void fail_silent_members(TimePoint now, Output& out);
    void stop();

    const Config& config_;
    MemberTable& table_;
    Membership& membership_;
    Pinger& pinger_;
    PushPull& push_pull_;
    Awareness& awareness_;
    Random& random_;

    Phase phase_ = Phase::Idle;
    TimePoint verdict_at_{};  // until the suspicion begins, the start of the sweep
    TimePoint next_start_{};
    TimePoint next_batch_ = never;
    // After the sampling, each other member is in one of these two sets.
    std::set<Bytes, std::less<>> answered_, silent_;
    std::set<Bytes, std::less<>> acked_;    // the members that have acked any ping
    std::set<Bytes, std::less<>> missed_;   // the members that missed a ping of the sampling
    std::vector<Bytes> waiting_;            // the members that this round has yet to ping
    std::map<std::uint32_t, Bytes> pings_;  // this round's unanswered pings, by sequence number
    std::size_t pings_sent_ = 0;            // in this phase
    std::size_t acks_ = 0;
    unsigned rounds_ = 0;  // completed in this phase
    std::vector<StreamId> streams_;
    bool has_caught_up_ = false;
    bool has_found_outage_ = false;
    std::uint64_t count_ = 0;
};

}  // namespace muster::swim

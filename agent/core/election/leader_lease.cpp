#include "agent/core/election/leader_lease.h"

#include <algorithm>
#include <functional>

#include "agent/core/election/timing.h"
#include "swim/base/assert.h"

namespace muster::election {

using std::chrono::milliseconds;

void LeaderLease::digest(Duration horizon, Digest& digest) const {
    digest.add(term_);
    digest.add(seq_);
    digest.add(committed);
    digest.add(std::uint64_t{acquired});
    if (!acquired && first_write_due != never)
        digest.add_deadline(first_write_due);
    digest.add_past_time(began_, 4 * horizon);
    digest.add_past_time(last_round_, horizon);
    digest.add_past_time(own_.sent, horizon);
    for (const Round& round : rounds_)
        if (round.seq != 0)
            digest.add_past_time(round.sent, horizon);
    for (const auto& [id, peer] : peers_) {
        digest.add(id);
        digest.add_past_time(peer.sent, horizon);
        digest.add(peer.acked_seq);
        digest.add(peer.key);
    }
}

std::uint64_t LeaderLease::begin_round(TimePoint now, const Record& record) {
    ++seq_;
    last_round_ = now;
    rounds_[seq_ % rounds_kept] = {seq_, now, record.requested_lease_ms()};
    return seq_;
}

void LeaderLease::promised_self() {
    own_ = rounds_[seq_ % rounds_kept];
}

void LeaderLease::on_sent(VoterId id, TimePoint now) {
    const auto known = peers_.find(id);
    if (known == peers_.end() && peers_.size() >= max_peers) {
        peers_.erase(std::ranges::min_element(peers_, [](const auto& a, const auto& b) {
            return a.second.last_sent_at < b.second.last_sent_at;
        }));
    }
    Peer& peer = known == peers_.end() ? peers_[id] : known->second;
    // A distant peer always has Appends in flight.
    if (peer.acked_seq < peer.sent_seq && now > peer.responded_at + 2 * peer.round_trip)
        peer.steady_since = never;
    peer.sent_seq = seq_;
    peer.last_sent_at = now;
}

bool LeaderLease::on_response(TimePoint now, VoterId id, const AppendResponse& response) {
    if (response.seq == 0)
        return false;  // rounds start at 1, so this would match an unused slot
    const auto known = peers_.find(id);
    const Round& round = rounds_[response.seq % rounds_kept];
    if (known == peers_.end() || round.seq != response.seq || response.seq > known->second.sent_seq)
        return false;
    Peer& peer = known->second;
    peer.responded_at = now;
    // Responses may overtake each other. A lower key is therefore believed only in the response to
    // an Append that was sent after the higher one had arrived.
    const bool went_back = response.key < peer.key && response.seq > peer.key_seq;
    if (went_back || (response.key > peer.key && response.seq >= peer.reverted_seq)) {
        peer.key = response.key;
        peer.key_seq = seq_;
    }
    if (went_back)
        peer.reverted_seq = response.seq;
    if (response.seq < peer.acked_seq)
        return went_back;
    peer.acked_seq = response.seq;
    peer.round_trip = now - round.sent;
    peer.ready = response.ready;
    peer.wants = response.wants;
    peer.departing = response.departing;
    peer.held_off = response.held_off.value_or(false);
    peer.supports_annex = response.supports_annex.value_or(false);
    peer.wall = response.wall;
    if (peer.steady_since == never)
        peer.steady_since = now;
    if (response.promised && round.sent >= peer.sent) {
        peer.sent = round.sent;
        peer.lease_ms = round.lease_ms;
    }
    return went_back;
}

TimePoint LeaderLease::end_for_set(const std::vector<Voter>& set, const Record& record,
                                   VoterId self) const {
    std::vector<TimePoint> ends;
    const auto end = [&record](TimePoint sent, std::uint32_t lease_ms) {
        const auto counted = milliseconds(std::min(lease_ms, record.counted_lease_ms()));
        return sent == TimePoint::min() ? sent : sent + counted;
    };
    for (const Voter& voter : set) {
        const Peer* known = peer(voter.id);
        if (voter.id == self)
            ends.push_back(end(own_.sent, own_.lease_ms));
        else
            ends.push_back(known == nullptr ? TimePoint::min() : end(known->sent, known->lease_ms));
    }
    const auto quorum_end = ends.begin() + static_cast<std::ptrdiff_t>(set.size() / 2);
    std::ranges::nth_element(ends, quorum_end, std::greater<>());
    return *quorum_end;
}

TimePoint LeaderLease::lease_end(const Record& record, VoterId self) const {
    const TimePoint end = end_for_set(record.voters, record, self);
    return record.in_flight() ? std::min(end, end_for_set(record.previous_voters(), record, self))
                              : end;
}

bool LeaderLease::accepted(const Record& record, VoterId self, Key durable) const {
    return record.key.term == term_ && durable == record.key && majority(record, [&](VoterId id) {
               const Peer* known = peer(id);
               return id == self || (known != nullptr && known->key == record.key);
           });
}

const LeaderLease::Peer* LeaderLease::peer(VoterId id) const {
    const auto found = peers_.find(id);
    return found == peers_.end() ? nullptr : &found->second;
}

bool LeaderLease::responded_within(VoterId id, TimePoint now, Duration within) const {
    const Peer* known = peer(id);
    return known != nullptr && known->responded_at != TimePoint::min() &&
           now - known->responded_at <= within;
}

// A peer whose disk went back to before its first record ignores an Append without one.
bool LeaderLease::needs_record(VoterId id, TimePoint now, const Record& record) const {
    const Peer* known = peer(id);
    return known == nullptr || known->key != record.key ||
           (known->acked_seq < known->sent_seq &&
            !responded_within(id, now, milliseconds(record.counted_lease_ms())));
}

std::vector<VoterId> LeaderLease::answering(const Record& record, VoterId self,
                                            TimePoint now) const {
    std::vector<VoterId> ids;
    for (const Voter& voter : record.voters) {
        if (voter.id == self ||
            responded_within(voter.id, now, 2 * renewal_interval(record.counted_lease_ms()))) {
            ids.push_back(voter.id);
        }
    }
    return ids;
}

void LeaderLease::check(const Record& record, VoterId self) const {
    // A leader rewrites the record in its own term, and acts only once that is committed (rule 6).
    MUSTER_ASSERT(record.key.term == term_ && committed <= record.key);
    MUSTER_ASSERT(committed.term == term_ || (committed == Key{} && !acquired));
    // One change is in flight at a time (F3).
    MUSTER_ASSERT(!acquired || record.key.index <= committed.index + 1);
    MUSTER_ASSERT(peers_.size() <= max_peers && own_.sent <= last_round_);
    for (const auto& [id, known] : peers_) {
        MUSTER_ASSERT(known.acked_seq <= known.sent_seq && known.sent_seq <= seq_);
        // A promise counts from when its Append was sent (F10).
        MUSTER_ASSERT(known.sent <= known.last_sent_at);
    }
    // A majority of both voter sets is bound for as long as the lease lasts.
    const TimePoint end = lease_end(record, self);
    const auto is_bound = [&](VoterId id) {
        if (id == self)
            return own_.sent + milliseconds(own_.lease_ms) >= end;
        const Peer* known = peer(id);
        return known != nullptr && known->sent + milliseconds(known->lease_ms) >= end;
    };
    MUSTER_ASSERT(end == TimePoint::min() || majority(record, is_bound));
}

}  // namespace muster::election

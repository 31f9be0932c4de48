// Relay passes the requests of this agent's clients to the leader, and repeats them until they are
// answered or time out. A restart of the agent costs its clients no lease.
//
// A lost release leaves a lock unused for a TTL, and its client may have exited. The relay
// therefore repeats its recent releases until they are answered, and again for each new leader
// (docs/internals/locks.md, rule 23).
//
// INVARIANT: every request gets exactly one reply. Pure.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <vector>

#include "agent/features/locks/messages.h"
#include "agent/features/locks/request.h"
#include "swim/base/random.h"
#include "swim/base/request.h"
#include "swim/base/time.h"

namespace muster::locks {

class Relay {
public:
    // Messages are appended to `out` and replies to `replies`. Both must outlive the relay. A
    // request that times out has Reason::NoLeader and no error text, which the owner knows better.
    Relay(Random random, std::vector<Outgoing>& out, std::vector<Reply>& replies)
        : random_(random), out_(out), replies_(replies) {}

    void submit(TimePoint now, RequestId id, const Request& request);
    void on_response(TimePoint now, std::uint64_t seq, const Response& response);
    void on_not_leader(TimePoint now, std::uint64_t seq);
    void on_turn(TimePoint now, std::uint64_t seq, const Turn& turn);

    // Sets the leader that serves locks, and sends it all pending requests if it has changed. An
    // empty name means that none is known.
    void set_leader(TimePoint now, const Bytes& name, election::Term term);
    // Reports the newest term that is known. It starts a search if the leader's term is older.
    void on_term(TimePoint now, election::Term term);

    // Sets the size of the cluster. In a larger one, each member asks less often who leads.
    void set_members(std::size_t members) { members_ = members; }

    void set_round_trip(Duration round_trip) { round_trip_ = round_trip; }

    // Repeats and times out requests. Returns true if the owner should ask the voters who leads.
    bool tick(TimePoint now);
    TimePoint next_deadline() const;
    bool idle() const { return pending_.empty() && releases_.empty(); }

private:
    struct Pending {
        RequestId id = 0;
        Body body;
        TimePoint deadline = never;
        TimePoint resend_at = never;
        bool answered = false;              // since it was last sent
        std::optional<Response> last = {};  // an answer that is withheld from the client
        std::vector<Entry> entries = {};    // the pages of a listing so far
        std::vector<JobEntry> jobs = {};
        bool prompted = false;   // by a Turn
        bool is_repeat = false;  // of a release; no client waits for it
    };
    struct RecentRelease {
        Release release;
        TimePoint until;
        std::uint64_t seq = 0;  // of its last repeat, which may be pending
    };
    using Requests = std::map<std::uint64_t, Pending>;  // by sequence number

    std::uint64_t start(TimePoint now, Pending pending);
    void send(TimePoint now, std::uint64_t seq, Pending& pending);
    void cancel(TimePoint now, RequestId id);
    void remember(TimePoint now, const Release& release);
    void repeat(TimePoint now, RecentRelease& recent);
    void repeat_if_release(TimePoint now, const Body& unanswered);
    void repeat_releases(TimePoint now);
    Duration timeout_of(const Body& body) const;
    bool advance(TimePoint now, Pending& pending, const Response& response) const;
    bool withhold(TimePoint now, Pending& pending, const Response& response);
    void finish(Pending& pending, const Response& response);
    void time_out(Pending& pending);
    void search(TimePoint now);
    Duration lookup_interval(TimePoint now);

    Random random_;
    std::vector<Outgoing>& out_;
    std::vector<Reply>& replies_;
    Requests pending_;
    std::deque<RecentRelease> releases_;  // oldest first
    TimePoint next_due_ = never;          // no request is due before this time
    std::size_t members_ = 0;
    Duration round_trip_{};
    Bytes leader_;
    election::Term term_ = 0;
    election::Term newest_term_ = 0;
    // While the leader is unknown or does not answer: since when, and when to ask the voters next.
    TimePoint searching_since_ = never;
    TimePoint lookup_at_ = never;
};

}  // namespace muster::locks

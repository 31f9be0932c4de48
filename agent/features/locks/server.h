// Server is the leader's side of the lock protocol for one term. The numbered rules and the
// schedules L1 to L12 are in docs/internals/locks.md.
//
// This class decides, and delegates its state:
//
//     Table         the holders and waiters
//     Replicated    the covers, kept holds and jobs in the voters' record
//     GracePeriods  the buckets in which an earlier leader's leases may still be valid
//     MirrorFeed    the other voters' copies of the table
//
// A request is answered at once from the current state. If the response depends on a commit or on
// another client, it is Waiting, and a Turn later prompts the relay to repeat the request. If it
// depends on a change that is not mirrored yet, the request is set aside (see take_ready()).
//
// Pure. `now` must never decrease, and the caller must read it after receiving the input (L9).
#pragma once

#include <bitset>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "agent/core/election/record.h"
#include "agent/features/locks/grace_periods.h"
#include "agent/features/locks/jobs.h"
#include "agent/features/locks/messages.h"
#include "agent/features/locks/mirror_feed.h"
#include "agent/features/locks/replicated.h"
#include "agent/features/locks/table.h"
#include "agent/features/locks/table_transfer.h"

namespace muster::locks {

class Server {
public:
    // What a request may read. Valid for one call of serve().
    struct Context {
        TimePoint now;
        const election::Record& record;  // the latest, committed or not
        const VoterClocks& clocks;
        const Peer& from;
        std::uint64_t seq;
        bool drained = false;   // gossip shows the member `from` as drained
        Duration round_trip{};  // to the sender
    };

    // Call when the lease has been acquired. Messages are appended to `out`, and the counters in
    // `counters` are increased. Both must outlive the server.
    // REQUIRES: the extension of `record` is committed, and its term is the leader's.
    Server(TimePoint now, const election::Record& record, std::vector<Outgoing>& out,
           Stats& counters);

    Server(const Server&) = delete;
    Server& operator=(const Server&) = delete;

    election::Term term() const { return term_; }
    election::ClusterId cluster() const { return cluster_; }

    // Answers a request. REQUIRES: the lease is valid at `context.now` (L10), and the request is
    // valid.
    void serve(const Context& context, const Body& request);
    // Expires entries, ends grace periods, lowers covers and updates the mirrors.
    void tick(TimePoint now, const election::Record& record);
    TimePoint next_deadline() const;

    // ---- Mirrors ----

    struct Deferred {
        Peer from;
        std::uint64_t seq = 0;
        Body request;
        ChangeNumber change = 0;  // that it waits for
    };

    // See MirrorFeed. Call tick() after these two.
    void start_mirroring(election::VoterId self) { feed_.start(self); }
    void on_ack(TimePoint now, const MirrorAck& ack) { feed_.on_ack(now, ack); }
    // Returns the requests that were set aside and can now be answered. Pass them to serve() again.
    std::vector<Deferred> take_ready();

    // ---- The record ----

    bool has_proposal() const;
    // See Replicated.
    void set_annex_supported(bool supported) { replicated_.set_annex_supported(supported); }
    Result<void> want_annex(const election::Record& record) {
        return replicated_.want_annex(record);
    }
    AnnexMode annex_mode() const { return replicated_.wanted().annex; }
    bool has_changes() const { return replicated_.has_changes(); }
    // See Replicated::propose().
    std::optional<election::Record> propose(const election::Record& record);
    // Reports the key of the newest committed record.
    void on_committed(TimePoint now, election::Key key);

    // ---- Changes of leader ----

    // Returns false if no leases are known to exist. The server then sets no timer, and there is no
    // table to pass on or to wait for.
    bool in_use() const { return in_use_; }
    // Returns true if the leader should resign, because the term's tokens are running out.
    bool exhausted() const;
    // Returns the table for the successor. The server must not serve any request afterwards.
    FinalTable final_table(TimePoint now) const;
    // Merges the predecessor's table and ends the grace periods that it makes unnecessary.
    // REQUIRES: no other leader has served between that one and this one.
    void adopt(TimePoint now, const FinalTable& table);

    // Fills in the fields of `stats` that describe the leader's table.
    void describe(TimePoint now, Stats& stats) const;
    // Asserts the invariants of the whole state. Only tests call it, between inputs. It assumes
    // that no message was forged.
    void check() const;

private:
    // The slots of one lock that are held or kept, and the smallest limit among their holders.
    struct Occupancy {
        std::bitset<max_limit> slots;
        std::uint32_t limit = max_limit;
        // Returns true if a waiter with `ahead` others before it may take a slot (rule 7).
        bool admits(const Client& waiter, std::size_t ahead) const;
    };

    Response respond(const Context& context, const Hold& request);
    Response respond(const Context& context, const Release& request);
    Response respond(const Context& context, const Keep& request);
    Response respond(const Context& context, const Unkeep& request);
    Response respond(const Context& context, const ListPage& request) const;
    Response respond(const Context& context, const ClaimJob& request);

    Response respond(const Context& context, const Revoke& request);
    Response respond(const Context& context, const JobsPage& request) const;
    Response respond(const Context& context, const RemoveJob& request);
    ChangeNumber change_behind(const Body& request, const Response& response);

    bool can_receive(const Context& context, const Hold& request, Client* holder);
    void set_peer(const Bytes& name, Client& client, const Peer& peer);
    void adopt_entry(TimePoint now, const TableEntry& entry);
    Response renew(const Context& context, Client& holder) const;
    Response reclaim(const Context& context, const Hold& request);
    Response acquire(const Context& context, const Hold& request);
    Response grant(const Context& context, const Bytes& name, Client client, const Occupancy& used);
    Client* install(const Bytes& name, Client holder);
    Response refresh_kept(const Context& context, const Hold& request);
    Response kept_response(const KeptHold& hold) const;
    Response finish_job(const Context& context, Job job, std::uint8_t exit_code);
    void remember_claim(const JobEntry& claim);
    std::vector<Entry> entries_of(const Context& context, const Bytes& name) const;

    bool raise_cover(const Context& context, std::size_t bucket, std::uint32_t ttl_ms);
    void lower_covers(TimePoint now, const election::Record& record);
    void note_ttl(std::size_t bucket, std::uint32_t ttl_ms);

    Occupancy occupancy(const Bytes& name) const;
    void notify(TimePoint now, const Bytes& name);
    void notify_all(TimePoint now);
    Token next_number();
    void check_holders(const Bytes& name, const std::vector<Client>& holders) const;
    Token last_number() const { return (term_ << 32U) + issued_; }

    Server(TimePoint now, const election::Record& record, const StoredExtension& stored,
           std::vector<Outgoing>& out, Stats& counters);

    const election::Term term_;
    const election::ClusterId cluster_;
    const std::uint32_t drift_ppm_;
    const std::uint32_t default_ttl_ms_;
    std::vector<Outgoing>& out_;
    Stats& counters_;
    Table table_{term_ << 32U};
    Replicated replicated_;
    GracePeriods grace_;
    TimePoint grace_ends_at_;  // the next end of a grace period
    bool in_use_;
    std::uint32_t issued_ = 0;  // the number of places and tokens in this term
    RecentIds released_;
    std::map<Id, Token> refreshed_;  // the tokens that recent requests have given to kept holds
    std::map<std::uint64_t, Peer> awaiting_commit_;  // by the request's sequence number
    Covers longest_ttls_{};                          // since the covers were last lowered
    TimePoint lower_at_;
    MirrorFeed feed_;
    std::map<std::uint64_t, Deferred> deferred_;  // by the request's sequence number
    ChangeNumber last_kept_change_ = 0;  // the last removal of a lease that became a kept hold
    std::set<Token> inherited_kept_;
    // The members that may be unable to receive, and the last number from before that was
    // suspected.
    std::map<Bytes, Place> suspects_;
    RecentIds revoked_;  // tokens
    // The jobs that were claimed in this term, by hash. The record may lack their names and
    // members.
    std::map<std::uint64_t, JobEntry> claims_;
};

}  // namespace muster::locks

// LockChecker checks the invariants of docs/internals/locks.md against true time, which no host can
// read:
//
//   - A slot has at most one valid holder, and a lock no more than the smallest limit among them.
//   - Tokens grow in each slot, and exceed those that were in use before the client first asked.
//   - Every valid lease is covered by every record that a later leader can start from.
//   - A valid lease is never answered with Lost, unless it was revoked.
//   - At most one client claims a period of a job.
//
// It sees only what clients are told, and the voters' records. A lease is valid from its first use
// until it is released or the client's own clock reaches its end.
#pragma once

#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "agent/features/locks/holder.h"
#include "tests/sim/locks/agents.h"

namespace muster::sim {

class LockChecker {
public:
    explicit LockChecker(Agents& agents);
    LockChecker(const LockChecker&) = delete;
    LockChecker& operator=(const LockChecker&) = delete;

    // One sentence for each violation.
    const std::vector<std::string>& broken() const { return broken_; }
    void complain(const std::string& what);

    // These report what happens to a client that began to acquire at `began`.
    void on_held(HostId host, const locks::Holder& holder, TimePoint began);
    void on_kept(HostId host, const locks::Holder& holder, TimePoint began);
    void on_told_lost(const locks::Holder& holder);
    void on_released(const locks::Holder& holder) { leases_.erase(holder.id()); }

    void begin_revoke(locks::Token token) { revoked_.insert(token); }
    // An Unkeep may end any hold that the member keeps or is acquiring between these two calls.
    void begin_unkeep(const Bytes& name, HostId member);
    void end_unkeep(const Bytes& name, HostId member);
    void on_claimed(const locks::ClaimJob& claim, TimePoint began);
    // Reports that a majority of the voters is lost. A recovery may lose kept holds and claims.
    void on_majority_lost();
    // Reports that all voters have lost their disks. Kept holds and claims are then lost, but
    // leases must still exclude each other, and tokens must grow across the two clusters.
    void on_voters_wiped();
    // Reports that one voter's disk was reverted or wiped, so that a report of a loss is no error.
    void on_disk_lost() { may_report_ = true; }
    std::uint64_t reported_losses() const { return reported_losses_; }

private:
    struct Grant {
        Bytes name;
        HostId host = 0;
        std::uint32_t slot = 0;
        std::uint32_t limit = 1;
        locks::Token token = 0;
        election::ClusterId cluster = election::no_cluster;
        Duration ttl{};
        TimePoint end = never;  // on the host's clock
    };
    struct TokenUse {
        TimePoint at;
        Grant grant;
    };
    struct Unkeeps {
        unsigned running = 0;
        TimePoint last_end = TimePoint::min();
    };
    using Owner = std::pair<Bytes, HostId>;

    static Grant grant_of(HostId host, const locks::Holder& holder);
    static std::string describe(const Grant& grant);
    bool is_valid(const Grant& grant) const;
    void check_exclusion(const Bytes& name);
    void check_token(const Grant& grant, TimePoint began);
    void check_covers(HostId voter);
    void observe(HostId host, const Effects& effects);

    Agents& agents_;
    World& world_;
    std::map<locks::Id, Grant> leases_;
    std::map<Owner, Grant> kept_;
    std::set<locks::Token> revoked_;
    std::map<Owner, Unkeeps> unkeeps_;
    std::map<Bytes, std::vector<TokenUse>> tokens_;
    std::map<std::pair<Bytes, std::uint64_t>, locks::Id> claims_;  // by job and start
    election::Key committed_;                                      // the newest so far
    TimePoint majority_lost_at_ = TimePoint::min();
    bool may_report_ = false;
    bool was_wiped_ = false;
    std::uint64_t reported_losses_ = 0;
    std::vector<std::string> broken_;
};

}  // namespace muster::sim

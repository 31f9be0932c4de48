// RoutingView decides which instances should get traffic (docs/internals/routing.md). The API, DNS
// and Consul's API only format its table, so they agree with each other.
//
// It follows the member list, except in three cases. An agent that may be cut off cannot tell dead
// hosts from blocked gossip, so it tests the instances of the members that it has lost. A live
// member may be unreachable from this host alone, so its instances are tested if its probes suggest
// that. And a leave is often part of a restart, so a departing member's instances remain as a
// reserve.
//
// Rings, service events, locks and the election read the member list instead. Pure.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "agent/features/services/connection_tests.h"
#include "agent/features/services/routing_config.h"
#include "agent/features/services/routing_table.h"
#include "swim/base/connectivity.h"
#include "swim/base/startup.h"

namespace muster::services {

// What RoutingView reads from the node.
struct MembershipState {
    std::uint64_t index = 0;
    swim::Connectivity connectivity = swim::Connectivity::Connected;
    // A majority has confirmed the failures before this time.
    std::optional<TimePoint> settled_before = {};
    bool has_joined = true;
    bool is_loading = false;              // see ServiceDirectory
    std::vector<Bytes> unconfirmed = {};  // sorted; see Host::unconfirmed

    bool operator==(const MembershipState&) const = default;
};

class RoutingView {
public:
    // The doubt outlasts its cause by this long, because the members return one after another.
    static constexpr Duration return_time = std::chrono::seconds(10);
    // A member's instances remain as a reserve for this long after its leave.
    static constexpr Duration leave_time = std::chrono::seconds(10);
    // The time after a start in which checks run and processes attach again.
    static constexpr Duration settle_time = std::chrono::seconds(3);
    // The longest wait for unknown peers to make contact after a start.
    static constexpr Duration peer_time = startup_period;
    static constexpr std::size_t max_tested = 1024;  // endpoints

    // Returns all members. Their views must stay valid during the current call of this class.
    using ListHosts = std::function<std::vector<Host>()>;

    RoutingView(RoutingConfig config, ListHosts list_hosts, TimePoint started_at);

    // Returns the current table. It is built only when something has changed.
    const std::shared_ptr<const RoutingTable>& table(TimePoint now, const MembershipState& state);
    // Returns true once the agent has joined and its first tests have ended or timed out. Later
    // tests do not make lookups wait again.
    bool is_ready(TimePoint now, const MembershipState& state);

    struct Output {
        // The caller must connect to each, within ConnectionTests::timeout, and call on_test().
        std::vector<Endpoint> tests = {};
        // The table may have changed although the member list has not.
        bool has_changed = false;
    };
    Output tick(TimePoint now, const MembershipState& state);
    void on_test(TimePoint now, const Endpoint& endpoint, TestResult result);
    TimePoint next_deadline(const MembershipState& state) const;
    // Returns the failed members that must not be reaped.
    std::set<Bytes, std::less<>> members_in_use() const { return tests_.members_in_use(); }

private:
    struct Doubt {
        std::optional<TimePoint> settled_before;  // as it was when the doubt began
        bool is_cut_off = false;                  // a sweep has confirmed it
        TimePoint ends = never;
    };

    void update(TimePoint now, const MembershipState& state);
    void invalidate();
    bool is_doubted(const Host& host) const;
    void rebuild(TimePoint now);
    cluster::Tags preferred_tags(const std::vector<Host>& hosts) const;
    std::string wait_reason(TimePoint now, const RoutingTable& table, bool has_peer) const;
    TestTargets choose_targets(const Catalog& catalog) const;
    bool awaits_first_tests(TimePoint now, const Catalog& catalog) const;

    const RoutingConfig config_;
    const ListHosts list_hosts_;
    const TimePoint started_at_;
    MembershipState state_;
    std::optional<Doubt> doubt_;
    ConnectionTests tests_;
    TimePoint tests_begin_;  // when the agent joined, or stopped waiting for that
    bool is_ready_ = false;

    std::shared_ptr<const RoutingTable> table_ = std::make_shared<const RoutingTable>();
    TimePoint table_expires_ = TimePoint::min();
    TimePoint departure_ends_ = never;  // the first one in `table_`

    // A review chooses the targets of the tests, and reports the changes since the last one.
    bool needs_review_ = false;
    TimePoint next_review_;
    bool has_changed_ = false;
    std::vector<Bytes> reviewed_doubted_;
};

}  // namespace muster::services

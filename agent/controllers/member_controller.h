// MemberController serves the API's requests about members, joining, leaving and tags.
#pragma once

#include "agent/frontends/api/backend/members.h"
#include "agent/runtime/discovery.h"
#include "agent/runtime/health_monitor.h"
#include "agent/runtime/node_driver.h"
#include "agent/runtime/reply_barrier.h"
#include "agent/runtime/shutdown.h"
#include "agent/storage/store/snapshotter.h"

namespace muster {

class MemberController final : public api::MemberBackend {
public:
    MemberController(EventLoop& loop, NodeDriver& driver, Discovery& discovery, Shutdown& shutdown,
                     store::Snapshotter& snapshotter, ReplyBarrier& barrier,
                     const HealthMonitor& health)
        : loop_(loop),
          driver_(driver),
          discovery_(discovery),
          shutdown_(shutdown),
          snapshotter_(snapshotter),
          barrier_(barrier),
          health_(health) {}

    std::uint64_t index() const override { return node().index(); }
    void list(std::vector<MemberView>& out) const override { driver_.reported_members(out); }
    const Bytes& self() const override { return node().name(); }
    const cluster::Tags& tags() const override { return node().tags(); }
    bool is_held_out(const Bytes& name) const override;
    Result<void> check_force_leave(const Bytes& name) const override;
    std::optional<cluster::Coordinate> coordinate(const Bytes& name) const override;
    std::vector<cluster::NamedCoordinate> coordinates() const override;

    void join(std::vector<std::string> seeds, bool replay,
              std::function<void(api::JoinOutcome)> done) override;
    void leave(bool for_good, Done done) override;
    void member_request(const MemberRequest& request, Done done) override;
    void set_tags(const cluster::Tags& tags, Done done) override;

private:
    const Node& node() const { return driver_.node(); }
    // Returns a completion that delays a success until the snapshot is written.
    NodeDriver::Done after_snapshot(NodeDriver::Done done);
    // Returns a warning if a former address keeps this agent and one of `peers` apart, or "".
    std::string former_address_warning(const std::vector<Endpoint>& peers) const;

    EventLoop& loop_;
    NodeDriver& driver_;
    Discovery& discovery_;
    Shutdown& shutdown_;
    store::Snapshotter& snapshotter_;
    ReplyBarrier& barrier_;
    const HealthMonitor& health_;
};

}  // namespace muster

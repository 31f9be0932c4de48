// LockDriver connects the lock protocol (agent/features/locks) to the election and the network. It
// runs a Server while this node is the leader, and a Relay for this node's own clients. Messages
// between the two do not pass through the network. On a voter, it also keeps a Mirror of the
// leader's table.
//
// While no client uses locks, it sends nothing, stores nothing and sets no timer. Pure.
#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "agent/core/cluster/membership/members.h"
#include "agent/core/node/election_driver.h"
#include "agent/core/node/feature.h"
#include "agent/features/locks/messages.h"
#include "agent/features/locks/request.h"
#include "agent/features/locks/table_transfer.h"
#include "swim/swim.h"

namespace muster {

namespace locks {
class Mirror;
class MirrorFetch;
class Relay;
class Server;
}  // namespace locks

class LockDriver final : public Feature {
public:
    LockDriver(const Core& core, std::uint64_t seed);
    ~LockDriver() override;

    // Starts a request. Exactly one entry of Effects::lock_replies completes it, now or later.
    void submit(TimePoint now, RequestId id, const locks::Request& request, Effects& effects);
    locks::Stats stats(TimePoint now) const;

    bool receive(TimePoint now, const swim::UserMessage& message) override;
    // Follows the election, runs the timers and emits all output.
    void poll(TimePoint now, const std::vector<Bytes>& touched, Effects& effects) override;
    TimePoint next_deadline() const override;
    void check() const override;

private:
    bool has_quorum_mode() const;
    void follow_leadership(TimePoint now);
    void adopt_table(TimePoint now);
    std::vector<Bytes> other_voters() const;
    void update_route(TimePoint now);
    void propose(TimePoint now, Effects& effects);
    void extend_record(TimePoint now, Effects& effects);
    void deliver(TimePoint now, Effects& effects);
    void dispatch(TimePoint now, const locks::Peer& from, std::uint64_t seq, locks::Body body);
    void dispatch_to_voter(TimePoint now, const locks::Peer& from, std::uint64_t seq,
                           locks::Body body);
    void run_server(TimePoint now);
    locks::Mirror& mirror(TimePoint now);
    void serve(TimePoint now, const locks::Peer& from, std::uint64_t seq, const locks::Body& body);
    void explain_no_leader(TimePoint now, locks::Reply& reply) const;
    void restore_names(std::vector<locks::Entry>& entries) const;

    const Bytes& name_;
    swim::Swim& swim_;
    const cluster::Members& members_;
    ElectionDriver& election_;
    const JoinCoordinator& joins_;
    const std::uint64_t seed_;
    // Both are empty between inputs.
    std::vector<locks::Outgoing> outgoing_;
    std::vector<locks::Reply> replies_;
    locks::Stats counters_;
    std::unique_ptr<locks::Relay> relay_;  // created by the first request
    std::unique_ptr<locks::Server> server_;
    locks::TableTransfer transfer_;
    std::unique_ptr<locks::Mirror> mirror_;  // created by its first use
    std::unique_ptr<locks::MirrorFetch> fetch_;
    bool adopted_ = false;  // server_ has its predecessor's table
};

}  // namespace muster

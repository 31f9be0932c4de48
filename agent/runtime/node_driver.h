// NodeDriver owns the node and is the only way to give it input.
//
// Each input reads the clock, calls the node, passes the effects to one sink and re-arms the timer.
// The driver also matches the replies in those effects to the requests that caused them.
//
// Thread safety: call all methods on the event loop's thread.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "agent/events/reachability.h"
#include "agent/history/member_snapshot.h"
#include "agent/node/node.h"
#include "agent/runtime/event_loop.h"
#include "swim/base/result.h"

namespace muster {

class NodeDriver {
public:
    using Done = std::function<void(const RequestDone&)>;
    using QueryCallback = std::function<void(const cluster::QueryReply&)>;
    using KeyCallback = std::function<void(const cluster::KeyReport&)>;
    using LeaderCallback = std::function<void(const election::Reply&)>;
    using LockCallback = std::function<void(const locks::Reply&)>;

    // `sink` performs the effects. It must call deliver_replies() and then recycle().
    NodeDriver(EventLoop& loop, std::function<void(Effects)> sink);

    // Creates the node. Every method but has_node() requires this.
    void create_node(const NodeConfig& config) { node_.emplace(config); }
    bool has_node() const { return node_.has_value(); }

    // ---- Reading ----

    const Node& node() const { return *node_; }
    // The snapshotter needs this because taking a snapshot clears the node's list of changes.
    Node& node_for_snapshot() { return *node_; }
    std::vector<MemberView> members() const;
    history::MemberSnapshot member_snapshot() const;
    events::Reachability reachability() const;
    election::LeaderStatus leader() const { return node_->leader(loop_.now()); }

    // ---- Inputs that do not re-arm the timer ----
    //
    // The caller re-arms it once, after a whole batch of datagrams or a whole tick.

    void start(TimePoint now);
    void tick(TimePoint now);
    void receive(TimePoint now, const Endpoint& from, BytesView datagram);
    void set_advertise(const Endpoint& endpoint);
    void count_rejected(swim::RejectReason reason) { node_->count_rejected(reason); }

    // ---- Results of I/O ----

    void receive_stream(TimePoint now, swim::StreamId id, const Endpoint& from,
                        const swim::StreamMessage& message);
    void stream_failed(TimePoint now, swim::StreamId id, const std::string& error);
    void stream_rejected(TimePoint now, swim::StreamId id, const swim::StreamError& error);
    void seeds_resolved(const std::vector<Endpoint>& seeds, bool some_unresolved);
    void keyring_updated(cluster::QueryHandle handle, const cluster::KeyResult& result);
    void election_state_written(std::uint64_t ticket, bool succeeded);

    // ---- Requests ----
    //
    // A callback may run during the call, except for that of query().

    void join(const std::vector<Endpoint>& peers, bool replay, Done done);
    void leave(bool for_good, Done done);
    void force_leave(const Bytes& name, bool prune, Done done);
    void release_hold(const Bytes& name, Done done);
    void set_tags(const cluster::Tags& tags, Done done);
    // Replaces the tags that come from the configuration, and the service instances.
    Result<void> configure_tags(const cluster::Tags& tags,
                                std::vector<cluster::ServiceTag> instances);
    void set_services(std::vector<cluster::ServiceTag> instances);
    // Drains until the given time, or ends the drain if there is none.
    void drain(std::optional<TimePoint> until, Done done);
    void user_event(const Bytes& name, const Bytes& payload, bool coalesce, Done done);
    Result<cluster::LamportTime> query(const cluster::QueryRequest& request,
                                       QueryCallback on_response);
    Result<void> respond(cluster::QueryHandle handle, const Bytes& payload);
    void keys(cluster::KeyAction action, const Bytes& key, KeyCallback done);
    void leader_request(const election::Request& request, LeaderCallback done);
    RequestId lock_request(const locks::Request& request, LockCallback done);
    // Completes a lock request at once as unavailable. Does nothing if it has completed.
    void cancel_lock_request(RequestId request);

    // ---- For the sink ----

    // Calls the callbacks of the requests that these effects complete.
    void deliver_replies(Effects& effects);
    void recycle(Effects effects) { node_->recycle(std::move(effects)); }

private:
    void apply(Effects effects);
    RequestId add_request(Done done);
    // Applies a request's effects, or completes the request with the error.
    void apply_request(RequestId request, Result<Effects> effects);
    Result<cluster::LamportTime> apply_broadcast(RequestId request, Result<Effects> effects);
    void deliver_response(const cluster::QueryReply& response);

    EventLoop& loop_;
    const std::function<void(Effects)> sink_;
    std::optional<Node> node_;

    RequestId last_request_ = 0;
    std::map<RequestId, Done> requests_;
    std::map<RequestId, QueryCallback> queries_;
    std::map<RequestId, KeyCallback> key_requests_;
    std::map<RequestId, LeaderCallback> leader_requests_;
    std::map<RequestId, LockCallback> lock_requests_;
};

}  // namespace muster

// NodeDriver owns the node and is the only way to give it input.
//
// An input names a method of Node or of one of its features. The driver calls it, passes the
// effects to one sink, and matches the replies in those effects to the requests that caused them.
//
// Thread safety: call all methods on the event loop's thread.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "agent/core/node/node.h"
#include "agent/features/events/reachability.h"
#include "agent/features/history/member_snapshot.h"
#include "agent/features/history/status_times.h"
#include "agent/runtime/event_loop.h"
#include "swim/base/result.h"

namespace muster {

class NodeDriver {
public:
    template <class Reply>
    using Callback = std::function<void(const Reply&)>;
    using Done = Callback<RequestDone>;

    // `sink` performs the effects. It must call deliver_replies() and then recycle().
    NodeDriver(EventLoop& loop, std::function<void(Effects)> sink);

    // Creates the node. Every method but has_node() requires this.
    void create_node(const NodeConfig& config) { node_.emplace(config); }
    bool has_node() const { return node_.has_value(); }
    // Takes the history's members from before this start. Call it before the first input.
    void restore_status_times(const history::MemberSnapshot& recorded, bool has_rebooted);
    void note_inferred_failure(const Bytes& member);

    // ---- Reading ----

    const Node& node() const { return *node_; }
    // The snapshotter needs this because taking a snapshot clears the node's list of changes.
    Node& node_for_snapshot() { return *node_; }
    std::vector<MemberView> members() const;
    // Lists the members for clients and hooks. Each `since` agrees with the history.
    void reported_members(std::vector<MemberView>& out) const;
    TimePoint reported_since(const MemberView& member) const;
    history::MemberSnapshot member_snapshot() const;
    events::Reachability reachability() const;
    election::LeaderStatus leader() const { return node_->leader(loop_.now()); }

    // ---- Inputs ----

    void tick(TimePoint now);
    void count_rejected(swim::RejectReason reason) { node_->count_rejected(reason); }

    // Calls `method(now, arguments...)`. Returns a Result<void> if the method can fail.
    template <class Method, class... Arguments>
    auto input(TimePoint now, Method method, Arguments&&... arguments) {
        return apply(invoke(method, now, std::forward<Arguments>(arguments)...));
    }

    // Calls `method(now, id, arguments...)` with a new request ID, and returns that ID. `done` gets
    // the reply, or the error of a rejected request. It may be null, and may run during this call.
    template <class Reply = RequestDone, class Method, class... Arguments>
    RequestId submit(std::type_identity_t<Callback<Reply>> done, Method method,
                     Arguments&&... arguments) {
        const RequestId id = ++last_request_;
        if (done)
            pending_.emplace(id, std::move(done));
        Result<Effects> effects =
            invoke(method, loop_.now(), id, std::forward<Arguments>(arguments)...);
        if (const Result<void> result = apply(std::move(effects)); !result) {
            Reply failure;
            failure.request = id;
            failure.error = result.error().text;
            complete(failure);
        }
        return id;
    }
    bool is_pending(RequestId request) const { return pending_.contains(request); }

    // Starts a query, which has many replies. `on_response` never runs during this call.
    Result<cluster::LamportTime> query(const cluster::QueryRequest& request,
                                       Callback<cluster::QueryReply> on_response);

    // ---- For the sink ----

    // Calls the callbacks of the requests that these effects complete.
    void deliver_replies(Effects& effects);
    void recycle(Effects effects) { node_->recycle(std::move(effects)); }

private:
    using AnyCallback =
        std::variant<Done, Callback<cluster::QueryReply>, Callback<cluster::KeyReport>,
                     Callback<election::Reply>, Callback<locks::Reply>, Callback<remote::Reply>>;

    template <class Called, class Method, class... Arguments>
    auto invoke(Method Called::* method, TimePoint now, Arguments&&... arguments) {
        if constexpr (std::is_same_v<Called, Node>)
            return (*node_.*method)(now, std::forward<Arguments>(arguments)...);
        else
            return node_->call(now, method, std::forward<Arguments>(arguments)...);
    }
    void apply(Effects&& effects);
    Result<void> apply(Result<Effects>&& effects);

    // Calls the callback that waits for this reply, if there is one. The callback may make new
    // requests, so it is taken out of the map first.
    template <class Reply>
    void complete(const Reply& reply, bool is_last = true) {
        const auto found = pending_.find(reply.request);
        if (found == pending_.end() || !std::holds_alternative<Callback<Reply>>(found->second))
            return;
        const AnyCallback callback =
            is_last ? std::move(pending_.extract(found).mapped()) : found->second;
        std::get<Callback<Reply>>(callback)(reply);
    }

    EventLoop& loop_;
    const std::function<void(Effects)> sink_;
    std::optional<Node> node_;
    history::StatusTimes status_times_;

    RequestId last_request_ = 0;
    std::map<RequestId, AnyCallback> pending_;
};

}  // namespace muster

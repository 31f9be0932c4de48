#include "agent/runtime/node_driver.h"

#include <utility>

namespace muster {

namespace {

// Calls and removes the callback that waits for this reply, if there is one. The callback is
// removed first because it may make new requests.
template <class Callback, class Reply>
void complete(std::map<RequestId, Callback>& pending, const Reply& reply) {
    const auto found = pending.find(reply.request);
    if (found == pending.end())
        return;
    const Callback callback = std::move(found->second);
    pending.erase(found);
    callback(reply);
}

}  // namespace

NodeDriver::NodeDriver(EventLoop& loop, std::function<void(Effects)> sink)
    : loop_(loop), sink_(std::move(sink)) {}

void NodeDriver::apply(Effects effects) {
    sink_(std::move(effects));
    loop_.rearm();
}

// ---- Reading ----

std::vector<MemberView> NodeDriver::members() const {
    std::vector<MemberView> all;
    node_->members(all);
    return all;
}

history::MemberSnapshot NodeDriver::member_snapshot() const {
    history::MemberSnapshot snapshot;
    for (const MemberView& member : members()) {
        history::MemberEntry entry;
        entry.state = history::member_state_of(member.status, member.suspect);
        entry.endpoint = member.endpoint;
        entry.tags = member.tags;
        entry.versions = member.versions;
        entry.incarnation = member.incarnation;
        snapshot.emplace(member.name, std::move(entry));
    }
    return snapshot;
}

events::Reachability NodeDriver::reachability() const {
    const NodeStats stats = node_->stats();
    const std::size_t reachable = stats.alive + stats.leaving;
    return {.alive = reachable, .known = reachable + stats.absent};
}

// ---- Inputs ----

void NodeDriver::start(TimePoint now) {
    sink_(node_->start(now));
}

void NodeDriver::tick(TimePoint now) {
    node_->set_wall(now, Duration(loop_.clock().wall(now)));
    if (now >= node_->next_deadline())
        sink_(node_->tick(now));
}

void NodeDriver::receive(TimePoint now, const Endpoint& from, BytesView datagram) {
    sink_(node_->receive(now, from, datagram));
}

void NodeDriver::set_advertise(const Endpoint& endpoint) {
    sink_(node_->set_advertise(loop_.now(), endpoint));
}

void NodeDriver::receive_stream(TimePoint now, swim::StreamId id, const Endpoint& from,
                                const swim::StreamMessage& message) {
    apply(node_->receive_stream(now, id, from, message));
}

void NodeDriver::stream_failed(TimePoint now, swim::StreamId id, const std::string& error) {
    apply(node_->stream_failed(now, id, error));
}

void NodeDriver::stream_rejected(TimePoint now, swim::StreamId id, const swim::StreamError& error) {
    apply(node_->stream_rejected(now, id, error));
}

void NodeDriver::seeds_resolved(const std::vector<Endpoint>& seeds, bool some_unresolved) {
    apply(node_->seeds_resolved(loop_.now(), seeds, some_unresolved));
}

void NodeDriver::keyring_updated(cluster::QueryHandle handle, const cluster::KeyResult& result) {
    apply(node_->respond_to_key_query(loop_.now(), handle, result));
}

void NodeDriver::election_state_written(std::uint64_t ticket, bool succeeded) {
    const TimePoint now = loop_.now();
    apply(succeeded ? node_->stored(now, ticket) : node_->store_failed(now, ticket));
}

// ---- Requests ----

RequestId NodeDriver::add_request(Done done) {
    requests_.emplace(++last_request_, std::move(done));
    return last_request_;
}

void NodeDriver::join(const std::vector<Endpoint>& peers, bool replay, Done done) {
    apply(node_->join(loop_.now(), add_request(std::move(done)), peers, replay));
}

void NodeDriver::leave(bool for_good, Done done) {
    apply(node_->leave(loop_.now(), add_request(std::move(done)), for_good));
}

void NodeDriver::force_leave(const Bytes& name, bool prune, Done done) {
    apply(node_->force_leave(loop_.now(), add_request(std::move(done)), name, prune));
}

void NodeDriver::release_hold(const Bytes& name, Done done) {
    const RequestId request = add_request(std::move(done));
    apply_request(request, node_->release_hold(loop_.now(), request, name));
}

void NodeDriver::set_tags(const cluster::Tags& tags, Done done) {
    const RequestId request = add_request(std::move(done));
    apply_request(request, node_->set_tags(loop_.now(), request, tags));
}

void NodeDriver::apply_request(RequestId request, Result<Effects> effects) {
    if (effects)
        return apply(*std::move(effects));
    RequestDone failure;
    failure.request = request;
    failure.error = effects.error().text;
    complete(requests_, failure);
    loop_.rearm();
}

Result<void> NodeDriver::configure_tags(const cluster::Tags& tags,
                                        std::vector<cluster::ServiceTag> instances) {
    Result<Effects> effects =
        node_->configure_tags(loop_.now(), ++last_request_, tags, std::move(instances));
    if (!effects)
        return effects.error();
    apply(*std::move(effects));
    return {};
}

void NodeDriver::set_services(std::vector<cluster::ServiceTag> instances) {
    apply(node_->set_services(loop_.now(), std::move(instances)));
}

void NodeDriver::drain(std::optional<TimePoint> until, Done done) {
    apply(node_->drain(loop_.now(), add_request(std::move(done)), until));
}

// The node assigns a broadcast's Lamport time at once and reports it in the same effects.
Result<cluster::LamportTime> NodeDriver::apply_broadcast(RequestId request,
                                                         Result<Effects> effects) {
    if (!effects)
        return effects.error();
    cluster::LamportTime ltime = 0;
    for (const RequestDone& done : effects->done)
        if (done.request == request)
            ltime = done.ltime;
    apply(*std::move(effects));
    return ltime;
}

void NodeDriver::user_event(const Bytes& name, const Bytes& payload, bool coalesce, Done done) {
    const RequestId request = add_request(std::move(done));
    apply_request(request, node_->user_event(loop_.now(), request, name, payload, coalesce));
}

Result<cluster::LamportTime> NodeDriver::query(const cluster::QueryRequest& request,
                                               QueryCallback on_response) {
    const RequestId id = ++last_request_;
    Result<Effects> effects = node_->query(loop_.now(), id, request);
    if (effects)
        queries_.emplace(id, std::move(on_response));
    return apply_broadcast(id, std::move(effects));
}

Result<void> NodeDriver::respond(cluster::QueryHandle handle, const Bytes& payload) {
    Result<Effects> effects = node_->respond(loop_.now(), handle, payload);
    if (!effects)
        return effects.error();
    apply(*std::move(effects));
    return {};
}

void NodeDriver::keys(cluster::KeyAction action, const Bytes& key, KeyCallback done) {
    const RequestId request = ++last_request_;
    Result<Effects> effects = node_->keys(loop_.now(), request, action, key);
    if (!effects) {
        cluster::KeyReport failure;
        failure.request = request;
        failure.error = effects.error().text;
        return done(failure);
    }
    key_requests_.emplace(request, std::move(done));
    apply(*std::move(effects));
}

void NodeDriver::leader_request(const election::Request& request, LeaderCallback done) {
    const RequestId id = ++last_request_;
    leader_requests_.emplace(id, std::move(done));
    apply(node_->leader_request(loop_.now(), id, request));
}

RequestId NodeDriver::lock_request(const locks::Request& request, LockCallback done) {
    const RequestId id = ++last_request_;
    lock_requests_.emplace(id, std::move(done));
    apply(node_->lock_request(loop_.now(), id, request));
    return id;
}

void NodeDriver::cancel_lock_request(RequestId request) {
    if (lock_requests_.contains(request))
        apply(node_->lock_request(loop_.now(), ++last_request_, locks::Cancel{request}));
}

// ---- Replies ----

void NodeDriver::deliver_replies(Effects& effects) {
    for (const RequestDone& done : effects.done)
        complete(requests_, done);
    // This agent's own response arrives while query() is still running. Deliver responses in a
    // later iteration, so that the caller learns of the query before its first response.
    for (cluster::QueryReply& answer : effects.query_replies)
        loop_.post([this, response = std::move(answer)] { deliver_response(response); });
    for (const cluster::KeyReport& report : effects.key_reports)
        complete(key_requests_, report);
    for (const election::Reply& reply : effects.leader_replies)
        complete(leader_requests_, reply);
    for (const locks::Reply& reply : effects.lock_replies)
        complete(lock_requests_, reply);
}

void NodeDriver::deliver_response(const cluster::QueryReply& response) {
    const auto found = queries_.find(response.request);
    if (found == queries_.end())
        return;
    const QueryCallback callback = found->second;
    if (response.kind == cluster::QueryReply::Kind::Done)
        queries_.erase(found);
    callback(response);
}

}  // namespace muster

#include "agent/runtime/node_driver.h"

#include "swim/base/assert.h"

namespace muster {

NodeDriver::NodeDriver(EventLoop& loop, std::function<void(Effects)> sink)
    : loop_(loop), sink_(std::move(sink)) {}

void NodeDriver::restore_status_times(const history::MemberSnapshot& recorded, bool has_rebooted) {
    const TimePoint now = loop_.now();
    status_times_.restore(now, loop_.clock().wall(now), recorded, has_rebooted);
}

void NodeDriver::note_inferred_failure(const Bytes& member) {
    status_times_.observe_inferred_failure(loop_.now(), member);
}

// ---- Reading ----

std::vector<MemberView> NodeDriver::members() const {
    std::vector<MemberView> all;
    node_->members(all);
    return all;
}

void NodeDriver::reported_members(std::vector<MemberView>& out) const {
    node_->members(out);
    for (MemberView& member : out)
        member.since = reported_since(member);
}

TimePoint NodeDriver::reported_since(const MemberView& member) const {
    if (member.status == cluster::Status::Leaving)
        return member.since;
    const history::MemberState state = history::member_state_of(member.status, member.suspect);
    return status_times_.since(member.name, state).value_or(member.since);
}

history::MemberSnapshot NodeDriver::member_snapshot() const {
    std::vector<MemberView> all;
    reported_members(all);
    history::MemberSnapshot snapshot;
    for (const MemberView& member : all) {
        history::MemberEntry entry;
        entry.state = history::member_state_of(member.status, member.suspect);
        entry.endpoint = member.endpoint;
        entry.tags = member.tags;
        entry.versions = member.versions;
        entry.incarnation = member.incarnation;
        entry.since_ns = loop_.clock().stable_wall(member.since);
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

void NodeDriver::apply(Effects&& effects) {
    for (const MemberEvent& event : effects.events)
        status_times_.observe(loop_.now(), event);
    sink_(std::move(effects));
}

Result<void> NodeDriver::apply(Result<Effects>&& effects) {
    if (!effects)
        return effects.error();
    apply(*std::move(effects));
    return {};
}

void NodeDriver::tick(TimePoint now) {
    node_->set_wall(now, Duration(loop_.clock().wall(now)));
    if (now >= node_->next_deadline())
        apply(node_->tick(now));
}

// The node assigns a query's Lamport time at once and reports it in the same effects.
Result<cluster::LamportTime> NodeDriver::query(const cluster::QueryRequest& request,
                                               Callback<cluster::QueryReply> on_response) {
    RequestDone sent;
    const RequestId id =
        submit([&sent](const RequestDone& done) { sent = done; }, &Node::query, request);
    MUSTER_ASSERT(!is_pending(id));
    if (!sent.error.empty())
        return Error{sent.error};
    pending_.emplace(id, std::move(on_response));
    return sent.ltime;
}

// ---- Replies ----

void NodeDriver::deliver_replies(Effects& effects) {
    for (const RequestDone& done : effects.done)
        complete(done);
    // This agent's own response arrives while query() is still running. Deliver responses in a
    // later iteration, so that the caller learns of the query before its first response.
    for (cluster::QueryReply& answer : effects.query_replies) {
        loop_.post([this, response = std::move(answer)] {
            complete(response, response.kind == cluster::QueryReply::Kind::Done);
        });
    }
    for (const cluster::KeyReport& report : effects.key_reports)
        complete(report);
    for (const election::Reply& reply : effects.leader_replies)
        complete(reply);
    for (const locks::Reply& reply : effects.lock_replies)
        complete(reply);
    for (const remote::Reply& reply : effects.remote_replies)
        complete(reply);
}

}  // namespace muster

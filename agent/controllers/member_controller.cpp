#include "agent/controllers/member_controller.h"

#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <utility>

#include "agent/controllers/completions.h"
#include "agent/controllers/pending_join.h"

namespace muster {

bool MemberController::is_held_out(const Bytes& name) const {
    const std::optional<MemberView> member = node().member(name);
    return member && member->held_until;
}

Result<void> MemberController::check_force_leave(const Bytes& name) const {
    return node().check_force_leave(name);
}

std::optional<cluster::Coordinate> MemberController::coordinate(const Bytes& name) const {
    return node().coordinate(name);
}

std::vector<cluster::NamedCoordinate> MemberController::coordinates() const {
    return node().coordinates();
}

NodeDriver::Done MemberController::after_snapshot(NodeDriver::Done done) {
    return [this, done = std::move(done)](const RequestDone& result) {
        if (!result.error.empty())
            return done(result);
        barrier_.after_snapshot([done, result] { done(result); });
    };
}

// If only one side has a former address, the other keeps trying. If both do, neither has a live
// member to try.
std::string MemberController::former_address_warning(const std::vector<Endpoint>& peers) const {
    for (const NameConflict& claim : health_.name_conflicts()) {
        if (claim.name != self() && std::ranges::contains(peers, claim.other.plain())) {
            return fmt::format(
                "the join has not taken effect yet: this agent still has the name {} at {}, and "
                "the peer may have this agent's name at a former address too. If the hosts have "
                "moved, repeat the join in a minute; otherwise see `muster doctor`",
                claim.name, claim.ours.plain().to_string());
        }
    }
    if (const auto& holder = node().name_holder(); holder && !holder->released_at) {
        return "the join has not taken effect yet: the peer still has this agent's name at " +
               holder->address.to_string() + " (see `muster doctor`)";
    }
    // A peer that is still moving does not claim its new address yet, so it causes no conflict.
    const std::vector<MemberView> members = driver_.members();
    const auto is_joined = [&](const MemberView& member) {
        return member.status == cluster::Status::Alive &&
               std::ranges::contains(peers, member.endpoint.plain());
    };
    if (discovery_.has_just_moved() && std::ranges::none_of(members, is_joined)) {
        return "this host's address has just changed, and the peer may still have this agent's "
               "name at the former one: check `muster members` in a minute, and repeat the join if "
               "a host is missing";
    }
    return {};
}

void MemberController::join(std::vector<std::string> seeds, bool replay,
                            std::function<void(api::JoinOutcome)> done) {
    discovery_.resolve(
        seeds, [this, replay, done = std::move(done)](std::vector<net::Resolved> resolved) {
            const auto pending = std::make_shared<PendingJoin>(
                std::move(resolved), [this](const Endpoint& endpoint) {
                    return discovery_.address().is_self(endpoint);
                });
            driver_.submit(after_snapshot([this, pending, done](const RequestDone& result) {
                               api::JoinOutcome outcome = pending->outcome(result);
                               outcome.is_lasting = node().rejoins_after_stop();
                               if (outcome.joined > 0)
                                   outcome.warning = former_address_warning(pending->peers());
                               done(std::move(outcome));
                           }),
                           &Node::join, pending->peers(), replay);
        });
}

void MemberController::leave(bool for_good, Done done) {
    const auto on_left = [this, done = std::move(done)](const Result<void>& result) {
        const std::string& unsaved = snapshotter_.last_error();
        if (!result || unsaved.empty())
            return done(result);
        done(Error{unsaved + ": this agent has left, but may rejoin when it is started again"});
    };
    shutdown_.leave("requested by a client", for_good ? LeaveKind::ForGood : LeaveKind::Requested,
                    after_snapshot(reply_to(on_left)));
}

void MemberController::member_request(const MemberRequest& request, Done done) {
    driver_.submit(after_snapshot(reply_to(std::move(done))), &Node::member_request, request);
}

void MemberController::set_tags(const cluster::Tags& tags, Done done) {
    driver_.submit(reply_when_stored(loop_, snapshotter_, std::move(done)), &Node::set_tags, tags);
}

}  // namespace muster

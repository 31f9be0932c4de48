#include "agent/controllers/member_controller.h"

#include <memory>
#include <utility>

#include "agent/controllers/pending_join.h"

namespace muster {

namespace {

NodeDriver::Done passing_error_to(api::MemberBackend::Done done) {
    return [done = std::move(done)](const RequestDone& result) { done(result.error); };
}

}  // namespace

bool MemberController::is_held_out(const Bytes& name) const {
    const std::optional<MemberView> member = node().member(name);
    return member && member->held_until;
}

std::string MemberController::force_leave_refusal(const Bytes& name) const {
    return node().force_leave_error(name);
}

std::optional<cluster::Coordinate> MemberController::coordinate(const Bytes& name) const {
    return node().coordinate(name);
}

std::vector<cluster::NamedCoordinate> MemberController::coordinates() const {
    return node().coordinates();
}

void MemberController::join(std::vector<std::string> seeds, bool replay,
                            std::function<void(api::JoinOutcome)> done) {
    discovery_.resolve(
        seeds, [this, replay, done = std::move(done)](std::vector<net::Resolved> resolved) {
            const auto pending = std::make_shared<PendingJoin>(
                std::move(resolved), [this](const Endpoint& endpoint) {
                    return discovery_.address().is_self(endpoint);
                });
            driver_.join(pending->peers(), replay, [pending, done](const RequestDone& result) {
                done(pending->outcome(result));
            });
        });
}

void MemberController::leave(bool for_good, Done done) {
    shutdown_.leave(
        "requested by a client", for_good,
        [this, done = std::move(done)](const RequestDone& result) {
            // The agent is about to exit, so the reply cannot wait for the final snapshot.
            const std::string& unsaved = snapshotter_.last_error();
            if (!result.error.empty() || unsaved.empty())
                return done(result.error);
            done(unsaved + ": this agent has left, but may rejoin when it is started again");
        });
}

void MemberController::force_leave(const Bytes& name, bool prune, Done done) {
    driver_.force_leave(name, prune, passing_error_to(std::move(done)));
}

void MemberController::release_hold(const Bytes& name, Done done) {
    driver_.release_hold(name, passing_error_to(std::move(done)));
}

void MemberController::set_tags(const cluster::Tags& tags, Done done) {
    driver_.set_tags(tags, [this, done = std::move(done)](const RequestDone& result) {
        if (!result.error.empty())
            return done(result.error);
        snapshotter_.when_stored(loop_.now(), [done](const std::string& error) {
            done(error.empty()
                     ? ""
                     : error +
                           ": the change took effect, but would be lost if this agent restarted");
        });
        loop_.rearm();
    });
}

}  // namespace muster

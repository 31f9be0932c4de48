#include "agent/frontends/api/handlers/leader_holds.h"

#include <chrono>

#include "swim/base/hash.h"
#include "swim/base/hex.h"

namespace muster::api {

namespace {

constexpr Duration longest_hold_wait = std::chrono::seconds(1);
constexpr Duration claim_interval = std::chrono::milliseconds(50);
constexpr std::size_t max_waiting_holds = 64;

// A repeated request gets the same holder, so a lost reply cannot create a second one.
election::HolderId holder_of(const Bytes& name, std::uint64_t id) {
    return xxh3_64(hex16(id) + name) | LeaderHolds::first_holder;
}

election::Reply refused_hold(std::string error, bool not_leader = false) {
    election::Reply reply;
    reply.error = std::move(error);
    reply.not_leader = not_leader;
    return reply;
}

}  // namespace

// One request, which may claim the lease several times.
struct LeaderHolds::Attempt {
    election::LeaseClaim claim;
    UntypedCall call;
    Answer answer;
    TimePoint began{};
    TimePoint claimed_at{};
    bool waits = false;
    bool is_released = false;
};

void LeaderHolds::hold(const HoldRequest& request, const UntypedCall& call, Answer answer) {
    const election::HolderId holder = holder_of(request.name, request.id);
    if (request.term != 0 && !may_renew(holder, request.term)) {
        return answer(
            refused_hold("this ID does not lead in term " + std::to_string(request.term) +
                             ": stop the work, send leader-release, and begin with a new ID",
                         !backend_->leader.leader().self));
    }
    const auto attempt = std::make_shared<Attempt>(
        Attempt{{holder, request.name, request.wants, request.unfenced, request.one_off},
                call,
                std::move(answer),
                backend_->status.now()});
    std::erase_if(waiting_, [](const auto& each) { return each.expired(); });
    attempt->waits = request.wants && request.term == 0 && waiting_.size() < max_waiting_holds;
    if (attempt->waits)
        waiting_.push_back(attempt);
    claim(attempt);
}

bool LeaderHolds::may_renew(election::HolderId holder, election::Term term) const {
    const election::LeaderStatus status = backend_->leader.leader();
    return status.self && status.term == term && term_ == std::pair(status.cluster, term) &&
           holders_.contains(holder);
}

void LeaderHolds::claim(const std::shared_ptr<Attempt>& attempt) {
    if (attempt->is_released)
        return attempt->answer(refused_hold("this ID was released while it waited to lead"));
    attempt->claimed_at = backend_->status.now();
    backend_->leader.leader_request(
        attempt->claim, attempt->call.then([this, attempt](const election::Reply& reply) {
            on_claimed(attempt, reply);
        }));
}

void LeaderHolds::on_claimed(const std::shared_ptr<Attempt>& attempt, election::Reply reply) {
    const Duration waited = attempt->claimed_at - attempt->began;
    if (!reply.error.empty()) {
        if (attempt->waits && (reply.not_leader || reply.held) && waited < longest_hold_wait) {
            return attempt->call.caller().continue_after(claim_interval,
                                                         [this, attempt] { claim(attempt); });
        }
        return attempt->answer(reply);
    }
    // Without voters there is no term, and the election does not track its holders.
    if (reply.term != 0) {
        if (const std::pair term(reply.cluster, reply.term); std::exchange(term_, term) != term)
            holders_.clear();
        holders_.insert(attempt->claim.holder);
    }
    // The client counts from before its request, so the wait would otherwise use up its lease.
    reply.lease_ms += static_cast<std::uint32_t>(waited / std::chrono::milliseconds(1));
    attempt->answer(reply);
}

void LeaderHolds::release(const ReleaseRequest& request, const UntypedCall& call,
                          const Answer& answer) {
    const election::HolderId holder = holder_of(request.name, request.id);
    for (const std::weak_ptr<Attempt>& each : waiting_)
        if (const auto attempt = each.lock(); attempt && attempt->claim.holder == holder)
            attempt->is_released = true;
    // A repeated or late release must not end a term that the ID has no part in.
    const bool resigns = request.resign && may_renew(holder, term_.second);
    holders_.erase(holder);
    backend_->leader.leader_request(election::Released{holder, resigns, request.hold_off},
                                    call.then(answer));
}

}  // namespace muster::api

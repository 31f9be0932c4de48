// Each command becomes one request to the election, and is answered when that request ends.
#include "agent/frontends/api/protocol/leader.h"

#include <map>
#include <utility>

#include "agent/core/election/leader_status.h"
#include "agent/frontends/api/handlers/all.h"
#include "agent/frontends/api/handlers/leader_holds.h"
#include "swim/base/hex.h"

namespace muster::api {

namespace {

using ElectionCall = Call<ElectionReply>;

template <class Id>
Bytes id_text(Id id) {
    const auto number = static_cast<std::uint64_t>(id);
    return number == 0 ? Bytes() : hex16(number);
}

LeaderReply leader_reply(const election::LeaderStatus& status) {
    using enum election::Mode;
    LeaderReply reply{.mode = status.mode == View  ? LeaderMode::View
                              : status.mode == Off ? LeaderMode::Off
                                                   : LeaderMode::Quorum,
                      .fenced = status.fenced,
                      .leader = status.leader,
                      .address = status.address ? status.address->plain().to_string() : "",
                      .self = status.self,
                      .term = status.term,
                      .lease_ms = status.lease_ms,
                      .age_ms = status.age_ms,
                      .needed = status.needed,
                      .reachable = status.reachable,
                      .version = status.version,
                      .target = status.target,
                      .cluster = id_text(status.cluster),
                      .reason = status.reason};
    for (const election::LeaderStatus::VoterStatus& voter : status.voters)
        reply.voters.push_back({voter.name, id_text(voter.id), voter.reachable});
    for (const election::KnownLeader& other : status.conflict)
        reply.conflict.push_back({id_text(other.cluster), other.leader, other.term});
    return reply;
}

ElectionReply election_reply(const election::Reply& reply) {
    using enum election::TokenVerdict;
    return {.term = reply.term,
            .lease_ms = reply.lease_ms,
            .full_ms = reply.full_ms,
            .cluster = id_text(reply.cluster),
            .not_leader = reply.not_leader,
            .gives_up = reply.gives_up,
            .held = reply.held,
            .verdict = reply.verdict == Newest ? Verdict::Newest
                       : reply.verdict == Old  ? Verdict::Old
                                               : Verdict::Unknown,
            .id = id_text(reply.id),
            .waits_ms = reply.waits_ms,
            .stranded = reply.stranded,
            .key_used = reply.key_used};
}

LeaderHolds::Answer election_answer(const ElectionCall& call) {
    return [call](const election::Reply& reply) {
        call.reply(election_reply(reply), {reply.error, reply.code});
    };
}

// The names that one connection holds. A client that reconnects becomes a new holder, because the
// agent cannot know what the old one is still doing.
struct HeldNames final : SessionState {
    static constexpr std::size_t max_names = 16;
    std::map<Bytes, election::HolderId> holders;
};

class LeaderHandlers {
public:
    explicit LeaderHandlers(Backend& backend) : backend_(&backend.leader), by_id_(backend) {}

    void leader(NoBody, const Call<LeaderReply>& call) {
        backend_->leader_request(election::QueryLeader{},
                                 call.then([this, call](const election::Reply& /*reply*/) {
                                     call.reply(leader_reply(backend_->leader()));
                                 }));
    }

    void hold(const HoldRequest& request, const ElectionCall& call) {
        if (request.id != 0)
            return by_id_.hold(request, call, election_answer(call));
        auto& holders = call.caller().state<HeldNames>()->holders;
        if (!holders.contains(request.name)) {
            if (holders.size() >= HeldNames::max_names)
                return call.fail("this client already holds 16 names, which is the limit");
            holders.emplace(request.name, ++last_holder_);
        }
        submit(election::LeaseClaim{holders[request.name], request.name, request.wants,
                                    request.unfenced, request.one_off},
               call);
    }

    void release(const ReleaseRequest& request, const ElectionCall& call) {
        if (request.id != 0)
            return by_id_.release(request, call, election_answer(call));
        const auto held = call.caller().state<HeldNames>()->holders.extract(request.name);
        if (held.empty())
            return call.fail("this client does not hold that name");
        submit(election::Released{held.mapped(), request.resign, request.hold_off}, call);
    }

    void resign(const ResignRequest& request, const ElectionCall& call) {
        submit(election::Resign{{}, request.hold_off}, call);
    }

    void transfer(const TransferRequest& request, const ElectionCall& call) {
        if (request.node.empty())
            return call.fail("field Node must name the new leader");
        submit(election::Resign{request.node, {}}, call);
    }

    void check_token(const CheckTokenRequest& request, const ElectionCall& call) {
        submit(election::CheckToken{request.term}, call);
    }

    void use_once(const OnceRequest& request, const ElectionCall& call) {
        submit(election::UseOnce{request.key, request.expiry}, call);
    }

    void reset(const ResetRequest& request, const ElectionCall& call) {
        submit(election::Reset{request.force}, call);
    }

    void change_voters(const ChangeVotersRequest& request, const ElectionCall& call) {
        using enum election::ChangeVoters::Action;
        if (request.action == "target" &&
            (request.target < 1 || request.target > election::max_voters)) {
            return call.fail("field Target must be from 1 to 9");
        }
        // The default TTL of a lock is four leases, and must not exceed a minute.
        const auto lease_ms = request.lease / std::chrono::milliseconds(1);
        if (request.action == "lease" && (lease_ms < 150 || lease_ms > 15'000))
            return call.fail("the lease must be from 150ms to 15s");
        for (const auto& [word, action] :
             {std::pair("add", Add), std::pair("remove", Remove), std::pair("replace", Replace),
              std::pair("target", Target), std::pair("lease", Lease)}) {
            if (request.action == word) {
                return submit(election::ChangeVoters{action, request.node, request.old,
                                                     static_cast<std::uint8_t>(request.target),
                                                     static_cast<std::uint32_t>(lease_ms)},
                              call);
            }
        }
        call.fail("field Action must be add, remove, replace, target or lease");
    }

    void recover(const RecoverRequest& request, const ElectionCall& call) {
        submit(election::Recover{request.nodes, request.accept_annex_loss}, call);
    }

    void enable_annex(const AnnexRequest& request, const ElectionCall& call) {
        if (request.action != "enable")
            return call.fail("field Action must be enable");
        submit(election::EnableAnnex{}, call);
    }

private:
    void submit(const election::Request& request, const ElectionCall& call) {
        backend_->leader_request(request, call.then(election_answer(call)));
    }

    LeaderBackend* backend_;
    LeaderHolds by_id_;
    std::uint64_t last_holder_ = 0;
};

}  // namespace

void add_leader_handlers(Router& router, Backend& backend) {
    auto& handlers = router.make<LeaderHandlers>(backend);
    router.add(commands::leader, &LeaderHandlers::leader, handlers);
    const auto add = [&](const auto& command, auto method) {
        router.add(command, method, handlers).error_body = [](format::Encoding encoding) {
            return encode(election_reply({}), encoding);
        };
    };
    add(commands::leader_hold, &LeaderHandlers::hold);
    add(commands::leader_release, &LeaderHandlers::release);
    add(commands::leader_resign, &LeaderHandlers::resign);
    add(commands::leader_transfer, &LeaderHandlers::transfer);
    add(commands::leader_check_token, &LeaderHandlers::check_token);
    add(commands::leader_once, &LeaderHandlers::use_once);
    add(commands::leader_reset, &LeaderHandlers::reset);
    add(commands::voters_change, &LeaderHandlers::change_voters);
    add(commands::voters_recover, &LeaderHandlers::recover);
    add(commands::voters_annex, &LeaderHandlers::enable_annex);
}

}  // namespace muster::api

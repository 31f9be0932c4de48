// The numbered rules are in docs/internals/locks.md.
#include "agent/features/locks/driver/lock_driver.h"

#include <algorithm>
#include <string>
#include <utility>

#include "agent/core/election/election.h"
#include "agent/core/node/join_coordinator.h"
#include "agent/features/locks/mirror.h"
#include "agent/features/locks/mirror_fetch.h"
#include "agent/features/locks/relay.h"
#include "agent/features/locks/server.h"
#include "swim/base/assert.h"

namespace muster {

namespace {

constexpr char locks_need_voters_error[] =
    "locks and jobs need voters, and this cluster has none: set `voter = true` and `expect = 3` on "
    "three hosts (`expect = 1` on a single one) and restart their agents, or start musterd with "
    "`--voter --expect N`";
constexpr char locks_need_election_error[] =
    "locks and jobs need voters, but this agent does not use them: remove the setting "
    "election.mode, and restart musterd";

// Returns the term in which this node has acquired the lease and is not resigning, or 0. The lease
// may have expired since the election's last input. A token has 32 bits for the term.
election::Term serving_term(const election::Election& state) {
    const bool serves = state.lease() && state.lease()->acquired && !state.handover().resigning();
    return serves && state.lease_term() <= UINT32_MAX ? state.lease_term() : 0;
}

// REQUIRES: this node has been elected.
bool voters_support_annex(const election::Election& state) {
    return state.voter_without_annex_support() == nullptr;
}

// Returns what keeps the jobs and kept holds from moving to the annex, and what to do about it.
// REQUIRES: this node has been elected.
std::string annex_advice(TimePoint now, const election::Election& state, locks::AnnexMode mode) {
    const election::Voter* voter = state.voter_without_annex_support();
    if (mode == locks::AnnexMode::Disabled)
        return "the annex is disabled, so run `muster voters enable-annex` on the leader";
    if (mode == locks::AnnexMode::Enabled || voter == nullptr)
        return "give the voters shorter names";
    const std::chrono::milliseconds lease(state.state().record->lease_ms);
    if (voter->id != state.state().id && !state.lease()->responded_within(voter->id, now, lease)) {
        return "more fit once every voter responds, but " + voter->name +
               " is down, so start or replace it";
    }
    return "voter " + voter->name +
           " cannot store the annex, so restart its musterd with 2 MiB of free disk "
           "space";
}

// A voter that cannot store the annex is not asked to mirror the table.
bool is_probe_of_voter_without_annex(const locks::Outgoing& message,
                                     const election::Election& state) {
    const auto* request = std::get_if<locks::TableRequest>(&message.body);
    if (request == nullptr || request->term != locks::probe_term || !state.lease())
        return false;
    const auto& voters = state.state().record->voters;
    return std::ranges::none_of(voters, [&](const election::Voter& voter) {
        const auto* peer = state.lease()->peer(voter.id);
        return voter.name == message.to.member && peer != nullptr && peer->supports_annex;
    });
}

template <class... Kinds>
bool is_one_of_lock_kinds(const locks::Body& body) {
    return (std::holds_alternative<Kinds>(body) || ...);
}

}  // namespace

LockDriver::LockDriver(const Core& core, std::uint64_t seed)
    : name_(core.name),
      swim_(core.swim),
      members_(core.cluster.members()),
      election_(core.election),
      joins_(core.joins),
      seed_(seed) {}

LockDriver::~LockDriver() = default;

// ---- inputs ----

bool LockDriver::receive(TimePoint now, const swim::UserMessage& message) {
    if (!message.payload.starts_with(locks::message_type))
        return false;
    Result<locks::Message> decoded = locks::decode_message(message.payload);
    if (!decoded) {
        swim_.count_rejected(swim::RejectReason::Body);
        return true;
    }
    follow_leadership(now);
    dispatch(now, {decoded->from, message.from}, decoded->seq, std::move(decoded->body));
    return true;
}

void LockDriver::submit(TimePoint now, RequestId id, const locks::Request& request, Effects&) {
    const bool is_valid =
        std::visit([](const auto& each) { return locks::validate(each).has_value(); }, request);
    // A node that is its own only seed may be a rebuilt one, whose cluster has voters.
    const bool knows_voters =
        joins_.has_seeds() ? joins_.phase() == StartPhase::Joined : knows_cluster(joins_.phase());
    if (is_valid && !has_quorum_mode() && !std::holds_alternative<locks::Cancel>(request) &&
        ((knows_voters && !election_.is_on_hold()) || !election_.may_use_voters())) {
        locks::Reply& reply = replies_.emplace_back();
        reply.request = id;
        reply.reason = locks::Reason::NoVoters;
        reply.error =
            election_.may_use_voters() ? locks_need_voters_error : locks_need_election_error;
        return;
    }
    if (!relay_) {
        const auto time = static_cast<std::uint64_t>(now.time_since_epoch().count());
        relay_ = std::make_unique<locks::Relay>(Random(seed_ ^ time).split(), outgoing_, replies_);
    }
    update_route(now);
    relay_->submit(now, id, request);
}

void LockDriver::poll(TimePoint now, const std::vector<Bytes>&, Effects& effects) {
    follow_leadership(now);
    if (server_)
        run_server(now);
    transfer_.tick(now, outgoing_);
    if (relay_ && !relay_->idle()) {
        update_route(now);
        // Deliver first, so that the relay does not search for a leader that is about to answer.
        deliver(now, effects);
        if (relay_->tick(now) && has_quorum_mode())
            election_.confirm_leader(now, effects);
    }
    deliver(now, effects);
    propose(now, effects);
    for (locks::Reply& reply : replies_) {
        if (reply.reason == locks::Reason::NoLeader)
            explain_no_leader(now, reply);
        restore_names(reply.entries);
        for (locks::JobEntry& job : reply.jobs)
            if (const auto* member = find_by_short_name(members_, job.member))
                job.member = member->first;
        effects.lock_replies.push_back(std::move(reply));
    }
    replies_.clear();
}

TimePoint LockDriver::next_deadline() const {
    return std::min({relay_ ? relay_->next_deadline() : never,
                     server_ ? server_->next_deadline() : never, transfer_.next_deadline(),
                     fetch_ ? fetch_->next_deadline() : never});
}

bool LockDriver::has_quorum_mode() const {
    return election_.election() != nullptr &&
           election_.election()->mode() == election::Mode::Quorum;
}

// ---- as the leader ----

// Starts and stops the server. A term that has stopped serving never serves again, so its table is
// final, whether the leader resigned or lost its lease.
void LockDriver::follow_leadership(TimePoint now) {
    const election::Election* state = election_.election();
    const election::Term term = state == nullptr ? 0 : serving_term(*state);
    if (server_ && server_->term() != term) {
        transfer_.stop_fetching();
        if (server_->in_use()) {
            transfer_.offer({server_->cluster(), server_->term()}, server_->final_table(now),
                            other_voters(), outgoing_);
        }
        server_.reset();
        fetch_.reset();
    }
    if (!server_ && term != 0) {
        server_ =
            std::make_unique<locks::Server>(now, *state->state().record, outgoing_, counters_);
        adopted_ = false;
        if (server_->in_use()) {
            transfer_.fetch(now, {server_->cluster(), state->inherited_term()}, other_voters());
            const election::Record& record = *state->state().record;
            if (const auto epoch = locks::inherited_epoch(record, state->inherited_term())) {
                fetch_ = std::make_unique<locks::MirrorFetch>(
                    now, record, *epoch, state->state().id, mirror(now).snapshot(now, *epoch),
                    outgoing_);
            }
        }
        adopt_table(now);
    }
}

void LockDriver::run_server(TimePoint now) {
    const election::Election& state = *election_.election();
    if (fetch_ && (adopted_ || !fetch_->tick(now)))
        fetch_.reset();
    if (!fetch_)
        server_->start_mirroring(state.state().id);
    server_->on_committed(now, state.lease()->committed);
    server_->tick(now, *state.state().record);
    for (const locks::Server::Deferred& each : server_->take_ready())
        serve(now, each.from, each.seq, each.request);
}

// Rule 14. Every leader commits a record in its own term before it serves, and that record would
// have been inherited instead. The table of the inherited term is therefore the newest one. It is
// preferred to a mirror (rule 19), because it knows how long each lease has left.
void LockDriver::adopt_table(TimePoint now) {
    if (!server_ || adopted_)
        return;
    if (const auto table =
            transfer_.take({server_->cluster(), election_.election()->inherited_term()})) {
        adopted_ = true;
        ++counters_.tables_adopted;
        server_->adopt(now, *table);
    } else if (const auto mirrored = fetch_ ? fetch_->table() : std::nullopt) {
        adopted_ = true;
        ++counters_.mirrors_adopted;
        transfer_.stop_fetching();
        server_->adopt(now, *mirrored);
    }
}

std::vector<Bytes> LockDriver::other_voters() const {
    std::vector<Bytes> names;
    if (const auto& record = election_.election()->state().record) {
        for (const election::Voter& voter : record->voters)
            if (voter.name != name_)
                names.push_back(voter.name);
    }
    return names;
}

void LockDriver::serve(TimePoint now, const locks::Peer& from, std::uint64_t seq,
                       const locks::Body& body) {
    const election::Election* state = election_.election();
    if (!server_ || !state->is_leader(now)) {
        outgoing_.push_back({from, seq, locks::NotLeader{}});
        return;
    }
    const election::Record& record = *state->state().record;
    const locks::VoterClocks clocks{state->wall_clocks(now), record.voters.size()};
    server_->set_annex_supported(voters_support_annex(*state));
    const election::MemberHint* sender = state->leader_context().hints.find(from.member);
    server_->serve({now, record, clocks, from, seq, sender != nullptr && sender->drained,
                    swim_.table().round_trip(from.member)},
                   body);
}

void LockDriver::propose(TimePoint now, Effects& effects) {
    if (!server_)
        return;
    const election::Election& state = *election_.election();
    if (server_->exhausted()) {
        election_.resign(now, effects);
        follow_leadership(now);
        deliver(now, effects);
    } else if ((server_->has_proposal() || election_.has_annex_request()) &&
               state.can_extend(now)) {
        extend_record(now, effects);
    }
}

// Proposes the server's changes, together with an operator's request for the annex.
void LockDriver::extend_record(TimePoint now, Effects& effects) {
    const election::Election& state = *election_.election();
    const election::Record& record = *state.state().record;
    server_->set_annex_supported(voters_support_annex(state));
    const bool is_requested = election_.has_annex_request();
    const Result<void> accepted = is_requested ? server_->want_annex(record) : Result<void>();
    if (const auto next = server_->has_proposal() ? server_->propose(record) : std::nullopt)
        election_.extend_record(now, *next, effects);
    if (is_requested && (!accepted || !server_->has_changes()))
        election_.on_annex_proposed(now, accepted, effects);
}

// ---- messages ----

// Sends the outgoing messages. Handling one that is addressed to this node may produce more.
void LockDriver::deliver(TimePoint now, Effects& effects) {
    while (!outgoing_.empty()) {
        for (locks::Outgoing& message : std::exchange(outgoing_, {})) {
            if (server_ && is_probe_of_voter_without_annex(message, *election_.election()))
                continue;
            if (auto* response = std::get_if<locks::Response>(&message.body);
                server_ && election_.election()->lease() && response != nullptr &&
                response->reason == locks::Reason::RecordFull) {
                response->advice = annex_advice(now, *election_.election(), server_->annex_mode());
            }
            const locks::Peer& to = message.to;
            if (!to.address && to.member == name_) {
                dispatch(now, to, message.seq, std::move(message.body));
                continue;
            }
            const cluster::Member* member = to.address ? nullptr : members_.find(to.member);
            if (to.address || member != nullptr) {
                swim_.send(to.address ? *to.address : member->endpoint,
                           locks::encode({message.seq, name_, std::move(message.body)}),
                           effects.wire);
            }
        }
    }
}

void LockDriver::dispatch(TimePoint now, const locks::Peer& from, std::uint64_t seq,
                          locks::Body body) {
    if (const auto* response = std::get_if<locks::Response>(&body)) {
        if (relay_)
            relay_->on_response(now, seq, *response);
    } else if (std::holds_alternative<locks::NotLeader>(body)) {
        if (relay_)
            relay_->on_not_leader(now, seq);
    } else if (const auto* turn = std::get_if<locks::Turn>(&body)) {
        if (relay_)
            relay_->on_turn(now, seq, *turn);
    } else if (const auto* ack = std::get_if<locks::MirrorAck>(&body)) {
        if (server_)
            server_->on_ack(now, *ack);
    } else if (auto* report = std::get_if<locks::MirrorReport>(&body)) {
        if (fetch_)
            fetch_->on_report(now, seq, std::move(*report));
        adopt_table(now);
    } else if (const auto* request = std::get_if<locks::TableRequest>(&body);
               request != nullptr && request->term != locks::probe_term) {
        // The response is large, so it goes to a known member and not to the source address.
        transfer_.on_request({from.member}, *request, outgoing_);
    } else if (is_one_of_lock_kinds<locks::TablePage, locks::TableRequest, locks::MirrorPage,
                                    locks::MirrorUpdate, locks::MirrorRequest>(body)) {
        dispatch_to_voter(now, from, seq, std::move(body));
    } else {
        serve(now, from, seq, body);
    }
}

// ---- as a voter ----

void LockDriver::dispatch_to_voter(TimePoint now, const locks::Peer& from, std::uint64_t seq,
                                   locks::Body body) {
    if (election_.election() == nullptr || !election_.election()->is_voter())
        return;
    const election::HardState& state = election_.election()->state();
    const auto is_ours = [&state](const auto& source) {
        return source.cluster == state.record->cluster && source.term <= state.term;
    };
    bool acknowledge = false;
    if (auto* part = std::get_if<locks::TablePage>(&body); part != nullptr && is_ours(*part)) {
        transfer_.on_page(std::move(*part));
        adopt_table(now);
    } else if (const auto* probe = std::get_if<locks::TableRequest>(&body)) {
        // `seq` is the leader's term. A voter that cannot store it would refuse the snapshot.
        acknowledge = is_ours(*probe) && seq <= state.term;
    } else if (auto* page = std::get_if<locks::MirrorPage>(&body)) {
        acknowledge = is_ours(page->epoch) && mirror(now).on_page(now, std::move(*page));
    } else if (const auto* update = std::get_if<locks::MirrorUpdate>(&body)) {
        mirror(now).on_update(now, *update);
        acknowledge = is_ours(update->epoch);
    } else if (const auto* request = std::get_if<locks::MirrorRequest>(&body)) {
        const locks::TableSnapshot snapshot = mirror(now).snapshot(now, request->epoch);
        for (locks::MirrorPage& each : snapshot.window(request->index)) {
            outgoing_.push_back(
                {{from.member}, seq, locks::MirrorReport{state.id, std::move(each)}});
        }
    }
    if (acknowledge)
        outgoing_.push_back({from, seq, mirror(now).ack(state.id)});
}

locks::Mirror& LockDriver::mirror(TimePoint now) {
    if (!mirror_) {
        const auto time = static_cast<std::uint64_t>(now.time_since_epoch().count());
        mirror_ = std::make_unique<locks::Mirror>(Random(~seed_ ^ time).next());
    }
    return *mirror_;
}

// ---- as a relay ----

// Requests go only to a leader that has itself confirmed its term.
void LockDriver::update_route(TimePoint now) {
    const election::Election* state = election_.election();
    if (state == nullptr)
        return;
    // Voters are few, and no announcement ends their wait, so it does not grow with the cluster.
    relay_->set_members(state->is_voter() ? 0 : members_.expected());
    const election::LeaderConfirmation& confirmed = state->confirmed();
    relay_->set_round_trip(swim_.table().longest_round_trip());
    if (server_) {
        relay_->set_leader(now, name_, server_->term());
        return;
    }
    relay_->set_leader(now, confirmed.leader, confirmed.term);
    relay_->on_term(now, state->newest_term());
}

void LockDriver::explain_no_leader(TimePoint now, locks::Reply& reply) const {
    if (!has_quorum_mode()) {
        reply.error = "this agent has not joined its cluster yet, so it knows no voters";
        return;
    }
    const election::LeaderStatus status = election_.leader(now);
    if (!status.leader) {
        reply.error = "there is no leader: " + status.reason;
    } else {
        reply.error = "the leader " + *status.leader +
                      " does not respond (this agent must be able to reach it over UDP)";
    }
}

// The record has only the short names of the members that keep holds.
void LockDriver::restore_names(std::vector<locks::Entry>& entries) const {
    for (locks::Entry& entry : entries) {
        if (entry.state != locks::State::Kept)
            continue;
        if (const auto* member = find_by_short_name(members_, entry.member))
            entry.member = member->first;
    }
}

locks::Stats LockDriver::stats(TimePoint now) const {
    locks::Stats result = counters_;
    const election::Election* state = election_.election();
    if (state == nullptr || !state->is_voter())
        return result;
    const election::Record& record = *state->state().record;
    const locks::StoredExtension stored = locks::read_extension(record);
    for (const locks::KeptHold& hold : stored.extension.kept)
        result.kept_holds.push_back(locks::to_entry(hold));
    restore_names(result.kept_holds);
    if (const election::AnnexPtr annex = state->state().annex())
        result.annex_bytes = annex->bytes().size();
    if (server_) {
        server_->describe(now, result);
        result.record_bytes = election::greatest_size(record);
    }
    return result;
}

void LockDriver::check() const {
    MUSTER_ASSERT(outgoing_.empty() && replies_.empty());
    // The server runs exactly while this node serves as the leader, and in that term (L10).
    const election::Election* state = election_.election();
    MUSTER_ASSERT((server_ ? server_->term() : 0) == (state != nullptr ? serving_term(*state) : 0));
    MUSTER_ASSERT(server_ || !fetch_);
    if (server_)
        server_->check();
    if (mirror_)
        mirror_->check();
}

}  // namespace muster

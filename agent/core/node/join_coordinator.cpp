#include "agent/core/node/join_coordinator.h"

#include <algorithm>
#include <utility>

#include "agent/core/cluster/tags/service_tag.h"
#include "swim/wire/codec.h"

namespace muster {

namespace {

constexpr Duration max_seed_delay = std::chrono::milliseconds(250);

}  // namespace

JoinCoordinator::JoinCoordinator(const NodeConfig& config, swim::Swim& swim,
                                 cluster::Cluster& cluster, SnapshotTracker& snapshot_tracker)
    : has_seeds_(config.has_seeds),
      swim_(swim),
      cluster_(cluster),
      snapshot_tracker_(snapshot_tracker),
      guard_(config.swim.name, cluster, config.seed_sources, config.snapshot.seeds),
      joins_(swim, cluster, guard_, snapshot_tracker, config.swim.tcp_timeout),
      rejoin_(swim),
      rename_(swim, cluster) {}

void JoinCoordinator::start(TimePoint now, bool is_invited) {
    wait_ends_ = now + startup_period;
    is_invited_ = is_invited;
}

void JoinCoordinator::tick(TimePoint now, Effects& effects) {
    joins_.tick(now, effects);
    rejoin_.tick(now, effects.wire);
    join_waiting_seeds(now, effects);
    has_waited_ = has_waited_ || now >= wait_ends_;
}

TimePoint JoinCoordinator::next_deadline() const {
    return std::min({joins_.next_deadline(), rejoin_.next_deadline(),
                     waiting_seeds_ ? seeds_wait_until_ : never, has_waited_ ? never : wait_ends_});
}

void JoinCoordinator::retire_previous_name(TimePoint now, const Snapshot& snapshot,
                                           swim::Output& wire) {
    rename_.start(now, snapshot.name, snapshot.advertise, snapshot.incarnation, wire);
}

void JoinCoordinator::rejoin(TimePoint now, const std::vector<cluster::SavedMember>& members,
                             bool had_peers, Random& random, swim::Output& wire) {
    // A node that was in a cluster before its restart wants the user events that it has missed.
    has_met_peer_ = had_peers;
    std::vector<cluster::ReconnectAttempt> targets;
    for (const cluster::SavedMember& member : members)
        if (was_present(member.status))
            targets.push_back({member.name, member.endpoint});
    random.shuffle(targets);
    remembers_peers_ = !targets.empty();
    if (!targets.empty())
        seeds_wait_until_ = now + max_seed_delay;
    rejoin_.start(now, std::move(targets), wire);
}

void JoinCoordinator::skip_rejoin(std::vector<cluster::SavedMember> members, Effects& effects) {
    left_behind_ = std::move(members);
    rejoin_skipped_ = !left_behind_.empty();
    remembers_peers_ = std::any_of(left_behind_.begin(), left_behind_.end(),
                                   [](const auto& member) { return was_present(member.status); });
    if (rejoin_skipped_ && has_seeds_) {
        guard_.note_move();
        effects.notices.push_back({Notice::Level::Info,
                                   "this agent does not look for its former members: it left its "
                                   "cluster gracefully, and its seeds have been replaced"});
    } else if (rejoin_skipped_) {
        effects.notices.push_back(
            {Notice::Level::Warning,
             "this agent will not rejoin: it left its cluster gracefully and has no seeds (run "
             "`muster join ADDRESS`, or set `join` or `rejoin_after_leave`)"});
    }
}

void JoinCoordinator::join(TimePoint now, RequestId request, std::span<const Endpoint> peers,
                           bool replay, Effects& effects) {
    joins_.start(now, {request, replay || has_met_peer_}, peers, effects);
}

void JoinCoordinator::join_seeds(TimePoint now, std::span<const Endpoint> seeds, bool unresolved,
                                 Effects& effects) {
    waiting_seeds_ = Seeds{{seeds.begin(), seeds.end()}, unresolved};
    join_waiting_seeds(now, effects);
}

void JoinCoordinator::join_waiting_seeds(TimePoint now, Effects& effects) {
    if (!waiting_seeds_ || (now < seeds_wait_until_ && !rejoin_.has_succeeded()))
        return;
    const Seeds seeds = *std::exchange(waiting_seeds_, std::nullopt);
    joins_.start(now, {std::nullopt, /*replay=*/has_met_peer_, seeds.unresolved}, seeds.addresses,
                 effects);
}

bool JoinCoordinator::receive_stream(TimePoint now, swim::StreamId id, const Endpoint& from,
                                     const swim::StreamMessage& message, Effects& effects) {
    const auto* const state = std::get_if<swim::PushPullMessage>(&message);
    if (joins_.is_checking(id)) {
        if (const auto* error = std::get_if<swim::RemoteError>(&message))
            return stream_failed(now, id, "remote error: " + std::string(error->text), effects);
        if (state == nullptr)
            return stream_failed(now, id, "the peer did not respond with its members", effects);
        joins_.on_check_result(now, id, state, effects);
        return true;
    }
    if (const auto* ping = std::get_if<swim::Ping>(&message);
        id.inbound && ping != nullptr && guard_.is_former_member(now, ping->source.node)) {
        effects.wire.replies.push_back({id, {}});
        return true;
    }
    if (!id.inbound || state == nullptr)
        return false;
    const Result<void> allowed = guard_.check_request(*state, joins_.seeds());
    if (allowed)
        return false;
    swim::StreamReply& reply = effects.wire.replies.emplace_back();
    reply.id = id;
    reply.kind = swim::MessageType::Error;
    swim::encode(swim::RemoteError{allowed.error().text}, reply.bytes);
    guard_.note_refused(now, *state);
    last_refusal_ = {now, from};
    return true;
}

bool JoinCoordinator::stream_failed(TimePoint now, swim::StreamId id, const std::string& error,
                                    Effects& effects) {
    if (!joins_.is_checking(id))
        return false;
    joins_.on_check_result(now, id, Error{error}, effects);
    return true;
}

void JoinCoordinator::merge_user_states(TimePoint now, const std::vector<swim::UserState>& states,
                                        cluster::Output& cluster_out) {
    for (const swim::UserState& state : states) {
        const bool is_our_join = state.join && state.our_join;
        const bool skip_old_events = is_our_join && joins_.skips_old_events(state.id);
        if (!has_met_peer_ && !is_our_join)
            cluster_.skip_past_events(state.payload);
        cluster_.merge_user_state(now, state.payload, skip_old_events, cluster_out);
    }
    // If the node is still alone, it has exchanged state with itself.
    if (states.empty() || swim_.table().live() <= 1)
        return;
    has_met_peer_ = true;
    has_merged_state_ = true;
    first_join_done_ = true;
    for (const cluster::SavedMember& member : std::exchange(left_behind_, {}))
        snapshot_tracker_.mark_member_dirty(member.name);
}

void JoinCoordinator::on_push_pull_result(TimePoint now, const swim::PushPullResult& result,
                                          cluster::Output& cluster_out, Effects& effects) {
    const bool had_rejoined = rejoin_.has_succeeded();
    const bool handled =
        joins_.on_push_pull_result(now, result, cluster_out, effects) || !result.name.empty();
    rejoin_.on_push_pull_result(result);
    if (!had_rejoined && rejoin_.has_succeeded()) {
        cluster_.joined(now, /*announce=*/true, cluster_out);
        joins_.note_rejoined();
        join_waiting_seeds(now, effects);
    }
    state_follows_ = state_follows_ || result.rest_follows;
    first_join_done_ = first_join_done_ || joins_.has_ended() || rejoin_.has_succeeded();
    if (handled)
        return;
    ++push_pulls_;
    if (!result.error.empty()) {
        ++push_pulls_failed_;
        effects.notices.push_back(
            {Notice::Level::Info,
             "push/pull with " + result.peer.to_string() + " failed: " + result.error});
    }
}

StartPhase JoinCoordinator::phase() const {
    if (has_peer_clocks())
        return StartPhase::Joined;
    const bool awaits_seed = is_invited_ || state_follows_ || (has_seeds_ && !joins_.has_ended());
    if (!awaits_seed && !remembers_peers_)
        return StartPhase::NewCluster;
    if (has_waited_ && (has_met_peer_ || rejoin_skipped_))
        return StartPhase::AloneAfterRestart;
    return awaits_seed ? StartPhase::Searching : StartPhase::Returning;
}

bool JoinCoordinator::serves_view() const {
    return has_view(phase()) || (has_waited_ && cluster::may_have_service_tags(swim_.self().meta));
}

void JoinCoordinator::on_ping_result(TimePoint now, const swim::PingResult& ping,
                                     Effects& effects) {
    if (!rename_.on_ping_result(now, ping, effects) &&
        !rejoin_.on_ping_result(now, ping, effects.wire) && ping.answered &&
        cluster_.ping_acked(ping.name)) {
        swim_.reconnect(now, ping.name, ping.peer, /*join=*/false, effects.wire);
    }
}

}  // namespace muster

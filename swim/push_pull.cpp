#include "swim/push_pull.h"

#include <algorithm>
#include <span>
#include <utility>

#include "swim/formulas.h"
#include "swim/wire/codec.h"
#include "swim/wire/stream.h"

namespace muster::swim {

namespace {

constexpr std::size_t merge_batch_size =
    1'000;  // members per batch; about 10 ms including their events
constexpr std::size_t max_pending_merges = 4;  // further states are merged at once

// Gossip misses only one member in several thousand per join, so a few joins need no catch-up.
constexpr std::size_t many_arrivals = 10;
constexpr Duration max_arrival_gap = std::chrono::seconds(1);

}  // namespace

PushPull::PushPull(const Config& config, MemberTable& table, Membership& membership,
                   const Delegate& delegate, Random& random, SequenceNumbers& sequences)
    : config_(config),
      table_(table),
      membership_(membership),
      delegate_(delegate),
      random_(random),
      sequences_(sequences),
      expedite_window_(config.push_pull_interval / 10),
      catch_up_spacing_(config.gossip_interval) {}

void PushPull::start(TimePoint now) {
    if (config_.push_pull_interval > Duration::zero())
        next_tick_ = now + random_.below(config_.push_pull_interval);
}

void PushPull::schedule(TimePoint now) {
    next_tick_ = now + push_pull_scale(config_.push_pull_interval, table_.size());
    expedited_ = false;
    expedite_window_ = std::min(expedite_window_ * 2, config_.push_pull_interval);
}

void PushPull::expedite(TimePoint now) {
    if (!expedited_ && next_tick_ != never) {
        expedited_ = true;
        next_tick_ = std::min(next_tick_, now + random_.below(expedite_window_));
    }
}

void PushPull::count_arrivals(TimePoint now) {
    const std::size_t before = std::exchange(live_, table_.live());
    if (live_ <= before || config_.push_pull_interval <= Duration::zero())
        return;
    if (now - std::max(last_arrival_, last_catch_up_) > max_arrival_gap)
        arrivals_ = 0;
    if (now - last_arrival_ > config_.push_pull_interval)
        catch_up_spacing_ = config_.gossip_interval;
    arrivals_ += live_ - before;
    last_arrival_ = now;
    if (arrivals_ >= many_arrivals && catch_up_at_ == never)
        schedule_catch_up(now);
}

// Waits until gossip has delivered most of the joins. The jitter keeps members from all catching up
// at once.
void PushPull::schedule_catch_up(TimePoint now) {
    catch_up_at_ = std::max(now + config_.gossip_interval, last_catch_up_ + catch_up_spacing_) +
                   random_.below(config_.gossip_interval);
}

StreamId PushPull::open(TimePoint now, const Endpoint& peer, bool join, Output& out) {
    StreamOpen open;
    open.id = sequences_.next_stream();
    open.to = peer;
    open.deadline = now + config_.tcp_timeout;
    encode_state(join, open.bytes);
    running_.emplace(open.id, Session{peer, join, /*periodic=*/false});
    out.opens.push_back(std::move(open));
    return out.opens.back().id;
}

void PushPull::encode_state(bool join, Bytes& out) const {
    Bytes user_state;
    delegate_.append_user_state(join, user_state);
    Bytes plain;
    Bytes& message = config_.compression ? plain : out;
    const auto included = [&](const auto& member) {
        return member.get() == &membership_.self()
                   ? !membership_.silent()
                   : !member->unverified || member->state != State::Alive;
    };
    const auto& entries = table_.entries();
    const auto count = std::count_if(entries.begin(), entries.end(), included);
    encode_push_pull_header(join, static_cast<std::size_t>(count), user_state.size(), message);
    for (const auto& member : entries) {
        if (!included(member))
            continue;
        const auto vsn = member->versions.to_bytes();
        encode(NodeState{member->name, member->endpoint.ip(), member->endpoint.port(), member->meta,
                         member->incarnation, static_cast<std::int64_t>(member->state),
                         BytesView(vsn.data(), vsn.size())},
               message);
    }
    message += user_state;
    if (config_.compression)
        compress_stream(plain, out);
}

void PushPull::handle_request(TimePoint now, StreamId id, const Endpoint& from,
                              const PushPullMessage& remote, Output& out) {
    StreamReply reply;
    reply.id = id;
    encode_state(remote.join, reply.bytes);
    out.replies.push_back(std::move(reply));
    if (auto merged = merge(now, id, remote, from, /*our_join=*/false, out); !merged)
        out.rejected_states.push_back({from, merged.error().text});
}

bool PushPull::handle_reply(TimePoint now, StreamId id, const PushPullMessage& remote,
                            Output& out) {
    const auto found = running_.find(id);
    if (found == running_.end())
        return false;
    const Session session = found->second;
    running_.erase(found);
    PushPullResult result{id, session.peer, {}, 0};
    const Endpoint own_endpoint = membership_.self().endpoint;
    bool name_taken = false;
    for (const NodeState& node : remote.nodes) {
        const bool own_name = node.name == config_.name;
        result.others += own_name ? 0U : 1U;
        name_taken =
            name_taken ||
            (own_name && (node.ip != own_endpoint.ip() || node.port != own_endpoint.port()));
    }
    if (session.join && result.others == 0) {
        if (remote.nodes.empty())
            membership_.read_own_entry(remote, {});
        result.error = name_taken ? "the agent at that address has this agent's name, " +
                                        config_.name + ": rename one of them (--node)"
                       : remote.nodes.empty()
                           ? "the agent there just restarted at a new address and has not "
                             "announced itself yet: try again in a few seconds"
                           : "that address leads back to this agent";
    } else {
        const std::size_t before = pending_.size();
        if (auto merged = merge(now, id, remote, session.peer, /*our_join=*/session.join, out);
            !merged) {
            result.error = merged.error().text;
        }
        result.rest_follows = pending_.size() > before;
    }
    out.push_pulls.push_back(std::move(result));
    if (session.periodic)
        schedule(now);
    // No gossip reaches this node while the peer has its name at another address. Keep trying, so
    // that the replacement of a dead host is accepted as soon as the name is free.
    if (name_taken && next_tick_ != never)
        next_tick_ = std::min(next_tick_, now + config_.push_pull_interval / 10);
    return true;
}

bool PushPull::failed(TimePoint now, StreamId id, const std::string& error, Output& out) {
    const auto found = running_.find(id);
    if (found == running_.end())
        return false;
    out.push_pulls.push_back({id, found->second.peer, error, 0});
    if (found->second.periodic)
        schedule(now);
    running_.erase(found);
    return true;
}

Result<void> PushPull::merge(TimePoint now, StreamId id, const PushPullMessage& remote,
                             const Endpoint& peer, bool our_join, Output& out) {
    if (auto result = membership_.check_versions(remote); !result)
        return result;
    const Member* const known = table_.find_by_address(peer, config_.name);
    const BytesView name = known != nullptr ? BytesView(known->name) : BytesView();
    membership_.read_own_entry(remote, name);
    // Merge the reply to our own join in full. Its user state lists the held-out members, and must
    // be delivered before they are reported as alive.
    const bool merge_all = our_join || pending_.size() == max_pending_merges;
    const std::span<const NodeState> nodes = remote.nodes;
    const std::size_t first = merge_all ? nodes.size() : std::min(merge_batch_size, nodes.size());
    merge_batch(now, nodes.first(first), name, out);
    if (our_join)
        live_ = table_.live();  // existing members do not count as arrivals
    UserState user_state{Bytes(remote.user_state), remote.join, our_join, id};
    if (first < nodes.size()) {
        next_batch_ = pending_.empty() ? now : next_batch_;
        pending_.emplace_back(nodes.subspan(first), name, std::move(user_state));
    } else if (!remote.user_state.empty()) {
        out.user_states.push_back(std::move(user_state));
    }
    return {};
}

void PushPull::merge_batch(TimePoint now, std::span<const NodeState> nodes, BytesView peer,
                           Output& out) {
    const std::size_t before = out.events.size();
    membership_.merge(now, nodes, peer, out);
    const auto events = std::span(out.events).subspan(before);
    if (std::any_of(events.begin(), events.end(), [](const WireEvent& event) {
            return event.kind == WireEvent::Kind::Join || event.kind == WireEvent::Kind::Update;
        })) {
        expedite_window_ = config_.push_pull_interval / 10;
    }
}

void PushPull::merge_next(TimePoint now, Output& out) {
    PendingMerge& first = pending_.front();
    merge_batch(now, first.next(merge_batch_size), first.peer(), out);
    if (first.done()) {
        if (!first.user_state().payload.empty())
            out.user_states.push_back(std::move(first.user_state()));
        pending_.pop_front();
    }
    next_batch_ = now;
}

void PushPull::tick(TimePoint now, Output& out) {
    if (!pending_.empty())
        merge_next(now, out);
    if (now < next_tick_ && now < catch_up_at_)
        return;
    // Any push/pull also serves as the pending catch-up.
    if (std::exchange(catch_up_at_, never) != never) {
        last_catch_up_ = now;
        catch_up_spacing_ = std::min(2 * catch_up_spacing_, config_.push_pull_interval);
        // Catch up again if this push/pull brings a new member, or if members are still arriving,
        // because the peer may not know them either.
        arrivals_ = many_arrivals - 1;
        if (now - last_arrival_ < config_.gossip_interval)
            schedule_catch_up(now);
    }
    table_.choose(
        1, random_,
        [&](const Member& member) {
            return member.state == State::Alive && member.name != config_.name;
        },
        chosen_);
    if (chosen_.empty()) {
        schedule(now);
        return;
    }
    const StreamId id = open(now, chosen_.front()->endpoint, /*join=*/false, out);
    running_.at(id).periodic = true;
    // The interval restarts when this push/pull ends.
    next_tick_ = never;
}

}  // namespace muster::swim

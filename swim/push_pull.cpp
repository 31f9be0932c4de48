#include "swim/push_pull.h"

#include <algorithm>
#include <span>
#include <utility>

#include "swim/formulas.h"
#include "swim/wire/codec.h"
#include "swim/wire/stream.h"

namespace muster::swim {

namespace {

constexpr std::size_t part = 1'000;  // members per batch; about 10 ms including their events
constexpr std::size_t waiting = 4;   // further states are merged at once

// Gossip misses only one member in several thousand per join, so a few joins need no catch-up.
constexpr std::size_t many_arrivals = 10;
constexpr Duration arrivals_apart = std::chrono::seconds(1);

}  // namespace

Exchanges::Exchanges(const Config& config, MemberTable& table, Membership& membership,
                     const LocalState& local, Random& random, Counters& counters)
    : config_(config),
      table_(table),
      membership_(membership),
      local_(local),
      random_(random),
      counters_(counters),
      hurry_(config.push_pull_interval / 10),
      apart_(config.gossip_interval) {}

void Exchanges::start(TimePoint now) {
    if (config_.push_pull_interval > Duration::zero()) {
        next_tick_ = now + random_.below(config_.push_pull_interval);
    }
}

void Exchanges::schedule(TimePoint now) {
    next_tick_ = now + push_pull_scale(config_.push_pull_interval, table_.size());
    hurried_ = false;
    hurry_ = std::min(hurry_ * 2, config_.push_pull_interval);
}

void Exchanges::hurry(TimePoint now) {
    if (!hurried_ && next_tick_ != never) {
        hurried_ = true;
        next_tick_ = std::min(next_tick_, now + random_.below(hurry_));
    }
}

void Exchanges::count_arrivals(TimePoint now) {
    const std::size_t before = std::exchange(live_, table_.live());
    if (live_ <= before || config_.push_pull_interval <= Duration::zero()) {
        return;
    }
    if (now - std::max(last_arrival_, reviewed_) > arrivals_apart) {
        arrivals_ = 0;
    }
    if (now - last_arrival_ > config_.push_pull_interval) {
        apart_ = config_.gossip_interval;
    }
    arrivals_ += live_ - before;
    last_arrival_ = now;
    if (arrivals_ >= many_arrivals && review_ == never) {
        schedule_review(now);
    }
}

// Waits until gossip has delivered most of the joins. The jitter keeps members from all catching up
// at once.
void Exchanges::schedule_review(TimePoint now) {
    review_ = std::max(now + config_.gossip_interval, reviewed_ + apart_) +
              random_.below(config_.gossip_interval);
}

StreamId Exchanges::open(TimePoint now, const Endpoint& peer, bool join, Output& out) {
    StreamOpen open;
    open.id = counters_.next_stream();
    open.to = peer;
    open.deadline = now + config_.tcp_timeout;
    encode_state(join, open.bytes);
    running_.emplace(open.id, Exchange{peer, join, /*periodic=*/false});
    out.opens.push_back(std::move(open));
    return out.opens.back().id;
}

void Exchanges::encode_state(bool join, Bytes& out) const {
    Bytes user_state;
    local_.append_user_state(join, user_state);
    Bytes plain;
    Bytes& message = config_.compression ? plain : out;
    const auto told = [&](const auto& member) {
        return member.get() == &membership_.self()
                   ? !membership_.silent()
                   : !member->doubted || member->state != State::Alive;
    };
    const auto& entries = table_.entries();
    const auto count = std::count_if(entries.begin(), entries.end(), told);
    encode_push_pull_header(join, static_cast<std::size_t>(count), user_state.size(), message);
    for (const auto& member : entries) {
        if (!told(member)) {
            continue;
        }
        const auto vsn = member->versions.to_bytes();
        encode(NodeState{member->name, member->endpoint.ip(), member->endpoint.port(), member->meta,
                         member->incarnation, static_cast<std::int64_t>(member->state),
                         BytesView(vsn.data(), vsn.size())},
               message);
    }
    message += user_state;
    if (config_.compression) {
        compress_stream(plain, out);
    }
}

void Exchanges::request(TimePoint now, StreamId id, const Endpoint& from, const PushPull& remote,
                        Output& out) {
    StreamReply reply;
    reply.id = id;
    encode_state(remote.join, reply.bytes);
    out.replies.push_back(std::move(reply));
    const std::string error = merge(now, id, remote, from, /*ours=*/false, out);
    if (!error.empty()) {
        out.refusals.push_back({from, error});
    }
}

bool Exchanges::answer(TimePoint now, StreamId id, const PushPull& remote, Output& out) {
    const auto found = running_.find(id);
    if (found == running_.end()) {
        return false;
    }
    const Exchange exchange = found->second;
    running_.erase(found);
    ExchangeResult result{id, exchange.peer, {}, 0};
    const Endpoint here = membership_.self().endpoint;
    bool namesake = false;
    for (const NodeState& node : remote.nodes) {
        const bool own_name = node.name == config_.name;
        result.others += own_name ? 0U : 1U;
        namesake = namesake || (own_name && (node.ip != here.ip() || node.port != here.port()));
    }
    if (exchange.join && result.others == 0) {
        result.error =
            namesake ? "another host there has this agent's name, " + config_.name +
                           ": one of the two needs another (--node)"
            : remote.nodes.empty()
                ? "an agent answers there that was just started at another address, and does not "
                  "tell of itself yet: try again in a few seconds"
                : "only this agent itself answers there";
    } else {
        const std::size_t before = unmerged_.size();
        result.error = merge(now, id, remote, exchange.peer, /*ours=*/exchange.join, out);
        result.rest_follows = unmerged_.size() > before;
    }
    out.exchanges.push_back(std::move(result));
    if (exchange.periodic) {
        schedule(now);
    }
    return true;
}

bool Exchanges::failed(TimePoint now, StreamId id, const std::string& error, Output& out) {
    const auto found = running_.find(id);
    if (found == running_.end()) {
        return false;
    }
    out.exchanges.push_back({id, found->second.peer, error, 0});
    if (found->second.periodic) {
        schedule(now);
    }
    running_.erase(found);
    return true;
}

std::string Exchanges::merge(TimePoint now, StreamId id, const PushPull& remote,
                             const Endpoint& peer, bool ours, Output& out) {
    if (auto refusal = membership_.incompatible(remote)) {
        return *refusal;
    }
    const Member* const known = table_.resident(peer, config_.name);
    const BytesView name = known != nullptr ? BytesView(known->name) : BytesView();
    membership_.hear_about_self(remote, name);
    // Merge the reply to our own join in full. Its user state lists the held-out members, and must
    // be delivered before they are reported as alive.
    const bool whole = ours || unmerged_.size() == waiting;
    const std::span<const NodeState> nodes = remote.nodes;
    const std::size_t first = whole ? nodes.size() : std::min(part, nodes.size());
    merge_part(now, nodes.first(first), name, out);
    if (ours) {
        live_ = table_.live();  // existing members do not count as arrivals
    }
    UserState last{Bytes(remote.user_state), remote.join, ours, id};
    if (first < nodes.size()) {
        next_part_ = unmerged_.empty() ? now : next_part_;
        unmerged_.emplace_back(nodes.subspan(first), name, std::move(last));
    } else if (!remote.user_state.empty()) {
        out.user_states.push_back(std::move(last));
    }
    return {};
}

void Exchanges::merge_part(TimePoint now, std::span<const NodeState> nodes, BytesView peer,
                           Output& out) {
    const std::size_t before = out.events.size();
    membership_.merge(now, nodes, peer, out);
    const auto told = std::span(out.events).subspan(before);
    if (std::any_of(told.begin(), told.end(),
                    [](const WireEvent& event) { return event.kind == WireEvent::Kind::Join; })) {
        hurry_ = config_.push_pull_interval / 10;
    }
}

void Exchanges::merge_next(TimePoint now, Output& out) {
    Unmerged& first = unmerged_.front();
    merge_part(now, first.next(part), first.peer(), out);
    if (first.done()) {
        if (!first.last().payload.empty()) {
            out.user_states.push_back(std::move(first.last()));
        }
        unmerged_.pop_front();
    }
    next_part_ = now;
}

void Exchanges::tick(TimePoint now, Output& out) {
    if (!unmerged_.empty()) {
        merge_next(now, out);
    }
    if (now < next_tick_ && now < review_) {
        return;
    }
    // Any push/pull also serves as the pending catch-up.
    if (std::exchange(review_, never) != never) {
        reviewed_ = now;
        apart_ = std::min(2 * apart_, config_.push_pull_interval);
        // Catch up again if this push/pull brings a new member, or if members are still arriving,
        // because the peer may not know them either.
        arrivals_ = many_arrivals - 1;
        if (now - last_arrival_ < config_.gossip_interval) {
            schedule_review(now);
        }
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

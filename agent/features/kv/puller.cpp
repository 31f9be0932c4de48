#include "agent/features/kv/puller.h"

#include <algorithm>
#include <vector>

#include "agent/features/data/fetcher.h"

namespace muster::kv {

namespace {

// After that, push/pull spreads the writes of a member that is gone or unreachable.
constexpr unsigned max_misses_for_lost_member = 4;

}  // namespace

void Puller::observe(TimePoint now, const Bytes& member, std::uint64_t root, std::size_t members) {
    Peer& peer = peers_[member];
    peer.is_live = true;
    peer.root = root;
    peer.misses = 0;
    peer.wanted_since = std::min(peer.wanted_since, now);
    peer.due = std::min(peer.due, now + data::fetch_jitter(random_, members));
}

void Puller::lose(const Bytes& member) {
    if (const auto found = peers_.find(member); found != peers_.end())
        found->second.is_live = false;
}

const Bytes* Puller::choose_other(const Bytes& member) {
    std::vector<const Bytes*> others;
    for (const auto& [name, peer] : peers_)
        if (peer.is_live && name != member)
            others.push_back(&name);
    return others.empty() ? nullptr : others[random_.below(others.size())];
}

std::optional<Pull> Puller::next(TimePoint now, std::uint64_t own_root) {
    if (now < next_deadline())
        return std::nullopt;
    for (auto& [name, peer] : peers_) {
        if (peer.due > now || peer.is_running)
            continue;
        const bool is_own_turn = peer.is_live && peer.misses % 2 == 0;
        const Bytes* target = is_own_turn ? nullptr : choose_other(name);
        target = target == nullptr && peer.is_live ? &name : target;
        peer.due = never;
        if (peer.root == own_root || target == nullptr ||
            (!peer.is_live && peer.misses >= max_misses_for_lost_member)) {
            peer.wanted_since = never;
            continue;
        }
        peer.is_running = true;
        ++running_;
        return Pull{*target, name, peer.root};
    }
    std::erase_if(peers_, [](const auto& each) {
        return !each.second.is_live && each.second.wanted_since == never;
    });
    return std::nullopt;
}

// A root that the member has shown in the meantime has set `due` again.
void Puller::finish(TimePoint now, const Pull& pull, const std::string& error) {
    Peer& peer = peers_.at(pull.cause);
    peer.is_running = false;
    --running_;
    if (!error.empty())
        last_error_ = pull.peer + ": " + error;
    if (!error.empty() || (pull.peer != pull.cause && peer.misses < max_misses_for_lost_member))
        peer.due = std::min(peer.due, now + data::fetch_backoff(peer.misses++));
    else
        peer.wanted_since = peer.due == never ? never : now;
}

TimePoint Puller::next_deadline() const {
    TimePoint next = never;
    for (const auto& [name, peer] : peers_)
        if (running_ < data::max_fetches && !peer.is_running)
            next = std::min(next, peer.due);
    return next;
}

TimePoint Puller::waiting_since() const {
    TimePoint since = never;
    for (const auto& [name, peer] : peers_)
        since = std::min(since, peer.wanted_since);
    return since;
}

}  // namespace muster::kv

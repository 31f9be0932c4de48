#include "agent/features/hooks/leader/survey.h"

#include <utility>

#include "swim/base/lookup.h"

namespace muster::hooks {

std::vector<Question> Survey::tick(TimePoint now, const Line& line) {
    // There may be many hosts outside the line, so each of those asks only one host.
    std::vector<Bytes> hosts = line.peers;
    if (!line.includes_self && !hosts.empty())
        hosts = {line.leader.empty() ? hosts.front() : line.leader};
    std::erase_if(peers_, [&](const auto& each) { return !is_in(each.first, hosts); });
    const bool has_new_leader = std::exchange(leader_, line.leader) != line.leader;

    std::vector<Question> questions;
    for (const Bytes& host : hosts) {
        Peer& peer = peers_[host];
        const bool is_own_leader = line.includes_self && host == line.leader;
        if (is_own_leader && has_new_leader)
            peer.heard_at.reset();
        const Duration interval = is_own_leader || !peer.has_hook ? short_interval : long_interval;
        if (now < peer.retry_at || (peer.heard_at && now < *peer.heard_at + interval))
            continue;
        peer.retry_at = now + timeout;
        peer.is_awaited = true;
        questions.push_back({hook_, 0, host, encode(LogMessage{hook_}), timeout});
    }
    return questions;
}

bool Survey::note(TimePoint now, const Bytes& host, bool has_hook) {
    const auto peer = peers_.find(host);
    if (peer == peers_.end())
        return false;
    peer->second.heard_at = now;
    peer->second.is_awaited = false;
    return std::exchange(peer->second.has_hook, has_hook) && !has_hook;
}

bool Survey::is_overtaken(const Question& question) const {
    const auto peer = peers_.find(question.member);
    return question.id == 0 && peer != peers_.end() && !peer->second.is_awaited;
}

std::vector<Bytes> Survey::hosts_without_hook() const {
    std::vector<Bytes> hosts;
    for (const auto& [host, peer] : peers_)
        if (!peer.has_hook)
            hosts.push_back(host);
    return hosts;
}

}  // namespace muster::hooks

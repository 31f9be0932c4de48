#include "agent/features/hooks/leader/survey.h"

#include <algorithm>
#include <utility>

namespace muster::hooks {

std::vector<Question> Survey::tick(TimePoint now, const Line& line) {
    // There may be many hosts outside the line, so each of those asks only one host.
    std::vector<Bytes> hosts = line.peers;
    if (!line.includes_self && !hosts.empty())
        hosts = {line.leader.empty() ? hosts.front() : line.leader};
    std::erase_if(peers_,
                  [&](const auto& each) { return !std::ranges::contains(hosts, each.first); });
    const bool has_new_leader = std::exchange(leader_, line.leader) != line.leader;

    is_in_line_ = line.includes_self;

    std::vector<Question> questions;
    for (const Bytes& host : hosts) {
        Peer& peer = peers_[host];
        const bool is_own_leader = line.includes_self && host == line.leader;
        if (is_own_leader && has_new_leader)
            peer.heard_at.reset();
        const Duration interval = is_own_leader || !peer.has_hook ? short_interval : long_interval;
        if (now < peer.retry_at || (peer.heard_at && now < *peer.heard_at + interval)) {
            if (is_own_leader && std::exchange(peer.owes_progress, false))
                questions.push_back({hook_, 0, host, Bytes(progress_question) + hook_, timeout});
            continue;
        }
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
    peer->second.owes_progress = !has_hook;
    peer->second.withholds = peer->second.withholds && !has_hook;
    return std::exchange(peer->second.has_hook, has_hook) && !has_hook;
}

void Survey::note_progress(const Bytes& host, BytesView answer) {
    const auto peer = peers_.find(host);
    if (peer == peers_.end() || peer->second.has_hook)
        return;
    peer->second.owes_progress = answer == encode(undecided_progress);
    // A host whose hook of that name has no standbys reports real progress, and runs it itself.
    if (!peer->second.owes_progress)
        peer->second.withholds = answer != encode(Progress());
}

bool Survey::is_withheld() const {
    const auto leader = peers_.find(leader_);
    return leader != peers_.end() && !leader->second.has_hook &&
           (leader->second.withholds || !is_in_line_);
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

#include "agent/features/hooks/leader/backlog.h"

namespace muster::hooks {

void Backlog::add(const Item& item) {
    Topic& topic = topics_[item.topic];
    const Item* const previous = topic.seqs.empty() ? nullptr : &last_of(topic);
    if (previous == nullptr)
        heads_.insert(item.seq);
    topic.seqs.insert(item.seq);
    topic.ltimes.insert(item.ltime);
    if (item.abandons_address && item.address != topic.address)
        topic.last_abandoning = item.seq;
    if (item.replaces_earlier) {
        topic.last_replacing = item.seq;
        topic.address = item.address;
    }
    if (item.is_user_event())
        user_events_[item.subject] = item.seq;
    items_.emplace(item.seq, item);
    last_seq_ = item.seq;
    // The hook's `queue` does not limit items without a delivery, so only the last in a row stays.
    if (previous != nullptr && !previous->needs_call && !item.needs_call)
        remove(previous->seq);
}

void Backlog::remove(std::uint64_t seq) {
    const Item& item = at(seq);
    Topic& topic = topics_.at(item.topic);
    topic.seqs.erase(seq);
    topic.ltimes.erase(topic.ltimes.find(item.ltime));
    heads_.erase(seq);
    if (topic.seqs.empty())
        topics_.erase(item.topic);
    else
        heads_.insert(*topic.seqs.begin());
    user_events_.erase(item.subject);
    items_.erase(seq);
}

// An old address needs a call that removes it. A failure need not be that call if the address gets
// a leave, or if the hook gets the join of its new owner.
bool Backlog::is_superseded(const Item& item) const {
    const Topic& topic = topics_.at(item.topic);
    const bool is_address_covered = item.value == value::failed && item.seq > topic.last_abandoning;
    return item.seq < topic.last_replacing && (item.address == topic.address || is_address_covered);
}

Backlog::Item* Backlog::find(std::uint64_t seq) {
    const auto found = items_.find(seq);
    return found == items_.end() ? nullptr : &found->second;
}

const Backlog::Item* Backlog::find_user_event(std::uint64_t subject) const {
    const auto found = user_events_.find(subject);
    return found == user_events_.end() ? nullptr : &at(found->second);
}

const Backlog::Item* Backlog::find_reported_by(std::uint64_t subject, std::uint64_t logged) const {
    if (const Topic* const topic = find_topic(subject)) {
        for (const std::uint64_t seq : topic->seqs)
            if (at(seq).is_reported_by(logged))
                return &at(seq);
    }
    return nullptr;
}

const Backlog::Topic* Backlog::find_topic(std::uint64_t topic) const {
    const auto found = topics_.find(topic);
    return found == topics_.end() ? nullptr : &found->second;
}

}  // namespace muster::hooks

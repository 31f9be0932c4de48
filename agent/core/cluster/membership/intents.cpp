#include "agent/core/cluster/membership/intents.h"

namespace muster::cluster {
namespace {

// Bytes per entry in addition to the name: the map node and the allocator's overhead.
constexpr std::size_t entry_overhead = 128;

std::size_t cost(BytesView name) {
    return name.size() + entry_overhead;
}

Verdict evaluate_leave(Status status, bool prune) {
    switch (status) {
        case Status::Alive:
        case Status::Leaving:
            return {true, Status::Leaving, true, prune};
        case Status::Left:
        case Status::Failed:
            return {true, Status::Left, true, prune};
        case Status::None:
            break;
    }
    return {true, status, false, false};
}

}  // namespace

Verdict evaluate_intent(Status status, LamportTime status_ltime, const Intent& intent) {
    if (intent.precedence() <= status_ltime)
        return {false, status, false, false};
    if (intent.kind == Intent::Kind::Leave)
        return evaluate_leave(status, intent.prune);
    return {true, status == Status::Leaving ? Status::Alive : status, true, false};
}

bool RecentIntents::add(TimePoint now, BytesView name, const Intent& intent) {
    if (const auto known = entries_.find(name); known != entries_.end()) {
        if (intent.precedence() <= known->second.intent.precedence())
            return false;
        known->second = {intent, now};
        return true;
    }
    if (size_ + cost(name) > max_size_)
        return false;
    entries_.emplace(Bytes(name), Entry{intent, now});
    size_ += cost(name);
    return true;
}

const Intent* RecentIntents::find(BytesView name) const {
    const auto known = entries_.find(name);
    return known == entries_.end() ? nullptr : &known->second.intent;
}

void RecentIntents::erase(BytesView name) {
    if (const auto known = entries_.find(name); known != entries_.end()) {
        size_ -= cost(name);
        entries_.erase(known);
    }
}

void RecentIntents::expire(TimePoint now, Duration timeout) {
    for (auto entry = entries_.begin(); entry != entries_.end();) {
        if (now - entry->second.received_at > timeout) {
            size_ -= cost(entry->first);
            entry = entries_.erase(entry);
        } else {
            ++entry;
        }
    }
}

}  // namespace muster::cluster

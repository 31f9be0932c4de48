#include "agent/features/remote/callee.h"

#include <algorithm>
#include <utility>

namespace muster::remote {

Response Callee::receive(TimePoint now, const Request& request, std::vector<Incoming>& started) {
    using enum Response::State;
    if (request.to != name_)
        return {request.id, Refused, 0, "another member now has its address"};
    if (request.ticket == 0) {
        if (!make_room())
            return {request.id, Refused, 0, "it is handling too many requests"};
        const std::uint64_t ticket = random_.next() | 1U;
        entries_[ticket] = {request.id, now + ticket_lifetime};
        return {request.id, Ticket, ticket};
    }
    const auto found = entries_.find(request.ticket);
    if (found == entries_.end() || found->second.id != request.id)
        return {request.id, Refused, 0, "it has restarted, or has forgotten the request"};
    Entry& entry = found->second;
    entry.expires = now + ticket_lifetime;
    if (entry.state == Ticket) {
        entry.state = Running;
        started.push_back({request.ticket, Bytes(request.from), Bytes(request.body)});
    }
    return {request.id, entry.state, request.ticket, entry.result};
}

// Forgets the call that has been idle for longest, unless all of them are running.
bool Callee::make_room() {
    if (entries_.size() < max_tickets)
        return true;
    const auto rank = [](const auto& each) {
        return std::pair(each.second.state == Response::State::Running, each.second.expires);
    };
    const auto oldest = std::ranges::min_element(
        entries_, [&](const auto& a, const auto& b) { return rank(a) < rank(b); });
    if (rank(*oldest).first)
        return false;
    entries_.erase(oldest);
    return true;
}

void Callee::finish(std::uint64_t ticket, Bytes result) {
    const auto found = entries_.find(ticket);
    if (found == entries_.end())
        return;
    const bool fits = result.size() <= max_result_size;
    found->second.state = fits ? Response::State::Done : Response::State::Refused;
    found->second.result = fits ? std::move(result) : "its reply is over the limit of 1 MiB";
}

void Callee::expire(TimePoint now) {
    std::erase_if(entries_, [now](const auto& each) { return now >= each.second.expires; });
}

TimePoint Callee::next_deadline() const {
    TimePoint next = never;
    for (const auto& [ticket, entry] : entries_)
        next = std::min(next, entry.expires);
    return next;
}

}  // namespace muster::remote

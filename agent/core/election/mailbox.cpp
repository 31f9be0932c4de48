#include "agent/core/election/mailbox.h"

namespace muster::election {

namespace {

constexpr std::size_t max_addresses = 64;
// A voter that is silent for this long may have moved, and would never notice that messages still
// go to its old address. From then on only the address from gossip is used.
constexpr Duration address_ttl = std::chrono::seconds(5);

}  // namespace

void Mailbox::send(const HardState& state, const Envelope& envelope, Output& out) const {
    Message message;
    message.header.cluster = state.record ? state.record->cluster : no_cluster;
    message.header.from = state.id;
    message.header.from_name = node_name_;
    message.header.to = envelope.to;
    message.header.term = state.term;
    message.body = envelope.body;
    Outgoing outgoing{envelope.to, envelope.to_name, {}, encode(message)};
    const auto known = addresses_.find(envelope.to);
    if (known != addresses_.end())
        outgoing.address = known->second.endpoint;
    out.messages.push_back(std::move(outgoing));
}

void Mailbox::send_deferred(const HardState& state, Output& out) {
    const std::vector<Envelope> due = std::exchange(deferred_, {});
    for (const Envelope& envelope : due)
        send(state, envelope, out);
}

void Mailbox::remember_address(TimePoint now, VoterId sender, const Endpoint& endpoint) {
    if (addresses_.size() < max_addresses || addresses_.contains(sender))
        addresses_[sender] = {endpoint, now};
}

void Mailbox::expire_addresses(TimePoint now) {
    std::erase_if(addresses_,
                  [now](const auto& each) { return now - each.second.received_at > address_ttl; });
}

}  // namespace muster::election

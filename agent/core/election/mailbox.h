// Mailbox encodes and addresses the election's outgoing messages. It also keeps the messages that
// must not be sent until the hard state is on disk (docs/internals/election.md, I7). Election
// decides which those are.
#pragma once

#include <cstddef>
#include <map>
#include <utility>
#include <vector>

#include "agent/core/election/hard_state.h"
#include "agent/core/election/messages.h"
#include "agent/core/election/output.h"
#include "swim/base/endpoint.h"
#include "swim/base/time.h"

namespace muster::election {

class Mailbox {
public:
    explicit Mailbox(Bytes node_name) : node_name_(std::move(node_name)) {}

    // Appends the message to `out`. Its header takes the cluster, sender and term from `state`.
    void send(const HardState& state, const Envelope& envelope, Output& out) const;

    // Keeps a message until send_deferred() or drop_deferred() is called.
    void defer(const Envelope& envelope) { deferred_.push_back(envelope); }
    // Sends all deferred messages, oldest first.
    void send_deferred(const HardState& state, Output& out);
    void drop_deferred() { deferred_.clear(); }
    std::size_t deferred_count() const { return deferred_.size(); }

    // Remembers the source address of a message, so that messages to its sender go there.
    void remember_address(TimePoint now, VoterId sender, const Endpoint& endpoint);
    // Forgets the addresses of senders that have been silent for a few seconds.
    void expire_addresses(TimePoint now);

private:
    struct Address {
        Endpoint endpoint;
        TimePoint received_at;
    };

    Bytes node_name_;
    std::vector<Envelope> deferred_;
    std::map<VoterId, Address> addresses_;
};

}  // namespace muster::election

// Agents is a simulated cluster with voters, as the clients of its locks see it. It carries a
// request to a node and the reply back, as the agent's API does. A call fails if the process exits
// or does not reply in time, and a paused process still reads the request when it resumes.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "agent/features/locks/messages.h"
#include "agent/sim/world.h"

namespace muster::sim {

// Returns the lock message in a packet, or nullopt if it has none.
std::optional<locks::Message> lock_message_in(BytesView packet);

class Agents {
public:
    // Boots `members` hosts, of which the first `voters` are voters. REQUIRES: `world` is empty,
    // and does not run after this object is destroyed.
    Agents(World& world, std::size_t members, std::size_t voters);
    Agents(const Agents&) = delete;
    Agents& operator=(const Agents&) = delete;

    World& world() const { return world_; }
    std::size_t voters() const { return voters_; }
    // Returns the running host whose lease is valid now.
    std::optional<HostId> leader() const;
    // Returns the host's current record, or null if it has none or no process.
    const election::Record* record(HostId host) const;

    // Drops the mirror messages to and from a voter, so that a new leader needs its grace period.
    void drop_mirror_messages(HostId voter, bool drops);
    // Drops the datagrams that match, in addition to those of drop_mirror_messages().
    void filter(std::function<bool(const SentDatagram&)> drops) { drops_ = std::move(drops); }

    // The time that a request and its reply spend between the client and its agent.
    struct Latency {
        Duration request = std::chrono::microseconds(50);
        Duration reply = std::chrono::microseconds(50);
    };
    // Gets nullopt if the call failed. It runs once, and never inside call() or a node's input.
    using Done = std::function<void(const std::optional<locks::Reply>&)>;
    // With `waits_forever`, the call fails only if the process exits.
    void call(HostId host, locks::Request request, Latency latency, Done done,
              bool waits_forever = false);

private:
    struct Call {
        HostId host = 0;
        RunId run = 0;
        std::optional<locks::Request> unread;
        bool arrived = false;  // in the agent's socket
        TimePoint deadline;
        Duration reply_latency{};
        Done done;  // empty after the client has given up
    };

    void read(RequestId number);
    void on_reply(const locks::Reply& reply);
    void finish(Call& call, std::optional<locks::Reply> reply);
    void sweep();
    bool is_too_new(const SentDatagram& sent) const;

    World& world_;
    const std::size_t voters_;
    std::map<RequestId, Call> calls_;
    RequestId last_call_ = 0;
    std::set<HostId> unmirrored_;
    std::function<bool(const SentDatagram&)> drops_;
};

}  // namespace muster::sim

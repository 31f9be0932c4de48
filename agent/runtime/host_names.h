// HostNames looks up the host names that this agent's instances have as their address, and repeats
// that at intervals.
//
// Thread safety: call all methods on the event loop's thread.
#pragma once

#include <functional>
#include <map>
#include <set>

#include "agent/platform/net/resolver.h"
#include "swim/base/bytes.h"
#include "swim/base/time.h"

namespace muster {

class HostNames {
public:
    using OnAnswer = std::function<void(const Bytes& host, const net::Resolved& answer)>;

    HostNames(asio::io_context& io, OnAnswer on_answer);

    // Sets the names to look up. A new one is due at once.
    void set(TimePoint now, const std::set<Bytes>& hosts);
    // Looks up any name at once. Calls `done`, if it is set, in addition to `on_answer`.
    void look_up(const Bytes& host, std::function<void(const net::Resolved&)> done);
    void tick(TimePoint now);
    TimePoint next_deadline() const;

private:
    struct Schedule {
        TimePoint due;
        // The first lookups are closer together, because DNS may start later than the agent.
        Duration interval = std::chrono::seconds(1);
    };

    net::Resolver resolver_;
    const OnAnswer on_answer_;
    std::map<Bytes, Schedule> hosts_;
    std::multiset<Bytes> running_;
};

}  // namespace muster

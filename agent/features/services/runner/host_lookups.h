// HostLookups resolves the host names of checks. If a lookup fails or is slow, it returns the
// name's last addresses, so that a fault of DNS does not take healthy instances down.
//
// Thread safety: call all methods on the event loop's thread.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "agent/platform/net/resolver.h"
#include "swim/base/time.h"

namespace muster::services {

class HostLookups {
public:
    // Receives at least one address, whose port has no meaning, or an error. It may call only
    // next_deadline().
    using Done = std::function<void(Result<std::vector<Endpoint>>)>;

    HostLookups(asio::io_context& io, net::NameService names);

    // Calls `done` once, after this call has returned. If the name has resolved before, that is no
    // later than the first tick() from `deadline` on. Calls for one name share a running lookup.
    void resolve(const std::string& name, TimePoint deadline, Done done);
    void tick(TimePoint now);
    TimePoint next_deadline() const { return waits_.empty() ? never : waits_.begin()->first; }

private:
    struct Host {
        std::vector<Endpoint> addresses;
        TimePoint used_at;
        bool is_resolving = false;
    };
    struct Wait {
        std::string name;
        Done done;
    };

    void on_answer(const std::string& name, const net::Resolved& answer);
    void forget_oldest();

    std::map<std::string, Host> hosts_;
    std::multimap<TimePoint, Wait> waits_;  // each one's host is resolving
    net::Resolver resolver_;
};

}  // namespace muster::services

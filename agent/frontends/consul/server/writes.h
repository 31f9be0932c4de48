// Writes serves the routes of the Consul API that change registered instances.
//
// A change is answered once it is stored and announced. The changes that arrive during one such
// wait share the next.
//
// Thread safety: call all methods on the HTTP thread.
#pragma once

#include <functional>
#include <vector>

#include "agent/frontends/consul/write_request.h"
#include "agent/frontends/http/api_client.h"

namespace muster::consul {

class Writes {
public:
    using Respond = std::function<void(const http::Response&)>;

    // A connection serves its requests in order, and no wait may delay the renewal of a TTL. All
    // may be null if writes are off.
    struct Clients {
        http::ApiClient* changes = nullptr;
        http::ApiClient* reports = nullptr;
        http::ApiClient* syncs = nullptr;
    };
    // Limits the registrations and other changes that wait for the agent, and separately the
    // reports.
    static constexpr std::size_t max_pending = 512;

    Writes(registry::Config config, Clients clients)
        : config_(std::move(config)), clients_(clients) {}

    // Calls `respond` once, possibly during this call. REQUIRES: is_write_path(request.path)
    void serve(const Request& request, const Respond& respond);

private:
    template <class Body>
    void send(const api::Command<Body, api::RegistrationReply>& command, const Body& body,
              const Respond& respond);
    void sync();

    const registry::Config config_;
    const Clients clients_;
    std::size_t pending_changes_ = 0;
    std::size_t pending_reports_ = 0;
    std::vector<Respond> unsynced_;
    bool is_syncing_ = false;
};

}  // namespace muster::consul

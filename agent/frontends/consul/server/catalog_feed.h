// CatalogFeed keeps a Catalog current through one blocking request to the agent's local API, so the
// agent's load does not depend on the number of clients.
//
// Thread safety: call all methods on the HTTP thread.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "agent/frontends/consul/catalog.h"
#include "agent/frontends/http/api_client.h"
#include "agent/frontends/http/site.h"

namespace muster::consul {

class CatalogFeed {
public:
    // Calls `on_refresh` after each attempt. REQUIRES: only this object uses `client`, which
    // completes no request after this object is destroyed.
    CatalogFeed(const http::SiteContext& context, http::ApiClient& client,
                std::function<void()> on_refresh);
    CatalogFeed(const CatalogFeed&) = delete;
    CatalogFeed& operator=(const CatalogFeed&) = delete;

    // Returns why catalog() must not be served, or an empty string.
    const std::string& last_error() const { return last_error_; }
    const Catalog& catalog() const { return catalog_; }
    // Returns this agent's member, which is known before the catalog is.
    const std::optional<services::RoutingTable::Member>& self() const { return self_; }
    // REQUIRES: self() has a value.
    const std::vector<services::RoutingTable::Member>& members() const { return table_->members; }

private:
    // A wait can end without a change of the member list.
    bool must_poll() const {
        return !last_error_.empty() || catalog_.is_loading({Route::CatalogServices});
    }
    void wait_for_change();
    void refresh();
    void update(const http::SharedTable& table);

    os::Clock& clock_;
    http::ApiClient& client_;
    std::function<void()> on_refresh_;
    http::Owned<event> pause_timer_;
    http::RoutingClient tables_;
    Catalog catalog_;
    http::SharedTable table_;  // the latest, even if it is incomplete
    std::optional<services::RoutingTable::Member> self_;
    std::string last_error_ = "the agent has just started";
    std::uint64_t view_index_ = 0;
    TimePoint rested_at_{};  // when the accumulated pause ends
    TimePoint refresh_began_{};
};

}  // namespace muster::consul

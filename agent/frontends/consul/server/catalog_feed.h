// CatalogFeed keeps a Catalog current by fetching the routing table after each change of the view,
// so the agent's load does not depend on the number of clients.
//
// Thread safety: call all methods on the HTTP thread.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "agent/frontends/consul/catalog.h"
#include "agent/frontends/http/site.h"
#include "agent/frontends/http/wakeup.h"

namespace muster::consul {

class CatalogFeed {
public:
    // Calls `on_refresh` after each attempt. REQUIRES: only this object arms `view_changes`.
    CatalogFeed(const http::SiteContext& context, std::shared_ptr<http::Wakeup> view_changes,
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
    const std::shared_ptr<http::Wakeup> view_changes_;
    std::function<void()> on_refresh_;
    http::Owned<event> pause_timer_;
    http::Owned<event> change_;
    http::RoutingClient tables_;
    Catalog catalog_;
    http::SharedTable table_;  // the latest, even if it is incomplete
    std::optional<services::RoutingTable::Member> self_;
    std::string last_error_ = "the agent has just started";
    std::uint64_t seen_changes_ = 0;  // when the last refresh began
    TimePoint rested_at_{};           // when the accumulated pause ends
    TimePoint refresh_began_{};
};

}  // namespace muster::consul

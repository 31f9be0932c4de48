// CatalogFeed keeps a Catalog current through one blocking request to the agent's local API, so the
// agent's load does not depend on the number of clients. It also runs without clients, because
// StableView must see a member's suspicion to judge its failure.
//
// Thread safety: call all methods on the HTTP thread.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "agent/consul/catalog.h"
#include "agent/consul/stable_view.h"
#include "agent/http/api_client.h"
#include "agent/http/libevent.h"

namespace muster::consul {

class CatalogFeed {
public:
    // Calls `on_refresh` after each attempt. REQUIRES: only this object uses `client`, which
    // completes no request after this object is destroyed.
    CatalogFeed(event_base* base, os::Clock& clock, http::ApiClient& client,
                std::function<void()> on_refresh);
    CatalogFeed(const CatalogFeed&) = delete;
    CatalogFeed& operator=(const CatalogFeed&) = delete;

    // Returns why catalog() must not be served, or an empty string.
    const std::string& last_error() const { return last_error_; }
    const Catalog& catalog() const { return catalog_; }
    // Returns this agent's member, which is known before the catalog is.
    const std::optional<api::MemberInfo>& self() const { return self_; }

private:
    void wait_for_change();
    void refresh();
    void on_members(Result<api::MembersReply> reply);
    void update(const api::PeerContact& contact);
    void finish(const Result<void>& outcome);

    os::Clock& clock_;
    http::ApiClient& client_;
    std::function<void()> on_refresh_;
    http::Owned<event> pause_timer_;
    StableView view_;
    Catalog catalog_;
    std::optional<api::MemberInfo> self_;
    std::string last_error_ = "the agent has just started";
    std::uint64_t view_index_ = 0;
    TimePoint rested_at_{};  // when the accumulated pause ends
    // The refresh in progress.
    TimePoint refresh_began_{};
    Result<api::ServicesReply> services_ = Error{};
};

}  // namespace muster::consul

// Reads answers the Consul API's queries from a CatalogFeed, and holds those that block.
//
// Thread safety: call all methods on the HTTP thread.
#pragma once

#include <list>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "agent/frontends/consul/server/catalog_feed.h"
#include "agent/frontends/http/api_client.h"
#include "agent/frontends/http/reply_cache.h"
#include "agent/frontends/http/site.h"

namespace muster::consul {

class Reads {
public:
    // It uses the first this many of the site's API connections.
    static constexpr std::size_t connections = 1;

    Reads(const http::SiteContext& context, std::string datacenter,
          std::shared_ptr<http::Wakeup> view_changes);

    void serve(Query query, const http::SharedExchange& exchange);
    // Answers the waiting queries that are due. Call periodically.
    void tick();

private:
    using Body = std::shared_ptr<const std::string>;
    struct Waiting {
        Query query;
        http::SharedExchange exchange;
        TimePoint since;
    };

    std::string wait_reason(const Selection& selection) const;
    bool is_due(const Waiting& waiting, TimePoint now) const;
    void answer(const Query& query, const http::SharedExchange& exchange);
    http::Response indexed_response(const Selection& selection, Body body) const;
    // The list is sorted by the distance from `near`, unless that is empty.
    Body cached_body(const Selection& selection, const std::string& near);
    void use_coordinates(std::shared_ptr<const api::CoordinatesReply> coordinates);
    void fetch_local_services();

    os::Clock& clock_;
    http::ApiClient& client_;  // for requests that the agent answers at once
    std::string datacenter_;
    CatalogFeed feed_;
    http::ReplyCache<api::CoordinatesReply> coordinates_;
    std::list<Waiting> waiting_;

    std::map<std::pair<Selection, std::string>, Body> bodies_;         // by selection and `near`
    std::shared_ptr<const api::CoordinatesReply> bodies_coordinates_;  // that sorted them
    std::uint64_t bodies_index_ = 0;  // the catalog's index for which they are valid
    std::size_t bodies_size_ = 0;

    std::vector<Waiting> local_queue_;  // for the next fetch of the local services
    bool fetching_local_ = false;
};

}  // namespace muster::consul

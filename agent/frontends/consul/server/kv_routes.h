// KvRoutes serves /v1/kv/ from a copy of the shared settings. One blocking request to the agent
// keeps that copy current, so the agent's load does not depend on the number of readers.
//
// Thread safety: call all methods on the HTTP thread.
#pragma once

#include <list>

#include "agent/frontends/api/protocol/kv.h"
#include "agent/frontends/consul/config.h"
#include "agent/frontends/consul/query.h"
#include "agent/frontends/http/api_client.h"
#include "agent/frontends/http/site.h"
#include "agent/frontends/registry/config.h"

namespace muster::consul {

class KvRoutes {
public:
    // It uses the last two of the site's API connections.
    KvRoutes(const http::SiteContext& context, KvMode mode, registry::Config writes);

    // REQUIRES: the path starts with kv_path.
    void serve(const Request& request, const http::SharedExchange& exchange);
    // Answers the waiting reads that are due. Call periodically.
    void tick();

private:
    struct Waiting {
        Request request;
        Query query;
        http::SharedExchange exchange;
        TimePoint since;
    };

    bool answer_if_due(const Waiting& waiting);
    void write(const Request& request, const http::SharedExchange& exchange);
    void follow();
    void update(Result<api::KvListReply> reply);

    os::Clock& clock_;
    http::ApiClient& feed_;
    http::ApiClient& writer_;
    const KvMode mode_;
    const registry::Config writes_;
    std::optional<api::KvListReply> copy_;
    std::string last_error_ = "the agent has just started";
    bool is_following_ = false;
    std::size_t pending_writes_ = 0;
    std::list<Waiting> waiting_;
};

}  // namespace muster::consul

// KvRoutes serves /v1/kv/ from a copy of the shared settings. The agent sends the changes to that
// copy, so its load does not depend on the number of readers.
//
// Thread safety: call all methods on the HTTP thread.
#pragma once

#include <list>
#include <memory>
#include <vector>

#include "agent/frontends/api/protocol/kv.h"
#include "agent/frontends/consul/config.h"
#include "agent/frontends/consul/query.h"
#include "agent/frontends/consul/server/kv_mailbox.h"
#include "agent/frontends/http/api_client.h"
#include "agent/frontends/http/libevent.h"
#include "agent/frontends/http/site.h"
#include "agent/frontends/registry/config.h"

namespace muster::consul {

class KvRoutes {
public:
    // It writes through the last of the site's API connections.
    KvRoutes(const http::SiteContext& context, KvMode mode, registry::Config writes,
             std::shared_ptr<KvMailbox> mailbox);
    KvRoutes(const KvRoutes&) = delete;
    KvRoutes& operator=(const KvRoutes&) = delete;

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
    void take_update();

    os::Clock& clock_;
    http::ApiClient& writer_;
    const KvMode mode_;
    const registry::Config writes_;
    const std::shared_ptr<KvMailbox> mailbox_;
    const http::Owned<event> arrival_;
    std::uint64_t seen_posts_ = 0;
    std::vector<api::KvEntry> entries_;  // sorted by key
    std::uint64_t version_ = 0;
    std::string error_;  // why reads fail, if they do
    std::size_t pending_writes_ = 0;
    std::list<Waiting> waiting_;
};

}  // namespace muster::consul

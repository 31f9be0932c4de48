#include "agent/frontends/api/protocol/trace.h"

#include <utility>

#include "agent/core/cluster/queries/internal_queries.h"
#include "agent/core/cluster/queries/trace.h"
#include "agent/frontends/api/handlers/all.h"
#include "agent/frontends/api/handlers/broadcast_query.h"

namespace muster::api {

namespace {

// Runs traces, and keeps the most recent ones for the web page.
class TraceHandlers {
public:
    TraceHandlers(Backend& backend, BroadcastQueries& queries)
        : backend_(&backend), queries_(&queries) {}

    void trace(const TraceRequest& request, const Call<TraceReply>& call);
    void traces(NoBody, const Call<TracesReply>& call) const { call.reply(recent_); }

private:
    static constexpr std::size_t max_traces = 8;
    static constexpr std::size_t max_members = 4096;  // in all traces but the newest

    void remember(std::int64_t wall_ns, const std::vector<cluster::TraceNode>& tree);

    Backend* backend_;
    BroadcastQueries* queries_;
    TracesReply recent_;
};

void TraceHandlers::trace(const TraceRequest& request, const Call<TraceReply>& call) {
    if (auto result = queries_->check(request.timeout, call.caller().may_write()); !result)
        return call.fail(result.error());
    const StatusBackend& clock = backend_->status;
    BroadcastQueries::AliveMembers alive = queries_->alive_members();
    const auto trace = std::make_shared<cluster::Trace>(
        backend_->members.self(), std::move(alive.musterds), std::move(alive.others));
    const std::int64_t started_ns = clock.wall_time(clock.now());
    BroadcastQuery broadcast{.client = call.client()};
    broadcast.query.name = cluster::trace_query;
    broadcast.query.filter_tags = {cluster::known_query_filter()};
    broadcast.query.relay_factor = 2;  // in case a member has no direct route back
    broadcast.query.timeout = request.timeout;
    broadcast.before_send = [&clock, trace] { trace->send(clock.now()); };
    broadcast.on_response = [&clock, trace](const cluster::QueryReply& response) {
        trace->add_response(clock.now(), response.from, response.payload);
    };
    broadcast.silent = [trace]() -> const NameSet& { return trace->silent(); };
    broadcast.done = call.then([this, call, trace, started_ns](const Result<void>& outcome) {
        if (!outcome)
            return call.fail(outcome.error());
        remember(started_ns, trace->tree());
        call.reply(recent_.traces.front());
    });
    queries_->start(std::move(broadcast));
}

void TraceHandlers::remember(std::int64_t wall_ns, const std::vector<cluster::TraceNode>& tree) {
    std::vector<TraceReply>& traces = recent_.traces;
    TraceReply& newest = *traces.insert(traces.begin(), {.wall_ns = wall_ns});
    for (const cluster::TraceNode& node : tree) {
        newest.members.push_back(
            {node.member, node.from, node.by_serf, node.after, node.depth, node.sending});
    }
    std::size_t members = 0;
    for (std::size_t i = 1; i < traces.size(); ++i) {
        members += traces[i].members.size();
        if (i == max_traces || members > max_members)
            traces.resize(i);
    }
}

}  // namespace

void add_trace_handlers(Router& router, Backend& backend, BroadcastQueries& queries) {
    auto& handlers = router.make<TraceHandlers>(backend, queries);
    router.add(commands::trace, &TraceHandlers::trace, handlers);
    router.add(commands::traces, &TraceHandlers::traces, handlers);
}

}  // namespace muster::api

// The routes about locks and jobs.
#include <algorithm>

#include "agent/frontends/api/protocol/locks.h"
#include "agent/frontends/http/routes.h"

namespace muster::http {
namespace {

// Listing the locks takes one round trip to the leader for each page.
constexpr Duration locks_ttl = std::chrono::seconds(1);
// Listing the jobs may also search the history.
constexpr Duration jobs_ttl = std::chrono::seconds(5);

// A cluster that cannot have locks has none, so the list is empty and says why.
Response locks_failure_response(const Error& error, std::string_view list) {
    if (error.code != ErrorCode::NoVoters)
        return error_response(unavailable, error.text);
    return indexed_response(api::json_object([&](format::JsonEncoder& json) {
        api::json_field(json, list, std::vector<api::LockInfo>());
        json.text_field("reason", error.text);
        json.text_field("code", api::error_code_name(error.code));
    }));
}

Response locks_response(api::LocksReply reply) {
    std::string json = to_json(reply);
    for (api::LockInfo& lock : reply.locks) {
        for (api::LockHolder& holder : lock.holders)
            holder.age.reset();
        for (api::LockWaiter& waiter : lock.waiters)
            waiter.age.reset();
    }
    return indexed_response(std::move(json), to_json(reply));
}

// All clients share one list of all locks, so the load on the leader does not depend on the names
// that they ask for.
void serve_locks(Routes& routes, const api::LocksRequest& request, const Done& done) {
    if (auto result = request.validate(); !result)
        return done(error_response(bad_request, result.error().text));
    const auto respond = [name = request.name, done](const Routes::Cached& cached) {
        if (!cached)
            return done(locks_failure_response(cached.error(), "locks"));
        if (name.empty())
            return done((*cached)->response(locks_response));
        const auto& all = (*cached)->as<api::LocksReply>();
        api::LocksReply selected;
        std::ranges::copy_if(all.locks, std::back_inserter(selected.locks),
                             [&name](const api::LockInfo& lock) { return lock.name == name; });
        done(locks_response(std::move(selected)));
    };
    routes.get(respond, routes.connections().locks, commands::locks, {}, locks_ttl);
}

void serve_jobs(Routes& routes, api::NoBody, const Done& done) {
    const auto respond = [done](const Routes::Cached& cached) {
        done(cached ? indexed_response(*(*cached)->response<api::JobsReply>().body)
                    : locks_failure_response(cached.error(), "jobs"));
    };
    routes.get(respond, routes.connections().locks, commands::jobs, {}, jobs_ttl);
}

}  // namespace

void add_lock_routes(Routes& routes) {
    routes.add_followed<api::LocksRequest>("/v1/locks", {param("name", &api::LocksRequest::name)},
                                           serve_locks, locks_ttl);
    routes.add_followed<api::NoBody>("/v1/jobs", {}, serve_jobs, jobs_ttl);
}

}  // namespace muster::http

// The routes about rings.
#include "agent/frontends/api/protocol/ring.h"
#include "agent/frontends/http/routes.h"
#include "swim/base/hash.h"

namespace muster::http {
namespace {

// A ring status queries all agents and retries the silent ones once. Both attempts must fit in
// ApiClient::request_timeout.
constexpr Duration ring_status_timeout = std::chrono::seconds(2);
constexpr Duration ring_status_ttl = std::chrono::seconds(5);

// Returns what `muster ring owners` prints for one key.
std::string owners_json(const Bytes& key, const api::RingOwnersReply& reply) {
    return api::json_object([&](format::JsonEncoder& json) {
        json.text_field("ring", reply.ring);
        json.text_field("fingerprint", reply.fingerprint);
        json.text_field("key", key);
        json.text_list_field("owners",
                             reply.owners.empty() ? std::vector<Bytes>() : reply.owners[0]);
        if (!reply.addresses.empty())
            json.text_list_field("addresses", reply.addresses[0]);
    });
}

// `since` is converted from the monotonic clock, so it moves when the wall clock is set.
Response ring_response(api::RingReply reply) {
    std::string json = to_json(reply);
    reply.pending_in.reset();
    reply.since_ns.reset();
    return indexed_response(std::move(json), to_json(reply));
}

void serve_ring(Routes& routes, const api::RingRequest& request, const Done& done) {
    if (request.is_historical())
        return routes.serve_past(commands::ring, request, done);
    const auto respond = [done](const Routes::Cached& cached) {
        done(cached ? (*cached)->response(ring_response)
                    : failure_response(commands::ring, cached.error()));
    };
    routes.get(respond, routes.connections().rings, commands::ring, request);
}

void serve_owners(Routes& routes, const api::RingOwnersRequest& request, const Done& done) {
    const auto respond = [key = request.keys[0], done](const Result<api::RingOwnersReply>& reply) {
        done(reply ? indexed_response(owners_json(key, *reply))
                   : failure_response(commands::ring_owners, reply.error()));
    };
    routes.connections().rings.call(commands::ring_owners, request, respond);
}

// This queries all agents, so the query has a short timeout, and its result is reused for longer.
// Of this agent's announcements, only a change of the ring ends that.
void serve_ring_status(Routes& routes, api::RingStatusRequest request, const Done& done) {
    request.timeout = ring_status_timeout;
    const auto serve = [&routes, request, done](const Routes::Cached& ring) {
        const Bytes fingerprint = ring ? (*ring)->as<api::RingReply>().fingerprint : Bytes();
        routes.serve_cached(routes.connections().broadcast, commands::ring_status, request, done,
                            ring_status_ttl, xxh3_64(fingerprint));
    };
    routes.get(serve, routes.connections().rings, commands::ring, api::RingRequest{request.ring});
}

}  // namespace

void add_ring_routes(Routes& routes) {
    using api::RingRequest, api::RingStatusRequest;
    routes.add_followed<RingRequest>(
        "/v1/ring", {{"at", set_at<RingRequest>}, param("ring", &RingRequest::ring)}, serve_ring);
    routes.add<RingStatusRequest>("/v1/ring/status", {param("ring", &RingStatusRequest::ring)},
                                  serve_ring_status);
    routes.add("/v1/ring/owners", parse_owners_query, serve_owners);
    routes.follow("/v1/ring/owners");
}

}  // namespace muster::http

#include "agent/frontends/consul/server/reads.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "agent/frontends/consul/agent_routes.h"
#include "agent/frontends/consul/render.h"

namespace muster::consul {

namespace {

// A query waits this long for a starting agent, because clients back off after an error.
constexpr Duration startup_wait = std::chrono::seconds(5);
constexpr Duration coordinates_ttl = std::chrono::seconds(1);
// Bounds on the cache of bodies, whose keys come from clients.
constexpr std::size_t max_cached_bodies = 1024;
constexpr std::size_t max_cached_bytes = std::size_t{16} * 1024 * 1024;

}  // namespace

Reads::Reads(const http::SiteContext& context, std::string datacenter,
             std::shared_ptr<http::Wakeup> view_changes)
    : clock_(context.clock),
      client_(*context.clients.at(0)),
      datacenter_(std::move(datacenter)),
      feed_(context, std::move(view_changes), [this] { tick(); }),
      coordinates_([this](const auto& done) { client_.call(api::commands::coordinates, {}, done); },
                   coordinates_ttl) {}

void Reads::serve(Query query, const http::SharedExchange& exchange) {
    Waiting waiting{std::move(query), exchange, clock_.now()};
    if (is_due(waiting, waiting.since))
        return answer(waiting.query, exchange);
    waiting_.push_back(std::move(waiting));
}

void Reads::tick() {
    const TimePoint now = clock_.now();
    for (auto each = waiting_.begin(); each != waiting_.end();) {
        if (each->exchange->is_open()) {
            if (!is_due(*each, now)) {
                ++each;
                continue;
            }
            answer(each->query, each->exchange);
        }
        each = waiting_.erase(each);
    }
}

// Returns why the selection cannot be answered yet, or an empty string.
std::string Reads::wait_reason(const Selection& selection) const {
    if (!has_index(selection.route))
        return feed_.self() ? "" : feed_.last_error();
    if (selection.route == Route::KeyValue)
        return {};
    if (feed_.last_error().empty() && feed_.catalog().is_loading(selection))
        return "the agent is still fetching the other members' services";
    return feed_.last_error();
}

// A higher index than the current one is due too. It comes from another agent, or from a run before
// the clock was set back, and might never be reached.
bool Reads::is_due(const Waiting& waiting, TimePoint now) const {
    const Query& query = waiting.query;
    const Duration waited = now - waiting.since;
    if (!wait_reason(query.selection).empty())
        return waited >= std::min(query.wait, startup_wait);
    return !has_index(query.selection.route) || waited >= query.wait ||
           query.index != feed_.catalog().index(query.selection);
}

void Reads::answer(const Query& query, const http::SharedExchange& exchange) {
    const Route route = query.selection.route;
    if (const std::string reason = wait_reason(query.selection); !reason.empty())
        return exchange->respond(error_response(http::unavailable, reason));
    if (is_local(route)) {
        local_queue_.push_back({query, exchange, clock_.now()});
        return fetch_local_services();
    }
    if (!has_index(route)) {
        return exchange->respond(
            http::make_response(render_agent(route, *feed_.self(), feed_.members(), datacenter_)));
    }
    if (query.near.empty()) {
        return exchange->respond(
            indexed_response(query.selection, cached_body(query.selection, "")));
    }
    coordinates_.get(clock_.now(), [this, query, exchange](const auto& all) {
        if (all)
            use_coordinates(*all);
        // As in Consul, the list stays unsorted if coordinates are off.
        Body body = cached_body(query.selection, all ? query.near : "");
        exchange->respond(indexed_response(query.selection, std::move(body)));
    });
}

void Reads::use_coordinates(std::shared_ptr<const api::CoordinatesReply> coordinates) {
    if (coordinates == bodies_coordinates_)
        return;
    bodies_coordinates_ = std::move(coordinates);
    std::erase_if(bodies_, [this](const auto& each) {
        const bool is_sorted = !each.first.second.empty();
        bodies_size_ -= is_sorted ? each.second->size() : 0;
        return is_sorted;
    });
}

http::Response Reads::indexed_response(const Selection& selection, Body body) const {
    http::Response response{.body = std::move(body)};
    add_index_headers(response, feed_.catalog().index(selection));
    if (selection.route == Route::KeyValue) {
        response.status = http::not_found;
        response.content_type = http::plain_text;
    }
    return response;
}

Reads::Body Reads::cached_body(const Selection& selection, const std::string& near) {
    const std::uint64_t index = feed_.catalog().index();
    const bool is_current = std::exchange(bodies_index_, index) == index;
    if (const auto found = bodies_.find({selection, near}); is_current && found != bodies_.end())
        return found->second;
    if (!is_current || bodies_.size() >= max_cached_bodies || bodies_size_ >= max_cached_bytes) {
        bodies_.clear();
        bodies_size_ = 0;
    }
    const Distances distances =
        near.empty() ? Distances() : distances_from(near, *bodies_coordinates_);
    Body body = std::make_shared<const std::string>(
        render_catalog(feed_.catalog(), selection, datacenter_, distances));
    bodies_size_ += body->size();
    return bodies_[{selection, near}] = std::move(body);
}

// Each client gets a list that was requested after its own request arrived, and so sees its writes.
void Reads::fetch_local_services() {
    if (local_queue_.empty() || std::exchange(fetching_local_, true))
        return;
    const auto respond = [this, batch = std::exchange(local_queue_, {})](
                             const Result<api::ServicesReply>& reply) {
        std::map<std::pair<Selection, bool>, http::Response> responses;
        for (const Waiting& each : batch) {
            const Query& query = each.query;
            const auto [response, is_new] = responses.try_emplace({query.selection, query.as_text});
            if (is_new) {
                response->second = reply ? local_response(query, *feed_.self(), reply->instances)
                                         : error_response(http::unavailable, reply.error().text);
            }
            each.exchange->respond(response->second);
        }
        fetching_local_ = false;
        fetch_local_services();
    };
    client_.call(api::commands::services, {.local = true}, respond);
}

}  // namespace muster::consul

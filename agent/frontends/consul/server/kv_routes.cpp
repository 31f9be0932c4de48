#include "agent/frontends/consul/server/kv_routes.h"

#include <algorithm>
#include <utility>

#include "agent/frontends/consul/key_values.h"
#include "agent/frontends/consul/server/writes.h"
#include "swim/base/startup.h"

namespace muster::consul {

namespace {

constexpr Duration kv_feed_wait = std::chrono::seconds(30);

}  // namespace

KvRoutes::KvRoutes(const http::SiteContext& context, KvMode mode, registry::Config writes)
    : clock_(context.clock),
      feed_(*context.clients.at(context.clients.size() - 2)),
      writer_(*context.clients.back()),
      mode_(mode),
      writes_(std::move(writes)) {
    follow();
}

// After an error, which includes the end of a wait, tick() starts the next request.
void KvRoutes::follow() {
    is_following_ = true;
    const auto on_reply = [this](Result<api::KvListReply> reply) {
        is_following_ = false;
        const bool has_succeeded = reply.has_value();
        update(std::move(reply));
        if (has_succeeded)
            tick();
    };
    feed_.call(api::commands::kv_list, {.unless_version = copy_ ? copy_->version : 0}, on_reply,
               copy_ ? copy_->index + 1 : 0, kv_feed_wait);
}

void KvRoutes::update(Result<api::KvListReply> reply) {
    if (!reply)
        last_error_ = reply.error().text;
    else if (!copy_ || reply->version > copy_->version)
        copy_ = *std::move(reply);
    else if (reply->version == copy_->version)
        copy_->index = std::max(copy_->index, reply->index);
}

void KvRoutes::tick() {
    if (!is_following_ && !feed_.is_closed())
        follow();
    waiting_.remove_if(
        [this](const Waiting& each) { return !each.exchange->is_open() || answer_if_due(each); });
}

void KvRoutes::serve(const Request& request, const http::SharedExchange& exchange) {
    if (const std::optional<http::Response> refusal = refuse_kv_feature(request))
        return exchange->respond(*refusal);
    if (request.method == "PUT" || request.method == "DELETE")
        return write(request, exchange);
    std::variant<Query, http::Response> parsed = parse_query(request);
    if (const auto* const error = std::get_if<http::Response>(&parsed))
        return exchange->respond(*error);
    Waiting waiting{request, std::get<Query>(std::move(parsed)), exchange, clock_.now()};
    if (!answer_if_due(waiting))
        waiting_.push_back(std::move(waiting));
}

bool KvRoutes::answer_if_due(const Waiting& waiting) {
    const Duration waited = clock_.now() - waiting.since;
    if (copy_ ? waiting.query.index == copy_->version && waited < waiting.query.wait
              : waited < std::min<Duration>(waiting.query.wait, client_startup_wait)) {
        return false;
    }
    http::Response response = copy_ ? read_key_values(waiting.request, copy_->entries)
                                    : error_response(http::unavailable, last_error_);
    if (copy_)
        add_index_headers(response, copy_->version);
    waiting.exchange->respond(response);
    return true;
}

// The copy is refreshed before the response, so that a client reads its own write.
void KvRoutes::write(const Request& request, const http::SharedExchange& exchange) {
    const Result<void> allowed = mode_ == KvMode::Write
                                     ? authorize_write(request, writes_)
                                     : Error{"key/value writes are off (set consul_kv to write)"};
    if (!allowed) {
        return exchange->respond(
            error_response(http::forbidden, "Permission denied: " + allowed.error().text));
    }
    if (pending_writes_ >= Writes::max_pending) {
        return exchange->respond(
            error_response(http::unavailable, "too many writes are waiting: try again"));
    }
    ++pending_writes_;
    const auto on_written = [this, exchange](const Result<api::KvWriteReply>& reply) {
        --pending_writes_;
        if (!reply)
            return exchange->respond(write_failed(reply.error()));
        writer_.call(api::commands::kv_list, {.unless_version = copy_ ? copy_->version : 0},
                     [this, exchange](Result<api::KvListReply> list) {
                         update(std::move(list));
                         exchange->respond(http::make_response("true"));
                     });
    };
    const Bytes key = request.path.substr(kv_path.size());
    if (request.method == "PUT") {
        writer_.call(api::commands::kv_put, {key, request.body}, on_written);
    } else {
        writer_.call(api::commands::kv_delete, {key, request.parameter("recurse").has_value()},
                     on_written);
    }
}

}  // namespace muster::consul

#include "agent/frontends/consul/server/kv_routes.h"

#include <event2/event.h>

#include <algorithm>
#include <utility>

#include "agent/frontends/consul/key_values.h"
#include "agent/frontends/consul/server/writes.h"
#include "swim/base/startup.h"

namespace muster::consul {

KvRoutes::KvRoutes(const http::SiteContext& context, KvMode mode, registry::Config writes,
                   std::shared_ptr<KvMailbox> mailbox)
    : clock_(context.clock),
      writer_(*context.clients.back()),
      mode_(mode),
      writes_(std::move(writes)),
      mailbox_(std::move(mailbox)),
      arrival_(event_new(
          context.base, mailbox_->wakeup().descriptor(), EV_READ | EV_PERSIST,
          [](evutil_socket_t, std::int16_t, void* self) {
              static_cast<KvRoutes*>(self)->take_update();
          },
          this)) {
    event_add(arrival_.get(), nullptr);
    take_update();
}

void KvRoutes::take_update() {
    mailbox_->wakeup().arm();
    seen_posts_ = mailbox_->wakeup().changes();
    std::optional<KvMailbox::Update> update = mailbox_->take();
    if (!update)
        return;
    version_ = update->version;
    error_ = std::move(update->error);
    for (auto& [key, entry] : update->changes) {
        const auto place = std::ranges::lower_bound(entries_, key, {}, &api::KvEntry::key);
        const bool is_known = place != entries_.end() && place->key == key;
        if (entry && is_known)
            *place = *std::move(entry);
        else if (entry)
            entries_.insert(place, *std::move(entry));
        else if (is_known)
            entries_.erase(place);
    }
    tick();
}

void KvRoutes::tick() {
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
    if (seen_posts_ != mailbox_->wakeup().changes())
        take_update();
    Waiting waiting{request, std::get<Query>(std::move(parsed)), exchange, clock_.now()};
    if (!answer_if_due(waiting))
        waiting_.push_back(std::move(waiting));
}

bool KvRoutes::answer_if_due(const Waiting& waiting) {
    const Duration waited = clock_.now() - waiting.since;
    const bool is_ready = error_.empty();
    if (is_ready ? waiting.query.index == version_ && waited < waiting.query.wait
                 : waited < std::min<Duration>(waiting.query.wait, client_startup_wait)) {
        return false;
    }
    http::Response response = is_ready ? read_key_values(waiting.request, entries_)
                                       : error_response(http::unavailable, error_);
    if (is_ready)
        add_index_headers(response, version_);
    waiting.exchange->respond(response);
    return true;
}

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
        exchange->respond(reply ? http::make_response("true") : write_failed(reply.error()));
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

#include "agent/frontends/consul/server/api.h"

#include <fmt/format.h>
#include <sys/socket.h>

#include <utility>

#include "agent/frontends/consul/key_values.h"
#include "agent/frontends/consul/server/kv_routes.h"
#include "agent/frontends/consul/server/reads.h"
#include "agent/frontends/consul/server/writes.h"
#include "agent/frontends/registry/definition.h"
#include "agent/platform/os/socket.h"
#include "swim/base/errno_text.h"

namespace muster::consul {

namespace {

static_assert(read_connections == Reads::connections);

Request request_of(const http::Exchange& exchange) {
    Request request{.method = std::string(exchange.method()),
                    .path = exchange.target().path,
                    .consul_token = std::string(exchange.header("X-Consul-Token")),
                    .authorization = std::string(exchange.header("Authorization")),
                    .origin = std::string(exchange.header("Origin")),
                    .accept = std::string(exchange.header("Accept")),
                    .body = exchange.body()};
    for (const auto& [name, value] : exchange.target().parameters)
        request.parameters.emplace_back(name, value.value_or(""));
    return request;
}

Writes::Clients write_clients(const http::SiteContext& context, const registry::Config& writes) {
    if (!writes.enabled())
        return {};
    const auto client = [&context](std::size_t i) {
        return &*context.clients[read_connections + i];
    };
    return {client(0), client(1), client(2)};
}

class Api final : public http::Handler {
public:
    Api(const http::SiteContext& context, const Config& config, const registry::Config& writes,
        const Feeds& feeds)
        : datacenter_(config.datacenter),
          reads_(context, config.datacenter, feeds.view),
          writes_(writes, write_clients(context, writes)) {
        if (feeds.settings)
            settings_.emplace(context, config.kv, writes, feeds.settings);
    }

    void serve(const http::SharedExchange& exchange) override {
        const Request request = request_of(*exchange);
        if (const std::optional<http::Response> refusal =
                refuse_unsupported(request, datacenter_, settings_.has_value())) {
            return exchange->respond(*refusal);
        }
        if (settings_ && request.path.starts_with(kv_path))
            return settings_->serve(request, exchange);
        if (is_write_path(request.path)) {
            return writes_.serve(request, [exchange](const http::Response& response) {
                exchange->respond(response);
            });
        }
        std::variant<Query, http::Response> parsed = parse_query(request);
        if (const auto* const error = std::get_if<http::Response>(&parsed))
            return exchange->respond(*error);
        reads_.serve(std::get<Query>(std::move(parsed)), exchange);
    }

    void tick() override {
        reads_.tick();
        if (settings_)
            settings_->tick();
    }

    http::Response rejection(int status, std::string_view error) const override {
        return error_response(status, error);
    }

private:
    std::string datacenter_;
    Reads reads_;
    Writes writes_;
    std::optional<KvRoutes> settings_;
};

}  // namespace

Result<http::Site> open_site(const Config& config, const registry::Config& writes,
                             const Feeds& feeds) {
    if (feeds.view->descriptor() < 0 ||
        (feeds.settings && feeds.settings->wakeup().descriptor() < 0)) {
        return Error{"cannot serve Consul's API: out of memory or file descriptors"};
    }
    os::Descriptor socket = os::open_server_socket(config.listen, SOCK_STREAM);
    if (!socket) {
        const std::string reason = errno_text(errno);
        return Error{fmt::format("cannot listen for Consul's clients on {}: {} (see --consul-addr)",
                                 config.listen.to_string(), reason)};
    }
    // POST and DELETE get through so that the error can name the unsupported feature.
    return http::Site{.socket = std::move(socket),
                      .options = {.methods = {"GET", "HEAD", "PUT", "POST", "DELETE"},
                                  .max_body_bytes = registry::max_body_size,
                                  .names = config.names},
                      .make_handler = [config, writes, feeds](const http::SiteContext& context) {
                          return std::make_unique<Api>(context, config, writes, feeds);
                      }};
}

}  // namespace muster::consul

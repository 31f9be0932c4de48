#include "agent/frontends/consul/server/writes.h"

#include <fmt/format.h>

#include <utility>

#include "agent/frontends/registry/object_reader.h"

namespace muster::consul {
namespace {

http::Response write_succeeded() {
    return http::make_response("", 200, http::plain_text);
}

// Some clients look for the first three words.
http::Response unknown_id(const std::string& kind, BytesView id) {
    return error_response(http::not_found,
                          fmt::format("Unknown {} ID {}: no client has registered it with this "
                                      "agent (for a [[provide]] table, use `muster service`)",
                                      kind, registry::excerpt(id)));
}

}  // namespace

template <class Body>
void Writes::send(const api::Command<Body, api::RegistrationReply>& command, const Body& body,
                  const Respond& respond) {
    constexpr bool is_report = std::is_same_v<Body, api::CheckUpdateRequest>;
    constexpr bool names_check = is_report || std::is_same_v<Body, api::CheckDeregisterRequest>;
    std::size_t& pending = is_report ? pending_reports_ : pending_changes_;
    if (pending >= max_pending)
        return respond(error_response(http::unavailable, "too many writes are waiting: try again"));
    ++pending;
    http::ApiClient& client = is_report ? *clients_.reports : *clients_.changes;
    client.call(
        command, body,
        [this, &pending, respond, id = body.id](const Result<api::RegistrationReply>& reply) {
            --pending;
            if (!reply)
                return respond(write_failed(reply.error()));
            if (!reply->found)
                return respond(unknown_id(names_check ? "check" : "service", id));
            if (!reply->changed)
                return respond(write_succeeded());
            unsynced_.push_back(respond);
            sync();
        });
}

void Writes::serve(const Request& request, const Respond& respond) {
    const Write write = parse_write(request, config_);
    if (const auto* const registration = std::get_if<api::Registration>(&write))
        send(api::commands::service_register, *registration, respond);
    else if (const auto* const removal = std::get_if<api::DeregisterRequest>(&write))
        send(api::commands::service_deregister, *removal, respond);
    else if (const auto* const maintenance = std::get_if<api::MaintenanceRequest>(&write))
        send(api::commands::service_maintenance, *maintenance, respond);
    else if (const auto* const report = std::get_if<api::CheckUpdateRequest>(&write))
        send(api::commands::check_update, *report, respond);
    else if (const auto* const check = std::get_if<api::CheckRegisterRequest>(&write))
        send(api::commands::check_register, *check, respond);
    else if (const auto* const unwanted = std::get_if<api::CheckDeregisterRequest>(&write))
        send(api::commands::check_deregister, *unwanted, respond);
    else
        respond(std::get<http::Response>(write));
}

void Writes::sync() {
    if (unsynced_.empty() || std::exchange(is_syncing_, true))
        return;
    clients_.syncs->call(
        api::commands::service_sync, {},
        [this, waiting = std::exchange(unsynced_, {})](const Result<api::NoBody>& reply) {
            is_syncing_ = false;
            for (const Respond& respond : waiting)
                respond(reply ? write_succeeded() : write_failed(reply.error()));
            sync();
        });
}

}  // namespace muster::consul

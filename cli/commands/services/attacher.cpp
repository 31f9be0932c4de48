#include "cli/commands/services/attacher.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "agent/features/services/local_instances.h"
#include "agent/platform/format/escape.h"
#include "cli/commands/services/own_member.h"

namespace muster::cli {

namespace {

// The interval between attempts to connect to the agent or to the instance's port.
constexpr Duration attach_interval = std::chrono::milliseconds(50);
// The interval once the agent has refused the instance more than `quick_retries` times in a row.
constexpr Duration refused_interval = std::chrono::seconds(1);
constexpr std::uint64_t quick_retries = 10;
constexpr auto readiness_pause = std::chrono::milliseconds(200);
constexpr auto port_timeout = std::chrono::seconds(1);
constexpr auto detach_timeout = std::chrono::milliseconds(250);
// A port that is still closed after this long is reported.
constexpr auto slow_start = std::chrono::seconds(10);

std::string label_of(const api::ServiceAttachRequest& request) {
    return cluster::InstanceName{request.name, request.id}.to_string();
}

// Returns the instance as the agent's configuration declares it, or nullopt.
Result<std::optional<api::InstanceInfo>> find_declared(Client& client,
                                                       const api::ServiceAttachRequest& request) {
    const auto local = client.call(commands::services, {.name = request.name, .local = true});
    if (!local)
        return local.error();
    for (const api::InstanceInfo& instance : local->instances)
        if (instance.id == request.id && instance.check && instance.check->declared)
            return std::optional(instance);
    return std::optional<api::InstanceInfo>();
}

// Returns an error if the command line does not fit the declaration, or the lack of one.
Result<void> declaration_conflict(const api::ServiceAttachRequest& request,
                                  const std::optional<api::InstanceInfo>& declared) {
    std::optional<services::Declaration> terms;
    if (declared) {
        terms = {declared->check->kind,
                 declared->port,
                 std::max(declared->weight, declared->listed_weight),
                 {declared->instance_tags, declared->meta}};
        if (!declared->check->declared_tags.empty())  // the listed ones may have been edited
            terms->description.tags = declared->check->declared_tags;
        for (const api::CheckState& check : declared->check->all)
            if (check.kind == to_string(services::CheckKind::Attached))
                terms->check = check.kind;
    }
    return services::check_attachment({request.name, request.id}, terms, request.terms());
}

// Returns the address and port at which other hosts will look for the instance.
Result<Endpoint> announced_endpoint(Client& client, const api::ServiceAttachRequest& request) {
    const auto declared = find_declared(client, request);
    if (!declared)
        return declared.error();
    if (auto result = declaration_conflict(request, *declared); !result)
        return result.error();
    if (*declared && !(*declared)->has_endpoint())
        return Error{"the agent has not resolved the address " + (*declared)->host + " yet"};
    if (*declared)
        return (*declared)->endpoint();
    const Result<api::MemberInfo> self = fetch_own_member(client);
    if (!self)
        return self.error();
    return self->endpoint.with_port(static_cast<std::uint16_t>(request.port));
}

}  // namespace

Attacher::Attacher(const Context& context, api::ServiceAttachRequest request, Readiness readiness,
                   int cancel_fd)
    : cancel_fd_(cancel_fd),
      link_(context.target(), {}, cancel_fd),
      request_(std::move(request)),
      readiness_(std::move(readiness)),
      log_(context) {}

void Attacher::run_until_cancelled() {
    while (!is_cancelled()) {
        if (attached_) {
            // The agent sends nothing more, so input means that it has closed the connection.
            if (wait_for_input(link_.connected()->descriptor(), std::nullopt, cancel_fd_))
                disconnect();
            continue;
        }
        const Result<void> result = link_.request(
            [this, is_new = !link_.is_connected()](Client& to) { return try_attach(to, is_new); });
        if (!result && !is_cancelled()) {
            log_.failed(fmt::format("cannot attach {}: {}; retrying", label_of(request_),
                                    result.error().text));
        }
        // An agent that is exiting or starting causes a few errors of any kind.
        failures_ = !result && result.error().code != ErrorCode::NoAgent ? failures_ + 1 : 0;
        const Duration delay = failures_ > quick_retries ? refused_interval : attach_interval;
        if (!attached_)
            wait_for_input(cancel_fd_, Clock::now() + delay);
    }
}

// Succeeds if the instance is attached or is not ready yet.
Result<void> Attacher::try_attach(Client& client, bool is_new) {
    if (is_new) {
        const Result<Endpoint> endpoint = announced_endpoint(client, request_);
        if (!endpoint)
            return endpoint.error();
        endpoint_ = *endpoint;
    }
    const std::string address = endpoint_.to_string();
    if (!api::Connection::open_tcp(address, Clock::now() + port_timeout, cancel_fd_)) {
        if (Clock::now() - started_ >= slow_start && !is_cancelled()) {
            log_.failed(fmt::format("waiting for {} to accept connections before attaching {}",
                                    address, label_of(request_)));
        }
        return {};
    }
    if (!is_ready())
        return {};
    if (const auto reply = client.call(commands::service_attach, request_); !reply)
        return reply.error();
    attached_ = was_attached_ = true;
    log_.succeeded("attached " + label_of(request_));
    return {};
}

bool Attacher::is_ready() {
    const Result<void> result = check_readiness(readiness_, endpoint_, cancel_fd_);
    if (result) {
        readiness_ = {};  // a slow check must not delay attaching to a restarted agent
        return true;
    }
    if (Clock::now() - started_ >= slow_start && !is_cancelled()) {
        log_.failed(label_of(request_) +
                    " is not ready: " + format::printable(result.error().text));
    }
    wait_for_input(cancel_fd_, Clock::now() + readiness_pause);
    return false;
}

void Attacher::announce_stop() {
    // If the request fails, closing the connection detaches the instance.
    if (attached_)
        (void)link_.exchange(commands::service_detach, {}, detach_timeout);
    disconnect();
}

void Attacher::disconnect() {
    link_.disconnect();
    attached_ = false;
}

Result<void> check_attachable(const Context& context, const api::ServiceAttachRequest& request) {
    const auto declared =
        api::ReconnectingClient(context.target())
            .request([&](Client& client) { return find_declared(client, request); },
                     Clock::now() + std::chrono::seconds(2));
    if (declared)
        return declaration_conflict(request, *declared);
    return is_setup_error(declared.error()) ? declared.error() : Result<void>();
}

}  // namespace muster::cli

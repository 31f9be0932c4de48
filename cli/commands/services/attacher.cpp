#include "cli/commands/services/attacher.h"

#include <poll.h>

#include <chrono>
#include <utility>

#include "cli/commands/services/own_member.h"

namespace muster::cli {

namespace {

// The interval between attempts to connect to the agent or to the instance's port.
constexpr int attach_interval_ms = 50;
// The interval once the agent has refused the instance more than `quick_retries` times in a row.
constexpr int refused_interval_ms = 1000;
constexpr std::uint64_t quick_retries = 10;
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
    const std::string label = label_of(request);
    if (!declared && request.port == 0) {
        return Error{label + " is not declared: pass --port, or add a [[provide]] table with " +
                     "check = \"attached\""};
    }
    if (!declared)
        return {};
    if (declared->check->kind != "attached") {
        return Error{label + " is declared with check = \"" + declared->check->kind +
                     R"(": change it to "attached", or use another ID)"};
    }
    if (request.port != 0 && request.port != declared->port) {
        return Error{label + " is declared with port " + std::to_string(declared->port) +
                     ": omit --port, or use another ID"};
    }
    if (request.weight && *request.weight != declared->weight) {
        return Error{label + " is declared with weight " + std::to_string(declared->weight) +
                     ": omit --weight, or use another ID"};
    }
    return {};
}

// Returns the address and port at which other hosts will look for the instance.
Result<Endpoint> announced_endpoint(Client& client, const api::ServiceAttachRequest& request) {
    const auto declared = find_declared(client, request);
    if (!declared)
        return declared.error();
    if (auto result = declaration_conflict(request, *declared); !result)
        return result.error();
    if (*declared)
        return (*declared)->endpoint();
    const Result<api::MemberInfo> self = fetch_own_member(client);
    if (!self)
        return self.error();
    return self->endpoint.with_port(static_cast<std::uint16_t>(request.port));
}

}  // namespace

Attacher::Attacher(const Context& context, api::ServiceAttachRequest request, int cancel_fd)
    : target_(context.target()), request_(std::move(request)), log_(context) {
    target_.cancel_fd = cancel_fd;
}

void Attacher::run_until_cancelled() {
    while (!is_cancelled()) {
        if (attached_) {
            // The agent sends nothing more, so input means that it has closed the connection.
            if (wait_for_input(client_->descriptor(), -1))
                disconnect();
            continue;
        }
        const Result<void> result = try_attach();
        if (!result) {
            disconnect();
            if (!is_cancelled()) {
                log_.failed("cannot attach " + label_of(request_) + ": " +
                            service_error_text(result.error()) + "; retrying");
            }
        }
        // An agent that is exiting or starting causes a few errors of any kind.
        failures_ = !result && result.error().code != ErrorCode::NoAgent ? failures_ + 1 : 0;
        if (!attached_) {
            wait_for_input(-1,
                           failures_ > quick_retries ? refused_interval_ms : attach_interval_ms);
        }
    }
}

// Returns nullopt if the instance is attached or its port is not open yet.
Result<void> Attacher::try_attach() {
    if (!client_) {
        Result<Client> client = Client::connect(target_);
        if (!client)
            return client.error();
        client_.emplace(*std::move(client));
        const Result<Endpoint> endpoint = announced_endpoint(*client_, request_);
        if (!endpoint)
            return endpoint.error();
        endpoint_ = *endpoint;
    }
    const std::string address = endpoint_.to_string();
    if (!api::Connection::open_tcp(address, Clock::now() + port_timeout, target_.cancel_fd)) {
        if (Clock::now() - started_ >= slow_start && !is_cancelled()) {
            log_.failed("waiting for " + address + " to accept connections before attaching " +
                        label_of(request_));
        }
        return {};
    }
    if (const auto reply = client_->call(commands::service_attach, request_); !reply)
        return reply.error();
    attached_ = was_attached_ = true;
    log_.succeeded("attached " + label_of(request_));
    return {};
}

void Attacher::announce_stop() {
    // An older agent rejects the request. Closing the connection then detaches.
    if (attached_) {
        (void)client_->call(commands::service_detach, {},
                            {.deadline = Clock::now() + detach_timeout});
    }
    disconnect();
}

void Attacher::disconnect() {
    client_.reset();
    attached_ = false;
}

bool Attacher::wait_for_input(int descriptor, int timeout_ms) const {
    pollfd fds[] = {{descriptor, POLLIN, 0}, {target_.cancel_fd, POLLIN, 0}};
    return poll(fds, 2, timeout_ms) > 0 && fds[0].revents != 0;
}

bool Attacher::is_cancelled() const {
    return wait_for_input(target_.cancel_fd, 0);
}

Result<void> check_attachable(const Context& context, const api::ServiceAttachRequest& request) {
    Target target = context.target();
    target.overall_deadline = Clock::now() + std::chrono::seconds(2);
    Result<Client> client = Client::connect(target);
    const auto declared = client ? find_declared(*client, request) : client.error();
    if (declared)
        return declaration_conflict(request, *declared);
    return is_setup_error(declared.error()) ? declared.error() : Result<void>();
}

}  // namespace muster::cli

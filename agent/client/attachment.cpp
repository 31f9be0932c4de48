// Implements client::Attachment. The instance is up while the connection that attached it is open.
#include <chrono>
#include <exception>
#include <thread>
#include <utility>

#include "agent/client/session.h"
#include "agent/frontends/api/protocol/local_services.h"
#include "agent/frontends/api/protocol/services.h"
#include "agent/platform/os/signals.h"

namespace muster::client {

struct Attachment::Parts {
    Parts(api::ServiceAttachRequest attach, const Options& options)
        : request(std::move(attach)), connection(options) {}
    ~Parts() {
        connection.stop();
        if (thread.joinable())
            thread.join();
        // An exception is not a planned stop. If the request fails, closing the connection
        // detaches.
        if (api::Client* const agent = connection.connected();
            agent != nullptr && std::uncaught_exceptions() == 0) {
            (void)agent->call(api::commands::service_detach, {},
                              {.deadline = deadline_in(std::chrono::milliseconds(250))});
        }
    }

    void run();
    bool attach_again();

    const api::ServiceAttachRequest request;
    Session connection;
    std::thread thread;
};

void Attachment::Parts::run() {
    // The agent sends nothing more, so input means that it has closed the connection.
    while (connection.wait(std::nullopt)) {
        connection.record_failure({"the agent closed the connection"});
        if (!attach_again())
            return;
    }
}

// Returns false if the attachment is being destroyed. Refusals are retried too, because the
// operator may correct the agent's configuration.
bool Attachment::Parts::attach_again() {
    while (api::Client* const agent = connection.open(std::nullopt)) {
        const auto reply = agent->call(api::commands::service_attach, request,
                                       {.deadline = connection.response_deadline()});
        if (reply) {
            connection.record_success();
            return true;
        }
        connection.record_failure(reply.error());
    }
    return false;
}

Attachment::Attachment(const std::string& instance, std::uint16_t port,
                       std::optional<std::uint32_t> weight, const Options& options)
    : Attachment(instance, port, weight, options, {}) {}

Attachment::Attachment(const std::string& instance, std::uint16_t port,
                       std::optional<std::uint32_t> weight, const Options& options,
                       const Description& description) {
    const auto name = services::InstanceName::parse(instance);
    if (!name)
        throw client::Error(name.error().text);
    parts_ = std::make_unique<Parts>(
        api::ServiceAttachRequest{.name = name->service,
                                  .id = name->id,
                                  .port = port,
                                  .weight = weight,
                                  .instance_tags = description.tags,
                                  .meta = {description.meta.begin(), description.meta.end()}},
        options);
    const auto reply = parts_->connection.call(api::commands::service_attach, parts_->request,
                                               deadline_in(options.patience));
    if (!reply)
        throw client::Error(reply.error().text);
    parts_->thread = os::start_thread_without_signals([parts = parts_.get()] { parts->run(); });
}

Attachment::Attachment(Attachment&&) noexcept = default;

Attachment& Attachment::operator=(Attachment&& other) noexcept {
    replace_parts(parts_, std::move(other.parts_));
    return *this;
}

Attachment::~Attachment() {
    replace_parts(parts_);
}

std::string Attachment::trouble() const {
    return parts_->connection.last_error();
}

}  // namespace muster::client

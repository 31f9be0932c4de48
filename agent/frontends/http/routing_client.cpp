#include "agent/frontends/http/routing_client.h"

#include <event2/event.h>
#include <sys/eventfd.h>

#include <chrono>
#include <cstdint>
#include <mutex>
#include <utility>

#include "agent/frontends/http/api_client.h"
#include "agent/platform/os/descriptor.h"

namespace muster::http {

struct RoutingClient::Mailbox {
    const os::Descriptor signal{::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)};
    std::mutex mutex;
    std::uint64_t finished = 0;  // counts the fetches, so that a late table is dropped
    SharedTable table;
};

RoutingClient::RoutingClient(event_base* base, TableSource source)
    : source_(std::move(source)),
      mailbox_(std::make_shared<Mailbox>()),
      arrival_(event_new(
          base, mailbox_->signal.get(), EV_READ,
          [](evutil_socket_t, std::int16_t, void* client) {
              static_cast<RoutingClient*>(client)->finish();
          },
          this)) {}

void RoutingClient::fetch(std::function<void(SharedTable)> done) {
    done_ = std::move(done);
    const timeval timeout{
        std::chrono::duration_cast<std::chrono::seconds>(ApiClient::request_timeout).count(), 0};
    event_add(arrival_.get(), &timeout);
    source_([mailbox = mailbox_, number = mailbox_->finished](SharedTable table) {
        const std::lock_guard lock(mailbox->mutex);
        if (mailbox->finished != number)
            return;
        mailbox->table = std::move(table);
        (void)::eventfd_write(mailbox->signal.get(), 1);
    });
}

void RoutingClient::finish() {
    std::unique_lock lock(mailbox_->mutex);
    eventfd_t ignored = 0;
    (void)::eventfd_read(mailbox_->signal.get(), &ignored);
    ++mailbox_->finished;
    SharedTable table = std::move(mailbox_->table);
    lock.unlock();
    std::exchange(done_, nullptr)(std::move(table));
}

}  // namespace muster::http

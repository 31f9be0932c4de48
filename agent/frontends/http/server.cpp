#include "agent/frontends/http/server.h"

#include <event2/event.h>
#include <fcntl.h>
#include <fmt/format.h>
#include <pthread.h>
#include <signal.h>
#include <unistd.h>

#include <condition_variable>
#include <cstdint>
#include <mutex>
#include <system_error>
#include <thread>

#include "agent/frontends/dns/server/server.h"
#include "agent/frontends/http/api_client.h"
#include "agent/frontends/http/read_handler.h"
#include "agent/frontends/http/site.h"
#include "agent/frontends/http/wakeup.h"
#include "agent/frontends/http/zone_cache.h"
#include "agent/platform/os/socket.h"
#include "swim/base/errno_text.h"

namespace muster::http {

namespace {

constexpr auto thread_exit_timeout = std::chrono::seconds(1);

Result<os::Descriptor> open_listener(const Endpoint& endpoint) {
    os::Descriptor fd = os::open_server_socket(endpoint, SOCK_STREAM);
    if (!fd) {
        const std::string reason = errno_text(errno);
        return Error{fmt::format("cannot listen for HTTP on {}: {} (see --http-addr)",
                                 endpoint.to_string(), reason)};
    }
    return fd;
}

}  // namespace

struct Server::Impl {
    using OwnedDescriptors = std::array<os::Descriptor, std::tuple_size_v<Descriptors>>;

    Config config;
    Owned<event_base> base;
    os::Clock clock;  // for the HTTP thread only
    // One per client in Routes::Connections.
    std::array<std::unique_ptr<ApiClient>, std::tuple_size_v<Descriptors>> api_clients;
    std::unique_ptr<ZoneCache> zone;
    std::unique_ptr<dns::Server> dns_server;  // null if DNS is off
    std::vector<std::unique_ptr<ApiClient>> site_clients;
    std::vector<std::unique_ptr<Listener>> listeners;
    std::unique_ptr<ReadHandler> reads;  // null without its API connections
    std::vector<std::unique_ptr<Handler>> site_handlers;
    os::Descriptor stop_write_fd;  // closed to stop the thread
    os::Descriptor stop_read_fd;   // the other end of that pipe

    std::mutex mutex;
    std::condition_variable exited;
    bool has_exited = false;

    bool open(OwnedDescriptors descriptors);
    Result<void> open_dns(const dns::Config& dns_config);
    Result<void> open_reads();
    Result<void> open_site(Site site);
    Result<void> listen(os::Descriptor socket, ListenerOptions options, Handler& handler);
    void post(std::function<void()> task);
    TableSource table_source();
    void run();
};

// Creates the event loop and the API clients.
bool Server::Impl::open(OwnedDescriptors descriptors) {
    base.reset(event_base_new());
    std::array<int, 2> ends{};
    if (!base || ::pipe2(ends.data(), O_CLOEXEC | O_NONBLOCK) != 0)
        return false;
    stop_read_fd = os::Descriptor(ends[0]);
    stop_write_fd = os::Descriptor(ends[1]);
    for (std::size_t i = 0; i < api_clients.size() && descriptors[i]; ++i)
        api_clients[i] = std::make_unique<ApiClient>(base.get(), clock, descriptors[i].release());
    return event_base_once(
               base.get(), stop_read_fd.get(), EV_READ,
               [](evutil_socket_t, std::int16_t, void* arg) {
                   event_base_loopbreak(static_cast<event_base*>(arg));
               },
               base.get(), nullptr) == 0;
}

void Server::Impl::post(std::function<void()> task) {
    const std::lock_guard lock(mutex);
    if (config.post)
        config.post(std::move(task));
}

TableSource Server::Impl::table_source() {
    return [this](std::function<void(SharedTable)> deliver) {
        post([table = config.routing_table, done = std::move(deliver)] { done(table()); });
    };
}

Result<void> Server::Impl::open_dns(const dns::Config& dns_config) {
    zone = std::make_unique<ZoneCache>(base.get(), clock, table_source());
    dns_server =
        std::make_unique<dns::Server>(dns_config, std::bind_front(&ZoneCache::get, zone.get()));
    return dns_server->start(base.get());
}

Result<void> Server::Impl::open_reads() {
    const auto wakeup = std::make_shared<Wakeup>();
    if (wakeup->descriptor() < 0)
        return Error{"cannot start the HTTP server: out of memory or file descriptors"};
    config.subscribe(wakeup);
    const auto& [current, past, long_poll, rings, broadcast, changes, locks, leader, doctor] =
        api_clients;
    reads = std::make_unique<ReadHandler>(
        base.get(), clock,
        Routes::Connections{*current, *past, *long_poll, *rings, *broadcast, *changes, *locks,
                            *leader, *doctor, config.revision},
        wakeup, dns_server ? &dns_server->counters() : nullptr, config.files);
    return {};
}

Result<void> Server::Impl::open_site(Site site) {
    SiteContext context{.base = base.get(), .clock = clock, .clients = {}, .reads = reads.get()};
    context.post = std::bind_front(&Impl::post, this);
    context.tables = table_source();
    context.max_connections = site.options.max_connections;
    for (os::Descriptor& each : site.connections) {
        site_clients.push_back(std::make_unique<ApiClient>(base.get(), clock, each.release()));
        context.clients.push_back(site_clients.back().get());
    }
    site_handlers.push_back(site.make_handler(context));
    return listen(std::move(site.socket), std::move(site.options), *site_handlers.back());
}

Result<void> Server::Impl::listen(os::Descriptor socket, ListenerOptions options,
                                  Handler& handler) {
    const auto warn = [this](const std::string& text) {
        const std::lock_guard lock(mutex);
        if (config.warn)
            config.warn(text);
    };
    listeners.push_back(std::make_unique<Listener>(std::move(options), handler, warn));
    if (!listeners.back()->open(base.get(), std::move(socket)))
        return Error{"cannot start the HTTP server: out of memory or file descriptors"};
    return {};
}

void Server::Impl::run() {
    // Block SIGPIPE, so that a write to a disconnected client fails with an error. All other
    // signals are already blocked.
    sigset_t pipe;
    sigemptyset(&pipe);
    sigaddset(&pipe, SIGPIPE);
    pthread_sigmask(SIG_BLOCK, &pipe, nullptr);
    event_base_dispatch(base.get());
    // Pass on the agent's last replies, such as that to `leave`: one iteration reads, one writes.
    for (int i = 0; i < 2; ++i)
        event_base_loop(base.get(), EVLOOP_ONCE | EVLOOP_NONBLOCK);
    site_handlers.clear();
    reads.reset();
    listeners.clear();
    site_clients.clear();
    dns_server.reset();
    zone.reset();
    for (std::unique_ptr<ApiClient>& each : api_clients)
        each.reset();
    base.reset();
    stop_read_fd.close();
    const std::lock_guard lock(mutex);
    has_exited = true;
    exited.notify_all();
}

Server::Server() = default;

Server::~Server() {
    stop();
}

void Server::add(Site site) {
    sites_.push_back(std::move(site));
}

Result<void> Server::start(const Config& config, const Descriptors& descriptors,
                           const dns::Config& dns_config) {
    Impl::OwnedDescriptors owned;
    for (std::size_t i = 0; i < owned.size(); ++i)
        owned[i] = os::Descriptor(descriptors[i]);
    auto impl = std::make_shared<Impl>();
    impl->config = config;
    if (!impl->open(std::move(owned)))
        return Error{"cannot start the thread for HTTP and DNS: out of memory or file descriptors"};
    if (dns_config.enabled()) {
        if (auto result = impl->open_dns(dns_config); !result)
            return result;
        dns_bound_ = impl->dns_server->bound();
    }
    if (auto result = impl->api_clients.back() ? impl->open_reads() : Result<void>(); !result)
        return result;
    if (!config.listen.is_unspecified()) {
        Result<os::Descriptor> socket = open_listener(config.listen);
        if (!socket)
            return socket.error();
        bound_ = os::local_endpoint(socket->get());
        const ListenerOptions options{.max_connections = config.max_connections,
                                      .names = config.names};
        if (auto result = impl->listen(*std::move(socket), options, *impl->reads); !result)
            return result;
    }
    for (Site& site : std::exchange(sites_, {}))
        if (auto result = impl->open_site(std::move(site)); !result)
            return result;
    try {
        std::thread([impl] { impl->run(); }).detach();
    } catch (const std::system_error& error) {
        return Error{std::string("cannot start the thread for HTTP and DNS: ") + error.what()};
    }
    impl_ = impl;
    return {};
}

void Server::stop() {
    if (!impl_)
        return;
    impl_->stop_write_fd.close();
    std::unique_lock lock(impl_->mutex);
    impl_->exited.wait_for(lock, thread_exit_timeout, [this] { return impl_->has_exited; });
    impl_->config.warn = nullptr;  // the logger may be destroyed after this
    impl_->config.post = nullptr;
    lock.unlock();
    impl_.reset();
}

}  // namespace muster::http

#include "agent/http/server.h"

#include <event2/buffer.h>
#include <event2/bufferevent.h>
#include <event2/event.h>
#include <event2/http.h>
#include <event2/listener.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <pthread.h>
#include <signal.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <condition_variable>
#include <cstdint>
#include <filesystem>
#include <mutex>
#include <thread>

#include "agent/dns/server/server.h"
#include "agent/http/api_client.h"
#include "agent/http/embedded_page.h"
#include "agent/http/query_params.h"
#include "agent/http/request.h"
#include "agent/http/routes.h"
#include "agent/http/sse.h"
#include "agent/http/zone_cache.h"
#include "agent/os/descriptor.h"
#include "agent/os/socket.h"
#include "swim/base/errno_text.h"

namespace muster::http {

namespace {

// A client that neither reads nor writes for this long is dropped. Event streams send keep-alives
// more often.
constexpr int idle_seconds = 60;
constexpr std::size_t max_streams = 2000;
// Limit on a client's buffered input: one request and a few pipelined ones.
constexpr std::size_t max_input_bytes = std::size_t{64} * 1024;
// No request needs a body. A small one is read, so that serve() can say what is wrong.
constexpr ev_ssize_t max_body_bytes = ev_ssize_t{16} * 1024;
constexpr suseconds_t tick_microseconds = 250'000;
constexpr auto thread_exit_timeout = std::chrono::seconds(1);

struct LibeventDeleter {
    void operator()(event_base* base) const { event_base_free(base); }
    void operator()(evhttp* http) const { evhttp_free(http); }
    void operator()(event* timer) const { event_free(timer); }
};

// Returns the content type for a file name's extension, or an empty string if it is not served.
std::string_view content_type_of(std::string_view name) {
    static constexpr std::array<std::pair<std::string_view, std::string_view>, 6> types{{
        {".html", "text/html; charset=utf-8"},
        {".css", "text/css; charset=utf-8"},
        {".js", "text/javascript; charset=utf-8"},
        {".svg", "image/svg+xml"},
        {".yaml", "application/yaml"},
        {".json", "application/json"},
    }};
    for (const auto& [end, type] : types)
        if (name.ends_with(end))
            return type;
    return {};
}

// Appends a file of the embedded page without copying it. Returns false if there is no such file.
bool add_embedded_file(evbuffer* body, std::string_view name) {
    const std::optional<std::string_view> file = find_in_archive(embedded_page(), name);
    return file && evbuffer_add_reference(body, file->data(), file->size(), nullptr, nullptr) == 0;
}

// Appends the regular file at `path`. Returns false if there is none or it cannot be opened.
bool add_disk_file(evbuffer* body, const std::string& path) {
    os::Descriptor file(::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NOFOLLOW));
    struct stat status{};
    if (!file || ::fstat(file.get(), &status) != 0 || !S_ISREG(status.st_mode))
        return false;
    evbuffer_add_file(body, file.release(), 0, status.st_size);
    return true;
}

Result<os::Descriptor> open_listener(const Endpoint& endpoint) {
    os::Descriptor fd = os::open_server_socket(endpoint, SOCK_STREAM);
    if (!fd) {
        const std::string reason = errno_text(errno);
        return Error{"cannot listen for HTTP on " + endpoint.to_string() + ": " + reason +
                     " (see --http-addr)"};
    }
    return fd;
}

// Creates a connection that shuts down when too much input is buffered. evhttp keeps reading while
// it responds, and would buffer without limit.
bufferevent* bounded_connection(event_base* base) {
    bufferevent* const connection = bufferevent_socket_new(base, -1, BEV_OPT_CLOSE_ON_FREE);
    const auto check_size = [](evbuffer* input, const evbuffer_cb_info*, void* arg) {
        if (evbuffer_get_length(input) > max_input_bytes)
            ::shutdown(bufferevent_getfd(static_cast<bufferevent*>(arg)), SHUT_RDWR);
    };
    if (connection != nullptr)
        evbuffer_add_cb(bufferevent_get_input(connection), check_size, connection);
    return connection;
}

}  // namespace

struct Server::Impl {
    using OwnedDescriptors = std::array<os::Descriptor, std::tuple_size_v<Descriptors>>;

    Config config;
    std::unique_ptr<event_base, LibeventDeleter> base;
    os::Clock clock;  // for the HTTP thread only
    // One per field of Routes::Connections.
    std::array<std::unique_ptr<ApiClient>, std::tuple_size_v<Descriptors>> api_clients;
    std::unique_ptr<ZoneCache> zone;
    std::unique_ptr<dns::Server> dns_server;  // null if DNS is off
    std::unique_ptr<Routes> routes;           // null if HTTP is off
    std::unique_ptr<SseStreams> streams;
    std::unique_ptr<evhttp, LibeventDeleter> http;
    std::unique_ptr<event, LibeventDeleter> tick_timer;
    evconnlistener* listener = nullptr;  // owned by `http`
    bool accepting = true;
    int idle_events = 0;           // number of events when there is no client
    os::Descriptor stop_write_fd;  // closed to stop the thread
    os::Descriptor stop_read_fd;   // the other end of that pipe

    std::mutex mutex;
    std::condition_variable exited;
    bool has_exited = false;

    bool open(OwnedDescriptors descriptors);
    Result<void> open_dns(const dns::Config& dns_config);
    bool open_http(os::Descriptor socket);
    void run();
    void serve(evhttp_request* request) const;
    void serve_file(evhttp_request* request, const std::string& path) const;
    std::size_t clients() const;
    void on_accept();
    void start_ticking() const;
    void stop_accepting();
    void on_accept_error(const std::string& reason);
    void tick();

    static thread_local Impl* this_thread_impl;
};

thread_local Server::Impl* Server::Impl::this_thread_impl = nullptr;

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

Result<void> Server::Impl::open_dns(const dns::Config& dns_config) {
    zone = std::make_unique<ZoneCache>(clock, *api_clients.front());
    dns_server =
        std::make_unique<dns::Server>(dns_config, std::bind_front(&ZoneCache::get, zone.get()));
    return dns_server->start(base.get());
}

bool Server::Impl::open_http(os::Descriptor socket) {
    const auto& [current, past, long_poll, rings, broadcast, changes, locks] = api_clients;
    routes = std::make_unique<Routes>(
        clock,
        Routes::Connections{*current, *past, *long_poll, *rings, *broadcast, *changes, *locks},
        [this] {
            if (streams)
                streams->on_changes();
        },
        dns_server ? &dns_server->counters() : nullptr);
    streams = std::make_unique<SseStreams>(clock, *routes);
    http.reset(evhttp_new(base.get()));
    if (http) {
        listener = evconnlistener_new(base.get(), nullptr, nullptr, LEV_OPT_CLOSE_ON_FREE, 0,
                                      socket.get());
    }
    if (listener == nullptr)
        return false;
    socket.release();
    if (evhttp_bind_listener(http.get(), listener) == nullptr) {
        evconnlistener_free(listener);
        return false;
    }
    // The callback's argument belongs to evhttp, so find this object through the thread-local.
    evconnlistener_set_error_cb(listener, [](evconnlistener*, void*) {
        this_thread_impl->on_accept_error(errno_text(errno));
    });
    // Let all methods through, so that serve() rejects them with its own error message.
    evhttp_set_allowed_methods(http.get(), EVHTTP_REQ_GET | EVHTTP_REQ_HEAD | EVHTTP_REQ_POST |
                                               EVHTTP_REQ_PUT | EVHTTP_REQ_DELETE |
                                               EVHTTP_REQ_OPTIONS | EVHTTP_REQ_TRACE |
                                               EVHTTP_REQ_CONNECT | EVHTTP_REQ_PATCH);
    constexpr ev_ssize_t max_headers = 8192;
    evhttp_set_max_headers_size(http.get(), max_headers);
    evhttp_set_max_body_size(http.get(), max_body_bytes);
    evhttp_set_timeout(http.get(), idle_seconds);
    evhttp_set_gencb(
        http.get(),
        [](evhttp_request* request, void* impl) { static_cast<Impl*>(impl)->serve(request); },
        this);
    evhttp_set_bevcb(
        http.get(),
        [](event_base* connection_base, void* impl) {
            static_cast<Impl*>(impl)->on_accept();
            return bounded_connection(connection_base);
        },
        this);
    tick_timer.reset(event_new(
        base.get(), -1, EV_PERSIST,
        [](evutil_socket_t, std::int16_t, void* impl) { static_cast<Impl*>(impl)->tick(); }, this));
    return tick_timer != nullptr;
}

// Estimates the number of clients, erring high, because evhttp does not report it. A client that is
// sending or receiving has an event and a timeout. A waiting long poll or stream has neither and is
// counted separately.
std::size_t Server::Impl::clients() const {
    const int dns_events = dns_server ? 2 * static_cast<int>(dns_server->connections()) : 0;
    const int events = event_base_get_num_events(base.get(), EVENT_BASE_COUNT_ADDED) - dns_events;
    return static_cast<std::size_t>(std::max(0, events - idle_events)) / 2 + routes->long_polls() +
           streams->size();
}

// Pauses accepting at least until the next tick.
void Server::Impl::stop_accepting() {
    evconnlistener_disable(listener);
    accepting = false;
}

void Server::Impl::on_accept_error(const std::string& reason) {
    stop_accepting();
    start_ticking();
    const std::lock_guard lock(mutex);
    if (config.warn) {
        config.warn("cannot accept an HTTP connection: " + reason +
                    " (check the limit on open files)");
    }
}

void Server::Impl::on_accept() {
    if (accepting && clients() >= config.max_connections)
        stop_accepting();
    start_ticking();
}

// Starts the tick timer unless it is running.
void Server::Impl::start_ticking() const {
    if (event_pending(tick_timer.get(), EV_TIMEOUT, nullptr) == 0) {
        const timeval interval{0, tick_microseconds};
        event_add(tick_timer.get(), &interval);
    }
}

// Runs only while there are clients or accepting is paused, so that an idle agent does not wake up.
void Server::Impl::tick() {
    if (!accepting && clients() < config.max_connections) {
        evconnlistener_enable(listener);
        accepting = true;
    }
    routes->tick(clock.now());
    streams->tick(clock.now());
    if (accepting && clients() == 0)
        event_del(tick_timer.get());
}

void Server::Impl::serve(evhttp_request* request) const {
    const bool is_head = evhttp_request_get_command(request) == EVHTTP_REQ_HEAD;
    if (!is_head && evhttp_request_get_command(request) != EVHTTP_REQ_GET)
        return refuse_method(request, "GET, HEAD", "only GET and HEAD are allowed");
    if (evbuffer_get_length(evhttp_request_get_input_buffer(request)) > 0) {
        return send(request,
                    error_response(HTTP_ENTITYTOOLARGE,
                                   "a request cannot have a body: put parameters in the URL"));
    }
    // Allow a missing Host header. Browsers always send one, but HTTP/1.0 health checks do not.
    const std::string_view host = header(request, "Host");
    if (!host.empty() && !is_allowed_host(host, config.names)) {
        return send(request, error_response(forbidden,
                                            "the name in the Host header is not allowed: use the "
                                            "agent's IP address, or add the name to http_names"));
    }
    const Result<Target> target = read_target(request);
    if (!target)
        return send(request, error_response(bad_request, target.error().text));
    if (target->path == "/v1/watch") {
        Result<WatchQuery> query =
            parse_watch_query(target->parameters, header(request, "Last-Event-ID"));
        if (!query)
            return send(request, error_response(bad_request, query.error().text));
        if (is_head)
            return refuse_method(request, "GET", "only GET is allowed for /v1/watch");
        if (streams->size() >= max_streams) {
            return send(
                request,
                error_response(unavailable, "too many watch streams (the limit is " +
                                                std::to_string(max_streams) + "): retry later"));
        }
        return streams->add(request, *std::move(query));
    }
    const bool known =
        routes->handle(target->path, target->parameters,
                       [request](const Response& response) { send(request, response); });
    if (!known)
        serve_file(request, target->path);
}

void Server::Impl::serve_file(evhttp_request* request, const std::string& path) const {
    constexpr std::string_view description = "/v1/openapi.yaml";
    const std::string name = path == "/"           ? "index.html"
                             : path == description ? "openapi.yaml"
                                                   : path.substr(1);
    const bool plain =
        !name.empty() && name[0] != '.' && std::all_of(name.begin(), name.end(), [](char c) {
            return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '.' || c == '-';
        });
    const std::string_view type = plain ? content_type_of(name) : std::string_view();
    const bool is_embedded = config.files.empty();
    const std::unique_ptr<evbuffer, void (*)(evbuffer*)> body(evbuffer_new(), &evbuffer_free);
    if (!type.empty() && (is_embedded ? add_embedded_file(body.get(), name)
                                      : add_disk_file(body.get(), config.files + "/" + name))) {
        set_headers(request, type);
        return send(request, 200, body.get());
    }
    std::error_code ignored;
    const char* const hint = is_embedded || std::filesystem::is_directory(config.files, ignored)
                                 ? " (see /v1/openapi.yaml)"
                                 : ": the web page is disabled (see http_files)";
    send(request, error_response(not_found, "path '" + path + "' not found" + hint));
}

void Server::Impl::run() {
    // Block SIGPIPE, so that a write to a disconnected client fails with an error. All other
    // signals are already blocked.
    sigset_t pipe;
    sigemptyset(&pipe);
    sigaddset(&pipe, SIGPIPE);
    pthread_sigmask(SIG_BLOCK, &pipe, nullptr);
    this_thread_impl = this;
    idle_events = event_base_get_num_events(base.get(), EVENT_BASE_COUNT_ADDED);
    event_base_dispatch(base.get());
    streams.reset();
    http.reset();
    routes.reset();
    dns_server.reset();
    zone.reset();
    for (std::unique_ptr<ApiClient>& each : api_clients)
        each.reset();
    tick_timer.reset();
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
    if (!config.listen.is_unspecified()) {
        Result<os::Descriptor> socket = open_listener(config.listen);
        if (!socket)
            return socket.error();
        bound_ = os::local_endpoint(socket->get());
        if (!impl->open_http(*std::move(socket))) {
            return Error{"cannot start the HTTP server on " + config.listen.to_string() +
                         ": out of memory or file descriptors"};
        }
    }
    impl_ = impl;
    std::thread([impl] { impl->run(); }).detach();
    return {};
}

void Server::stop() {
    if (!impl_)
        return;
    impl_->stop_write_fd.close();
    std::unique_lock lock(impl_->mutex);
    impl_->exited.wait_for(lock, thread_exit_timeout, [this] { return impl_->has_exited; });
    impl_->config.warn = nullptr;  // the logger may be destroyed after this
    lock.unlock();
    impl_.reset();
}

}  // namespace muster::http

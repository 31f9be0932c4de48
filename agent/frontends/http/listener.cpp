#include "agent/frontends/http/listener.h"

#include <event2/buffer.h>
#include <event2/bufferevent.h>
#include <event2/event.h>
#include <event2/http.h>
#include <event2/listener.h>
#include <fmt/format.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <algorithm>
#include <cstdint>
#include <mutex>
#include <utility>

#include "agent/frontends/http/inlet.h"
#include "agent/frontends/http/query_params.h"
#include "swim/base/errno_text.h"

namespace muster::http {

namespace {

// A client that neither reads nor writes for this long is dropped. Event streams send keep-alives
// more often.
constexpr int idle_seconds = 60;
constexpr ev_ssize_t max_header_bytes = 65536;  // single-sign-on proxies pass on large cookies
// A body that exceeds the limit by at most this is read, so that the error can state the limit.
// evhttp rejects a larger one with its own text.
constexpr std::size_t body_slack = std::size_t{16} * 1024;
// A client's buffered input may hold this besides a body: the headers and a few pipelined requests.
constexpr std::size_t input_slack = std::size_t{80} * 1024;
constexpr std::size_t max_write_bytes = std::size_t{256} * 1024;  // libevent's default is 16 KiB
constexpr suseconds_t tick_microseconds = 250'000;

// The argument of an acceptor's error callback belongs to evhttp, so the callback finds its
// listener here.
std::mutex acceptors_mutex;
std::map<const evconnlistener*, Listener*> acceptors;

// Joins "A", "B" and "C" as "A, B" + last + "C".
std::string join_methods(const std::vector<std::string_view>& methods, std::string_view last) {
    std::string text;
    for (const std::string_view& each : methods) {
        if (!text.empty())
            text += &each == &methods.back() ? last : ", ";
        text += each;
    }
    return text;
}

// Shuts the connection down when its input reaches `limit`. evhttp keeps reading while it responds,
// and would buffer without limit.
void bound_input(bufferevent* connection, std::size_t limit) {
    const auto check_size = [](evbuffer* input, const evbuffer_cb_info*, void* arg) {
        auto* const self = static_cast<bufferevent*>(arg);
        std::size_t high = 0;
        bufferevent_getwatermark(self, EV_READ, nullptr, &high);
        if (high != 0 && evbuffer_get_length(input) >= high) {
            ::shutdown(bufferevent_getfd(self), SHUT_RDWR);
            bufferevent_setwatermark(self, EV_READ, 0, 0);  // so that evhttp reads the end
        }
    };
    bufferevent_setwatermark(connection, EV_READ, 0, limit);
    evbuffer_add_cb(bufferevent_get_input(connection), check_size, connection);
}

}  // namespace

Listener::Listener(ListenerOptions options, Handler& handler, Warn warn)
    : options_(std::move(options)), handler_(handler), warn_(std::move(warn)) {}

Listener::~Listener() {
    track_accepted();
    for (const auto& [connection, exchange] : connections_) {
        evhttp_connection_set_closecb(connection, nullptr, nullptr);
        if (exchange)
            exchange->on_close(/*notify=*/false);
    }
    const std::lock_guard lock(acceptors_mutex);
    acceptors.erase(acceptor_);
}

bool Listener::open(event_base* base, os::Descriptor socket) {
    http_.reset(evhttp_new(base));
    tick_timer_.reset(event_new(
        base, -1, EV_PERSIST,
        [](evutil_socket_t, std::int16_t, void* self) { static_cast<Listener*>(self)->tick(); },
        this));
    tracker_.reset(event_new(
        base, -1, 0,
        [](evutil_socket_t, std::int16_t, void* self) {
            static_cast<Listener*>(self)->track_accepted();
        },
        this));
    if (!http_ || !tick_timer_ || !tracker_)
        return false;
    // Otherwise the end of a response that takes several writes waits 40 ms for a delayed ack.
    // Connections inherit the option, and a Unix socket rejects it.
    const int on = 1;
    ::setsockopt(socket.get(), IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    acceptor_ = evconnlistener_new(base, nullptr, nullptr,
                                   LEV_OPT_CLOSE_ON_FREE | LEV_OPT_CLOSE_ON_EXEC, 0, socket.get());
    if (acceptor_ == nullptr)
        return false;
    socket.release();
    if (evhttp_bind_listener(http_.get(), acceptor_) == nullptr) {
        evconnlistener_free(std::exchange(acceptor_, nullptr));
        return false;
    }
    configure();
    const std::lock_guard lock(acceptors_mutex);
    acceptors[acceptor_] = this;
    return true;
}

void Listener::configure() {
    evconnlistener_set_error_cb(acceptor_, [](evconnlistener* acceptor, void*) {
        const std::string reason = errno_text(errno);
        const std::lock_guard lock(acceptors_mutex);
        acceptors.at(acceptor)->on_accept_error(reason);
    });
    // Let all methods through, so that check() rejects them with its own error message.
    evhttp_set_allowed_methods(http_.get(), EVHTTP_REQ_GET | EVHTTP_REQ_HEAD | EVHTTP_REQ_POST |
                                                EVHTTP_REQ_PUT | EVHTTP_REQ_DELETE |
                                                EVHTTP_REQ_OPTIONS | EVHTTP_REQ_TRACE |
                                                EVHTTP_REQ_CONNECT | EVHTTP_REQ_PATCH);
    evhttp_set_max_headers_size(http_.get(), max_header_bytes);
    evhttp_set_max_body_size(http_.get(),
                             static_cast<ev_ssize_t>(options_.max_body_bytes + body_slack));
    // Discard an oversized body, so that its sender gets the error instead of a broken pipe.
    if (options_.max_body_bytes > 0)
        evhttp_set_flags(http_.get(), EVHTTP_SERVER_LINGERING_CLOSE);
    evhttp_set_timeout(http_.get(), idle_seconds);
    evhttp_set_gencb(
        http_.get(),
        [](evhttp_request* request, void* self) { static_cast<Listener*>(self)->serve(request); },
        this);
    evhttp_set_bevcb(
        http_.get(),
        [](event_base* base, void* self) { return static_cast<Listener*>(self)->on_accept(base); },
        this);
}

bufferevent* Listener::on_accept(event_base* base) {
    bufferevent* const socket = bufferevent_socket_new(base, -1, BEV_OPT_CLOSE_ON_FREE);
    if (socket == nullptr)
        return nullptr;
    bound_input(socket, options_.max_body_bytes + input_slack);
    bufferevent_set_max_single_write(socket, max_write_bytes);
    bufferevent_incref(socket);
    accepted_.push_back(socket);
    event_active(tracker_.get(), EV_TIMEOUT, 0);
    set_accepting(clients() < options_.max_connections);
    start_ticking();
    return socket;
}

// evhttp reports a connection only with its first complete request. Before that, it is found as the
// argument of its socket's callbacks, which is null if evhttp has already freed it.
void Listener::track_accepted() {
    const auto closed = [](evhttp_connection* connection, void* self) {
        static_cast<Listener*>(self)->on_close(connection);
    };
    for (bufferevent* const socket : std::exchange(accepted_, {})) {
        void* argument = nullptr;
        bufferevent_getcb(socket, nullptr, nullptr, nullptr, &argument);
        if (auto* const connection = static_cast<evhttp_connection*>(argument)) {
            connections_.try_emplace(connection);
            evhttp_connection_set_closecb(connection, closed, this);
            if (options_.inlet && !take_from_inlet(socket))
                evhttp_connection_free(connection);
        }
        bufferevent_decref(socket);
    }
}

// The event loop must watch the descriptor again. Nothing has been read from it yet.
bool Listener::take_from_inlet(bufferevent* socket) const {
    bufferevent_disable(socket, EV_READ | EV_WRITE);
    return options_.inlet->substitute(bufferevent_getfd(socket)) &&
           bufferevent_enable(socket, EV_READ) == 0;
}

void Listener::on_close(evhttp_connection* connection) {
    const auto entry = connections_.extract(connection);
    if (entry && entry.mapped()) {
        --served_;
        entry.mapped()->on_close(/*notify=*/true);
    }
    set_accepting(clients() < options_.max_connections);
}

// Pauses accepting until the next tick, or until a client leaves.
void Listener::on_accept_error(const std::string& reason) {
    set_accepting(false);
    start_ticking();
    warn_("cannot accept an HTTP connection: " + reason + " (check the limit on open files)");
}

void Listener::set_accepting(bool accepting) {
    if (std::exchange(accepting_, accepting) != accepting)
        accepting ? evconnlistener_enable(acceptor_) : evconnlistener_disable(acceptor_);
}

void Listener::start_ticking() {
    if (event_pending(tick_timer_.get(), EV_TIMEOUT, nullptr) == 0) {
        const timeval interval{0, tick_microseconds};
        event_add(tick_timer_.get(), &interval);
    }
}

// Runs only while there are clients or accepting is paused, so that an idle agent does not wake up.
void Listener::tick() {
    if (!accepting_)
        close_abandoned();
    set_accepting(clients() < options_.max_connections);
    if (clients() == 0)
        event_del(tick_timer_.get());
    handler_.tick();
}

void Listener::close_abandoned() {
    for (auto next = connections_.begin(); next != connections_.end();) {
        // Freeing a connection erases its entry.
        if (const auto each = next++; each->second && each->second->may_be_abandoned())
            evhttp_connection_free(each->first);
    }
}

// Returns the rejection of a request, or nullopt if it is acceptable.
std::optional<Response> Listener::check(evhttp_request* request) const {
    const auto& methods = options_.methods;
    if (!std::ranges::contains(methods, method_of(request))) {
        Response response = handler_.rejection(
            method_not_allowed, "only " + join_methods(methods, " and ") + " are allowed");
        response.headers.emplace_back("Allow", join_methods(methods, ", "));
        return response;
    }
    const std::size_t size = evbuffer_get_length(evhttp_request_get_input_buffer(request));
    if (const std::size_t limit = options_.max_body_bytes; size > limit) {
        return handler_.rejection(
            content_too_large,
            limit == 0 ? "a request cannot have a body: put parameters in the URL"
                       : fmt::format("the body has {} bytes, and the limit is {}", size, limit));
    }
    // Allow a missing Host header. Browsers always send one, but HTTP/1.0 health checks do not.
    const std::string_view host = header(request, "Host");
    if (options_.names && !host.empty() && !is_allowed_host(host, *options_.names)) {
        return handler_.rejection(forbidden,
                                  "the name in the Host header is not allowed: use the agent's IP "
                                  "address, or add the name to http_names");
    }
    return std::nullopt;
}

void Listener::serve(evhttp_request* request) {
    if (const std::optional<Response> rejection = check(request))
        return send(request, *rejection);
    Result<Target> target = read_target(request);
    if (!target)
        return send(request, handler_.rejection(bad_request, target.error().text));
    const auto found = connections_.find(evhttp_request_get_connection(request));
    if (found == connections_.end())  // on_accept() failed
        return send(request, handler_.rejection(unavailable, "the agent is out of memory"));
    if (!found->second) {
        if (served_ == options_.max_served)
            return refuse(request);
        ++served_;
    }
    const auto exchange = std::make_shared<Exchange>(request, *std::move(target));
    found->second = exchange;
    handler_.serve(exchange);
    exchange->watch_client();
}

void Listener::refuse(evhttp_request* request) const {
    const std::string reason =
        std::to_string(served_) + " connections are open, which is the limit";
    Response response = handler_.rejection(unavailable, "too many HTTP clients: " + reason);
    response.headers.emplace_back("Connection", "close");
    send(request, response);
    warn_("rejected an HTTP client: " + reason);
}

}  // namespace muster::http

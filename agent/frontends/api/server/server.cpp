#include "agent/frontends/api/server/server.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <asio/io_context.hpp>
#include <asio/ip/tcp.hpp>
#include <asio/local/stream_protocol.hpp>
#include <asio/post.hpp>
#include <asio/steady_timer.hpp>
#include <chrono>
#include <ctime>
#include <list>
#include <set>
#include <utility>

#include "agent/frontends/api/server/internal_request.h"
#include "agent/frontends/api/server/listeners.h"
#include "agent/frontends/api/server/overflow_clients.h"
#include "agent/frontends/api/server/rpc_session.h"
#include "agent/frontends/api/server/socket_connection.h"
#include "agent/platform/os/clock.h"
#include "agent/platform/os/socket.h"
#include "swim/base/errno_text.h"

namespace muster::api {

namespace {

using UnixProtocol = asio::local::stream_protocol;
using Tcp = asio::ip::tcp;

// How long to stop accepting after an error, such as running out of descriptors.
constexpr auto accept_pause = std::chrono::milliseconds(100);
// How long a program may take between opening many connections and sending their requests.
constexpr Duration burst_time = std::chrono::seconds(1);

bool is_among(const PeerCredentials& peer, const std::vector<uid_t>& users,
              const std::vector<gid_t>& groups) {
    return std::ranges::count(users, peer.uid) > 0 ||
           std::ranges::find_first_of(groups, peer.groups) != groups.end();
}

}  // namespace

struct Server::Impl final : ConnectionOwner, events::Subscriber {
    Impl(asio::io_context& io, Application served, ServerConfig settings)
        : loop(io), application(std::move(served)), config(std::move(settings)) {}

    ServerContext context() { return {application, config, stats}; }

    template <class Acceptor>
    void accept(Acceptor& acceptor, asio::steady_timer& pause);
    void pause_accepting(asio::steady_timer& pause, std::function<void()> then) const;
    void replace_socket(const Result<UnixListener>& listener);
    bool is_in_burst() const;
    void admit_local(SocketConnection::Socket socket, const PeerCredentials& peer);
    // In these three, `peer` is null for a TCP client.
    void admit(SocketConnection::Socket socket, const PeerCredentials* peer);
    bool has_room(const PeerCredentials* peer) const;
    Access access_of(const PeerCredentials* peer) const;
    void begin(SocketConnection::Socket socket, Access access, SocketConnection::Client client);
    void log(const Notice& notice) const;
    std::size_t count_waiters() const;
    std::size_t count_limited() const;

    // ConnectionOwner
    std::span<char> read_buffer() override { return {buffer.get(), buffer_size}; }
    void enforce_output_limit() override;
    bool divert_http(int socket) override;
    void ended(const std::shared_ptr<SocketConnection>& connection, const char* reason) override;

    // Subscriber. Sessions only queue output in these calls, so no connection ends during them.
    void on_event(const events::Event& event) override;
    void on_view(std::uint64_t index) override;
    void on_written(std::uint64_t newest) override;
    bool wants_ring_changes() const override;
    bool may_answer(BytesView query) const override;
    bool awaits(const history::Change& change) const override;
    void on_log(LogLevel level, std::int64_t wall_ns, std::string_view text) override;

    asio::io_context& loop;
    Application application;
    ServerConfig config;
    ServerStats stats;
    // Left uninitialised, so that its unused pages are never touched.
    static constexpr std::size_t buffer_size = 64 * 1024;
    std::unique_ptr<char[]> buffer = std::make_unique_for_overwrite<char[]>(buffer_size);
    UnixProtocol::acceptor unix_acceptor{loop};
    Tcp::acceptor tcp_acceptor{loop};
    asio::steady_timer unix_pause{loop};
    asio::steady_timer tcp_pause{loop};
    UnixListener unix_listener;
    std::string socket_error;  // as last logged
    // Oldest first. Of two clients with equally much unread, enforce_output_limit() then drops the
    // older one, not the one that has only just been sent its reply.
    std::list<std::shared_ptr<SocketConnection>> connections;
    std::list<InternalRequest> internal_requests;
    std::function<void(os::Descriptor)> serve_http;
    std::function<std::size_t()> http_capacity = [] { return std::size_t{0}; };
    OverflowClients overflow;
    bool subscribed = false;
    // Completion handlers hold a weak pointer to this, which expires in stop().
    std::shared_ptr<Impl*> self = std::make_shared<Impl*>(this);
};

Server::Server(asio::io_context& loop, Application application, ServerConfig config)
    : impl_(std::make_unique<Impl>(loop, std::move(application), std::move(config))) {}

Server::~Server() {
    stop();
}

Result<void> Server::start() {
    Impl& impl = *impl_;
    ::tzset();  // otherwise the first line for Serf's `monitor` would read the time zone's file
    if (!impl.config.path.empty()) {
        Result<UnixListener> listener = listen_unix(impl.config.path, impl.config.mode, "--api");
        if (!listener)
            return listener.error();
        impl.unix_listener = *listener;
        impl.unix_acceptor.assign(UnixProtocol(), listener->descriptor);
    }
    if (impl.config.rpc) {
        const Result<int> listener = listen_tcp(*impl.config.rpc, !impl.config.auth_key.empty());
        if (!listener) {
            stop();
            return listener.error();
        }
        const bool v4 = os::local_endpoint(*listener).ip().size() == 4;
        impl.tcp_acceptor.assign(v4 ? Tcp::v4() : Tcp::v6(), *listener);
    }
    if (impl.unix_acceptor.is_open())
        impl.accept(impl.unix_acceptor, impl.unix_pause);
    if (impl.tcp_acceptor.is_open())
        impl.accept(impl.tcp_acceptor, impl.tcp_pause);
    impl.application.events->subscribe(impl);
    impl.subscribed = true;
    return {};
}

void Server::stop() {
    Impl& impl = *impl_;
    impl.self.reset();
    if (std::exchange(impl.subscribed, false))
        impl.application.events->unsubscribe(impl);
    if (impl.unix_acceptor.is_open())
        remove_socket_file(impl.config.path, impl.unix_listener);
    asio::error_code ignored;
    impl.unix_acceptor.close(ignored);
    impl.tcp_acceptor.close(ignored);
    impl.unix_pause.cancel();
    impl.tcp_pause.cancel();
    for (const auto& connection : std::exchange(impl.connections, {}))
        connection->close();
    impl.overflow.clear();
    impl.internal_requests.clear();
}

std::function<std::function<void()>()> Server::socket_check() {
    return [alive = std::weak_ptr(impl_->self), is_open = impl_->unix_acceptor.is_open(),
            path = impl_->config.path, mode = impl_->config.mode,
            current = impl_->unix_listener]() -> std::function<void()> {
        if (!is_open || has_socket_file(path, current))
            return [] {};
        const Result<UnixListener> listener = listen_unix(path, mode, "--api");
        const auto owner = std::make_shared<os::Descriptor>(listener ? listener->descriptor : -1);
        return [alive, listener, owner] {
            if (const std::shared_ptr<Impl*> self = alive.lock()) {
                owner->release();
                (*self)->replace_socket(listener);
            }
        };
    };
}

void Server::Impl::replace_socket(const Result<UnixListener>& listener) {
    if (!listener) {
        if (std::exchange(socket_error, listener.error().text) != listener.error().text)
            log({Notice::Level::Error, "the API's socket was removed: " + socket_error});
        return;
    }
    socket_error.clear();
    log({Notice::Level::Warning, config.path + " was removed, and has been created again"});
    asio::error_code ignored;
    unix_acceptor.close(ignored);
    unix_pause.cancel();
    unix_listener = *listener;
    unix_acceptor.assign(UnixProtocol(), listener->descriptor);
    accept(unix_acceptor, unix_pause);
}

void Server::run(const Bytes& line, Access access, std::function<void(Bytes)> done) {
    Impl& impl = *impl_;
    const auto on_reply = [&impl, done = std::move(done)](Bytes reply) {
        asio::post(impl.loop, [alive = std::weak_ptr(impl.self), done, reply = std::move(reply)] {
            if (const std::shared_ptr<Impl*> self = alive.lock()) {
                (*self)->internal_requests.remove_if(std::mem_fn(&InternalRequest::is_done));
                done(reply);
            }
        });
    };
    impl.internal_requests.emplace_back(impl.context(), std::move(access), on_reply).start(line);
}

void Server::adopt(int descriptor, Access access) {
    impl_->begin(UnixProtocol::socket(impl_->loop, UnixProtocol(), descriptor), std::move(access),
                 SocketConnection::Client::InProcess);
}

Result<os::Descriptor> Server::connect(Access access) {
    std::array<int, 2> ends{};
    if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, ends.data()) != 0)
        return Error{"cannot open an internal API connection: " + errno_text(errno)};
    adopt(ends[0], std::move(access));
    return os::Descriptor(ends[1]);
}

void Server::admit(os::Descriptor socket, const PeerCredentials& peer) {
    UnixProtocol::socket client(impl_->loop);
    asio::error_code error;
    client.assign(UnixProtocol(), socket.get(), error);
    if (error)
        return;
    socket.release();
    ++impl_->stats.accepted;
    impl_->begin(std::move(client), impl_->access_of(&peer), SocketConnection::Client::HttpCommand);
}

void Server::on_http(std::function<void(os::Descriptor)> serve,
                     std::function<std::size_t()> capacity) {
    impl_->serve_http = std::move(serve);
    impl_->http_capacity = std::move(capacity);
}

// A method starts with a capital letter, which no request in JSON or msgpack does. Other
// bytes must not start the HTTP thread, so all that has arrived of the method has to match.
bool Server::Impl::divert_http(int socket) {
    constexpr std::string_view methods[] = {"GET ",    "HEAD ",    "POST ", "PUT ",
                                            "DELETE ", "OPTIONS ", "PATCH "};
    char bytes[8] = {};
    const ssize_t size =
        serve_http ? ::recv(socket, bytes, sizeof bytes, MSG_PEEK | MSG_DONTWAIT) : 0;
    if (size <= 0)
        return false;
    const std::string_view start(bytes, static_cast<std::size_t>(size));
    const auto matches = [&](std::string_view method) {
        return start.starts_with(method) || method.starts_with(start);
    };
    if (std::ranges::none_of(methods, matches))
        return false;
    if (os::Descriptor copy(::fcntl(socket, F_DUPFD_CLOEXEC, 0)); copy)
        serve_http(std::move(copy));
    return true;
}

void Server::flush() {
    for (const auto& connection : impl_->connections)
        connection->write_now();
}

std::vector<CommandSpec> Server::command_specs() const {
    std::vector<CommandSpec> specs;
    for (const Router* router :
         {&std::as_const(impl_->application.router), &RpcSession::own_commands()}) {
        for (const Route& route : router->routes())
            specs.push_back(route.spec);
    }
    return specs;
}

ServerStats Server::stats() const {
    ServerStats stats = impl_->stats;
    stats.waiters = impl_->count_waiters();
    stats.connections = impl_->connections.size();
    return stats;
}

Endpoint Server::rpc_endpoint() const {
    asio::ip::tcp::acceptor& acceptor = impl_->tcp_acceptor;
    return acceptor.is_open() ? os::local_endpoint(acceptor.native_handle()) : Endpoint();
}

template <class Acceptor>
void Server::Impl::accept(Acceptor& acceptor, asio::steady_timer& pause) {
    if (std::is_same_v<Acceptor, UnixProtocol::acceptor> && is_in_burst())
        return pause_accepting(pause, [this, &acceptor, &pause] { accept(acceptor, pause); });
    acceptor.async_accept([this, alive = std::weak_ptr(self), &acceptor, &pause](
                              asio::error_code error, auto socket) {
        if (alive.expired() || error == asio::error::operation_aborted)
            return;
        if (error && error != asio::error::connection_aborted) {
            log({Notice::Level::Warning, "cannot accept an API client: " + error.message() +
                                             " (check the file descriptor limit)"});
            return pause_accepting(pause, [this, &acceptor, &pause] { accept(acceptor, pause); });
        }
        if (!error) {
            ++stats.accepted;
            constexpr bool is_local = std::is_same_v<Acceptor, UnixProtocol::acceptor>;
            if constexpr (!is_local) {
                asio::error_code ignored;
                socket.set_option(Tcp::no_delay(true), ignored);
                socket.set_option(Tcp::socket::keep_alive(true), ignored);
                admit(std::move(socket), nullptr);
            } else if (const std::optional<PeerCredentials> peer =
                           peer_of(socket.native_handle())) {
                admit_local(std::move(socket), *peer);
            }
        }
        accept(acceptor, pause);
    });
}

void Server::Impl::pause_accepting(asio::steady_timer& pause, std::function<void()> then) const {
    pause.expires_after(accept_pause);
    pause.async_wait([alive = std::weak_ptr(self), then = std::move(then)](asio::error_code error) {
        if (!error && !alive.expired())
            then();
    });
}

// A client that is rejected before it has sent anything gets no reason. So during a burst, further
// clients stay in the kernel's queue until those ahead of them have shown their protocol.
bool Server::Impl::is_in_burst() const {
    return overflow.size() > 0 && overflow.size() >= http_capacity() &&
           overflow.longest_wait() < burst_time;
}

void Server::Impl::admit_local(SocketConnection::Socket socket, const PeerCredentials& peer) {
    if (has_room(&peer) || overflow.size() >= http_capacity())
        return admit(std::move(socket), &peer);
    const auto on_input = [this, peer](SocketConnection::Socket client) {
        if (!divert_http(client.native_handle()))
            return admit(std::move(client), &peer);
        // The copy keeps the connection open, so Asio would still watch a closed socket.
        asio::error_code ignored;
        const os::Descriptor released(client.release(ignored));
    };
    overflow.add(std::move(socket), config.limits.half_request, on_input);
}

void Server::Impl::admit(SocketConnection::Socket socket, const PeerCredentials* peer) {
    if (has_room(peer))
        return begin(std::move(socket), access_of(peer), SocketConnection::Client::Any);
    ++stats.refused["too-many-connections"];
    log({Notice::Level::Warning, "rejected an API client: " + std::to_string(count_limited()) +
                                     " clients are connected, which is the limit"});
}

bool Server::Impl::has_room(const PeerCredentials* peer) const {
    const std::size_t kept = peer != nullptr && peer->uid == 0 ? 0 : config.limits.kept_for_root;
    return count_limited() + kept < config.limits.connections;
}

Access Server::Impl::access_of(const PeerCredentials* peer) const {
    Access access;
    if (peer != nullptr) {
        access = unix_access(peer->uid, ::geteuid(), config.writers);
        access.is_app = is_among(*peer, config.app_users, config.app_groups);
        access.may_lock = access.is_app || is_among(*peer, config.lock_users, config.lock_groups);
        access.pid = peer->pid;
    } else {
        access.may_change = true;
        access.needs_auth = !config.auth_key.empty();
    }
    return access;
}

void Server::Impl::begin(SocketConnection::Socket socket, Access access,
                         SocketConnection::Client client) {
    const auto connection = std::make_shared<SocketConnection>(std::move(socket), *this, context(),
                                                               std::move(access), client);
    connections.push_back(connection);
    connection->start();
}

std::size_t Server::Impl::count_waiters() const {
    const auto is_waiter = [](const auto& connection) { return connection->session().is_waiter(); };
    return static_cast<std::size_t>(std::ranges::count_if(connections, is_waiter));
}

// Returns how many connections count towards Limits::connections.
std::size_t Server::Impl::count_limited() const {
    const auto counts = [](const auto& connection) {
        return connection->client() != SocketConnection::Client::HttpCommand &&
               !connection->session().is_waiter();
    };
    return static_cast<std::size_t>(std::ranges::count_if(connections, counts));
}

void Server::Impl::enforce_output_limit() {
    // The quick sum counts a shared body once per client, so it is an upper bound.
    std::size_t all = 0;
    for (const auto& connection : connections)
        all += connection->queued();
    if (all <= config.limits.held_bytes)
        return;
    all = 0;
    std::size_t largest = 0;
    std::shared_ptr<SocketConnection> slowest;
    std::set<const Bytes*> counted;
    for (const auto& connection : connections) {
        const std::size_t held = connection->held(counted);
        all += held;
        if (held > largest) {
            largest = held;
            slowest = connection;
        }
    }
    if (all > config.limits.held_bytes && largest < all)
        slowest->end("unread");
}

void Server::Impl::ended(const std::shared_ptr<SocketConnection>& connection, const char* reason) {
    connections.remove(connection);
    if (reason == nullptr)
        return;
    ++stats.refused[reason];
    const bool is_input = std::string_view(reason) == "half-request";
    log({Notice::Level::Warning,
         std::string("dropped an API client: it did not ") +
             (is_input ? "finish its request" : "read its replies") + " in time",
         reason});
}

void Server::Impl::log(const Notice& notice) const {
    if (config.notice)
        config.notice(notice);
}

void Server::Impl::on_event(const events::Event& event) {
    EventRecord record(event, {os::wall_now(), application.now(), application.self()});
    for (const auto& connection : connections)
        connection->session().deliver(record);
}

void Server::Impl::on_view(std::uint64_t index) {
    for (const auto& connection : connections)
        connection->session().on_view(index);
}

void Server::Impl::on_written(std::uint64_t newest) {
    for (const auto& connection : connections)
        connection->session().on_written(newest);
}

bool Server::Impl::wants_ring_changes() const {
    return std::ranges::any_of(connections, [](const auto& connection) {
        return connection->session().wants_ring_changes();
    });
}

bool Server::Impl::may_answer(BytesView query) const {
    return std::ranges::any_of(connections, [query](const auto& connection) {
        return connection->session().may_answer(query);
    });
}

bool Server::Impl::awaits(const history::Change& change) const {
    return std::ranges::any_of(
        connections, [&](const auto& connection) { return connection->session().awaits(change); });
}

void Server::Impl::on_log(LogLevel level, std::int64_t wall_ns, std::string_view text) {
    MonitorRecord record({.level = level, .wall_ns = wall_ns, .text = text});
    for (const auto& connection : connections)
        connection->session().deliver(record);
}

}  // namespace muster::api

#include "agent/api/server/server.h"

#include <unistd.h>

#include <algorithm>
#include <asio/io_context.hpp>
#include <asio/ip/tcp.hpp>
#include <asio/local/stream_protocol.hpp>
#include <asio/steady_timer.hpp>
#include <chrono>
#include <list>
#include <memory>
#include <set>
#include <utility>

#include "agent/api/handlers/member_list_cache.h"
#include "agent/api/handlers/read_limiter.h"
#include "agent/api/server/conversation.h"
#include "agent/api/server/kept_traces.h"
#include "agent/api/server/listeners.h"
#include "agent/api/server/socket_connection.h"
#include "agent/api/server/subscriptions.h"

namespace muster::api {

namespace {

using UnixProtocol = asio::local::stream_protocol;
using Tcp = asio::ip::tcp;

// How long no connection is accepted after the system could not give one (no descriptors left).
constexpr auto accept_pause = std::chrono::milliseconds(100);

std::int64_t wall_now() {
    return std::chrono::duration_cast<std::chrono::nanoseconds>(
               std::chrono::system_clock::now().time_since_epoch())
        .count();
}

}  // namespace

struct Server::Parts final : SessionOwner, events::Subscriber {
    Parts(asio::io_context& io, Backend& its_backend, ServerConfig its_config)
        : loop(io),
          backend(its_backend),
          config(std::move(its_config)),
          members(backend),
          pages(backend),
          unix_acceptor(io),
          tcp_acceptor(io),
          unix_pause(io),
          tcp_pause(io) {}

    Premises premises() { return {backend, members, stats, config, pages, traces}; }

    template <class Acceptor>
    void accept(Acceptor& acceptor, asio::steady_timer& pause);
    void pause_accepting(asio::steady_timer& pause, std::function<void()> then) const;
    void begin(Session::Socket socket, bool is_local);
    void begin(Session::Socket socket, Access access, Session::Client client);
    void notice(Notice::Level level, std::string text) const;

    // SessionOwner
    std::span<char> read_buffer() override { return {buffer.get(), buffer_size}; }
    void left_unread() override;
    void ended(const std::shared_ptr<Session>& session, const char* reason) override;

    // Subscriber. Nothing that a session does in these calls ends one: they only queue.
    void on_member_event(const MemberEvent& event) override;
    void on_user_event(const cluster::IncomingEvent& event) override;
    void on_query(const cluster::IncomingQuery& query) override;
    void on_leadership(const election::Event& event) override;
    void on_reachability(const events::Reachability& turnout) override;
    void on_view(std::uint64_t index) override;
    void on_written(std::uint64_t newest) override;
    void on_ring_change(const events::RingChange& change) override;
    bool wants_ring_changes() const override;
    void on_log(LogLevel level, std::int64_t wall_ns, std::string_view text) override;

    asio::io_context& loop;
    Backend& backend;
    ServerConfig config;
    MemberListCache members;
    ReadLimiter pages;
    KeptTraces traces;
    ServerStats stats;
    // Not filled with zeros: what nobody sends costs no memory.
    static constexpr std::size_t buffer_size = 64 * 1024;
    std::unique_ptr<char[]> buffer = std::make_unique_for_overwrite<char[]>(buffer_size);
    UnixProtocol::acceptor unix_acceptor;
    Tcp::acceptor tcp_acceptor;
    asio::steady_timer unix_pause;
    asio::steady_timer tcp_pause;
    UnixListener unix_listener;
    // Oldest first. Of two clients with equally much unread, left_unread() then drops the older
    // one, not the one that has only just been sent its reply.
    std::list<std::shared_ptr<Session>> sessions;
    bool subscribed = false;
    // Handlers hold a weak one: what comes after stop() finds nothing.
    std::shared_ptr<Parts*> self = std::make_shared<Parts*>(this);
};

Server::Server(asio::io_context& loop, Backend& backend, ServerConfig config)
    : parts_(std::make_unique<Parts>(loop, backend, std::move(config))) {}

Server::~Server() {
    stop();
}

std::optional<Error> Server::start() {
    Parts& parts = *parts_;
    if (!parts.config.path.empty()) {
        Result<UnixListener> listener = listen_unix(parts.config.path, parts.config.mode);
        if (!listener)
            return listener.error();
        parts.unix_listener = *listener;
        parts.unix_acceptor.assign(UnixProtocol(), listener->descriptor);
    }
    if (parts.config.rpc) {
        const Result<int> listener = listen_tcp(*parts.config.rpc, !parts.config.auth_key.empty());
        if (!listener) {
            stop();
            return listener.error();
        }
        const bool v4 = local_endpoint(*listener).ip().size() == 4;
        parts.tcp_acceptor.assign(v4 ? Tcp::v4() : Tcp::v6(), *listener);
    }
    if (parts.unix_acceptor.is_open())
        parts.accept(parts.unix_acceptor, parts.unix_pause);
    if (parts.tcp_acceptor.is_open())
        parts.accept(parts.tcp_acceptor, parts.tcp_pause);
    parts.backend.events.subscribe(parts);
    parts.subscribed = true;
    return std::nullopt;
}

void Server::stop() {
    Parts& parts = *parts_;
    parts.self.reset();
    if (std::exchange(parts.subscribed, false))
        parts.backend.events.unsubscribe(parts);
    if (parts.unix_acceptor.is_open())
        remove_socket_file(parts.config.path, parts.unix_listener);
    asio::error_code ignored;
    parts.unix_acceptor.close(ignored);
    parts.tcp_acceptor.close(ignored);
    parts.unix_pause.cancel();
    parts.tcp_pause.cancel();
    for (const auto& session : std::exchange(parts.sessions, {}))
        session->close();
    parts.stats.connections = 0;
}

void Server::adopt(int descriptor, Access access) {
    parts_->begin(UnixProtocol::socket(parts_->loop, UnixProtocol(), descriptor), std::move(access),
                  Session::Client::Ourselves);
}

ServerStats Server::stats() const {
    return parts_->stats;
}

Endpoint Server::rpc_endpoint() const {
    asio::ip::tcp::acceptor& acceptor = parts_->tcp_acceptor;
    return acceptor.is_open() ? local_endpoint(acceptor.native_handle()) : Endpoint();
}

template <class Acceptor>
void Server::Parts::accept(Acceptor& acceptor, asio::steady_timer& pause) {
    acceptor.async_accept([this, alive = std::weak_ptr(self), &acceptor, &pause](
                              asio::error_code error, auto socket) {
        if (alive.expired())
            return;
        if (error && error != asio::error::connection_aborted) {
            notice(Notice::Level::Warning, "cannot accept a client of the API: " + error.message() +
                                               " (are descriptors running out?)");
            return pause_accepting(pause, [this, &acceptor, &pause] { accept(acceptor, pause); });
        }
        if (!error) {
            constexpr bool is_local = std::is_same_v<Acceptor, UnixProtocol::acceptor>;
            if constexpr (!is_local) {
                asio::error_code ignored;
                socket.set_option(Tcp::no_delay(true), ignored);
                socket.set_option(Tcp::socket::keep_alive(true), ignored);
            }
            begin(std::move(socket), is_local);
        }
        accept(acceptor, pause);
    });
}

void Server::Parts::pause_accepting(asio::steady_timer& pause, std::function<void()> then) const {
    pause.expires_after(accept_pause);
    pause.async_wait([alive = std::weak_ptr(self), then = std::move(then)](asio::error_code error) {
        if (!error && !alive.expired())
            then();
    });
}

void Server::Parts::begin(Session::Socket socket, bool is_local) {
    ++stats.accepted;
    const std::optional<uid_t> peer = is_local ? peer_uid(socket.native_handle()) : std::nullopt;
    const std::size_t kept = peer == uid_t{0} ? 0 : config.limits.kept_for_root;
    if (sessions.size() + kept >= config.limits.connections) {
        ++stats.refused["too-many-connections"];
        return notice(Notice::Level::Warning,
                      "refused a client of the API: " + std::to_string(sessions.size()) +
                          " are connected, which is the limit");
    }
    Access access;
    if (is_local) {
        if (!peer)
            return;
        access = unix_access(*peer, ::geteuid(), config.writers);
    } else {
        access.may_change = true;
        access.needs_auth = !config.auth_key.empty();
    }
    begin(std::move(socket), std::move(access), Session::Client::Any);
}

void Server::Parts::begin(Session::Socket socket, Access access, Session::Client client) {
    const auto session =
        std::make_shared<Session>(std::move(socket), *this, premises(), std::move(access), client);
    sessions.push_back(session);
    stats.connections = sessions.size();
    session->start();
}

void Server::Parts::left_unread() {
    // With what many are given alike it is more: as a rule that is little enough, and soon counted.
    std::size_t all = 0;
    for (const auto& session : sessions)
        all += session->queued();
    if (all <= config.limits.held_bytes)
        return;
    all = 0;
    std::size_t most = 0;
    std::shared_ptr<Session> slowest;
    std::set<const Bytes*> counted;
    for (const auto& session : sessions) {
        const std::size_t held = session->held(counted);
        all += held;
        if (held > most) {
            most = held;
            slowest = session;
        }
    }
    if (all > config.limits.held_bytes && most < all)
        slowest->end("unread");
}

void Server::Parts::ended(const std::shared_ptr<Session>& session, const char* reason) {
    sessions.remove(session);
    stats.connections = sessions.size();
    if (reason == nullptr)
        return;
    ++stats.refused[reason];
    notice(Notice::Level::Warning,
           std::string("dropped a client of the API: ") +
               (std::string_view(reason) == "half-request" ? "it did not finish its request"
                                                           : "it does not read what it asked for"));
}

void Server::Parts::notice(Notice::Level level, std::string text) const {
    if (config.notice)
        config.notice({.level = level, .text = std::move(text)});
}

void Server::Parts::on_member_event(const MemberEvent& event) {
    EventRecord record(event, wall_now(), event.name == backend.members.self());
    for (const auto& session : sessions)
        session->conversation().on_event(record);
}

void Server::Parts::on_user_event(const cluster::IncomingEvent& event) {
    UserEventRecord record(event, wall_now());
    for (const auto& session : sessions)
        session->conversation().on_user_event(record);
}

void Server::Parts::on_query(const cluster::IncomingQuery& query) {
    const std::int64_t now = wall_now();
    const QueryNews news{.query = query,
                         .deadline_ns = now + (query.deadline - backend.status.now()).count(),
                         .wall_ns = now};
    for (const auto& session : sessions)
        session->conversation().on_query(news);
}

void Server::Parts::on_leadership(const election::Event& event) {
    LeadershipRecord record(event, wall_now());
    for (const auto& session : sessions)
        session->conversation().on_leadership(record);
}

void Server::Parts::on_reachability(const events::Reachability& turnout) {
    TurnoutRecord record(turnout, wall_now());
    for (const auto& session : sessions)
        session->conversation().on_reachability(record);
}

void Server::Parts::on_view(std::uint64_t index) {
    for (const auto& session : sessions)
        session->conversation().on_view(index);
}

void Server::Parts::on_written(std::uint64_t newest) {
    for (const auto& session : sessions)
        session->conversation().on_written(newest);
}

void Server::Parts::on_ring_change(const events::RingChange& change) {
    RingChangeRecord record(change, wall_now());
    for (const auto& session : sessions)
        session->conversation().on_ring_change(record);
}

bool Server::Parts::wants_ring_changes() const {
    return std::any_of(sessions.begin(), sessions.end(), [](const auto& session) {
        return session->conversation().wants_ring_changes();
    });
}

void Server::Parts::on_log(LogLevel level, std::int64_t wall_ns, std::string_view text) {
    MonitorRecord record({.level = level, .wall_ns = wall_ns, .text = text});
    for (const auto& session : sessions)
        session->conversation().on_log(record);
}

}  // namespace muster::api

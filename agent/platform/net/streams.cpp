#include "agent/platform/net/streams.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <algorithm>
#include <asio/io_context.hpp>
#include <asio/ip/tcp.hpp>
#include <asio/ip/v6_only.hpp>
#include <asio/post.hpp>
#include <map>
#include <span>

#include "agent/platform/net/connection.h"
#include "agent/platform/net/error_text.h"
#include "agent/platform/net/nonces.h"
#include "agent/platform/net/sockets.h"
#include "swim/base/assert.h"

namespace muster::net {

using asio::ip::tcp;
using Phase = Connection::Phase;

namespace {

constexpr std::size_t read_buffer_size = 65536;
// The pause after accept() fails, usually for lack of descriptors. An immediate retry would spin.
constexpr Duration accept_pause = std::chrono::milliseconds(200);

const char* timeout_error_text(Phase phase) {
    if (phase == Phase::Connecting)
        return "the connection attempt timed out (check for a firewall)";
    return "connected, but timed out waiting for a response";
}

}  // namespace

struct Streams::Impl final : ConnectionOwner, std::enable_shared_from_this<Impl> {
    Impl(asio::io_context& a_loop, os::Clock& a_clock, swim::Seal& a_seal, StreamsConfig a_config,
         StreamHandler& a_handler)
        : loop(a_loop),
          clock(a_clock),
          the_seal(a_seal),
          config(a_config),
          handler(a_handler),
          listener(a_loop),
          buffer(std::make_unique_for_overwrite<char[]>(read_buffer_size)) {}

    using Connections = std::map<swim::StreamId, std::shared_ptr<Connection>>;

    void accept();
    void accepted(tcp::socket socket);
    bool is_own_dial(const tcp::endpoint& remote);
    void evict_if_full();
    tcp::socket open_outbound_socket(asio::error_code& error);
    void drop(Connection& connection);
    // Closes an outbound stream and reports `error` to the handler.
    void fail(Connection& connection, const Error& error);
    void fail_later(const swim::StreamOpen& request, std::string error);

    void on_read(Connection& connection, swim::StreamReader::Progress progress) override;
    void on_partial_read(Connection& connection) override;
    void on_written(swim::MessageType kind, std::size_t size) override {
        counters.sent.record(kind, size);
    }
    void on_end(Connection& connection, const std::error_code& error) override;
    std::span<char> read_buffer() override { return {buffer.get(), read_buffer_size}; }
    swim::Seal& seal() override { return the_seal; }

    asio::io_context& loop;
    os::Clock& clock;
    swim::Seal& the_seal;
    StreamsConfig config;
    StreamHandler& handler;
    tcp::acceptor listener;
    tcp::endpoint source;  // source address of outbound streams, with port 0
    bool has_specific_address = false;
    bool ipv6 = false;
    std::unique_ptr<char[]> buffer;  // not zeroed, so unused pages are not resident
    Connections connections;
    const Connection* delivering = nullptr;  // set while the handler has its message
    std::uint64_t last_inbound = 0;
    TimePoint resume_accepting = never;
    StreamCounters counters;
    std::size_t inbound = 0;
    bool closed = false;
};

// ---- Inbound streams ----

void Streams::Impl::accept() {
    listener.async_accept(
        [self = shared_from_this()](const asio::error_code& error, tcp::socket socket) {
            if (self->closed || error == asio::error::operation_aborted)
                return;
            if (!error) {
                self->accepted(std::move(socket));
            } else if (error != asio::error::connection_aborted) {
                self->resume_accepting = self->clock.now() + accept_pause;
                return;
            }
            self->accept();
        });
}

void Streams::Impl::accepted(tcp::socket socket) {
    asio::error_code error;
    const tcp::endpoint remote = socket.remote_endpoint(error);
    if (error || is_own_dial(remote))
        return;
    socket.non_blocking(true, error);
    if (error)
        return;
    evict_if_full();
    ++counters.accepted;
    ++inbound;
    const swim::StreamId id{++last_inbound, /*inbound=*/true};
    auto connection = std::make_shared<Connection>(
        *this, std::move(socket), id, from_socket(remote), clock.now() + config.timeout);
    connections.emplace(id, connection);
    connection->read_request();
}

bool Streams::Impl::is_own_dial(const tcp::endpoint& remote) {
    const Endpoint peer = from_socket(remote);
    for (const auto& [id, connection] : connections) {
        if (!id.inbound && from_socket(connection->local()) == peer) {
            fail(*connection, Error{"that is this agent's own address", ErrorCode::OwnAddress});
            return true;
        }
    }
    return false;
}

void Streams::Impl::evict_if_full() {
    if (inbound < config.max_inbound)
        return;
    // Ids increase, so the first idle stream is the one that has waited longest.
    const auto idle = std::ranges::find_if(connections, [](const auto& entry) {
        return entry.first.inbound && (entry.second->phase() == Phase::Reading ||
                                       entry.second->phase() == Phase::Lingering);
    });
    const auto oldest =
        std::ranges::find_if(connections, [](const auto& entry) { return entry.first.inbound; });
    ++counters.evicted;
    drop(idle != connections.end() ? *idle->second : *oldest->second);
}

// Limits TCP segments to fit IPv6's minimum MTU. Longer segments are silently lost in a tunnel with
// a smaller MTU if path MTU discovery is broken. The cost is low because messages are small.
static void limit_segment_size(int socket) {
    constexpr int size = 1280 - 40 - 20;
    setsockopt(socket, IPPROTO_TCP, TCP_MAXSEG, &size, sizeof size);
}

// ---- Outbound streams ----

tcp::socket Streams::Impl::open_outbound_socket(asio::error_code& error) {
    tcp::socket socket(loop);
    socket.open(ipv6 ? tcp::v6() : tcp::v4(), error);
    // Otherwise net.ipv6.bindv6only would decide whether IPv4 peers can be reached.
    if (!error && ipv6)
        socket.set_option(asio::ip::v6_only(has_specific_address), error);
    if (!error)
        limit_segment_size(socket.native_handle());
    if (!error && has_specific_address) {
        // Let connect() choose the port, because it can reuse one port for different peers.
        const int on = 1;
        setsockopt(socket.native_handle(), IPPROTO_IP, IP_BIND_ADDRESS_NO_PORT, &on, sizeof on);
        socket.bind(source, error);
    }
    if (!error)
        socket.non_blocking(true, error);
    return socket;
}

// ---- ConnectionOwner callbacks ----

void Streams::Impl::on_read(Connection& connection, swim::StreamReader::Progress progress) {
    const swim::StreamId id = connection.id();
    const Endpoint peer = connection.peer();
    const TimePoint now = clock.now();
    // Keep the connection alive, because the message's views point into its reader.
    const std::shared_ptr<Connection> keep_alive = connection.shared_from_this();
    if (progress == swim::StreamReader::Progress::Done) {
        counters.received.record(swim::type_of(connection.reader().message()),
                                 connection.bytes_read());
        if (!id.inbound)
            drop(connection);
        delivering = keep_alive.get();
        handler.stream_message(now, id, peer, keep_alive->reader().message());
        delivering = nullptr;
        return;
    }
    const swim::StreamError& error = keep_alive->reader().error();
    if (!id.inbound) {
        fail(connection, Error{"invalid response: " + error.detail});
    } else if (error.reason == swim::RejectReason::Label) {
        drop(connection);
        handler.stream_mislabelled(peer, error.reason);
    } else {
        handler.stream_rejected(now, id, peer, error);
    }
}

// Bounds the memory that incomplete, and thus unauthenticated, requests can hold.
void Streams::Impl::on_partial_read(Connection& connection) {
    if (!connection.id().inbound || connection.bytes_read() < read_buffer_size)
        return;
    std::size_t held = 0;
    Connection* largest = &connection;
    for (const auto& [id, each] : connections) {
        if (!id.inbound || each->phase() != Phase::Reading)
            continue;
        held += each->bytes_read();
        if (each->bytes_read() > largest->bytes_read())
            largest = each.get();
    }
    if (held > config.max_unfinished) {
        ++counters.evicted;
        drop(*largest);
    }
}

void Streams::Impl::on_end(Connection& connection, const std::error_code& error) {
    if (!connection.id().inbound) {
        if (error)
            return fail(connection, Error{dial_error_text(from_asio(error))});
    } else if (connection.phase() == Phase::Reading && connection.bytes_read() > 0) {
        ++counters.cut_short;
    }
    drop(connection);
}

// ---- Closing streams ----

void Streams::Impl::drop(Connection& connection) {
    const std::shared_ptr<Connection> keep_alive = connection.shared_from_this();
    if (connections.erase(connection.id()) > 0 && connection.id().inbound)
        --inbound;
    keep_alive->close();
}

void Streams::Impl::fail(Connection& connection, const Error& error) {
    const swim::StreamId id = connection.id();
    const Endpoint peer = connection.peer();
    ++counters.failed;
    drop(connection);
    handler.stream_failed(clock.now(), id, peer, error);
}

void Streams::Impl::fail_later(const swim::StreamOpen& request, std::string error) {
    ++counters.failed;
    asio::post(loop, [self = shared_from_this(), id = request.id, to = request.to,
                      text = std::move(error)] {
        if (!self->closed)
            self->handler.stream_failed(self->clock.now(), id, to, Error{text});
    });
}

// ---- Public methods ----

Streams::Streams(asio::io_context& loop, os::Clock& clock, swim::Seal& seal, StreamsConfig config,
                 StreamHandler& handler)
    : impl_(std::make_shared<Impl>(loop, clock, seal, config, handler)) {
    MUSTER_ASSERT(impl_->config.max_inbound > 0);
}

Streams::~Streams() {
    close();
}

Result<Endpoint> Streams::listen(const Endpoint& address) {
    Impl& s = *impl_;
    s.ipv6 = !address.is_ipv4();
    s.has_specific_address = !address.is_wildcard();
    const SocketAddress local = to_socket(address, s.ipv6);
    s.source = tcp::endpoint(local.address, 0);
    asio::error_code error;
    asio::error_code ignored;
    s.listener.close(ignored);
    s.listener.open(s.ipv6 ? tcp::v6() : tcp::v4(), error);
    if (s.ipv6)
        s.listener.set_option(asio::ip::v6_only(s.has_specific_address), ignored);
    s.listener.set_option(tcp::acceptor::reuse_address(true), ignored);
    if (!error)
        bind_with_retry(s.listener, tcp::endpoint(local.address, address.port()), error);
    if (!error) {
        limit_segment_size(s.listener.native_handle());
        s.listener.listen(tcp::acceptor::max_listen_connections, error);
    }
    const tcp::endpoint bound = error ? tcp::endpoint() : s.listener.local_endpoint(error);
    if (!error)
        return from_socket(bound);
    s.listener.close(ignored);
    return Error{bind_error_text(address, from_asio(error))};
}

void Streams::start() {
    impl_->accept();
}

void Streams::open(const swim::StreamOpen& request) {
    Impl& s = *impl_;
    MUSTER_ASSERT(!request.id.inbound && !s.connections.contains(request.id));
    ++s.counters.opened;
    const SocketAddress target = to_socket(request.to, s.ipv6);
    if (!target.fits || request.to.port() == 0) {
        return s.fail_later(request, target.fits ? "the address has no port"
                                                 : "an IPv6 address cannot be reached: this agent "
                                                   "is bound to an IPv4 address (see --bind)");
    }
    asio::error_code error;
    tcp::socket socket = s.open_outbound_socket(error);
    if (error)
        return s.fail_later(request, dial_error_text(from_asio(error)));
    auto connection = std::make_shared<Connection>(s, std::move(socket), request.id, request.to,
                                                   request.deadline);
    s.connections.emplace(request.id, connection);
    Bytes bytes;
    swim::write_label(s.the_seal.label(), bytes);
    s.the_seal.seal_stream(request.bytes, nonce_for(s.the_seal), bytes);
    connection->dial(tcp::endpoint(target.address, request.to.port()), std::move(bytes),
                     request.kind, request.expects_reply);
}

void Streams::fail(const swim::StreamOpen& request, std::string error) {
    ++impl_->counters.opened;
    impl_->fail_later(request, std::move(error));
}

void Streams::reply(const swim::StreamReply& response) {
    const auto found = impl_->connections.find(response.id);
    if (found == impl_->connections.end())
        return;
    if (response.bytes.empty()) {
        impl_->drop(*found->second);
        return;
    }
    Bytes bytes;
    impl_->the_seal.seal_stream(response.bytes, nonce_for(impl_->the_seal), bytes);
    found->second->reply(std::move(bytes), response.kind,
                         impl_->clock.now() + impl_->config.timeout);
}

Endpoint Streams::local_address(swim::StreamId id) const {
    if (impl_->delivering != nullptr && impl_->delivering->id() == id)
        return from_socket(impl_->delivering->local());
    const auto found = impl_->connections.find(id);
    return found == impl_->connections.end() ? Endpoint() : from_socket(found->second->local());
}

TimePoint Streams::next_deadline() const {
    TimePoint next = impl_->resume_accepting;
    for (const auto& [id, connection] : impl_->connections)
        next = std::min(next, connection->deadline());
    return next;
}

void Streams::expire(TimePoint now) {
    Impl& s = *impl_;
    if (now >= s.resume_accepting) {
        s.resume_accepting = never;
        s.accept();
    }
    std::vector<std::shared_ptr<Connection>> due;
    for (const auto& [id, connection] : s.connections)
        if (connection->deadline() <= now)
            due.push_back(connection);
    for (const std::shared_ptr<Connection>& connection : due) {
        if (connection->phase() == Phase::Closed)
            continue;
        if (connection->id().inbound) {
            if (connection->phase() != Phase::Lingering)
                ++s.counters.timed_out;
            s.drop(*connection);
        } else if (connection->phase() == Phase::Lingering) {
            s.drop(*connection);
        } else {
            s.fail(*connection, Error{timeout_error_text(connection->phase())});
        }
    }
}

void Streams::close() {
    Impl& s = *impl_;
    s.closed = true;
    asio::error_code ignored;
    s.listener.close(ignored);
    while (!s.connections.empty())
        s.drop(*s.connections.begin()->second);
}

std::size_t Streams::inbound() const {
    return impl_->inbound;
}

const StreamCounters& Streams::counters() const {
    return impl_->counters;
}

}  // namespace muster::net
